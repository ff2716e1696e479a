// Spreadsheets split at semicolons or tabs in some locales, so cells with those are quoted too.
#include "nodes/tables/output.hpp"

#include "schemas/text.hpp"

namespace millrace::tables {
namespace {

/// The size in bytes of the control character that starts `text`; 0 for any other character.
std::size_t control_size(std::string_view text) {
  const auto within = [&](std::string_view first, std::string_view last) {
    const auto character = text.substr(0, first.size());
    return character >= first && character <= last;
  };
  if (static_cast<unsigned char>(text[0]) < 0x20 || text[0] == 0x7f) return 1;
  if (within("\xc2\x80", "\xc2\x9f")) return 2;
  return within("\xe2\x80\xa8", "\xe2\x80\xae") || within("\xe2\x81\xa6", "\xe2\x81\xa9") ? 3 : 0;
}

}  // namespace

std::string csv_text_cell(std::string_view text) {
  const bool is_formula = trim_blanks(text).find_first_of("=+-@") == 0;
  const auto cell = (is_formula ? "'" : "") + std::string(text);
  if (cell.find_first_of(",;\t\"\r\n") == std::string::npos) return cell;
  std::string out = "\"";
  for (const char c : cell) out.append(c == '"' ? 2 : 1, c);
  return out + '"';
}

std::string single_line(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const auto control = control_size(text);
    out += control == 0 ? text[0] : ' ';
    text.remove_prefix(control == 0 ? 1 : control);
  }
  return out;
}

}  // namespace millrace::tables
