// What the mapping editor needs before a mapping is saved: a starter, and a trial on a sample.
#include "nodes/adapters/authoring/mapping_review.hpp"
#include "nodes/adapters/authoring/mapping_starter.hpp"
#include "nodes/adapters/authoring/mapping_trial.hpp"
#include "nodes/adapters/exchange/mapped_reader.hpp"
#include "nodes/adapters/mapping/mapping_inbound.hpp"
#include "nodes/gateway/endpoints/endpoint_handlers.hpp"
#include "schemas/errors.hpp"

namespace millrace::gateway {
namespace {

constexpr std::size_t preview_sample_bytes_max = 512 << 10;

/// Only the settings that say how to read a value or a file. Folders, hosts and secrets stay out.
/// True for `file`, and for the connectors that read messages as it does.
bool reads_like_files(const endpoints::definition& draft) {
  const auto* protocol = connectors::find_connector(draft.connector);
  return protocol != nullptr && std::ranges::count(protocol->settings, "final_line_break",
                                                   &connectors::setting::name) != 0;
}

connectors::setting_values reading_settings(const endpoints::definition& draft) {
  const auto declared =
      reads_like_files(draft) ? exchange::mapped_reader_settings() : inbound_mapping_settings();
  auto out = endpoints::values_of(draft);
  std::erase_if(out.values, [&](const auto& one) {
    return std::ranges::count(declared, one.first, &connectors::setting::name) == 0;
  });
  return out;
}

result<json_value::array> try_sample(const endpoint_call& in, const json_value& body,
                                     const mapping& map) {
  endpoints::definition draft;
  if (const auto merged = merge_definition(body, draft); !merged) return merged.error();
  const auto reader = in.blocking().reader(in.plant);
  const auto zone = reader->time_zone();
  if (!zone) return zone.error();
  const bool is_file = reads_like_files(draft);
  return authoring::try_mapping(
      map, body.text("sample"),
      {in.plant, *zone, reader, reading_settings(draft), is_file, "sample",
       is_file || draft.connector == "rest" ? body.text("format") : ""});
}

}  // namespace

std::string mapping_text_in(const json_value& body) {
  const auto* given = body.find("mapping");
  return given != nullptr && given->is_object() ? given->dump() : body.text("mapping");
}

json_value mapping_warnings(const endpoints::definition& endpoint) {
  const auto text = endpoints::values_of(endpoint).text("mapping");
  if (text.empty()) return json_value::make_array();
  const auto map = mapping::load(text);
  return authoring::findings_json(
      map ? authoring::review_mapping(**map, endpoint.output ? endpoint.system : System::none)
          : map.error().findings);
}

endpoint_response show_mapping_starter(const endpoint_call& in) {
  const auto& given = in.c->target;
  const auto starter = authoring::start_mapping(
      given.get("system"), given.get("direction").empty() ? "both" : given.get("direction"));
  if (!starter) return starter.error();
  auto out =
      json_value::make_object({{"mapping", starter->text}, {"envelopes", starter->envelopes}});
  return starter->record.is_null() ? out : out.set("record", starter->record);
}

endpoint_response preview_mapping(const endpoint_call& in) {
  const auto body = in.body({"mapping", "system", "connector", "settings", "sample", "format"});
  if (!body) return body;
  const auto receiver = static_cast<System>(system_number(body->text("system")).value_or(0));
  if (body->has("system") && receiver == System::none)
    return invalid_field("system", "must be one of " + system_names(endpoints::every_system));
  if (const auto* sample = body->find("sample"); sample != nullptr && !sample->is_string())
    return invalid_field("sample", "must be the message as a string");
  if (body->text("sample").size() > preview_sample_bytes_max)
    return invalid_field("sample", "is larger than 512 KiB; use `millrace mapping try`");
  const auto map = mapping::load(mapping_text_in(*body));
  const std::vector<finding> none;
  auto out = json_value::make_object(
      {{"errors", authoring::findings_json(map ? none : map.error().findings)},
       {"warnings",
        authoring::findings_json(map ? authoring::review_mapping(**map, receiver) : none)},
       {"results", json_value::make_array()}});
  if (!map || body->text("sample").empty()) return out;
  auto results = try_sample(in, *body, **map);
  if (results) return out.set("results", *std::move(results));
  if (http_status(results.error().code) == 503) return results.error();
  return out.set("sample_error",
                 endpoints::display_text(endpoints::describe_error(results.error())));
}

}  // namespace millrace::gateway
