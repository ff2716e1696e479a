// Subscriptions over HTTP. Requests are signed as Standard Webhooks, and events without a mapping
// use the structured or batched mode of the CloudEvents HTTP binding (sections 3.2 and 3.3).
#include "nodes/adapters/kit/http/http_settings.hpp"
#include "nodes/adapters/kit/servers/logon_pause.hpp"
#include "nodes/adapters/rest/http_sender.hpp"
#include "nodes/adapters/subscriptions/transport_feed.hpp"
#include "schemas/text.hpp"

namespace millrace::connectors {
namespace subscriptions {
namespace {

/// Asks with OPTIONS, which sends no message.
struct receiver_probe {
  std::shared_ptr<guarded_client> client;
  std::string url;
  long timeout_ms;

  [[nodiscard]] http_outcome ask(const std::string& path) const {
    return client->send({"OPTIONS", join_url(url, path), {}, {}, timeout_ms});
  }

  /// Any response will do, because many receivers that take messages refuse OPTIONS.
  [[nodiscard]] result<void> reach() const {
    const auto response = ask("");
    if (response.status != 0) return {};
    return error{"client.connection", "Cannot reach the receiver: " + response.failure + '.'};
  }

  /// A receiver need not know its URL without the path of a rule.
  [[nodiscard]] result<void> test(const std::set<std::string>& paths) const {
    auto response = ask("");
    for (const auto& path : paths)
      if (response.status == 404 && !path.empty()) response = ask(path);
    if (response.status == 0)
      return error{"client.connection", "Cannot reach the receiver: " + response.failure + '.'};
    const bool is_logon = response.status == 401 || response.status == 407;
    if (!is_logon && response.status != 404 && response.status != 410) return {};
    return error{"client.connection",
                 "The receiver responded to OPTIONS with HTTP " + std::to_string(response.status) +
                     (is_logon ? ". Check the credentials." : ". Check the URL.")};
  }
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
  access.logons = std::make_shared<logon_pause>(given);
  auto client = guarded_client::open(std::move(access));
  if (!client) return client.error();
  const receiver_probe probe{*client, given.text(given.has("url") ? "url" : "secret_url"),
                             given.integer("timeout_ms")};
  const transports::transport http{
      .name = "http",
      .open_sender = opener_of({*client, probe.url, webhook_form{*std::move(secrets)}}),
      .answers = true};
  feed_preset preset{.list_size = static_cast<std::size_t>(given.integer("batch")),
                     .probe = [probe] { return probe.reach(); }};
  // OPTIONS lacks the credentials that a mapping sends.
  const auto* map = rules.source();
  if (map != nullptr && (map->file().has("login") || given.has("mapping_secrets")))
    preset.test = preset.probe;
  else
    preset.test = [probe, paths = rules.sample_paths()] { return probe.test(paths); };
  return open_over(http, context, rules, std::move(preset));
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
      exchange::mapping_secrets_setting(),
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
       .max = 600'000},
      {.name = "settle_ms",
       .type = integer,
       .help =
           "How long after an unanswered request a lookup may still miss it; default timeout_ms",
       .min = 1,
       .max = 3'600'000}};
  for (const auto& shared : {http_auth_settings(), http_transport_settings()})
    own.insert(own.end(), shared.begin(), shared.end());
  return subscriptions::describe("webhook", "Sends the plant's events as signed HTTP requests.",
                                 std::move(own), subscriptions::open_webhook);
}

feed_connector webhook_feed() { return subscriptions::feed_over(subscriptions::open_webhook); }

}  // namespace millrace::connectors
