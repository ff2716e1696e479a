// Prints API responses for people: tables, single records and errors.
// Text from other systems never reaches the terminal as a control sequence.
#pragma once

#include "nodes/common/json_value.hpp"

namespace millrace::cli::terminal {

/// Members of an item, such as "state/life". The last segment is the heading.
using columns = std::vector<std::string>;

void line(std::string_view text);
/// On standard error.
void note(std::string_view text);
void json(const json_value& document);
/// One line of text, without empty members.
[[nodiscard]] std::string summary(const json_value& value);
/// Omits columns that are empty in every row. Without `shown`, prints every member.
void table(const json_value::array& items, columns shown = {});
/// A table under a title; nothing if there are no items.
void section(const std::string& title, const json_value::array& items, const columns& shown = {});
/// One member a line, then each list of objects as a section.
void record(const json_value& object);

/// For a table of a response's `doubts`.
[[nodiscard]] columns doubt_columns();
[[nodiscard]] json_value::array doubt_rows(const json_value::array& doubts);
/// Notes the reasons in a response's `incomplete`. Returns the exit code.
[[nodiscard]] int report_gaps(const json_value& document);
/// On standard error, as text or JSON. Returns the exit code.
int report_error(const error& failure, bool as_json);

}  // namespace millrace::cli::terminal
