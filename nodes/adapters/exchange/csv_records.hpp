// A table file as records. Each record is a small file of its own, the header and one row in their
// original bytes, so that an operator can correct it in the form that the sender wrote.
#pragma once

#include <functional>

#include "nodes/adapters/mapping/mapping_inbound.hpp"
#include "nodes/tables/reader.hpp"

namespace millrace::documents {

/// Receives a record without its key, and the row's cells by column (null for a faulty row).
using row_handler = std::function<result<void>(connectors::input_record, const json_value&)>;

/// Searches the mapping's text for column names, so call it once per endpoint, not per record.
[[nodiscard]] tables::layout csv_layout(const connectors::setting_values& settings);

/// Reads a workbook's sheet as delimited text. Errors: csv.invalid, document.invalid, and those of
/// `handler`.
[[nodiscard]] result<void> split_csv(const std::string& content, const tables::layout& given,
                                     const row_handler& handler);

struct csv_row {
  json_value cells;  // strings, without the empty and the unreadable ones
  record_form form;  // its fault names the column and the cause
};

/// Typed columns are in the form of the HTTP API. Error: csv.invalid, if no cell can be trusted.
[[nodiscard]] result<csv_row> read_csv_record(const connectors::input_record& record,
                                              tables::layout layout,
                                              const connectors::setting_values& settings,
                                              std::string_view time_zone);

}  // namespace millrace::documents
