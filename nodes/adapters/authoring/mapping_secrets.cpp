// Only literal values count. A template that reads a member named `token` holds no secret.
#include "nodes/adapters/authoring/mapping_secrets.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <optional>
#include <set>

#include "nodes/adapters/authoring/lua_secrets.hpp"
#include "nodes/adapters/kit/named_secrets.hpp"
#include "nodes/adapters/kit/redaction.hpp"
#include "nodes/adapters/mapping/mapping_template.hpp"
#include "schemas/text.hpp"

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
    const bool is_secret = at.is_secret || connectors::names_secret(key) ||
                           (key == "value" && (connectors::names_secret(node.text("name")) ||
                                               connectors::names_secret(node.text("key"))));
    value = change_leaves(value, {at.pointer + pointer_step(key), key, is_secret}, change);
  }
  return out;
}

using secret_list = std::vector<std::string>;

/// In `--set password=NAME`, as a description may quote it, the value only names a secret.
bool is_setting_value(std::string_view text, std::size_t begin) {
  const auto word = text.rfind(' ', begin);
  return word != std::string_view::npos && text.substr(0, word).ends_with("--set") &&
         text.find('=', word) + 1 == begin;
}

/// For `?api_key=VALUE` in a path.
std::string without_inner_secrets(const std::string& text, secret_list& values) {
  std::string out;
  std::size_t copied = 0, from = 0;
  while (const auto found = connectors::find_named_secret(text, from)) {
    from = found->end;
    if (text[found->begin] == '{' || is_setting_value(text, found->begin)) continue;
    values.push_back(text.substr(found->begin, found->end - found->begin));
    out.append(text, copied, found->begin - copied).append(hidden_secret);
    copied = found->end;
  }
  return out.append(text, copied);
}

/// `code` is a string or a list of lines. A statement or a literal can span lines.
json_value without_lua_secrets(const json_value& code, secret_list& values) {
  auto lines = code.is_array() ? code.items() : json_value::array(1, code);
  std::string whole;
  for (const auto& line : lines) whole += line.text() + '\n';
  const auto secrets = find_lua_secrets(whole);
  std::size_t start = 0;
  for (auto& line : lines) {
    const auto end = start + line.text().size();
    auto copied = std::exchange(start, end + 1);
    std::string out;
    for (const auto& one : secrets) {
      const auto first = std::max(one.begin, copied), last = std::min(one.end, end);
      if (first >= last) continue;
      values.push_back(whole.substr(first, last - first));
      out.append(whole, copied, first - copied);
      out.append(one.padding).append(hidden_secret).append(one.padding);
      copied = last;
    }
    if (!out.empty()) line = out.append(whole, copied, end - copied);
  }
  return code.is_array() ? json_value(std::move(lines)) : lines.front();
}

bool holds_lua(std::string_view key) { return key == "$lua" || key == "script"; }

json_value with_masked_lua(const json_value& node, secret_list& values) {
  if (node.is_array()) {
    auto items = node.items();
    for (auto& item : items) item = with_masked_lua(item, values);
    return items;
  }
  if (!node.is_object()) return node;
  auto members = node.members();
  for (auto& [key, value] : members) {
    value = with_masked_lua(value, values);
    if (holds_lua(key)) value = without_lua_secrets(value, values);
  }
  return members;
}

json_value masked_leaf(const leaf_place& at, const json_value& leaf, secret_list& values) {
  static const std::set<std::string> template_options{
      "$from", "$const", "$each",      "$secret", "or",        "as",     "table", "format",
      "pad",   "escape", "max_length", "content", "namespace", "decode", "at"};
  const auto text = leaf.text();
  if (text.empty() || leaf.is_bool() || template_options.contains(at.key)) return leaf;
  if (at.pointer == "/login/token") return leaf;  // a pointer into the response
  const bool is_lua = holds_lua(at.key);
  const bool is_pattern =
      at.key == "$text" || at.pointer.ends_with("/headers" + pointer_step(at.key));
  const bool is_literal = is_lua ? text.find_first_of("\"'") != std::string::npos ||
                                       text.find("[[") != std::string::npos ||
                                       text.find("[=") != std::string::npos
                                 : !is_pattern || text.find('{') == std::string::npos;
  if (at.is_secret && is_literal) {
    values.push_back(text);
    return hidden_secret;
  }
  return leaf.is_string() && !is_lua ? json_value(without_inner_secrets(text, values)) : leaf;
}

bool has_hidden_secret(const json_value& node) {
  return node.text().find(hidden_secret) != std::string::npos ||
         std::ranges::any_of(node.items(), has_hidden_secret) ||
         std::ranges::any_of(node.members(),
                             [](const auto& one) { return has_hidden_secret(one.value); });
}

/// The item of the exported list that `given[i]` stands for. A position says nothing once items
/// have been added, removed or sorted, so an item is recognised by its content.
std::optional<std::size_t> exported_item_of(const json_value::array& given, std::size_t i,
                                            const json_value::array& exported) {
  if (given == exported) return i;
  const auto position = [&](auto found) {
    return static_cast<std::size_t>(found - exported.begin());
  };
  if (std::ranges::count(exported, given[i]) == 1)
    return position(std::ranges::find(exported, given[i]));
  // The only item with a credential has been edited, and nothing else.
  auto unedited = given;
  if (i < exported.size()) unedited[i] = exported[i];
  if (unedited == exported && std::ranges::count_if(exported, has_hidden_secret) == 1) return i;
  return std::nullopt;
}

/// True if the objects differ in a member that says whose credential is next to it.
bool names_another_user(const json_value& given, const json_value& exported) {
  const auto differs = [&](const json_value::member& one) {
    const auto key = fold_case(one.key);
    const auto is_in_key = [&](const char* word) { return key.find(word) != std::string::npos; };
    if (!one.value.items().empty() || has_hidden_secret(one.value) ||
        (key != "name" &&
         std::ranges::none_of(std::array{"user", "login", "account", "client", "mail"}, is_in_key)))
      return false;
    const auto *a = given.find(one.key), *b = exported.find(one.key);
    return a == nullptr || b == nullptr || *a != *b;
  };
  return std::ranges::any_of(given.members(), differs) ||
         std::ranges::any_of(exported.members(), differs);
}

class secret_restorer {
 public:
  explicit secret_restorer(const json_value& saved)
      : saved_(saved), exported_(mask_mapping(saved).file) {}

  /// `origin` is the place in the saved mapping that `node` stands for, if that is certain.
  json_value restore(const json_value& node, const std::string& at,
                     const std::optional<std::string>& origin) {
    if (!has_hidden_secret(node)) return node;
    const auto* exported = origin ? exported_.at(*origin) : nullptr;
    if (exported != nullptr && *exported == node) return *saved_.at(*origin);
    if (node.is_array()) {
      auto items = node.items();
      for (std::size_t i = 0; i < items.size(); ++i) {
        if (!has_hidden_secret(items[i])) continue;
        const auto same = exported != nullptr ? exported_item_of(node.items(), i, exported->items())
                                              : std::nullopt;
        items[i] =
            restore(items[i], at + '/' + std::to_string(i),
                    same ? std::optional(*origin + '/' + std::to_string(*same)) : std::nullopt);
      }
      return items;
    }
    if (!node.is_object()) {
      unresolved.push_back(at);
      return node;
    }
    const bool is_same = exported != nullptr && !names_another_user(node, *exported);
    auto members = node.members();
    for (auto& [key, value] : members)
      value = restore(value, at + pointer_step(key),
                      is_same ? std::optional(*origin + pointer_step(key)) : std::nullopt);
    return members;
  }

  std::vector<std::string> unresolved;

 private:
  const json_value& saved_;
  const json_value exported_;
};

}  // namespace

masked_mapping mask_mapping(const json_value& file) {
  std::set<std::string> constants;  // that fill a member with a secret's name
  change_leaves(file, {}, [&](const leaf_place& at, const json_value& leaf) {
    if (at.is_secret && at.key == "$const")
      constants.insert("/constants" + pointer_step(leaf.text()));
    return leaf;
  });
  masked_mapping out;
  out.file = change_leaves(with_masked_lua(file, out.values), {},
                           [&](leaf_place at, const json_value& leaf) {
                             at.is_secret = at.is_secret || constants.contains(at.pointer);
                             auto masked = masked_leaf(at, leaf, out.values);
                             if (has_hidden_secret(masked)) out.pointers.push_back(at.pointer);
                             return masked;
                           });
  return out;
}

json_value mask_mapped(const json_value& made, const std::vector<std::string>& values) {
  return change_leaves(mask_mapping(made).file, {}, [&](const leaf_place&, const json_value& leaf) {
    if (std::ranges::count(values, leaf.text()) > 0) return json_value(hidden_secret);
    return leaf.is_string() ? json_value(connectors::redact_secrets(leaf.text(), values)) : leaf;
  });
}

masked_mapping unmask_mapping(const json_value& file, const json_value& saved) {
  secret_restorer restorer(saved);
  auto restored = restorer.restore(file, {}, std::string());
  return {std::move(restored), std::move(restorer.unresolved)};
}

}  // namespace millrace::authoring
