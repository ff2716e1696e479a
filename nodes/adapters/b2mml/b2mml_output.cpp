// The `b2mml` connector's preset of the common output, over the folder transport or HTTP.
#include "nodes/adapters/b2mml/b2mml_output.hpp"

#include <algorithm>

#include "nodes/adapters/b2mml/b2mml_replies.hpp"
#include "nodes/adapters/b2mml/b2mml_request.hpp"
#include "nodes/adapters/folder/folder_transport.hpp"
#include "nodes/adapters/kit/files/folders.hpp"
#include "nodes/adapters/kit/http/http_settings.hpp"
#include "nodes/adapters/mapping/request_details.hpp"
#include "nodes/adapters/rest/http_sender.hpp"
#include "nodes/adapters/rest/rest_message.hpp"

namespace millrace::documents::b2mml {
namespace {

constexpr std::size_t http_workers = 4;

result<std::shared_ptr<guarded_client>> client_for(const connectors::endpoint_context& endpoint) {
  if (!endpoint.settings.has("url")) return std::shared_ptr<guarded_client>();
  if (const auto valid = check_http_url(endpoint.settings.text("url")); !valid)
    return valid.error();
  return guarded_client::open(
      connectors::http_access_of(endpoint.settings, endpoint.allow_loopback));
}

result<std::unique_ptr<connectors::output>> open_folder_output(
    const connectors::endpoint_context& endpoint) {
  const auto over = transports::folder::transport();
  auto preset = preset_over(over, endpoint, endpoint.settings.has("reply_directory"));
  preset.judge = [settings = endpoint.settings](const attempt& a, const mapped_request&,
                                                const transports::response& written) {
    return judge_file(settings, a, written);
  };
  return exchange::open_output(over, endpoint, std::move(preset));
}

mapped_request with_delivery_headers(mapped_request request, const attempt& a) {
  auto details = details_of(request);
  details.headers = {{"Idempotency-Key", a.id}, {"traceparent", traceparent_of(a)}};
  if (const auto vendors = tracestate_of(a); !vendors.empty())
    details.headers.emplace_back("tracestate", vendors);
  request.details = std::make_shared<const request_details>(std::move(details));
  return request;
}

result<std::unique_ptr<connectors::output>> open_http_output(
    const connectors::endpoint_context& endpoint) {
  const auto client = client_for(endpoint);
  if (!client) return client.error();
  const transports::transport over{
      .name = "http",
      .open_sender = opener_of(http_sender(*client, endpoint.settings.text("url"))),
      .senders = http_workers};
  auto preset = preset_over(over, endpoint, true);
  preset.render = [render = std::move(preset.render)](const attempt& a) -> result<mapped_request> {
    auto request = render(a);
    if (!request) return request;
    return with_delivery_headers(*std::move(request), a);
  };
  preset.judge = [settings = endpoint.settings](const attempt& a, const mapped_request&,
                                                const transports::response& response) {
    return judge_post(settings, a, response);
  };
  return exchange::open_output(over, endpoint, std::move(preset));
}

}  // namespace

std::vector<connectors::setting> output_settings() {
  using connectors::setting_type;
  std::vector<connectors::setting> all{
      {.name = "output_directory", .help = "Folder for outgoing messages.", .names_target = true},
      {.name = "reply_directory", .help = "Folder in which the receiver confirms each message."},
      {.name = "url",
       .help = "URL for outgoing messages, instead of `output_directory`.",
       .names_target = true}};
  std::ranges::move(writer_settings(), std::back_inserter(all));
  auto folder = transports::folder::transport();
  for (auto& one : folder.sender_settings)
    if (one.name == "output_marker") all.push_back(std::move(one));
  all.push_back({.name = "timeout_ms",
                 .type = setting_type::integer,
                 .default_value = "30000",
                 .help = "Time limit of one attempt.",
                 .min = 100,
                 .max = 600'000});
  for (const auto& more : {connectors::http_transport_settings(), connectors::http_auth_settings()})
    all.insert(all.end(), more.begin(), more.end());
  return all;
}

result<std::unique_ptr<connectors::output>> open_output(
    const connectors::endpoint_context& endpoint) {
  const auto& settings = endpoint.settings;
  if (const auto valid = validate_file_settings(settings); !valid) return valid.error();
  if (settings.has("url") == settings.has("output_directory"))
    return error{"config.invalid", "Set either `url` or `output_directory`."};
  if (settings.has("url") && settings.has("reply_directory"))
    return error{"config.invalid",
                 "With `url` the reply is the HTTP response. Remove `reply_directory`."};
  return settings.has("url") ? open_http_output(endpoint) : open_folder_output(endpoint);
}

std::vector<connectors::check_result> check_receiver(const connectors::endpoint_context& endpoint) {
  using enum connectors::check_result::verdict;
  const auto client = client_for(endpoint);
  if (!client) return {{"connection", failed, client.error().detail}};
  if (!*client) return {};
  const auto response = (*client)->send({"GET", endpoint.settings.text("url"), {}, {}});
  if (response.status == 0) return {{"connection", failed, response.failure}};
  const auto status = "HTTP " + std::to_string(response.status);
  const bool denied = response.status == 401 || response.status == 403;
  const auto credentials = response.ok() ? passed : skipped;  // many receivers allow only POST
  return {{"connection", passed, status}, {"credentials", denied ? failed : credentials, status}};
}

}  // namespace millrace::documents::b2mml
