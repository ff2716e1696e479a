// Conversions that both SQL drivers use.
#include "nodes/adapters/sql/database.hpp"

#include <algorithm>
#include <array>
#include <cctype>

#include "cluster/base/sha256.hpp"
#include "schemas/text.hpp"

namespace millrace::connectors::sql {

std::unique_ptr<database> open_database(const endpoint_context& context) {
  return context.settings.has("odbc") ? open_odbc(context) : open_postgres(context);
}

bool query_result::is_row_fault() const {
  // Data, constraints, triggers, a view's check option, SIGNAL, size limits, and PL/pgSQL's RAISE.
  constexpr std::array<std::string_view, 7> classes{"22", "23", "27", "44", "45", "54", "P0"};
  return std::ranges::count(classes, std::string_view(sqlstate).substr(0, 2)) > 0;
}

bool query_result::add_row(json_value::object columns) {
  for (const auto& column : columns) size += column.value.text().size();
  has_more = size > result_bytes_max;
  if (!has_more) rows.emplace_back(std::move(columns));
  if (has_more && rows.empty()) {
    sqlstate = "54000";
    message = "a row is larger than 16 MiB";
  }
  return !has_more;
}

bool is_identifier(std::string_view name) {
  if (const auto dot = name.find('.'); dot != std::string_view::npos)
    return name.size() < 512 && is_identifier(name.substr(0, dot)) &&
           is_identifier(name.substr(dot + 1));
  const bool quoted = name.size() > 2 && ((name.front() == '"' && name.back() == '"') ||
                                          (name.front() == '[' && name.back() == ']'));
  if (quoted) name = name.substr(1, name.size() - 2);
  return !name.empty() && std::ranges::all_of(name, [&](unsigned char c) {
    return std::isalnum(c) != 0 || c == '_' || c >= 0x80 || (quoted && c == ' ');
  });
}

std::string parameter_text(const json_value& value) {
  if (value.is_bool()) return value.truth() ? "1" : "0";
  return value.is_object() || value.is_array() ? value.dump() : value.text();
}

const json_value* binary_value(const statement& s, const json_value& parameter) {
  return s.has_bytes && parameter.members().size() == 1 ? parameter.find("binary") : nullptr;
}

std::vector<std::size_t> placeholder_positions(std::string_view text) {
  constexpr std::pair<std::string_view, std::string_view> enclosures[] = {
      {"'", "'"}, {"\"", "\""}, {"--", "\n"}, {"/*", "*/"}};
  std::vector<std::size_t> out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '?') out.push_back(at);
    for (const auto& [open, close] : enclosures) {
      if (!text.substr(at).starts_with(open)) continue;
      const auto end = text.find(close, at + open.size());
      if (end == std::string_view::npos) return out;
      at = end + close.size() - 1;
      break;
    }
  }
  return out;
}

json_value with_valid_text(json_value::object columns) {
  for (auto& column : columns) {
    const auto raw = column.value.text();
    if (is_utf8(raw)) continue;
    column.value = json_value::make_object({{"hex", to_hex(bytes(raw.begin(), raw.end()))}});
  }
  return columns;
}

std::string placeholders(std::size_t count) {
  std::string text = "?";
  while (count-- > 1) text += ", ?";
  return text;
}

std::string iso_timestamp(std::string text) {
  if (text.size() > 10 && text[10] == ' ') text[10] = 'T';
  if (text.size() > 19 && text.find_last_of("+-") == text.size() - 3) text += ":00";
  return text;
}

}  // namespace millrace::connectors::sql
