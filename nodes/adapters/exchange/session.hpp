// Sends mapped requests with their secrets, and with the token of the mapping's "login". Everything
// else works with requests in which these values are hidden.
#pragma once

#include "nodes/adapters/mapping/request_details.hpp"
#include "nodes/adapters/transport/transport.hpp"

namespace millrace::exchange {

using sender_opener =
    std::function<result<std::unique_ptr<transports::sender>>(const connectors::endpoint_context&)>;

/// What requests need from the endpoint's secrets and from one logon. Immutable.
struct credentials {
  private_values values = {};
  std::string cookies = {};               // the value of a Cookie header
  std::vector<std::string> texts = {};    // the secrets, the token and the cookies
  std::vector<std::string> further = {};  // other values of the logon's response that logs omit
};
using credentials_ptr = std::shared_ptr<const credentials>;

class logon;

/// Thread-safe. The input and the output of an endpoint share one logon, which ends with the last
/// of their sessions.
class session {
 public:
  /// Contacts nobody. The logout gets a sender of its own from `open`. Error: config.invalid if the
  /// mapping reads a secret that the endpoint does not list.
  [[nodiscard]] static result<std::shared_ptr<session>> open(
      const connectors::endpoint_context& endpoint, std::shared_ptr<const mapping> map,
      const sender_opener& open);
  /// For a mapping that has neither secrets nor a logon.
  explicit session(std::shared_ptr<const mapping> map);
  /// The last session of a logon sends its "logout", which blocks for at most two seconds.
  ~session();
  session(const session&) = delete;
  session& operator=(const session&) = delete;

  [[nodiscard]] const mapping& map() const { return *map_; }

  /// Logs on if necessary, sends, and does both once more if the logon has expired. `envelope` has
  /// the members that a mapping does not make, such as the id and the timeout for all of this.
  /// Notes each exchange in the thread's transcript. A failed logon is `unsent` and `concerns_all`.
  [[nodiscard]] transports::response send(transports::sender& through,
                                          const mapped_request& request,
                                          const transports::request& envelope);
  /// For `endpoint test`: logs on and off, also during a pause. Nothing without a "login".
  [[nodiscard]] std::optional<connectors::check_result> check_logon(long timeout_ms);

  // The steps of `send`, for a caller that must not block.

  /// Null if a logon has to come first.
  [[nodiscard]] credentials_ptr current() const;
  /// What `send` passes to its sender. Errors: mapping.*.
  [[nodiscard]] result<transports::request> on_wire(const mapped_request& request,
                                                    transports::request envelope,
                                                    const credentials& used) const;
  /// Removes echoed secrets from the response. True if it says that the logon has expired, which
  /// `current` then no longer returns.
  bool take(transports::response& response, const mapped_request& request,
            const credentials_ptr& used);

 private:
  /// The error is auth.invalid if the system has refused the logon.
  [[nodiscard]] result<credentials_ptr> log_on(transports::sender& through, long timeout_ms) const;
  /// Returns what has gone wrong.
  std::string log_off(const credentials_ptr& used, long timeout_ms) const;

  std::shared_ptr<const mapping> map_;
  credentials_ptr secrets_;
  std::shared_ptr<logon> logon_;  // null without a "login", as is the sender
  std::unique_ptr<transports::sender> own_sender_;
  std::string plant_;
};

/// Adds a request and its response to the thread's transcript.
void note_exchange(mapped_request request, transports::response response,
                   bool sends_envelope = false);

/// Declares `mapping_secrets`.
[[nodiscard]] connectors::setting mapping_secrets_setting();

}  // namespace millrace::exchange
