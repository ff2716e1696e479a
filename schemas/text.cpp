// UTF-8 and id checks: plain ASCII is decided at once, the rest by simdjson (UTF-8) and utf8proc
// (NFC).
#include "schemas/text.hpp"

#include <utf8proc.h>
#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <memory>

#include "schemas/simdjson.hpp"

namespace millrace {
namespace {

constexpr std::size_t id_bytes_max = 80;
constexpr std::size_t client_bytes_max = 100;

struct freed {
  void operator()(utf8proc_uint8_t* text) const { std::free(text); }
};

bool is_all_ascii(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return (c & 0x80) == 0; });
}

bool is_control(utf8proc_int32_t point) { return point < 0x20 || (point >= 0x7f && point < 0xa0); }

bool has_control(std::string_view text) {
  const auto* at = reinterpret_cast<const utf8proc_uint8_t*>(text.data());
  auto left = static_cast<utf8proc_ssize_t>(text.size());
  while (left > 0) {
    utf8proc_int32_t point = 0;
    const auto used = utf8proc_iterate(at, left, &point);
    if (used <= 0 || is_control(point)) return true;
    at += used;
    left -= used;
  }
  return false;
}

std::string normalized(std::string_view text, int options) {
  utf8proc_uint8_t* raw = nullptr;
  const auto length =
      utf8proc_map(reinterpret_cast<const utf8proc_uint8_t*>(text.data()),
                   static_cast<utf8proc_ssize_t>(text.size()), &raw,
                   static_cast<utf8proc_option_t>(UTF8PROC_STABLE | UTF8PROC_COMPOSE | options));
  const std::unique_ptr<utf8proc_uint8_t, freed> normal(raw);
  if (length < 0) return std::string(text);
  return {reinterpret_cast<const char*>(raw), static_cast<std::size_t>(length)};
}

bool is_seen(utf8proc_int32_t point) {
  switch (utf8proc_category(point)) {
    case UTF8PROC_CATEGORY_ZS:
    case UTF8PROC_CATEGORY_ZL:
    case UTF8PROC_CATEGORY_ZP:
    case UTF8PROC_CATEGORY_CC:
    case UTF8PROC_CATEGORY_CF:
      return false;
    default:
      return true;
  }
}

}  // namespace

bool is_utf8(std::string_view text) {
  return is_all_ascii(text) || simdjson::validate_utf8(text.data(), text.size());
}

bool is_actor_id(std::string_view text) {
  if (text.empty() || text.size() > id_bytes_max) return false;
  const bool is_plain =
      std::all_of(text.begin(), text.end(), [](char c) { return c >= 0x20 && c < 0x7f; });
  return is_plain || (is_utf8(text) && !has_control(text) && text == to_nfc(text));
}

bool is_client_name(std::string_view text) {
  return !text.empty() && text.size() <= client_bytes_max && is_utf8(text) && !has_control(text) &&
         text.find_first_of("()") == std::string_view::npos && text.front() != ' ' &&
         text.back() != ' ' && !person_key(text).empty();
}

std::string person_key(std::string_view name) {
  utf8proc_uint8_t* raw = nullptr;
  const auto length = utf8proc_map(
      reinterpret_cast<const utf8proc_uint8_t*>(name.data()),
      static_cast<utf8proc_ssize_t>(name.size()), &raw,
      static_cast<utf8proc_option_t>(UTF8PROC_STABLE | UTF8PROC_COMPOSE | UTF8PROC_COMPAT |
                                     UTF8PROC_IGNORE | UTF8PROC_CASEFOLD));
  const std::unique_ptr<utf8proc_uint8_t, freed> folded(raw);
  if (length < 0) return std::string(name);
  std::string out;
  for (utf8proc_ssize_t at = 0; at < length;) {
    utf8proc_int32_t point = 0;
    const auto used = utf8proc_iterate(raw + at, length - at, &point);
    if (used <= 0) break;
    if (is_seen(point))
      out.append(reinterpret_cast<const char*>(raw + at), static_cast<std::size_t>(used));
    at += used;
  }
  return out;
}

std::string_view trim_blanks(std::string_view text) {
  const auto is_graphic = [](char c) { return c > ' ' && c < 0x7f; };
  if (text.empty() || (is_graphic(text.front()) && is_graphic(text.back()))) return text;
  std::size_t begin = text.size(), end = text.size();
  for (std::size_t at = 0; at < text.size();) {
    utf8proc_int32_t point = 0;
    const auto used = utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data() + at),
                                       static_cast<utf8proc_ssize_t>(text.size() - at), &point);
    const auto next = at + (used > 0 ? static_cast<std::size_t>(used) : 1);
    if (used <= 0 || is_seen(point)) {
      begin = std::min(begin, at);
      end = next;
    }
    at = next;
  }
  return text.substr(begin, end - begin);
}

std::string to_nfc(std::string_view text) {
  return is_all_ascii(text) ? std::string(text) : normalized(text, 0);
}

std::string fold_case(std::string_view text) {
  if (!is_all_ascii(text)) return normalized(text, UTF8PROC_CASEFOLD);
  std::string out(text);
  for (auto& c : out)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  return out;
}

}  // namespace millrace
