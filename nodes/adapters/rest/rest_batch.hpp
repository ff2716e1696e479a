// Several requests to one system as one: OData's JSON batch (OASIS, OData JSON Format 4.01, chapter
// 19), without atomicity groups, so that each succeeds or fails by itself. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "nodes/adapters/mapping.hpp"
#include "nodes/adapters/rest/rest_message.hpp"

namespace millrace {

/// Where batches go, below the endpoint's URL.
inline constexpr std::string_view batch_path = "/$batch";

struct batch_part {
  std::string_view id;  // unique within the batch
  const mapped_request* request;
  std::vector<std::pair<std::string_view, std::string>> headers;
};

/// {"requests":[{"id","method","url","headers","body"}, ...]}; URLs are relative to the endpoint's.
[[nodiscard]] std::string batch_body(const std::vector<batch_part>& parts);

/// What became of a request that may have been a batch.
enum class batch_end : std::uint8_t {
  heard,       // each message has an answer of its own
  failed,      // the system was busy or out of order, or there was no answer: that concerns all
  refused,     // it takes no batches, or none like this one: that says nothing of the messages
  unfinished,  // further requests are needed: see rest_transfer::run_blocking
};

struct batch_answer {
  batch_end how = batch_end::failed;
  std::vector<rest_answer> parts;  // as the question; empty unless heard. Status 0: not named
  std::string next_link = {};      // where the remaining responses are
};
[[nodiscard]] batch_answer read_batch(const rest_answer& whole,
                                      const std::vector<std::string_view>& ids);

/// How many messages go together to one system: half as many after a request that failed for all,
/// one more after one of that size that did not, and one alone for a while where batches are
/// refused. Pure.
class batch_size {
 public:
  using clock = std::chrono::steady_clock;
  static constexpr std::chrono::minutes refused_for{10};

  explicit batch_size(std::size_t most) : most_(most), now_(most) {}
  [[nodiscard]] std::size_t at(clock::time_point now) const {
    return now < alone_until_ ? 1 : now_;
  }
  void learn(std::size_t sent, batch_end how, clock::time_point now) {
    if (how == batch_end::heard && sent >= now_) now_ = std::min(most_, now_ + 1);
    if (how == batch_end::failed) now_ = std::max<std::size_t>(1, now_ / 2);
    if (how == batch_end::refused) alone_until_ = now + refused_for;
  }

 private:
  std::size_t most_, now_;
  clock::time_point alone_until_;
};

}  // namespace millrace
