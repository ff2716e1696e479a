// Subscriptions over HTTP. Requests are signed as Standard Webhooks, and events without a mapping
// use the structured or batched mode of the CloudEvents HTTP binding (sections 3.2 and 3.3).
#include <algorithm>

#include "nodes/adapters/kit/guarded_client.hpp"
#include "nodes/adapters/kit/rest_settings.hpp"
#include "nodes/adapters/rest/web_page.hpp"
#include "nodes/adapters/subscriptions/subscription.hpp"
#include "nodes/adapters/webhook_signature.hpp"
#include "nodes/common/wall_clock.hpp"

namespace millrace::connectors {
namespace subscriptions {
namespace {

constexpr std::size_t request_bytes_wanted = 1 << 20, quoted_response_bytes_max = 200;

/// The signed text joins id, time and body with full stops, so the id may have none.
std::string webhook_id(std::span<const message> group) {
  auto id = group.front().event->id;
  if (group.size() > 1) id += '-' + group.back().event->id.substr(id.rfind('/') + 1);
  std::ranges::replace_if(
      id, [](char c) { return c == '.' || c == '/'; }, '_');
  return id;
}

class webhook final : public transport {
 public:
  webhook(const setting_values& given, std::shared_ptr<guarded_client> client,
          webhook_secrets secrets, const mapping* source)
      : url_(given.text(given.has("url") ? "url" : "secret_url")),
        timeout_ms_(given.integer("timeout_ms")),
        batch_(static_cast<std::size_t>(given.integer("batch"))),
        client_(std::move(client)),
        secrets_(std::move(secrets)),
        source_(source) {}

  /// Any response will do, because few receivers have a method that changes nothing.
  result<void> probe() override {
    const auto response = client_->send({"OPTIONS", url_, {}, {}, timeout_ms_});
    if (response.status != 0) return {};
    return error{"client.connection", "Cannot reach the receiver: " + response.failure + '.'};
  }

  [[nodiscard]] std::size_t group_size(std::span<const message> waiting) const override {
    std::size_t count = 1, bytes = waiting[0].body.size();
    while (count < std::min(batch_, waiting.size()) && waiting[count].path == waiting[0].path &&
           waiting[count].method == waiting[0].method &&
           (bytes += waiting[count].body.size()) <= request_bytes_wanted)
      ++count;
    return count;
  }

  result<void> send(std::span<const message> group) override {
    const auto response = client_->send(request_of(group));
    if (response.status == 0) return error{"client.connection", response.failure + '.'};
    if (response.ok() && !is_proxy_page(source_ != nullptr ? *source_ : *mapping::canonical(),
                                        response.header("content-type"), response.body))
      return {};
    bool is_cut = false;
    const bool is_about_content = response.status == 400 || response.status == 409 ||
                                  response.status == 413 || response.status == 422;
    return error{is_about_content ? "request.invalid" : "client.connection",
                 "The receiver responded with HTTP " + std::to_string(response.status) +
                     (response.ok() ? " and a logon or maintenance page"
                      : response.body.empty()
                          ? ""
                          : ": " + well_formed(kept_part(response.body, quoted_response_bytes_max,
                                                         is_cut))) +
                     '.'};
  }

 private:
  [[nodiscard]] http_request request_of(std::span<const message> group) const {
    http_request out{group[0].method, join_url(url_, group[0].path), {}, {}, timeout_ms_};
    for (const auto& one : group) {
      if (batch_ > 1) out.body += out.body.empty() ? '[' : ',';
      out.body += batch_ > 1 && one.body.empty() ? "null" : one.body;
    }
    if (batch_ > 1) out.body += ']';
    const auto id = webhook_id(group);
    const auto now = gateway::wall_clock().micros() / timestamp::scale_us;
    out.headers = {{"Content-Type", source_ != nullptr ? "application/json"
                                    : batch_ > 1       ? "application/cloudevents-batch+json"
                                                       : "application/cloudevents+json"},
                   {"Idempotency-Key", id},
                   {"webhook-id", id},
                   {"webhook-timestamp", std::to_string(now)}};
    if (!secrets_.empty())
      out.headers.emplace_back("webhook-signature", secrets_.sign(id, now, out.body));
    return out;
  }

  std::string url_;
  long timeout_ms_;
  std::size_t batch_;
  std::shared_ptr<guarded_client> client_;
  webhook_secrets secrets_;
  const mapping* source_;
};

result<std::unique_ptr<transport>> open_webhook(const endpoint_context& context,
                                                const event_rules& rules) {
  const auto& given = context.settings;
  if (given.has("url") == given.has("secret_url"))
    return error{"config.invalid", "Set either url or secret_url."};
  if (!check_http_url(given.text(given.has("url") ? "url" : "secret_url")))
    return error{"config.invalid", "The URL must be http or https, without a user or a fragment."};
  if (given.has("url") && !given.has("secrets"))
    return error{"config.invalid",
                 "Requests are signed, so set secrets. Make one with `echo whsec_$(openssl rand "
                 "-base64 32) | millrace secret set NAME`."};
  auto secrets = webhook_secrets::parse(given.list("secrets"));
  if (!secrets) return secrets.error();
  auto access = http_access_of(given, context.allow_loopback);
  for (const auto& line : given.list("secret_headers")) {
    const auto colon = line.find(':');
    if (colon == std::string::npos)
      return error{"config.invalid", "A secret in secret_headers has the form X-Api-Key: VALUE."};
    access.headers.emplace_back(line.substr(0, colon), trim_blanks(line.substr(colon + 1)));
  }
  auto client = guarded_client::open(std::move(access));
  if (!client) return client.error();
  return std::unique_ptr<transport>(
      std::make_unique<webhook>(given, *std::move(client), *std::move(secrets), rules.source()));
}

}  // namespace
}  // namespace subscriptions

connector webhook_connector() {
  using enum setting_type;
  std::vector<setting> own{
      {.name = "url", .help = "The receiver; a mapping's paths are appended"},
      {.name = "secret_url",
       .secret = true,
       .help = "Replaces url when the URL itself grants access, as for chat webhooks"},
      {.name = "secrets",
       .type = list,
       .secret = true,
       .help = "Standard Webhooks keys that sign the requests, newest first; needed with url"},
      {.name = "secret_headers",
       .type = list,
       .secret = true,
       .help = "Headers with credentials; each secret holds a whole line, as X-Api-Key: value"},
      {.name = "batch",
       .type = integer,
       .default_value = "1",
       .help = "Above 1, each request has a JSON list of up to this many messages",
       .min = 1,
       .max = 1000},
      {.name = "timeout_ms",
       .type = integer,
       .default_value = "15000",
       .help = "Time limit for one request",
       .min = 100,
       .max = 600'000}};
  for (const auto& shared : {http_auth_settings(), http_transport_settings()})
    own.insert(own.end(), shared.begin(), shared.end());
  return subscriptions::describe("webhook", "Sends the plant's events as signed HTTP requests.",
                                 std::move(own), subscriptions::open_webhook);
}

feed_connector webhook_feed() { return subscriptions::feed_over(subscriptions::open_webhook); }

}  // namespace millrace::connectors
