// Writes a tree as XML: "@name" is an attribute, "#text" the text, null is xsi:nil, and a list
// repeats its element. Wraps libxml2's writer, which escapes every value.
#pragma once

#include "nodes/adapters/format/options.hpp"

namespace millrace::formats {

/// The options that XML and SOAP share for writing.
struct xml_style {
  explicit xml_style(option_reader& options);

  std::string space;   // of the payload's outermost elements
  std::string prefix;  // of those elements, if their children are unqualified
  std::vector<std::pair<std::string, std::string>> prefixes;  // with their URIs, for the root
  std::string declaration;
};

/// `tree` has the root as its only member. `wrappers` is the number of levels around the payload.
/// Error: mapping.bad_value.
[[nodiscard]] result<std::string> write_xml(const json_value& tree, const xml_style& style,
                                            std::size_t wrappers = 0);

/// `text` with a blank for each character that XML forbids.
[[nodiscard]] std::string without_forbidden(std::string text);

}  // namespace millrace::formats
