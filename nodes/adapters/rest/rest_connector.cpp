// Turns an endpoint's settings into the rest adapter, the rest input and read-only checks.
#include "nodes/adapters/rest/rest_connector.hpp"

#include "nodes/adapters/exchange/response_judge.hpp"
#include "nodes/adapters/kit/contract_checks.hpp"
#include "nodes/adapters/kit/push_access.hpp"
#include "nodes/adapters/kit/redaction.hpp"
#include "nodes/adapters/mapping/mapping_inbound.hpp"
#include "nodes/adapters/mirror/erp_commands.hpp"
#include "nodes/adapters/rest/http_sender.hpp"
#include "nodes/adapters/rest/rest_input.hpp"
#include "nodes/adapters/rest/rest_settings.hpp"
#include "nodes/adapters/rest/rest_transfer.hpp"
#include "nodes/adapters/rest/web_page.hpp"
#include "schemas/text.hpp"

namespace millrace::connectors {
namespace {

std::vector<setting> all_rest_settings() {
  using enum setting_type;
  std::vector<setting> out{
      {.name = "url",
       .help = "Base URL of the system; not needed for inbound webhooks alone",
       .names_target = true},
      {.name = "secret_url",
       .secret = true,
       .help = "Replaces url when the URL itself grants access, as for chat webhooks",
       .names_target = true},
      {.name = "mapping",
       .type = file,
       .help = "Mapping file; without one, envelopes are posted to /inbox"},
      exchange::mapping_secrets_setting(),
      {.name = "headers", .type = list, .help = "Headers for every request, each as Name: value"},
      {.name = "secret_headers",
       .type = list,
       .secret = true,
       .help = "Headers with credentials; each secret holds a whole line, as X-Api-Key: value"},
      {.name = "secrets",
       .type = list,
       .secret = true,
       .help = "Standard Webhooks keys that sign deliveries, newest first"},
      {.name = "batch",
       .type = integer,
       .default_value = "1",
       .help = "Most deliveries in one OData JSON batch",
       .min = 1,
       .max = 1000},
      {.name = "inbound_secrets",
       .type = list,
       .secret = true,
       .help = "Keys that verify inbound webhooks"},
      {.name = "signature_header",
       .help = "Header with an HMAC-SHA256 of the body; Standard Webhooks if not set"},
      {.name = "poll_interval_ms",
       .type = integer,
       .default_value = "5000",
       .help = "Pause between polls",
       .min = 10},
      {.name = "check_path", .help = "Path that endpoint test reads to check the credentials"},
      verify_interval_setting(),
  };
  out.back().help = "How often every open hold is read back, if the mapping has read_blocks";
  for (const auto& shared :
       {rest_delivery_settings(), inbound_mapping_settings(), push_access_settings()})
    out.insert(out.end(), shared.begin(), shared.end());
  return out;
}

std::string rest_url_of(const setting_values& values) {
  return values.text(values.has("secret_url") ? "secret_url" : "url");
}

directions rest_directions(const setting_values& values) {
  const auto file = json_value::parse(values.text("mapping"));
  const bool in = file && (file->has("inbound") || file->has("read_blocks"));
  return {in, !in || file->has("deliveries")};
}

result<checked_endpoint> rest_endpoint_of(const endpoint_context& context) {
  const auto& values = context.settings;
  if (values.has("url") == values.has("secret_url"))
    return error{"config.invalid", "Set either url or secret_url."};
  rest_endpoint out;
  out.system = context.system;
  out.url = rest_url_of(values);
  if (const auto valid = check_http_url(out.url); !valid)
    return values.has("url")
               ? valid.error()
               : error{"config.invalid", "secret_url is not a valid http or https URL."};
  out.secrets = values.list("secrets");
  out.batch = static_cast<std::size_t>(values.integer("batch"));
  for (const std::string name : {"headers", "secret_headers"})
    for (const auto& line : values.list(name)) {
      const auto colon = line.find(':');
      if (colon == std::string::npos && name == "secret_headers")
        return error{"config.invalid",
                     "A secret in secret_headers must hold the whole header line, not only the "
                     "value. Set it again in the form `X-Api-Key: VALUE`."};
      if (colon == std::string::npos)
        return error{"config.invalid", "Each of " + name + " must have the form Name: value."};
      if (name == "headers" && is_credential_header(trim_blanks(line.substr(0, colon))))
        return error{"config.invalid", "Put " + line.substr(0, colon) +
                                           " in secret_headers: headers is stored in the journal."};
      out.headers.emplace_back(line.substr(0, colon), trim_blanks(line.substr(colon + 1)));
    }
  if (values.has("mapping")) {
    auto map = mapping::load(values.text("mapping"));
    if (!map) return std::move(map).error();
    out.map = *std::move(map);
  }
  apply_rest_settings(values, out);
  out.access.secrets = secret_values(all_rest_settings(), values);
  auto checked = check_endpoints({std::move(out)}, context.allow_loopback);
  if (!checked) return std::move(checked).error();
  return std::move(checked->front());
}

/// The logout needs a client of its own, because the output cancels the first when it closes.
result<checked_endpoint> endpoint_with_session(const endpoint_context& context) {
  auto out = rest_endpoint_of(context);
  if (!out) return out;
  const auto open = [](const endpoint_context& endpoint) {
    const auto again = rest_endpoint_of(endpoint);
    return again ? opener_of({again->client, again->settings.url})(endpoint) : again.error();
  };
  auto with = exchange::session::open(context, out->map, open);
  if (!with) return with.error();
  out->session = *std::move(with);
  return out;
}

class rest_output final : public output {
 public:
  explicit rest_output(std::unique_ptr<rest_adapter> adapter) : adapter_(std::move(adapter)) {}
  void attempt_delivery(attempt a, std::function<void(attempt_result)> cb) override {
    adapter_->attempt_delivery(std::move(a), std::move(cb));
  }
  result<mapped_request> preview(const attempt& a) const override { return adapter_->preview(a); }
  delivery_limits limits(std::string_view plant, System system) const override {
    return adapter_->limits(plant, system);
  }

 private:
  std::unique_ptr<rest_adapter> adapter_;
};

result<std::unique_ptr<output>> start_rest_output(const endpoint_context& context) {
  auto endpoint = endpoint_with_session(context);
  if (!endpoint) return endpoint.error();
  endpoint->reader = context.reader;
  rest_options options;
  options.allow_loopback = context.allow_loopback;
  if (context.reader)
    options.time_zone = [reader = context.reader](const std::string&) {
      return reader->time_zone();
    };
  return std::unique_ptr<output>(std::make_unique<rest_output>(
      start_rest_adapter(schema_model::built_in(), {*std::move(endpoint)}, std::move(options))));
}

result<std::unique_ptr<input>> start_rest_input(endpoint_context context) {
  if (rest_url_of(context.settings).empty()) return open_rest_input(context, nullptr);
  const auto endpoint = rest_endpoint_of(context);
  if (!endpoint) return endpoint.error();
  context.settings.values["url"] = {endpoint->settings.url};
  return open_rest_input(context, endpoint->client);
}

check_result check_rest_lookup(const endpoint_context& context, const checked_endpoint& at) {
  using enum check_result::verdict;
  if (at.has_request_lists)
    return {"lookup", skipped, "The lookups of a mapping with \"requests\" are not tested."};
  if (!at.has_lookups)
    return {"lookup", skipped,
            "The mapping has none. The system must honour Idempotency-Key, or a lost response "
            "books twice."};
  const auto request = request_of(schema_model::built_in(), test_hold(context, {}), *at.map);
  // A SOAP service takes every request by POST.
  const bool is_readable = request && !request->lookup.method.empty() &&
                           (request->lookup.method == "GET" || request->lookup.details);
  if (!is_readable) return {"lookup", skipped, "The mapping has no GET lookup for holds."};
  http_sender through(at.client, at.settings.url);
  const auto asked = exchange::lookup_of(*request);
  const auto response = at.session->send(
      through, asked, {.timeout_ms = at.settings.limits.timeout_ms, .is_query = true});
  const auto found =
      exchange::judge_presence(exchange::read_response(response, asked), at.map->file(), asked);
  if (!found) return {"lookup", passed, "An unused reference is not found."};
  if (found->what != attempt_result::verdict::acknowledged)
    return {"lookup", failed, found->detail};
  return {
      "lookup", failed,
      "An unused reference found document " + found->document + ". The system ignores the filter."};
}

check_result check_rest_polling(const endpoint_context& context) {
  using enum check_result::verdict;
  const auto in = start_rest_input(context);
  const auto page = in ? (*in)->poll({}) : in.error();
  if (!page) return {"polling", failed, page.error().detail};
  for (const auto& record : page->records)
    if (const auto mapped = (*in)->map(record);
        !mapped || mapped->what == mapped_record::action::reject)
      return {"polling", failed,
              "A record cannot be mapped: " + (mapped ? mapped->reason : mapped.error().detail)};
  return {"polling", passed,
          "The first page has " + std::to_string(page->records.size()) + " records."};
}

check_result check_rest_blocks(const endpoint_context& context) {
  using enum check_result::verdict;
  const auto in = start_rest_input(context);
  const std::vector lots{test_hold(context, {}).key};
  const auto readings = in ? (*in)->read_blocks(lots) : in.error();
  if (!readings) return {"reading blocks", failed, readings.error().detail};
  return {"reading blocks", passed};
}

/// One result if the system cannot be reached, or refuses the logon.
std::vector<check_result> check_rest_access(const endpoint_context& context,
                                            const checked_endpoint& at) {
  using enum check_result::verdict;
  const long timeout_ms = at.settings.limits.timeout_ms;
  if (auto logon = at.session->check_logon(timeout_ms)) {
    if (logon->what == failed) return {*std::move(logon)};
    return {{"connection", passed}, *std::move(logon)};
  }
  const auto path = context.settings.text("check_path");
  auto request = render_query(at.map->file(), json_value::make_object(), json_value::make_object(),
                              {context.plant, {}, {}});
  if (!request) request = mapped_request{"GET", {}, {}, {}};  // its headers need a message
  request->path =
      path.empty() || path.starts_with('/') || path.starts_with('?') ? path : '/' + path;
  http_sender through(at.client, at.settings.url);
  const auto response = at.session->send(
      through, *request,
      {.headers = {{"Accept", "*/*"}}, .timeout_ms = timeout_ms, .is_query = true});
  if (response.status == 0)
    return {{response.concerns_all ? "credentials" : "connection", failed, response.failure}};
  const auto status = "GET returned HTTP " + std::to_string(response.status) + '.';
  const bool is_fine = response.status >= 200 && response.status < 300;
  const auto seen = exchange::read_response(response, *request);
  // A SOAP service answers a GET with a fault.
  const bool is_down = response.status >= 500 && response.status != 501 &&
                       (response.status != 500 || !details_of(*request).response_format);
  std::vector<check_result> out{{"connection", is_down ? failed : passed, status}};
  if (is_fine && is_unexpected_page(*at.map, seen.content_type, response.body))
    out.push_back({"credentials", skipped,
                   "GET returned an HTML page, which may be a logon page. Set check_path to a path "
                   "that returns JSON."});
  else if (is_fine)
    out.push_back({"credentials", passed});
  else if (!path.empty() || response.status == 401 || response.status == 403 ||
           response.status == 407)
    out.push_back(
        {"credentials", failed, status + " Check the endpoint's secrets and check_path."});
  else
    out.push_back({"credentials", skipped, "Set check_path to a path that can be read."});
  return out;
}

std::vector<check_result> check_rest_endpoint(const endpoint_context& context) {
  using enum check_result::verdict;
  if (rest_url_of(context.settings).empty())
    return {{"connection", skipped, "The endpoint only receives webhooks."}};
  const auto at = endpoint_with_session(context);
  if (!at) return {{"connection", failed, at.error().detail}};
  auto out = check_rest_access(context, *at);
  if (out.size() == 1) return out;  // no further request can work
  if (rest_directions(context.settings).out) out.push_back(check_rest_lookup(context, *at));
  if (at->map->file().has("read_blocks")) out.push_back(check_rest_blocks(context));
  if (at->map->file().at("/inbound/poll") != nullptr) out.push_back(check_rest_polling(context));
  return out;
}

}  // namespace

connector rest_connector() {
  return {.name = "rest",
          .summary =
              "JSON, XML, SOAP and more over HTTP: mapped deliveries out; signed webhooks and "
              "paged polling in.",
          .settings = all_rest_settings(),
          .enabled = rest_directions,
          .open_output = start_rest_output,
          .open_input = start_rest_input,
          .check = check_rest_endpoint};
}

}  // namespace millrace::connectors
