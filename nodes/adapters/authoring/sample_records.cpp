// JSON, and a format that the mapping names, are read as a webhook. Anything else is read as the
// file connector reads it.
#include "nodes/adapters/authoring/sample_records.hpp"

#include "nodes/adapters/exchange/mapped_reader.hpp"
#include "nodes/adapters/exchange/message_decoder.hpp"
#include "nodes/adapters/exchange/receiver_input.hpp"
#include "nodes/adapters/mapping/xml_lists.hpp"
#include "nodes/adapters/rest/rest_page.hpp"
#include "nodes/adapters/rest/rest_paging.hpp"

namespace millrace::authoring {
namespace {

using connectors::input_record;

result<std::unique_ptr<connectors::input>> open_file_trial(connectors::endpoint_context context) {
  const auto* files = connectors::find_connector("file");
  auto valid = connectors::validate_settings(files->settings, context.settings);
  if (!valid) return std::move(valid).error();
  context.settings = *std::move(valid);
  return files->open_input(context);
}

/// True if a page of the mapping's poll may differ from its other messages.
bool has_own_pages(const json_value& file) {
  const auto* poll = file.at("/inbound/poll");
  if (poll == nullptr || poll->has("sql")) return false;
  const auto content = exchange::inbound_content(file, exchange::usual_format::json_records);
  return is_xml_content(content) ||
         std::ranges::any_of(std::array{"content", "response_content", "decode", "records"},
                             [&](const char* name) { return poll->has(name); });
}

result<std::vector<input_record>> records_of_page(const inbound_mapping& rules,
                                                  const std::string& sample,
                                                  const std::string& source) {
  const auto first = connectors::rest_paging(rules.file(), "").begin({});
  if (!first) return first.error();
  http_outcome response;
  response.status = 200;
  response.body = sample;
  const auto page = connectors::read_polled_page(
      rules.file(), first->request, connectors::with_json_body(first->request, response));
  if (!page) return page.error();
  std::vector<input_record> out;
  for (const auto& record : page->records)
    out.push_back({rules.key(record), record.dump(),
                   source + ", record " + std::to_string(out.size() + 1), page->record_format});
  return out;
}

}  // namespace

result<sample_records> read_sample(const mapping& map, const std::string& sample,
                                   const trial_setup& setup) {
  connectors::endpoint_context context{setup.plant, "try", System::none, setup.settings,
                                       setup.reader};
  context.settings.values["mapping"] = {map.file().dump()};
  const auto rules = inbound_mapping::load_for(context);
  if (!rules) return rules.error();
  sample_records out;
  result<std::vector<input_record>> page = std::vector<input_record>();
  const bool may_be_page = !setup.is_file && has_own_pages(map.file());
  if (may_be_page && setup.record_format.empty())
    page = records_of_page(**rules, sample, setup.source);
  const bool is_page = may_be_page && page;
  const auto content = exchange::inbound_content(map.file(), exchange::usual_format::json_records);
  if (!setup.is_file && (is_page || !content.is_null() || json_value::parse(sample))) {
    auto reader = exchange::open_webhook_reader(context, *rules);
    if (!reader) return reader.error();
    out.reader = exchange::input_over(nullptr, *std::move(reader));
  } else {
    auto opened = open_file_trial(context);
    if (!opened) return opened.error();
    out.reader = *std::move(opened);
  }
  auto records = !setup.record_format.empty()
                     ? std::vector<input_record>{{{}, sample, setup.source, setup.record_format}}
                 : is_page ? page
                           : out.reader->split({sample, setup.headers, setup.source});
  if (!records) {
    const auto& why = page ? records.error() : page.error();
    return error{why.code, setup.source + ": " + why.detail};
  }
  out.records = *std::move(records);
  return out;
}

}  // namespace millrace::authoring
