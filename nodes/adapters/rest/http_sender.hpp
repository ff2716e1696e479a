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
  /// What `send` passes to its client.
  [[nodiscard]] http_request request_of(transports::request message) const;

 private:
  std::shared_ptr<guarded_client> client_;
  std::string url_;
  std::optional<webhook_form> form_;
};

[[nodiscard]] transports::response response_of(http_outcome outcome);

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
