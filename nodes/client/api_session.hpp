// The command line's connection to the public API.
// A request moves to the next node until one completes it; a command keeps its idempotency key.
#pragma once

#include <chrono>

#include "nodes/common/json_value.hpp"
#include "nodes/http/http_client.hpp"

namespace millrace::cli {

using query_parameters = std::vector<std::pair<std::string, std::string>>;

/// How long a request goes round the nodes while none of them completes it.
enum class retry_policy : std::uint8_t {
  one_round,    // for a diagnosis, where a node that is down or busy is the result
  few_rounds,   // until the timeout; but a wrong URL, where no node has ever responded, fails early
  full_timeout  // also waits for a node that is still starting
};

struct session_options {
  std::vector<std::string> urls, tokens;
  std::string plant, output = "table";
  std::string key, correlation, if_match, person;
  unsigned timeout_s = 60;
  std::size_t limit = 100;  // of a list; 0 = all
  retry_policy waits = retry_policy::few_rounds;
  /// Start at the first node that is ready, and allow each attempt the whole timeout instead of a
  /// share. For requests that may be slow or have no idempotency key.
  bool starts_at_ready_node = false;
};

struct api_call {
  std::string method = "GET", target = {};
  std::string body = {};  // JSON, unless `headers` has a Content-Type
  query_parameters headers = {};
  std::string owners = "ops";  // "erp, mes": selects the token
  bool repeatable = true;      // false: stop after an attempt that may have taken effect
  long attempt_ms = 0;         // 0: derived from the session's timeout
};

/// The document of a 2xx response. Errors: the node's own, and cli.unavailable for a response that
/// is not from the Millrace API.
[[nodiscard]] result<json_value> document_of(const result<http_answer>& response);

class api_session {
 public:
  explicit api_session(session_options given);

  /// Errors: the node's own, and cli.unavailable.
  [[nodiscard]] result<json_value> get(const std::string& target);
  /// `owners` ("erp, mes") selects the token. `part` tells the keys of several commands apart.
  [[nodiscard]] result<json_value> post(const std::string& target, const json_value& body,
                                        const std::string& owners, const std::string& part = {});
  /// For a route that ignores idempotency keys: stops after an attempt that may have taken effect.
  [[nodiscard]] result<json_value> post_once(const std::string& target, const json_value& body);
  /// A view as one document: its last page, with the gaps and the `joined` lists of all pages.
  [[nodiscard]] result<json_value> get_pages(const std::string& target,
                                             std::initializer_list<std::string_view> joined);
  /// The same for a view that is read with any method.
  [[nodiscard]] result<json_value> read_pages(api_call call,
                                              std::initializer_list<std::string_view> joined);

  /// Any call. Errors: as `get`.
  [[nodiscard]] result<json_value> send(const api_call& call);
  /// The same call with the last response as it came, whatever its status. Errors: those of
  /// http_client, with a finding for each node if there are several.
  [[nodiscard]] result<http_answer> exchange(const api_call& call);

  /// The node that gets the next request.
  [[nodiscard]] const std::string& current_url();
  /// A session with that node alone, for a series of requests about the node itself.
  [[nodiscard]] api_session pinned();
  [[nodiscard]] const session_options& options() const { return options_; }
  [[nodiscard]] long last_status() const { return last_status_; }
  [[nodiscard]] bool wants_json() const { return options_.output == "json"; }

 private:
  struct attempts {
    result<http_answer> last;
    bool completed = false;
    std::vector<finding> failures = {};  // by URL
  };
  [[nodiscard]] result<http_request> request_for(const api_call& call) const;
  [[nodiscard]] attempts try_nodes(const api_call& call, http_request request);
  /// Between two rounds. False if there is to be no further one.
  [[nodiscard]] bool pause(const result<http_answer>& last, std::size_t rounds,
                           std::chrono::steady_clock::time_point deadline) const;
  [[nodiscard]] std::string token_for(const std::string& owners) const;

  session_options options_;
  std::vector<std::string> urls_;
  std::size_t current_ = 0;
  bool started_ = false, reached_ = false;
  long last_status_ = 0;
  http_client client_;
};

/// Appends the parameters that have a value.
[[nodiscard]] std::string with_query(std::string target, const query_parameters& parameters);
/// The value at a JSON pointer; null if there is none.
[[nodiscard]] const json_value& value_at(const json_value& document, std::string_view pointer);
[[nodiscard]] error wrong_usage(std::string detail);

}  // namespace millrace::cli
