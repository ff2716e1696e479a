// Prints how an import of history has read its tables, and what it asks the user.
#pragma once

#include "nodes/common/json_value.hpp"

namespace millrace::cli {

/// An entry of a preview's `tables`: a line for each column, with its field and its first cells.
void print_sheet(const json_value& table);
/// Of a preview or a review.
void print_loose_ends(const json_value& document);
/// Each option is printed as the flag that chooses it.
void print_questions(const json_value::array& all);
/// Whether the question stops the import.
[[nodiscard]] bool needs_answer(const json_value& question);

}  // namespace millrace::cli
