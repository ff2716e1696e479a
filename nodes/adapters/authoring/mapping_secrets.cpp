// Only literal values count. A template that reads a member named `token` holds no secret.
#include "nodes/adapters/authoring/mapping_secrets.hpp"

#include <functional>
#include <set>

#include "nodes/adapters/kit/named_secrets.hpp"
#include "nodes/adapters/mapping_template.hpp"

namespace millrace::authoring {
namespace {

using connectors::hidden_secret;

struct leaf_place {
  std::string pointer = {};
  std::string key = {};    // of the nearest member
  bool is_secret = false;  // it is, or is part of, the value of a member with a secret's name
};
using leaf_change = std::function<json_value(const leaf_place&, const json_value&)>;

json_value change_leaves(const json_value& node, const leaf_place& at, const leaf_change& change) {
  if (node.is_array()) {
    json_value::array out;
    for (const auto& item : node.items())
      out.push_back(change_leaves(
          item, {at.pointer + '/' + std::to_string(out.size()), at.key, at.is_secret}, change));
    return out;
  }
  if (!node.is_object()) return change(at, node);
  auto out = node.members();
  for (auto& [key, value] : out) {
    const bool is_secret =
        at.is_secret || connectors::names_secret(key == "value" ? node.text("name") : key);
    value = change_leaves(value, {at.pointer + pointer_step(key), key, is_secret}, change);
  }
  return out;
}

/// For `?api_key=VALUE` in a path, and `password = "VALUE"` in Lua.
std::string without_inner_secrets(const std::string& text, bool is_lua) {
  std::string out;
  std::size_t copied = 0, from = 0;
  while (const auto found = connectors::find_named_secret(text, from)) {
    from = found->end;
    const char before = text[found->begin - 1];
    if (is_lua ? before != '"' && before != '\'' : text[found->begin] == '{') continue;
    out.append(text, copied, found->begin - copied).append(hidden_secret);
    copied = found->end;
  }
  return out.append(text, copied);
}

json_value masked_leaf(const leaf_place& at, const json_value& leaf) {
  static const std::set<std::string> template_options{
      "$from", "$const", "$each", "or", "as", "table", "format", "pad", "escape", "max_length"};
  const auto text = leaf.text();
  if (text.empty() || leaf.is_bool() || template_options.contains(at.key)) return leaf;
  const bool is_lua = at.key == "$lua" || at.key == "script";
  const bool is_literal = is_lua ? text.find_first_of("\"'") != std::string::npos
                                 : at.key != "$text" || text.find('{') == std::string::npos;
  if (at.is_secret && is_literal) return hidden_secret;
  return leaf.is_string() ? json_value(without_inner_secrets(text, is_lua)) : leaf;
}

bool has_hidden_secret(const json_value& leaf) {
  return leaf.text().find(hidden_secret) != std::string::npos;
}

}  // namespace

masked_mapping mask_mapping(const json_value& file) {
  std::set<std::string> constants;  // that fill a member with a secret's name
  change_leaves(file, {}, [&](const leaf_place& at, const json_value& leaf) {
    if (at.is_secret && at.key == "$const")
      constants.insert("/constants" + pointer_step(leaf.text()));
    return leaf;
  });
  masked_mapping out;
  out.file = change_leaves(file, {}, [&](leaf_place at, const json_value& leaf) {
    at.is_secret = at.is_secret || constants.contains(at.pointer);
    auto masked = masked_leaf(at, leaf);
    if (has_hidden_secret(masked)) out.pointers.push_back(at.pointer);
    return masked;
  });
  return out;
}

masked_mapping unmask_mapping(const json_value& file, const json_value& saved) {
  const auto exported = mask_mapping(saved).file;
  masked_mapping out;
  out.file = change_leaves(file, {}, [&](const leaf_place& at, const json_value& leaf) {
    if (!has_hidden_secret(leaf)) return leaf;
    if (const auto* same = exported.at(at.pointer); same != nullptr && *same == leaf)
      return *saved.at(at.pointer);
    out.pointers.push_back(at.pointer);
    return leaf;
  });
  return out;
}

}  // namespace millrace::authoring
