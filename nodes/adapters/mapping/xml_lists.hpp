// XML has no lists. An element that may repeat is a list, one element or missing in its tree.
#pragma once

#include <optional>
#include <span>

#include "nodes/common/json_value.hpp"

namespace millrace {

/// True if a mapping's "content" is XML or SOAP.
[[nodiscard]] bool is_xml_content(const json_value& content);

/// Whether a missing element in `parent` stands for an empty list. It does not if `parent` has
/// elements with children, because these may be the list under another name.
[[nodiscard]] bool may_hold_empty_list(const json_value& parent);

/// The elements at `pointer`; nothing if the tree does not look like one that has such a list.
[[nodiscard]] std::optional<std::span<const json_value>> xml_list_at(const json_value& tree,
                                                                     std::string_view pointer);

}  // namespace millrace
