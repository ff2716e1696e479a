// libcurl's multi interface on epoll: a turn costs what has happened on its sockets, however many
// transfers are under way.
#pragma once

#include <chrono>
#include <functional>
#include <optional>

#include "nodes/http/curl_handles.hpp"

namespace millrace {

/// All transfers belong to one thread, except wake().
class curl_loop {
 public:
  /// Called within turn() for each transfer that has ended; libcurl has no hold of it any more.
  using ended = std::function<void(CURL* easy, CURLcode how)>;

  /// At most so many connections in all; those at rest are kept within that number.
  curl_loop(long connections_max, ended on_end);
  ~curl_loop();
  curl_loop(const curl_loop&) = delete;
  curl_loop& operator=(const curl_loop&) = delete;

  /// Starts a transfer with the next turn. The handle stays the caller's and outlives it. False:
  /// libcurl does not take it.
  [[nodiscard]] bool add(CURL* easy);
  /// Ends a transfer without a word.
  void remove(CURL* easy);
  /// Waits until something happens, at most so long, and acts on it.
  void turn(std::chrono::milliseconds wait_max);
  /// Ends the wait of the turn under way, or of the next one. Any thread.
  void wake() noexcept;

 private:
  using clock = std::chrono::steady_clock;
  static int follow(CURL*, curl_socket_t socket, int what, void* self, void* known);
  static int set_timer(CURLM*, long ms, void* self);
  [[nodiscard]] int wait_ms(std::chrono::milliseconds wait_max) const;
  void collect();

  curl_multi multi_;
  ended on_end_;
  int poll_ = -1, wake_ = -1;
  std::optional<clock::time_point> timer_;  // libcurl's
};

}  // namespace millrace
