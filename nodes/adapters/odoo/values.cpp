// Conversions between Odoo's values and Millrace's.
#include "nodes/adapters/odoo/values.hpp"

#include <algorithm>
#include <map>

#include "schemas/time_zone.hpp"

namespace millrace::connectors::erp::odoo {

json_value specification_of(std::string_view fields) {
  std::map<std::string, std::string> nested;
  const auto paths = words_of(fields);
  for (const auto& word : paths.items()) {
    const auto path = word.text();
    const auto dot = path.find('.');
    auto& rest = nested[path.substr(0, dot)];
    if (dot != std::string::npos) rest += path.substr(dot + 1) + ' ';
  }
  auto out = json_value::make_object();
  for (const auto& [name, rest] : nested)
    out.set(name, rest.empty() ? dict({}) : dict({{"fields", specification_of(rest)}}));
  return out;
}

json_value without_false(const json_value& value) {
  if (value.is_bool() && !value.truth()) return {};
  if (!value.is_array() && !value.is_object()) return value;
  auto out = value.is_array() ? list() : dict({});
  for (const auto& item : value.items()) out.push(without_false(item));
  for (const auto& member : value.members()) out.set(member.key, without_false(member.value));
  return out;
}

std::string to_datetime(timestamp at) { return format_local(at, "UTC", "%Y-%m-%d %H:%M:%S"); }

std::string iso_of(const json_value& row, std::string_view path) {
  auto text = field(row, path).text();
  std::ranges::replace(text, ' ', 'T');
  return text.empty() ? text : text + 'Z';
}

timestamp time_of(const json_value& row, std::string_view path) {
  const auto at = timestamp::parse(iso_of(row, path));
  return at ? *at : timestamp();
}

std::string order_id_of(const json_value& production) {
  auto id = production.text("name");
  std::ranges::replace(id, '/', '-');
  return id;
}

json_value unit_of(const json_value& uom) {
  // Units can be converted if they descend from the same one.
  const auto ancestors = uom.text("parent_path");
  return dict({{"symbol", uom.text("name")},
               {"category", ancestors.substr(0, ancestors.find('/'))},
               {"factor", field(uom, "factor")},
               {"rounding", field(uom, "rounding")}});
}

std::string prefixed(std::string_view part, std::string_view fields) {
  std::string out;
  const auto names = words_of(fields);
  for (const auto& name : names.items()) out.append(part).append(name.text()).append(" ");
  return out;
}

}  // namespace millrace::connectors::erp::odoo
