// Lists in fields are sets, such as a client's plants. Lists in settings keep their order.
#include "nodes/cli/config_files/configuration.hpp"

#include <algorithm>

#include "actors/platform/service_level.hpp"
#include "schemas/byte_order_mark.hpp"
#include "schemas/json.hpp"

namespace millrace::cli::config_files {
namespace {

bool is_default_value(const std::string& name, const json_value& value) {
  if (value.is_array()) return value.items().empty();
  const auto text = value.text();
  if (!value.is_string()) return text.empty() || text == "0" || text == "false";
  return text.empty() || (name == "system" && text == "none") ||
         (name == "tolerance" && text == "0") || (name == "autonomy" && text == "fenced");
}

const json_value* item_named(const json_value* list, const std::string& name) {
  if (list != nullptr)
    for (const auto& one : list->items())
      if (one.text("name") == name) return &one;
  return nullptr;
}

}  // namespace

std::string section_of(item_type type) {
  switch (type) {
    case item_type::plant:
      return "plants";
    case item_type::rule:
      return "rules";
    case item_type::system:
      return "systems";
    case item_type::endpoint:
      return "endpoints";
    case item_type::service_level:
      return "service_levels";
    case item_type::reconciliation:
      return "reconciliations";
    case item_type::client:
      break;
  }
  return "clients";
}

std::string item_key::path() const {
  if (type == item_type::plant) return "plants/" + plant;
  const auto own = section_of(type) + '/' + name;
  if (type == item_type::client) return own;
  if (!plant.empty()) return "plants/" + plant + '/' + own;
  return (region.empty() ? "enterprise" : "regions/" + region) + '/' + own;
}

std::string config_item::text(const std::string& field) const {
  const auto found = fields.find(field);
  return found == fields.end() ? std::string() : found->second.text();
}

json_value config_item::to_json() const {
  auto out = json_value::make_object();
  for (const auto& [name, value] : fields) out.set(name, value);
  return out;
}

const config_item* configuration::find(const item_key& key) const {
  const auto found = items.find(key);
  return found == items.end() ? nullptr : &found->second;
}

std::set<std::string> configuration::plants() const {
  std::set<std::string> out;
  for (const auto& [key, item] : items)
    if (!key.plant.empty()) out.insert(key.plant);
  return out;
}

bool connector_catalogue::has(const std::string& connector) const {
  return item_named(list.find("items"), connector) != nullptr;
}

const json_value* connector_catalogue::setting(const std::string& connector,
                                               const std::string& name) const {
  const auto* described = item_named(list.find("items"), connector);
  return described == nullptr ? nullptr : item_named(described->find("settings"), name);
}

std::string connector_catalogue::type_of(const std::string& connector,
                                         const std::string& name) const {
  const auto* declared = setting(connector, name);
  return declared == nullptr ? std::string() : declared->text("type");
}

bool is_at_or_below(const std::string& path, const std::string& parent) {
  return path == parent || path.starts_with(parent + '/');
}

field_map fields_of(const json_value& object, const std::set<std::string>& names) {
  field_map out;
  for (const auto& [name, value] : object.members()) {
    if ((!names.empty() && !names.contains(name)) || is_default_value(name, value)) continue;
    std::set<std::string> words;
    for (const auto& one : value.items()) words.insert(one.text());
    out[name] =
        value.is_array() ? json_value(json_value::array(words.begin(), words.end())) : value;
  }
  return out;
}

field_map built_in_service_level(const std::string& name) {
  const auto& model = schema_model::built_in();
  for (const auto& one : actors::default_service_levels()) {
    if (one.name != name) continue;
    std::string text;
    table_to_json(model, *model.table("millrace.service_level.Definition"),
                  pack_table(one.definition), text);
    return fields_of(*json_value::parse(text));
  }
  return {{"withdrawn", json_value(true)}};
}

std::string with_unix_lines(std::string_view text) {
  if (text.starts_with(utf8_byte_order_mark)) text.remove_prefix(utf8_byte_order_mark.size());
  std::string out;
  for (const char c : text) {
    while (c == '\n' && out.ends_with('\r')) out.pop_back();
    out += c;
  }
  return out;
}

std::string comparable_content(const std::string& content) {
  auto text = with_unix_lines(content);
  if (const auto parsed = json_value::parse(text, 128)) return parsed->dump();
  text.erase(text.find_last_not_of('\n') + 1);
  return text;
}

}  // namespace millrace::cli::config_files
