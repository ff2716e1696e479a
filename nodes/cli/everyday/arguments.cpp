// A value's type comes from the schema, never from its looks: operation=0010 stays text.
// The node validates the result.
#include "nodes/cli/everyday/arguments.hpp"

#include <fstream>
#include <iostream>
#include <set>
#include <sstream>

#include "schemas/byte_order_mark.hpp"

namespace millrace::cli {
namespace {

std::string type_of_argument(const std::string& name, const json_value& fields,
                             const json_value& example) {
  if (const auto* field = find_named(fields, name)) return field->text("type");
  const auto* value = &example;
  std::istringstream parts(name);
  for (std::string part; value != nullptr && std::getline(parts, part, '.');)
    value = value->find(part);
  return value == nullptr || value->is_string() ? "text" : "json";
}

result<void> set_nested(json_value& object, const std::string& name, json_value value) {
  const auto dot = name.find('.');
  const auto first = name.substr(0, dot);
  if (dot != std::string::npos) {
    auto inner = object.has(first) ? *object.find(first) : json_value::make_object();
    if (!inner.is_object())
      return wrong_usage(first + " is not an object. Give its whole value as JSON.");
    if (auto ok = set_nested(inner, name.substr(dot + 1), std::move(value)); !ok) return ok;
    value = std::move(inner);
  }
  object.set(first, std::move(value));
  return {};
}

}  // namespace

std::string actor_name::path(const std::string& collection) const {
  const auto base = "/v1/plants/" + percent_encode(plant);
  return collection == "plants" && id == plant ? base
                                               : base + '/' + collection + '/' + percent_encode(id);
}

result<actor_name> parse_actor_name(const std::string& word, const std::string& plant_name) {
  // A forgotten id or a repeated plant would otherwise create an actor of that name.
  if (!plant_name.empty() &&
      (word.find('=') != std::string::npos || word.starts_with(plant_name + '/')))
    return wrong_usage("Expected an id, but got \"" + word + "\". Write PLANT/ID without --plant.");
  if (!plant_name.empty() && !word.empty()) return actor_name{plant_name, word};
  const auto slash = word.find('/');
  if (slash == std::string::npos || slash == 0 || slash + 1 == word.size())
    return wrong_usage("Expected PLANT/ID, or an id with --plant, but got \"" + word + "\".");
  return actor_name{word.substr(0, slash), word.substr(slash + 1)};
}

result<query_parameters> parse_filters(word_span words) {
  query_parameters out;
  for (const auto& word : words) {
    const auto sign = word.find('=');
    if (sign == std::string::npos || sign == 0 || sign + 1 == word.size())
      return wrong_usage("Expected NAME=VALUE, but got \"" + word + "\".");
    out.emplace_back(word.substr(0, sign), word.substr(sign + 1));
  }
  return out;
}

result<json_value> read_data_option(const std::string& data) {
  if (data.empty()) return json_value::make_object();
  std::ostringstream content;
  if (data == "-") {
    content << std::cin.rdbuf();
  } else if (data.starts_with('@')) {
    const std::ifstream file(data.substr(1), std::ios::binary);
    if (!file) return wrong_usage("The file " + data.substr(1) + " cannot be read.");
    content << file.rdbuf();
  } else {
    content << data;
  }
  const auto text = skip_byte_order_mark(content.view());
  auto parsed = text ? json_value::parse(*text) : result<json_value>(text.error());
  if (parsed && parsed->is_object()) return parsed;
  return wrong_usage("--data takes a JSON object in UTF-8" +
                     (parsed ? "." : ": " + parsed.error().detail));
}

result<json_value> assign_fields(json_value body, word_span words, const json_value& fields,
                                 const json_value& example) {
  const auto pairs = parse_filters(words);
  if (!pairs) return pairs.error();
  std::set<std::string> seen;
  for (auto [name, text] : *pairs) {
    const bool is_json = name.ends_with(':');
    if (is_json) name.pop_back();
    const auto type = is_json ? "json" : type_of_argument(name, fields, example);
    const bool is_first = seen.insert(name).second;
    json_value value(text);
    const auto* field = find_named(fields, name);
    const bool repeats = !is_first && field != nullptr && field->has("repeated");
    if ((type == "list" || repeats) && !text.starts_with('[')) {
      value = is_first ? json_value::make_array() : *body.find(name);
      if (!value.is_array()) value = json_value::array(1, value);
      value.push(text);
    } else if (!is_first) {
      return wrong_usage(name + " is given twice.");
    } else if (type != "text" && type != "decimal" && type != "time") {
      const auto parsed = json_value::parse('[' + text + ']');
      if (!parsed || parsed->items().size() != 1)
        return wrong_usage(name + " takes " +
                           (type == "boolean" ? "true or false" : "a " + type + " value") +
                           ", not \"" + text + "\".");
      value = parsed->items().front();
    }
    if (auto ok = set_nested(body, name, std::move(value)); !ok) return ok.error();
  }
  return body;
}

const json_value* find_named(const json_value& list, std::string_view name) {
  for (const auto& one : list.items())
    if (one.text("name") == name) return &one;
  return nullptr;
}

}  // namespace millrace::cli
