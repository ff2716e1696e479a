// HTTP as a transport, for requests that block: lookups, lists, logons, polls and subscriptions.
#pragma once

#include "nodes/adapters/exchange/session.hpp"
#include "nodes/adapters/kit/http/guarded_client.hpp"
#include "nodes/adapters/webhook_signature.hpp"

namespace millrace {

/// How writes are signed and named.
struct webhook_form {
  webhook_secrets secrets = {};
  bool quotes_idempotency_key = false;
  std::function<std::int64_t()> unix_seconds = {};  // null = the system's clock
};

/// Thread-safe. A target is appended to `url`, unless it is a URL itself. With a `form`, a write
/// gets the headers of Standard Webhooks, its idempotency key and its trace context.
class http_sender final : public transports::sender {
 public:
  http_sender(std::shared_ptr<guarded_client> client, std::string url,
              std::optional<webhook_form> form = {});

  [[nodiscard]] transports::response send(const transports::request& message) override;

 private:
  std::shared_ptr<guarded_client> client_;
  std::string url_;
  std::optional<webhook_form> form_;
};

// The steps of `http_sender::send`, for a caller that must not block. `form` may be null.
[[nodiscard]] http_headers own_headers(const transports::request& message,
                                       const webhook_form* form);
[[nodiscard]] http_request http_request_of(std::string_view url, transports::request message,
                                           http_headers own);
[[nodiscard]] transports::response response_of(http_outcome outcome);

/// Those of Standard Webhooks.
[[nodiscard]] http_headers signature_headers(const webhook_secrets& secrets, const std::string& id,
                                             std::int64_t now_s, std::string_view body);
/// Opens copies of `made`.
[[nodiscard]] exchange::sender_opener opener_of(http_sender made);

/// The requests of an endpoint's input, with the mapping's secrets and logon. Thread-safe.
class http_queries {
 public:
  /// `endpoint` has the settings of `rest`, with `url`. Contacts nobody. Error: config.invalid.
  [[nodiscard]] static result<std::shared_ptr<http_queries>> open(
      const connectors::endpoint_context& endpoint, std::shared_ptr<guarded_client> client);
  http_queries(std::shared_ptr<exchange::session> with, http_sender through);

  /// As `guarded_client::send`, for a result of `render_query`. Its path may be replaced by a URL
  /// that `resolve_link` has checked. If the logon fails, the outcome has `login_failed`.
  [[nodiscard]] http_outcome send(const mapped_request& request, long timeout_ms);

 private:
  std::shared_ptr<exchange::session> session_;
  http_sender sender_;
};

}  // namespace millrace
