// A misspelt pointer must not read as an empty list, which would skip records unnoticed.
#include "nodes/adapters/mapping/xml_lists.hpp"

#include <algorithm>

#include "nodes/adapters/format/tree.hpp"

namespace millrace {

bool is_xml_content(const json_value& content) {
  const auto name = content.is_object() ? content.text("format") : content.text();
  return name == "xml" || name == "soap" || name == "soap12";
}

bool may_hold_empty_list(const json_value& parent) {
  const auto is_structured = [](const json_value::member& child) {
    return child.value.is_array() || (child.value.is_object() && !child.value.has("#text"));
  };
  if (!parent.is_object()) return !parent.is_array() && parent.text().empty();
  return std::ranges::none_of(parent.members(), is_structured);
}

std::optional<std::span<const json_value>> xml_list_at(const json_value& tree,
                                                       std::string_view pointer) {
  using list = std::span<const json_value>;
  if (const auto* found = formats::similar_at(tree, pointer)) {
    if (found->is_array()) return list(found->items());
    return found->is_object() || !found->text().empty() ? list(found, 1) : list();
  }
  for (pointer = pointer.substr(0, pointer.rfind('/')); !pointer.empty();
       pointer = pointer.substr(0, pointer.rfind('/')))
    if (const auto* parent = formats::similar_at(tree, pointer))
      return may_hold_empty_list(*parent) ? std::optional(list()) : std::nullopt;
  return std::nullopt;
}

}  // namespace millrace
