// Clients that adjust the stock of one lot through all nodes of a cluster, whatever happens to it,
// and what of that the nodes have. Shared by the tests that change a cluster under load.
#pragma once

#include <algorithm>
#include <atomic>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "tests/support/cluster_processes.hpp"

namespace millrace::test {

/// One client per node: each sends keyed commands in a row and repeats each until it has an answer,
/// at the next node when its own is gone.
class stream {
 public:
  /// `prefix`: of its documents and keys.
  stream(const cluster& on, std::size_t each, std::string prefix = "D-")
      : cluster_(on), each_(each), prefix_(std::move(prefix)) {
    for (std::size_t n = 1; n <= nodes; ++n) threads_.emplace_back([this, n] { run(n); });
  }
  ~stream() { end(); }
  /// Nothing new is sent.
  void end() {
    enough_ = true;
    join();
  }
  void join() {
    for (auto& t : threads_)
      if (t.joinable()) t.join();
  }
  [[nodiscard]] std::size_t acknowledged() const { return acknowledged_; }
  [[nodiscard]] const std::vector<std::string>& wrong() const { return wrong_; }
  [[nodiscard]] std::size_t repeats() const { return repeats_; }
  /// What the first one that had to be repeated was told; for people, after the end.
  [[nodiscard]] const std::string& first_repeat() const { return first_repeat_; }
  /// The longest time between two acknowledgements, of all clients together.
  [[nodiscard]] double longest_gap_ms() const { return longest_gap_ms_; }

 private:
  void run(std::size_t home) {
    http_client client;
    for (std::size_t i = 0; i < each_ && !enough_; ++i) {
      const auto name = prefix_ + std::to_string(home) + '-' + std::to_string(i);
      const auto end = steady::now() + patience;
      auto n = home;
      while (true) {
        const auto got = cluster_.send(client, n, "POST", std::string(lot) + "/adjust-stock", "erp",
                                       adjustment(name), "key-" + name);
        if (got.status == 200) {
          note();
          break;
        }
        const bool open = got.status == 0 || got.status == 503 || got.status == 202 ||
                          (got.status == 409 && got.at("/code") == "request.in_flight");
        if (!open || steady::now() > end) {
          const std::scoped_lock lock(mutex_);
          wrong_.push_back(name + ": " + std::to_string(got.status) + ' ' + got.text);
          break;
        }
        // Nothing was sent to a node that is not there: that is no failed request.
        const bool away = got.status == 0 && got.text.find("onnect to ") != std::string::npos;
        if (!away && repeats_++ == 0)
          first_repeat_ = name + ": " + std::to_string(got.status) + ' ' + got.text;
        if (got.status == 0) n = n % nodes + 1;
      }
    }
  }
  void note() {
    ++acknowledged_;
    const std::scoped_lock lock(mutex_);
    const auto now = steady::now();
    if (last_ != steady::time_point())
      longest_gap_ms_ =
          std::max(longest_gap_ms_, std::chrono::duration<double, std::milli>(now - last_).count());
    last_ = now;
  }

  const cluster& cluster_;
  std::size_t each_;
  std::string prefix_;
  std::vector<std::thread> threads_;
  std::atomic<std::size_t> acknowledged_{0}, repeats_{0};
  std::atomic<bool> enough_{false};
  std::mutex mutex_;
  std::vector<std::string> wrong_;
  std::string first_repeat_;
  steady::time_point last_;
  double longest_gap_ms_ = 0;
};

/// Documents of the adjustments in the plant's events as a node has them, with their numbers.
inline std::map<std::string, int> adjusted(const cluster& c, std::size_t n) {
  std::map<std::string, int> out;
  std::string after = "0";
  while (true) {
    const auto page =
        c.events(n, "hamburg", "limit=1000&type=inventory.batch.stock_adjusted.v1&after=" + after);
    BOOST_REQUIRE_MESSAGE(page.status == 200, page.text);
    for (const auto& e : page.body.find("items")->items()) ++out[e.find("data")->text("document")];
    const auto next = page.body.text("next");
    if (next.empty() || next == after) return out;
    after = next;
  }
}

}  // namespace millrace::test
