// An unknown member is an error, because a misspelt "expect" would skip the read-back.
#include "nodes/adapters/opcua/instructions.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "nodes/adapters/opcua/session.hpp"
#include "schemas/text.hpp"

namespace millrace::connectors::opcua {
namespace {

bool has_only(const json_value& object, std::initializer_list<std::string_view> names) {
  return object.is_object() && std::ranges::all_of(object.members(), [&](const auto& one) {
           return std::ranges::count(names, one.key) > 0;
         });
}

result<std::vector<node_setting>> read_settings(const json_value& body, const std::string& name) {
  std::vector<node_setting> out;
  const auto* list = body.find(name);
  if (list == nullptr) return out;
  const error malformed{
      "mapping.bad_value",
      '"' + name + R"(" must be a list of {"node", "value"} or {"node", "item", "listed"}.)"};
  if (!list->is_array()) return malformed;
  for (const auto& one : list->items()) {
    const auto *value = one.find("value"), *listed = one.find("listed");
    if (has_only(one, {"node", "value"}) && value != nullptr)
      out.push_back({one.text("node"), *value});
    else if (has_only(one, {"node", "item", "listed"}) && !one.text("item").empty() &&
             listed != nullptr && listed->is_bool())
      out.push_back({one.text("node"), one.text("item"), listed->truth()});
    else
      return malformed;
    if (!is_node_id(out.back().node))
      return error{"mapping.bad_value", '"' + out.back().node + "\" is not a node id."};
  }
  return out;
}

/// Quantities are texts in a delivery, and numbers at a machine.
bool is_same_value(const json_value& wanted, const json_value& actual) {
  if (wanted.is_array() || actual.is_array())
    return wanted.is_array() && actual.is_array() &&
           std::ranges::equal(wanted.items(), actual.items(), is_same_value);
  if (!actual.is_number()) return wanted.text() == actual.text();
  if (wanted.text().find('.') != std::string::npos &&  // a Float has only the nearest value
      machines::float_value(std::strtof(wanted.text().c_str(), nullptr)) == actual)
    return true;
  const auto a = decimal::parse_json_number(wanted.text());
  const auto b = decimal::parse_json_number(actual.text());
  return a && b ? *a == *b : wanted.text() == actual.text();
}

/// In lower case: "bPLCStart_Cmd" has b, plc, start and cmd.
std::vector<std::string> name_words(std::string_view name) {
  const auto is_lower = [&](std::size_t i) {
    return i < name.size() && name[i] >= 'a' && name[i] <= 'z';
  };
  const auto is_upper = [&](std::size_t i) { return name[i] >= 'A' && name[i] <= 'Z'; };
  std::vector<std::string> words;
  bool is_in_word = false;
  for (std::size_t i = 0; i < name.size(); ++i) {
    const bool follows_letter = std::exchange(is_in_word, is_lower(i) || is_upper(i));
    if (!is_in_word) continue;
    if (!follows_letter || (is_upper(i) && (is_lower(i - 1) || is_lower(i + 1))))
      words.emplace_back();
    words.back() += fold_case(name.substr(i, 1));
  }
  return words;
}

bool is_among(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::count(words, word) > 0;
}

bool is_start_verb(std::string word) {
  for (const std::string_view part : {"command", "cmd"})
    if (const auto at = word.find(part); at != std::string::npos) word.erase(at, part.size());
  return word.find("start") != std::string::npos ||
         is_among(word, {"resume", "continue", "unhold", "unsuspend", "unpause", "execute", "run",
                         "running", "cntrl"});  // PackML's CntrlCmd
}

}  // namespace

bool lists(const json_value& list, const std::string& item) {
  if (!list.is_array()) return list.text() == item;
  return std::ranges::any_of(list.items(), [&](const auto& one) { return one.text() == item; });
}

bool node_setting::is_met_by(const json_value& actual) const {
  return listed ? lists(actual, value.text()) == *listed : is_same_value(value, actual);
}

json_value node_setting::applied_to(const json_value& list) const {
  auto items = list.items();
  const json_value free_place("");
  if (listed == false) {
    std::ranges::replace(items, value, free_place);
  } else if (!lists(list, value.text())) {
    const auto place = std::ranges::find(items, free_place);
    (place != items.end() ? *place : items.emplace_back()) = value;
  }
  return items;
}

std::string node_setting::describe() const {
  return node + (!listed ? " is " : *listed ? " lists " : " does not list ") + value.dump();
}

result<instructions> read_instructions(std::string_view body) {
  const auto parsed = json_value::parse(body);
  if (!parsed || !has_only(*parsed, {"write", "call", "expect"}))
    return error{"mapping.bad_value", R"(The body may have only "write", "call" and "expect".)"};
  auto writes = read_settings(*parsed, "write"), expected = read_settings(*parsed, "expect");
  if (!writes) return writes.error();
  if (!expected) return expected.error();
  instructions out{std::move(*writes), std::nullopt, std::move(*expected)};
  if (const auto* call = parsed->find("call")) {
    const auto* arguments = call->find("arguments");
    if (!has_only(*call, {"object", "method", "arguments"}) || !is_node_id(call->text("object")) ||
        !is_node_id(call->text("method")) || (arguments != nullptr && !arguments->is_array()))
      return error{
          "mapping.bad_value",
          R"("call" needs the node ids "object" and "method", and a list of "arguments".)"};
    out.call = method_call{call->text("object"), call->text("method"),
                           arguments != nullptr ? arguments->items() : json_value::array()};
  }
  if (out.writes.empty() && !out.call)
    return error{"mapping.bad_value", R"(The body needs "write" or "call".)"};
  return out;
}

bool starts_machine(std::string_view name) {
  const auto words = name_words(name);
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (!is_start_verb(words[i])) continue;
    const auto before = i > 0 ? words[i - 1] : std::string();
    const auto after = i + 1 < words.size() ? words[i + 1] : std::string();
    const bool names_block =
        is_among(before, {"inhibit", "block", "held"}) ||
        is_among(after, {"inhibit", "inhibited", "interlock", "block", "blocked", "hold", "held"});
    const bool frees_material =
        words[i] == "unhold" && is_among(after, {"lot", "batch", "order", "material"});
    if (!names_block && !frees_material) return true;
  }
  return false;
}

}  // namespace millrace::connectors::opcua
