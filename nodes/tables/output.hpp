// Writes users' text so that it stays text: never a formula in a spreadsheet, and never a line of
// its own or a terminal command in a printed list.
#pragma once

#include <string>
#include <string_view>

namespace millrace::tables {

/// A CSV cell. Text that a spreadsheet would evaluate gets a leading apostrophe.
[[nodiscard]] std::string csv_text_cell(std::string_view text);

/// `text` with a blank for each line break, control character and change of writing direction.
[[nodiscard]] std::string single_line(std::string_view text);

}  // namespace millrace::tables
