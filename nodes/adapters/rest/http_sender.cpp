// The session writes the message log, because the requests that pass here have their real secrets.
#include "nodes/adapters/rest/http_sender.hpp"

#include <algorithm>

#include "nodes/adapters/kit/transcript.hpp"
#include "nodes/adapters/rest/rest_message.hpp"
#include "nodes/common/wall_clock.hpp"

namespace millrace {
namespace {

/// Standard Webhooks separates the signed parts with full stops, so the id must have none.
std::string webhook_id_of(std::string id) {
  for (auto at = id.find('.'); at != std::string::npos; at = id.find('.')) id.replace(at, 1, "%2E");
  return id;
}

bool has_header(const http_headers& headers, const std::string& name) {
  return std::ranges::any_of(headers, [&](const auto& one) {
    return curl_strequal(one.first.c_str(), name.c_str()) != 0;
  });
}

}  // namespace

http_headers signature_headers(const webhook_secrets& secrets, const std::string& id,
                               std::int64_t now_s, std::string_view body) {
  http_headers out{{"webhook-id", id}, {"webhook-timestamp", std::to_string(now_s)}};
  if (!secrets.empty()) out.emplace_back("webhook-signature", secrets.sign(id, now_s, body));
  return out;
}

http_headers own_headers(const transports::request& message, const webhook_form* form) {
  http_headers out;
  if (message.is_query) {
    // SOAP has no such negotiation, and a server may know another name for a format.
    const auto& type = message.response_type;
    out = {{"Accept",
            type.empty() ? "application/json" : type.substr(0, type.find(';')) + ", */*;q=0.1"},
           {"Cache-Control", "no-cache"}};
  }
  if (!message.is_query || !message.body.empty())
    out.emplace_back("Content-Type", message.media_type);
  if (!message.is_query && form != nullptr) {
    const auto now_s = form->unix_seconds ? form->unix_seconds()
                                          : gateway::wall_clock().micros() / timestamp::scale_us;
    for (auto& one :
         signature_headers(form->secrets, webhook_id_of(message.id), now_s, message.body))
      out.push_back(std::move(one));
    out.emplace_back("Idempotency-Key",
                     form->quotes_idempotency_key ? json_value(message.id).dump() : message.id);
    if (const auto* a = message.delivery) {
      if (!a->correlation.empty()) out.emplace_back("Correlation-Id", a->correlation);
      out.emplace_back("traceparent", traceparent_of(*a));
      if (auto vendors = tracestate_of(*a); !vendors.empty())
        out.emplace_back("tracestate", std::move(vendors));
    }
  }
  std::erase_if(out, [&](const auto& one) { return has_header(message.headers, one.first); });
  return out;
}

http_request http_request_of(std::string_view url, transports::request message, http_headers own) {
  const bool is_url =
      message.target.starts_with("http://") || message.target.starts_with("https://");
  std::ranges::move(message.headers, std::back_inserter(own));
  return {message.method.empty() ? "POST" : std::move(message.method),
          is_url ? std::move(message.target) : join_url(url, message.target), std::move(own),
          std::move(message.body), message.timeout_ms};
}

transports::response response_of(http_outcome outcome) {
  using enum transports::response::outcome;
  return {.what = outcome.status != 0 ? answered
                  : outcome.sent      ? unknown
                                      : unsent,
          .status = outcome.status,
          .headers = std::move(outcome.headers),
          .body = std::move(outcome.body),
          .failure = std::move(outcome.failure),
          .concerns_all = outcome.login_failed,
          .retry_after_s = outcome.retry_after_s,
          .credentials = std::move(outcome.credentials),
          .is_http = true,
          .is_cut = outcome.truncated};
}

http_sender::http_sender(std::shared_ptr<guarded_client> client, std::string url,
                         std::optional<webhook_form> form)
    : client_(std::move(client)), url_(std::move(url)), form_(std::move(form)) {}

transports::response http_sender::send(const transports::request& message) {
  auto own = own_headers(message, form_ ? &*form_ : nullptr);
  const connectors::transcript discarded;
  auto out = response_of(client_->send(http_request_of(url_, message, own)));
  // The log of a mapped delivery has its rule's path, and the headers of its writes.
  const bool is_mapped_delivery = form_ && message.delivery != nullptr;
  if (!is_mapped_delivery) out.base_target = url_.substr(url_origin(url_).size());
  if (!is_mapped_delivery || !message.is_query) out.added_headers = std::move(own);
  return out;
}

exchange::sender_opener opener_of(http_sender made) {
  return [made = std::move(made)](const connectors::endpoint_context&) {
    return result<std::unique_ptr<transports::sender>>(std::make_unique<http_sender>(made));
  };
}

result<std::shared_ptr<http_queries>> http_queries::open(
    const connectors::endpoint_context& endpoint, std::shared_ptr<guarded_client> client) {
  const auto map = mapping::load(endpoint.settings.text("mapping"));
  if (!map) return map.error();
  http_sender through(std::move(client), endpoint.settings.text("url"));
  auto with = exchange::session::open(endpoint, *map, opener_of(through));
  if (!with) return with.error();
  return std::make_shared<http_queries>(*std::move(with), std::move(through));
}

http_queries::http_queries(std::shared_ptr<exchange::session> with, http_sender through)
    : session_(std::move(with)), sender_(std::move(through)) {}

http_outcome http_queries::send(const mapped_request& request, long timeout_ms) {
  auto response = session_->send(sender_, request, {.timeout_ms = timeout_ms, .is_query = true});
  http_outcome out;
  out.status = response.status;
  out.headers = std::move(response.headers);
  out.body = std::move(response.body);
  out.failure = std::move(response.failure);
  out.sent = response.what != transports::response::outcome::unsent;
  out.truncated = response.is_cut;
  out.login_failed = response.concerns_all;
  out.retry_after_s = response.retry_after_s;
  out.credentials = std::move(response.credentials);
  return out;
}

}  // namespace millrace
