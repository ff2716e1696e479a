// Finds the saved choices that apply to a table. Pure.
#pragma once

#include "nodes/history/sheet.hpp"

namespace millrace::past {

[[nodiscard]] json_value headings_of(const sheet& one);
/// The entry with the table's name, or else the only one with its headings. Null if none fits.
[[nodiscard]] json_value choices_for(const sheet& one, const json_value::array& all);

}  // namespace millrace::past
