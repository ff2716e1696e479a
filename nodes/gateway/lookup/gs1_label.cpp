// The first two digits of an application identifier give its length, and that of a field which
// needs no separator.
#include "nodes/gateway/lookup/gs1_label.hpp"

#include <algorithm>

namespace millrace::gateway {
namespace {

constexpr char field_separator = '\x1d';

bool is_digits(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

/// With its identifier; 0 if the field ends at a separator.
std::size_t predefined_length(int prefix) {
  if (prefix == 0) return 20;
  if (prefix <= 3 || prefix == 41) return 16;
  if (prefix == 4) return 18;
  if (prefix >= 11 && prefix <= 19) return 8;
  if (prefix == 20) return 4;
  return prefix >= 31 && prefix <= 36 ? 10 : 0;
}

bool has_check_digit(std::string_view digits, std::size_t length) {
  int sum = 0;
  for (std::size_t i = 0; i < digits.size(); ++i)
    sum += (digits[digits.size() - 1 - i] - '0') * (i % 2 == 0 ? 1 : 3);
  return digits.size() == length && is_digits(digits) && sum % 10 == 0;
}

/// The printed form with the separators of the scanned one.
std::string without_parentheses(std::string_view text) {
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const auto close = text[at] == '(' ? text.find(')', at) : std::string_view::npos;
    if (close != std::string_view::npos && close - at >= 3 && close - at <= 5 &&
        is_digits(text.substr(at + 1, close - at - 1))) {
      out.append(1, field_separator).append(text.substr(at + 1, close - at - 1));
      at = close;
    } else if (text[at] != ' ') {
      out += text[at];
    }
  }
  return out;
}

}  // namespace

std::optional<gs1_label> read_gs1_label(std::string_view text) {
  const bool is_marked = text.starts_with(']') || text.starts_with('(');
  if (text.starts_with(']')) text.remove_prefix(std::min<std::size_t>(3, text.size()));
  const auto scanned = text.starts_with('(') ? without_parentheses(text) : std::string(text);
  gs1_label out;
  for (std::string_view rest = scanned; !rest.empty();) {
    if (rest.front() == field_separator) {
      rest.remove_prefix(1);
      continue;
    }
    if (rest.size() < 3 || !is_digits(rest.substr(0, 2))) return std::nullopt;
    const int prefix = (rest[0] - '0') * 10 + (rest[1] - '0');
    const auto fixed = predefined_length(prefix);
    const auto field = rest.substr(0, fixed != 0 ? fixed : rest.find(field_separator));
    rest.remove_prefix(field.size());
    if (field.size() < fixed || (prefix <= 2 && !has_check_digit(field.substr(2), fixed - 2)))
      return std::nullopt;
    if (prefix == 0) out.sscc = field.substr(2);
    if (prefix == 1 || prefix == 2) out.gtin = field.substr(2);
    if (prefix == 10) out.lot = field.substr(2);
    if (prefix == 21) out.serial = field.substr(2);
  }
  // Many plain numbers start with 10 or 21, so only a key with its check digit shows a barcode.
  const bool has_key = !out.sscc.empty() || !out.gtin.empty();
  if (!has_key && !(is_marked && !(out.lot.empty() && out.serial.empty()))) return std::nullopt;
  return out;
}

}  // namespace millrace::gateway
