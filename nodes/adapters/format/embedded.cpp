#include "nodes/adapters/format/embedded.hpp"

#include "nodes/adapters/format/tree.hpp"
#include "schemas/text.hpp"

namespace millrace::formats {
namespace {

/// Decodes the fields at `rest` below `node`, which is at `path`. Adds their values to `count`.
result<void> decode_below(json_value& node, const std::string& path, std::string_view rest,
                          const json_value& content, std::size_t& count) {
  if (rest.empty()) {
    auto tree = decode_embedded(node, content);
    if (!tree) return error{tree.error().code, "In " + path + ": " + tree.error().detail};
    node = *std::move(tree);
    return check_value_count(count += count_values(node));
  }
  const auto step = rest.substr(0, rest.find('/', 1));
  // `json_value` gives only constant access to its parts, but `node` is not constant.
  const auto below = [&](const json_value& part, const std::string& at) {
    return decode_below(const_cast<json_value&>(part), at, rest.substr(step.size()), content,
                        count);
  };
  if (step != "/*") {
    const auto* part = similar_at(node, step);
    return part != nullptr ? below(*part, path + std::string(step)) : result<void>();
  }
  const auto items = items_or_self(node);
  for (std::size_t i = 0; i < items.size(); ++i)
    if (auto decoded = below(items[i], path + '/' + std::to_string(i)); !decoded) return decoded;
  return {};
}

}  // namespace

result<json_value> decode_embedded(const json_value& field, const json_value& content) {
  const auto* own = field.has("#text") ? field.find("#text") : &field;
  if (is_container(*own)) return field;
  const auto text = own->text();
  if (trim_blanks(text).empty()) return json_value();
  const auto syntax = format_of(content);
  if (!syntax) return syntax.error();
  return (*syntax)->decode_field(text);
}

result<json_value> decode_fields(json_value tree, const json_value& decode) {
  for (const auto& [pointer, content] : decode.members()) {
    std::size_t count = 0;
    if (const auto decoded = decode_below(tree, "", pointer, content, count); !decoded)
      return decoded.error();
  }
  return tree;
}

void check_decode(const std::string& at, const json_value& decode, std::vector<finding>& findings) {
  if (!decode.is_object())
    findings.push_back({at, R"(must map pointers to contents, as in {"/payload": "xml"})"});
  for (const auto& [pointer, content] : decode.members()) {
    if (!pointer.empty() && !pointer.starts_with('/'))
      findings.push_back({at + step_to(pointer), "must be a JSON pointer"});
    check_content(at + step_to(pointer), content, findings);
  }
}

}  // namespace millrace::formats
