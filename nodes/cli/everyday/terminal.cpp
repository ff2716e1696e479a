// Values are never shortened, so an id can always be copied from a table.
// Widths count code points.
#include "nodes/cli/everyday/terminal.hpp"

#include <algorithm>
#include <cctype>
#include <cstdio>

#include "nodes/cli/everyday/everyday_errors.hpp"
#include "nodes/client/api_session.hpp"
#include "nodes/tables/output.hpp"

namespace millrace::cli::terminal {
namespace {

std::size_t width_of(std::string_view text) {
  return static_cast<std::size_t>(
      std::ranges::count_if(text, [](char c) { return (c & 0xc0) != 0x80; }));
}

void print_aligned(const std::vector<columns>& rows) {
  std::vector<std::size_t> widths(rows.empty() ? 0 : rows.front().size());
  for (const auto& row : rows)
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], width_of(row[i]));
  for (const auto& row : rows) {
    std::string text;
    for (std::size_t i = 0; i < row.size(); ++i)
      text.append(row[i]).append(widths[i] - width_of(row[i]) + 2, ' ');
    line(text.erase(text.find_last_not_of(' ') + 1));
  }
}

columns members_of(const json_value::array& items) {
  columns out;
  for (const auto& item : items)
    for (const auto& one : item.members())
      if (std::ranges::count(out, one.key) == 0) out.push_back(one.key);
  return out;
}

bool is_object_list(const json_value& value) {
  return !value.items().empty() && value.items().front().is_object();
}

}  // namespace

void line(std::string_view text) { std::puts(tables::single_line(text).c_str()); }

void note(std::string_view text) {
  std::fflush(stdout);
  std::fprintf(stderr, "%s\n", tables::single_line(text).c_str());
}

void json(const json_value& document) {
  std::puts(tables::printable_json(document.dump()).c_str());
}

std::string summary(const json_value& value) {
  if (value.is_bool()) return value.truth() ? "yes" : "";
  auto out = value.text();
  for (const auto& one : value.items()) out.append(out.empty() ? "" : ", ").append(summary(one));
  for (const auto& one : value.members())
    if (const auto text = summary(one.value); !text.empty())
      out.append(out.empty() ? "" : " ")
          .append(one.key + '=' +
                  (one.value.is_object() || one.value.is_array() ? '(' + text + ')' : text));
  return out;
}

void table(const json_value::array& items, columns shown) {
  if (items.empty()) return note("Nothing found.");
  const bool chosen = !shown.empty();
  if (!chosen) shown = members_of(items);
  std::vector<columns> rows(items.size() + 1);
  for (const auto& path : shown) {
    columns cells;
    for (const auto& item : items) {
      const auto value = value_at(item, '/' + path);
      cells.push_back(chosen && value == json_value(false) ? "no" : summary(value));
    }
    if (std::ranges::count(cells, "") == std::ssize(cells)) continue;
    auto& heading = rows[0].emplace_back(path.substr(path.rfind('/') + 1));
    for (auto& letter : heading)
      letter = static_cast<char>(std::toupper(static_cast<unsigned char>(letter)));
    for (std::size_t i = 0; i < cells.size(); ++i)
      rows[i + 1].push_back(cells[i].empty() ? "-" : cells[i]);
  }
  print_aligned(rows);
}

void section(const std::string& title, const json_value::array& items, const columns& shown) {
  if (items.empty()) return;
  line("");
  line(title + ':');
  table(items, shown);
}

void record(const json_value& object) {
  std::vector<columns> rows;
  for (const auto& one : object.members())
    if (const auto text = summary(one.value); !text.empty() && !is_object_list(one.value))
      rows.push_back({one.key, text});
  print_aligned(rows);
  for (const auto& one : object.members())
    if (is_object_list(one.value)) section(one.key, one.value.items());
}

columns doubt_columns() {
  return {"id", "cause", "material", "quantity", "unit", "lots", "sign_at"};
}

json_value::array doubt_rows(const json_value::array& doubts) {
  json_value::array out;
  for (const auto& one : doubts) {
    auto& row = out.emplace_back(one);
    row.set("lots", value_at(one, "/lots").items().size());
    if (const auto* lot = one.find("sign_at"))
      row.set("sign_at", lot->text("plant") + '/' + lot->text("batch"));
  }
  return out;
}

int report_gaps(const json_value& document) {
  const auto gaps = value_at(document, "/incomplete").items();
  for (const auto& one : gaps) note("Incomplete: " + one.text());
  return gaps.empty() ? exit_fine : exit_failed;
}

int report_error(const error& failure, bool as_json) {
  if (as_json) {
    auto findings = json_value::make_array();
    for (const auto& one : failure.findings)
      findings.push(json_value::make_object({{"pointer", one.pointer}, {"detail", one.detail}}));
    note(json_value::make_object(
             {{"code", failure.code}, {"detail", failure.detail}, {"errors", findings}})
             .dump());
  } else {
    note("millrace: " + failure.code + ": " + failure.detail);
    for (const auto& one : failure.findings) note("  " + one.pointer + ": " + one.detail);
  }
  for (const auto& own : {usage_error, unavailable_error})
    if (own.code == failure.code) return own.exit_code;
  return exit_code_of(failure.code);
}

}  // namespace millrace::cli::terminal
