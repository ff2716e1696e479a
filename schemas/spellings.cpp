// Each spelling costs a look-up, so a long number is varied only in the ways that people type it.
#include "schemas/spellings.hpp"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <cstdint>

#include "schemas/text.hpp"

namespace millrace {
namespace {

constexpr std::size_t varied_letters_max = 5, padded_groups_max = 4;
constexpr std::size_t padded_group_digits_max = 10, padded_number_digits_max = 20;
constexpr std::string_view decimal_digits = "0123456789";

/// A letter's number in the text, the number of its word, and whether it starts that word.
struct letter_place {
  std::size_t number = 0, word = 0;
  bool is_initial = true;
};

/// Text that is not UTF-8 stays as it is.
template <class Predicate>
std::string with_capitals(const std::string& text, Predicate is_capital) {
  std::string out;
  const auto* data = reinterpret_cast<const utf8proc_uint8_t*>(text.data());
  letter_place place;
  for (utf8proc_ssize_t at = 0; at < std::ssize(text);) {
    utf8proc_int32_t letter = 0;
    const auto length = utf8proc_iterate(data + at, std::ssize(text) - at, &letter);
    if (length <= 0) return text;
    const auto upper = utf8proc_toupper(letter), lower = utf8proc_tolower(letter);
    if (upper != lower) {
      letter = is_capital(place) ? upper : lower;
      place = {place.number + 1, place.word, false};
    } else if (!place.is_initial) {
      place = {place.number, place.word + 1, true};
    }
    std::array<utf8proc_uint8_t, 4> encoded{};
    const auto size = utf8proc_encode_char(letter, encoded.data());
    out.append(encoded.begin(), encoded.begin() + size);
    at += length;
  }
  return out;
}

/// Every case of the first letters, and three forms of each word. The rest follows the last of
/// them.
void add_letter_cases(const std::string& number, std::set<std::string>& out) {
  for (std::uint32_t capitals = 0; capitals < 1U << varied_letters_max; ++capitals)
    out.insert(with_capitals(number, [capitals](const letter_place& at) {
      return ((capitals >> std::min(at.number, varied_letters_max - 1)) & 1U) != 0;
    }));
  enum class form : std::uint8_t { capitals, small, initial };
  constexpr std::array forms{form::capitals, form::small, form::initial};
  for (const auto first : forms)
    for (const auto second : forms)
      for (const auto rest : forms)
        out.insert(with_capitals(number, [&](const letter_place& at) {
          const auto wanted = std::array{first, second, rest}.at(std::min<std::size_t>(at.word, 2));
          return wanted == form::capitals || (wanted == form::initial && at.is_initial);
        }));
}

/// Calls `visit` with the start, the first significant digit and the end of each group of digits.
template <class Visitor>
void visit_digit_groups(std::string_view number, Visitor visit) {
  for (auto start = number.find_first_of(decimal_digits); start != std::string_view::npos;) {
    const auto end = std::min(number.find_first_not_of(decimal_digits, start), number.size());
    visit(start, std::min(number.find_first_not_of('0', start), end - 1), end);
    start = number.find_first_of(decimal_digits, end);
  }
}

/// Pads one group at a time.
void add_paddings(const std::string& number, std::set<std::string>& out) {
  std::size_t groups = 0;
  visit_digit_groups(number, [&](std::size_t start, std::size_t significant, std::size_t end) {
    if (++groups > padded_groups_max) return;
    const auto most =
        end - start == number.size() ? padded_number_digits_max : padded_group_digits_max;
    for (std::size_t zeros = 0; zeros == 0 || zeros + end - significant <= most; ++zeros)
      out.insert(number.substr(0, start) + std::string(zeros, '0') + number.substr(significant));
  });
}

}  // namespace

std::string spelling_key(std::string_view number) {
  std::string out;
  std::size_t copied = 0;
  visit_digit_groups(number, [&](std::size_t start, std::size_t significant, std::size_t) {
    out += number.substr(copied, start - copied);
    copied = significant;
  });
  return person_key(out.append(number.substr(copied)));
}

std::set<std::string> spellings_of(const std::string& number) {
  std::set<std::string> out{number};
  add_letter_cases(number, out);
  add_paddings(number, out);
  return out;
}

}  // namespace millrace
