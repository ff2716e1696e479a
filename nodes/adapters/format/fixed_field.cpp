// Numbers are converted as text, so that no digit is lost or rounded.
#include "nodes/adapters/format/fixed_field.hpp"

#include <algorithm>

#include "nodes/adapters/format/tree.hpp"
#include "schemas/text.hpp"

namespace millrace::formats {
namespace {

constexpr int field_width_max = 10'000, implied_decimals_max = 18;

bool has_only_digits(std::string_view text) {
  return text.find_first_not_of("0123456789") == text.npos;
}

std::size_t count_characters(std::string_view text) {
  return static_cast<std::size_t>(
      std::ranges::count_if(text, [](char c) { return (c & 0xC0) != 0x80; }));
}

/// `text` is not empty. Its last character stays.
std::string_view without_leading(char pad, std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(pad), text.size() - 1));
}

/// "-12.5" with three decimals is "-12500".
result<std::string> without_point(std::string_view number, std::size_t decimals) {
  const bool is_negative = number.starts_with('-');
  if (is_negative) number.remove_prefix(1);
  const auto whole = number.substr(0, number.find('.'));
  auto fraction = number.substr(std::min(whole.size() + 1, number.size()));
  if (whole.empty() || !has_only_digits(whole) || !has_only_digits(fraction))
    return cannot_write("", "is not a decimal number");
  fraction = fraction.substr(0, fraction.find_last_not_of('0') + 1);
  if (fraction.size() > decimals)
    return cannot_write("", "has more than " + std::to_string(decimals) + " decimals");
  const auto digits = std::string(whole).append(fraction).append(decimals - fraction.size(), '0');
  const std::string out(without_leading('0', digits));
  return is_negative && out != "0" ? '-' + out : out;
}

/// The sign may stand before or after the digits.
result<json_value> with_point(std::string_view text, std::size_t decimals) {
  const bool is_negative = text.starts_with('-') || text.ends_with('-');
  if (text.starts_with('-') || text.starts_with('+'))
    text.remove_prefix(1);
  else if (text.ends_with('-') || text.ends_with('+'))
    text.remove_suffix(1);
  text = trim_blanks(text);
  if (text.empty() || !has_only_digits(text))
    return error{"document.invalid", "must be digits without a decimal point"};
  const auto digits = std::string(decimals + 1, '0').append(text);
  const auto point = digits.size() - decimals;
  std::string out(without_leading('0', std::string_view(digits).substr(0, point)));
  if (const auto last = digits.find_last_not_of('0'); last != digits.npos && last >= point)
    out += '.' + digits.substr(point, last + 1 - point);
  return json_value(json_value::number{is_negative && out != "0" ? '-' + out : out});
}

}  // namespace

fixed_field::fixed_field(option_reader options)
    : name_(options.text("name")),
      width_(options.number("width", 1, field_width_max).value_or(0)),
      decimals_(options.number("decimals", 0, implied_decimals_max)),
      counts_(options.names("counts")) {
  if (options.find("width") == nullptr) options.refuse("/width", "is missing");
  const auto pad = options.text("pad");
  if (pad.size() > 1) options.refuse("/pad", "must be one ASCII character");
  pad_ = !pad.empty() ? pad.front() : decimals_ ? '0' : ' ';
  const bool is_numeric = decimals_ || pad_ == '0';
  is_right_aligned_ = (is_numeric ? options.choice("align", {"right", "left"})
                                  : options.choice("align", {"left", "right"})) == "right";
  if (pad_ == '0' && !is_right_aligned_)
    options.refuse("/align", "must be right, because zeros after a value would change it");
  options.refuse_others("a field");
}

result<void> fixed_field::write(const json_value& value, std::string& out) const {
  if (is_container(value)) return cannot_write("", "must be a single value");
  auto text = to_nfc(value.text());
  if (text.empty()) {  // zeros would be read as a value
    out.append(width_, pad_ == '0' && !name_.empty() ? ' ' : pad_);
    return {};
  }
  if (decimals_) {
    auto digits = without_point(text, *decimals_);
    if (!digits) return digits.error();
    text = *std::move(digits);
  }
  if (std::ranges::any_of(text, [](unsigned char c) { return c < ' '; }))
    return cannot_write("", "has a line break or another control character");
  const auto length = count_characters(text);
  if (length > width_)
    return cannot_write("", "needs " + std::to_string(length) + " characters, but its field has " +
                                std::to_string(width_));
  const std::size_t after_sign = pad_ == '0' && text.starts_with('-') ? 1 : 0;
  out += text.insert(is_right_aligned_ ? after_sign : text.size(), width_ - length, pad_);
  return {};
}

result<json_value> fixed_field::read(std::string_view text) const {
  // Senders drop the blanks at the end of a line, but those are never a part of such a field.
  const bool is_cut = (is_right_aligned_ || pad_ != ' ') && count_characters(text) < width_;
  text = trim_blanks(text);
  if (text.empty()) return json_value();
  if (is_cut) return error{"document.invalid", "is cut off by the end of the line"};
  if (pad_ != '0') {
    text = is_right_aligned_ ? text.substr(std::min(text.find_first_not_of(pad_), text.size()))
                             : text.substr(0, text.find_last_not_of(pad_) + 1);
    if (text.empty()) return json_value();
  }
  if (decimals_) return with_point(text, *decimals_);
  if (pad_ != '0') return json_value(to_nfc(text));
  std::string out;
  if (text.size() > 1 && text.starts_with('-')) {
    out = "-";
    text.remove_prefix(1);
  }
  const auto rest = without_leading('0', text);
  if (rest.size() < text.size() && (rest.starts_with('.') || rest.starts_with(','))) out += '0';
  return json_value(out + to_nfc(rest));
}

}  // namespace millrace::formats
