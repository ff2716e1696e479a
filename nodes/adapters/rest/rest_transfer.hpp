// One HTTP request to an outer system, with the message that it carries or the batch of them.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "nodes/adapters/kit/transcript.hpp"
#include "nodes/adapters/rest/checked_endpoint.hpp"
#include "nodes/adapters/rest/rest_batch.hpp"
#include "nodes/http/curl_handles.hpp"

namespace millrace {

class request_list;
namespace connectors {
struct freed_stock;
}
namespace exchange {
struct credentials;
}
namespace transports {
struct response;
}

/// For released programs only.
[[nodiscard]] http_request lookup_http_request(std::string_view url, const lookup_request& lookup,
                                               long timeout_ms);

/// A message on its way to `at`, which outlives it.
struct outgoing {
  attempt what;
  std::function<void(attempt_result)> done;  // called once
  std::chrono::steady_clock::time_point since;
  const checked_endpoint* at = nullptr;
  mapped_request request = {};
  std::shared_ptr<request_list> list = {};  // if its rule has several; `request` is the first
  bool is_listed = false;                   // for released programs only
  std::shared_ptr<const connectors::freed_stock> freed = {};  // not sent while this has a hold
  std::optional<connectors::wire_exchange> lookup = {};       // for its transcript
  bool needs_no_lookup = false;  // it was not found, or its rule has none

  /// Until shortly before the outbox abandons the attempt.
  [[nodiscard]] long remaining_ms() const;
  /// True while the system may still be booking an earlier attempt.
  [[nodiscard]] bool is_settling() const;
  /// True if the endpoint forbids resending this message while its outcome is unknown.
  [[nodiscard]] bool stops_when_unknown() const;
  /// Hands the verdict over; what was not acknowledged leaves a line in the log.
  void end(attempt_result r) const;
};

/// libcurl gets its address: it stays where it is until the transfer has ended.
class rest_transfer {
 public:
  /// `messages` have their requests and go to one endpoint; two and more go as a batch.
  explicit rest_transfer(std::vector<outgoing> messages);
  rest_transfer(const rest_transfer&) = delete;
  rest_transfer& operator=(const rest_transfer&) = delete;

  [[nodiscard]] const checked_endpoint& at() const { return *messages_.front().at; }
  [[nodiscard]] const std::vector<outgoing>& messages() const { return messages_; }
  /// Tells a fresh handle all of the request.
  void prepare(CURL* easy, const rest_options& options);
  /// Gives each message its verdict, unless the result is `unfinished`.
  batch_end end(CURL* easy, CURLcode how);
  /// True when a token, a logon or a lookup is needed first: call `run_blocking` instead of
  /// `prepare`.
  [[nodiscard]] bool needs_blocking() const;
  /// Makes all remaining requests on the calling thread and gives each message its verdict.
  batch_end run_blocking(const rest_options& options);
  /// The response to the request that `prepare` has made. The status is 0 if there is none.
  [[nodiscard]] const rest_answer& answer() const { return answer_; }
  [[nodiscard]] std::string lookup_response() const {
    const auto& lookup = messages_.front().lookup;
    return lookup ? lookup->response : "";
  }
  /// Makes the lookup of a single message, and blocks. A verdict if it must not be sent now.
  [[nodiscard]] std::optional<attempt_result> look_up();
  /// Ends a single message with the verdict of `look_up`.
  void end_unsent(attempt_result verdict) {
    conclude(messages_.front(), std::move(verdict), nullptr);
  }

 private:
  [[nodiscard]] http_request batch_request(std::int64_t now_s) const;
  [[nodiscard]] long remaining_ms() const { return messages_.front().remaining_ms(); }
  [[nodiscard]] batch_answer parts_of(const rest_answer& answer) const;
  void take_batch(http_outcome outcome);
  void follow_links();
  batch_end finish_batch();
  batch_end finish_single(transports::response response);
  /// Ends a message under a transcript. Of a batch it gets only its own part, because the other
  /// parts may belong to other plants. `response` is null if the request was not made.
  void conclude(outgoing& m, attempt_result verdict, rest_answer* response);

  std::vector<outgoing> messages_;
  std::optional<http_headers> credentials_;
  std::optional<guarded_transfer> transfer_;
  rest_answer answer_;
  batch_answer batch_;                                  // when there are several messages
  std::shared_ptr<const exchange::credentials> logon_;  // null if there has to be one first
  http_headers request_headers_;                        // for the transcript of a single message
  std::vector<std::string> used_credentials_;           // the same for a batch
};

}  // namespace millrace
