// A sheet is printed on its side, because an export has more columns than a terminal can show.
#include "nodes/cli/everyday/history_sheets.hpp"

#include "nodes/cli/everyday/terminal.hpp"
#include "nodes/client/api_session.hpp"

namespace millrace::cli {
namespace {

/// Ids come from the files, and the flag is meant to be pasted into a shell.
std::string answer_flag(const json_value& question, const std::string& value) {
  std::string out = "    --answer '";
  for (const char c : question.text("id") + '=' + value)
    out += c == '\'' ? "'\\''" : std::string(1, c);
  return out + '\'';
}

std::string guess_mark(const std::string& basis) {
  return basis == "guess" ? " (weak guess)" : basis == "values" ? " (guess)" : "";
}

void print_question(const json_value& one) {
  if (one.has("answer"))
    return terminal::line("  Answered: " + one.text("id") + '=' + one.text("answer"));
  terminal::line((needs_answer(one) ? "  Required: " : "  Optional: ") + one.text("text"));
  if (one.has("problem")) terminal::line("    " + one.text("problem"));
  if (one.has("unit")) terminal::line(answer_flag(one, "NUMBER"));
  for (const auto& option : value_at(one, "/options").items())
    terminal::line(answer_flag(one, option.text("value")) + "  " + option.text("title"));
}

}  // namespace

bool needs_answer(const json_value& question) {
  return question.has("problem") ||
         (question.text("required") == "true" && !question.has("answer"));
}

void print_sheet(const json_value& table) {
  constexpr std::size_t rows_shown = 3;
  const auto& choices = value_at(table, "/choices");
  const auto content = choices.text("content");
  terminal::line(choices.text("name") + ": " + table.text("rows") + " rows, " +
                 (content == "none" ? "not imported"
                  : content.empty() ? "not recognized"
                                    : content + guess_mark(table.text("content_basis"))) +
                 (value_at(table, "/header_row").integer() > 1
                      ? ", headings in row " + table.text("header_row")
                      : ""));
  const auto& rows = value_at(table, "/first_rows").items();
  json_value::array lines;
  for (const auto& column : value_at(table, "/columns").items()) {
    auto line = json_value::make_object(
        {{"column", column.text("heading")},
         {"field", column.has("field") ? column.text("field") + guess_mark(column.text("basis"))
                                       : "(unused)"}});
    for (std::size_t i = 0; i < std::min(rows.size(), rows_shown); ++i)
      line.set("row " + rows[i].text("row"),
               value_at(rows[i], "/cells/" + std::to_string(lines.size())).text());
    lines.push_back(std::move(line));
  }
  if (!lines.empty() && content != "none") terminal::table(lines);
  if (!table.has("columns"))  // a node of version 0.4
    for (const auto& [name, heading] : value_at(choices, "/columns").members())
      terminal::line("  " + name + " = " + heading.text());
  for (const auto& one : value_at(table, "/lacking").items())
    terminal::line("  Lacks \"" + one.text("title") + "\". " + one.text("effect"));
  if (table.has("problem")) terminal::line("  Cannot be read: " + table.text("problem"));
  terminal::line("");
}

void print_loose_ends(const json_value& document) {
  const auto& listed = value_at(document, "/loose_ends").items();
  terminal::section("Loose ends: used or shipped, but never arrived", listed,
                    {"lot", "material", "quantity", "unit", "movements", "question/table", "row",
                     "question/answer"});
  if (value_at(document, "/open_loose_ends").integer() > std::ssize(listed))
    terminal::line("These are the first of " + document.text("open_loose_ends") + " open ones.");
}

void print_questions(const json_value::array& all) {
  if (all.empty()) return;
  terminal::line("");
  terminal::line("Questions, to answer with `millrace history import`");
  for (const bool is_required : {false, true})  // the last lines stay on the screen
    for (const auto& one : all)
      if (needs_answer(one) == is_required) print_question(one);
}

}  // namespace millrace::cli
