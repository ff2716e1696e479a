// Documents inside the fields of a message, such as XML in a table's column. Pure.
#pragma once

#include "nodes/adapters/format/format.hpp"

namespace millrace::formats {

/// The tree of the document in `field`, which is a text or an XML element with one. An empty field
/// gives null, and a list or another object is returned as it is. Errors: those of `decode`.
[[nodiscard]] result<json_value> decode_embedded(const json_value& field,
                                                 const json_value& content);

/// Replaces fields of `tree` by the trees of their documents. `decode` maps pointers to contents,
/// as in {"/rows/*/xml": "xml"}, and is applied in order. Names match like those of columns, and *
/// is each item of a list. A missing field is skipped. An error starts with the field's pointer.
[[nodiscard]] result<json_value> decode_fields(json_value tree, const json_value& decode);

/// Adds what is wrong with the `decode` object that a mapping has at the pointer `at`.
void check_decode(const std::string& at, const json_value& decode, std::vector<finding>& findings);

}  // namespace millrace::formats
