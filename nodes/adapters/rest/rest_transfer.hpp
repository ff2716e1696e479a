// One HTTP request to an outer system, with the message that it carries or the batch of them.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "nodes/adapters/rest/checked_endpoint.hpp"
#include "nodes/adapters/rest/rest_batch.hpp"
#include "nodes/http/curl_handles.hpp"

namespace millrace {

/// A message on its way to `at`, which outlives it.
struct outgoing {
  attempt what;
  std::function<void(attempt_result)> done;  // called once
  std::chrono::steady_clock::time_point since;
  const checked_endpoint* at = nullptr;
  mapped_request request = {};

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
  /// Gives each message its verdict.
  batch_end end(CURL* easy, CURLcode how);

 private:
  static std::size_t take_body(char* data, std::size_t size, std::size_t count, void* self);
  static std::size_t take_header(char* data, std::size_t size, std::size_t count, void* self);
  static curl_socket_t open_checked(void* self, curlsocktype purpose, curl_sockaddr* address);
  static int check_reused(void* self, char* address, char*, int, int);
  void add_headers(std::int64_t now_s);
  void take_end(CURL* easy, CURLcode how);
  void add_header(const std::string& name, const std::string& value);
  [[nodiscard]] const mapped_request& sent() const;

  std::vector<outgoing> messages_;
  mapped_request batch_;  // of all messages, when there are several
  curl_list headers_;
  rest_answer answer_;
  std::size_t answer_bytes_max_ = 0;
  std::string refused_;  // address that the guard refused
  char error_text_[CURL_ERROR_SIZE] = {};
};

}  // namespace millrace
