// Any XML as JSON records, so that a mapping can read it. docs/connectors/file.md has the rules.
#pragma once

#include <functional>

#include "nodes/common/json_value.hpp"

namespace millrace::documents {

using xml_record_handler = std::function<result<void>(const json_value&, std::size_t line)>;

/// Passes each element at the path `records`, such as "/Export/Lot", to `take`. With an empty path
/// the document is one record, whose only member is its root. Returns the paths of the first
/// elements outside the records that have text or attributes.
/// Errors: document.invalid, document.incomplete, request.too_large, and those of `take`.
[[nodiscard]] result<std::vector<std::string>> read_xml_records(std::string_view text,
                                                                const std::string& records,
                                                                const xml_record_handler& take);

}  // namespace millrace::documents
