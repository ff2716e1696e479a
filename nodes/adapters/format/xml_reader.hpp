// Reads XML into trees without namespaces: "@name" is an attribute, "#text" the text beside
// attributes or children, and a repeated element is a list.
#pragma once

#include <span>

#include "nodes/adapters/format/format.hpp"

namespace millrace::formats {

struct xml_reading {
  std::string records;                      // the path of the repeated element; empty = the root
  std::span<const std::string> lists = {};  // elements that are a list even if there is only one
  std::string_view skipped = {};            // a child of the root that does not count as outside
};

/// As `documents::read_xml_records`. `text` is UTF-8, whatever it declares.
[[nodiscard]] result<outside_paths> read_xml(std::string_view text, const xml_reading& how,
                                             const record_handler& take);

/// The whole document, as an object whose only member is the root.
[[nodiscard]] result<json_value> read_xml_tree(std::string_view text,
                                               std::span<const std::string> lists);

}  // namespace millrace::formats
