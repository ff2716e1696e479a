// Fields are optional unless they identify the message, so the starter makes no dead letters.
#include "nodes/adapters/authoring/mapping_starter.hpp"

#include <algorithm>

#include "nodes/adapters/authoring/delivery_types.hpp"
#include "schemas/model.hpp"

namespace millrace::authoring {
namespace {

constexpr std::size_t starter_columns_max = 80;

struct inbound_example {
  std::string_view command, record;
};

constexpr inbound_example confirmation_example{
    R"({"kind": "order", "id": "{/order}", "command": "confirm-operation", "body": {
      "confirmation": {"$from": "/id"}, "operation": {"$from": "/operation"},
      "yield": {"$from": "/good"}}})",
    R"({"id": "R-7001", "event": "confirmation", "order": "1000042", "operation": "0010",
      "good": 30})"};
/// The further rules of an MES, by the record's `event`.
constexpr std::array<std::pair<std::string_view, std::string_view>, 2> shop_floor_examples{
    {{"consumption",
      R"({"kind": "order", "id": "{/order}", "command": "report-consumption", "body": {
      "report": {"$from": "/id"}, "material": {"$from": "/material"}, "batch": {"$from": "/lot"},
      "quantity": {"$from": "/quantity"}, "unit": {"$from": "/unit"}}})"},
     {"production", R"({"kind": "order", "id": "{/order}", "command": "report-production", "body": {
      "report": {"$from": "/id"}, "batch": {"$from": "/lot"}, "quantity": {"$from": "/quantity"},
      "unit": {"$from": "/unit"}}})"}}};
constexpr inbound_example receipt_example{
    R"({"kind": "batch", "id": "{/lot}", "command": "receive", "body": {
      "material": {"$from": "/material"}, "quantity": {"$from": "/quantity"},
      "unit": {"$from": "/unit"}}})",
    R"({"id": "GR-5001", "event": "receipt", "lot": "HSG-0001", "material": "HOUSING",
      "quantity": 100, "unit": "EA"})"};
constexpr inbound_example hold_example{
    R"({"kind": "batch", "id": "{/lot}", "command": "place-hold", "body": {
      "hold": {"$from": "/id"}, "reason": {"$from": "/reason"}}})",
    R"({"id": "H-100", "event": "hold", "lot": "HSG-0001", "reason": "Cracks in the housing"})"};

json_value starter_template(const json_value& example, const std::string& pointer, bool is_key) {
  if (example.is_object()) {
    auto out = json_value::make_object();
    for (const auto& [key, value] : example.members())
      out.set(key, starter_template(value, pointer + '/' + key,
                                    pointer == "/data" && out.members().empty()));
    return out;
  }
  if (const auto* item = example.at("/0"); item != nullptr && item->is_object())
    return json_value::make_object(
        {{"$each", pointer}, {"do", starter_template(*item, "@", false)}});
  auto out = json_value::make_object({{"$from", pointer}});
  const bool is_top_level = pointer.starts_with("/data/") && pointer.rfind('/') == 5;
  return is_key || (is_top_level && !example.is_string()) ? out : out.set("optional", true);
}

json_value starter_rule(const delivery_type& type) {
  // "quality.hold.place.v1" gives "/hold_place", which is also a table or topic name.
  const auto first = type.name.find('.') + 1;
  auto path = '/' + type.name.substr(first, type.name.rfind('.') - first);
  std::ranges::replace(path, '.', '_');
  auto body = json_value::make_object(
      {{"message_id", json_value::make_object({{"$from", "/millrace/reference"}})}});
  const auto fields = starter_template(*type.example.find("data"), "/data", false);
  for (const auto& [key, value] : fields.members()) body.set(key, value);
  return json_value::make_object({{"method", "POST"}, {"path", path}, {"body", body}});
}

std::string single_line_json(const json_value& value) {
  if (!value.is_object() && !value.is_array()) return value.dump();
  std::string out;
  for (const auto& [key, member] : value.members())
    out += (out.empty() ? "" : ", ") + json_value(key).dump() + ": " + single_line_json(member);
  for (const auto& item : value.items()) out += (out.empty() ? "" : ", ") + single_line_json(item);
  return value.is_object() ? '{' + out + '}' : '[' + out + ']';
}

void write_indented(const json_value& value, const std::string& indent, std::string& out) {
  const auto line = single_line_json(value);
  const auto column = out.size() - (out.rfind('\n') + 1);
  if (column + line.size() < starter_columns_max ||
      (value.members().empty() && value.items().empty())) {
    out += line;
    return;
  }
  const auto inner = indent + "  ";
  out += line.front();
  std::string_view separator = "\n";
  for (const auto& [key, member] : value.members()) {
    out.append(std::exchange(separator, ",\n")).append(inner + json_value(key).dump() + ": ");
    write_indented(member, inner, out);
  }
  for (const auto& item : value.items()) {
    out.append(std::exchange(separator, ",\n")).append(inner);
    write_indented(item, inner, out);
  }
  out += '\n' + indent + line.back();
}

}  // namespace

result<mapping_starter> start_mapping(std::string_view system, std::string_view direction) {
  const auto receiver = static_cast<System>(system_number(system).value_or(0));
  if (receiver == System::none)
    return error{"request.invalid", "Name a system such as erp, mes, qms or wms."};
  if (direction != "in" && direction != "out" && direction != "both")
    return error{"request.invalid", "The direction must be in, out or both."};
  mapping_starter out;
  auto file = json_value::make_object({{"mapping", system}, {"version", 1}});
  json_value rules;
  for (const auto& type : delivery_types()) {
    if (direction == "in" || !type.is_sent_to(receiver)) continue;
    rules.set(type.name, starter_rule(type));
    out.envelopes.push_back(type.example);
  }
  if (direction == "out" && rules.is_null())
    return error{"request.invalid", "Millrace sends nothing to " + std::string(system) + '.'};
  if (!rules.is_null())
    file.set("defaults",
             json_value::make_object({{"document", "/document"}, {"document_optional", true}}))
        .set("deliveries", rules);
  if (direction != "out") {
    const auto& example = receiver == System::mes ? confirmation_example
                          : receiver == System::erp || receiver == System::wms ? receipt_example
                                                                               : hold_example;
    out.record = *json_value::parse(example.record);
    json_value inbound;
    const auto add = [&inbound](std::string_view event, std::string_view command) {
      inbound.push(
          json_value::make_object({{"when", json_value::make_object({{"/event", event}})},
                                   {"commands", json_value().push(*json_value::parse(command))}}));
    };
    add(out.record.text("event"), example.command);
    for (const auto& [event, command] : shop_floor_examples)
      if (receiver == System::mes) add(event, command);
    file.set("inbound", json_value::make_object({{"key", "{/id}"}, {"rules", inbound}}));
  }
  out.text = indented_json(file);
  return out;
}

std::string indented_json(const json_value& value) {
  std::string out;
  write_indented(value, {}, out);
  return out + '\n';
}

}  // namespace millrace::authoring
