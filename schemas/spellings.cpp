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

enum class glyph : std::uint8_t { letter, digit, separator };

glyph glyph_of(char c) {
  if (c >= '0' && c <= '9') return glyph::digit;
  const bool is_letter =
      (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || static_cast<unsigned char>(c) >= 0x80;
  return is_letter ? glyph::letter : glyph::separator;
}

std::vector<std::string> glyph_runs(std::string_view text) {
  std::vector<std::string> out;
  auto before = glyph::separator;
  for (const char c : text) {
    const auto is = glyph_of(c);
    if (is != glyph::separator && is != before) out.emplace_back();
    if (is != glyph::separator) out.back() += c;
    before = is;
  }
  return out;
}

std::string joined_runs(const std::vector<std::string>& runs, std::string_view separator) {
  std::string out;
  for (const auto& one : runs) out.append(out.empty() ? std::string_view() : separator).append(one);
  return out;
}

void add_separators(const std::string& number, std::set<std::string>& out) {
  const auto runs = glyph_runs(number);
  if (runs.empty()) return;
  for (const std::string_view separator : {"", "-", " ", "/", ".", "_"}) {
    std::string replaced;
    for (const char c : number)
      replaced += glyph_of(c) == glyph::separator ? separator : std::string_view(&c, 1);
    for (const auto& one : {replaced, joined_runs(runs, separator)})
      out.insert({one, fold_case(one)});
  }
}

/// "bros" for "brothers", or a mistyped word. Numbers and short codes have to be equal.
bool may_be_same_word(std::string_view a, std::string_view b) {
  constexpr std::size_t word_letters_min = 3;
  if (a.size() > b.size()) std::swap(a, b);
  if (a == b || a.size() < word_letters_min || glyph_of(a[0]) == glyph::digit) return a == b;
  std::size_t met = 0;
  for (const char c : b)
    if (met < a.size() && a[met] == c) ++met;
  return (a[0] == b[0] && met == a.size()) ||
         (b.size() > word_letters_min && is_one_slip_apart(a, b));
}

std::vector<std::string> without_legal_form(std::vector<std::string> words) {
  constexpr std::string_view forms =
      " ag and bv co company corp corporation gmbh inc kg limited llc ltd nv plc sa sarl spa srl "
      "und ";
  while (words.size() > 1 && forms.find(' ' + words.back() + ' ') != std::string_view::npos)
    words.pop_back();
  return words;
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

std::vector<std::string> name_parts(std::string_view name) { return glyph_runs(fold_case(name)); }

std::string number_spelling(std::string_view number) {
  std::string out;
  for (const auto& run : glyph_runs(spelling_key(number))) {
    if (!out.empty() && glyph_of(out.back()) == glyph::digit && glyph_of(run[0]) == glyph::digit)
      out += '-';
    out += run;
  }
  return out.empty() ? std::string(number) : out;
}

std::string bare_spelling(std::string_view number) {
  return spelling_key(joined_runs(glyph_runs(number), {}));
}

bool is_same_number(std::string_view a, std::string_view b) {
  const auto first = number_spelling(a), second = number_spelling(b);
  return first == second || first == bare_spelling(b) || second == bare_spelling(a);
}

bool is_one_slip_apart(std::string_view a, std::string_view b) {
  if (a.size() > b.size()) std::swap(a, b);
  if (a == b || b.size() - a.size() > 1) return false;
  const auto at = static_cast<std::size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
  if (a.size() != b.size()) return a.substr(at) == b.substr(at + 1);
  return a.substr(at + 1) == b.substr(at + 1) ||
         (a[at] == b[at + 1] && a[at + 1] == b[at] && a.substr(at + 2) == b.substr(at + 2));
}

bool may_be_same_name(std::string_view a, std::string_view b) {
  if (a.empty() || b.empty() || a == b || is_same_number(a, b) ||
      (is_one_slip_apart(a, b) && std::ranges::is_permutation(a, b)))
    return true;
  auto few = without_legal_form(name_parts(a)), many = without_legal_form(name_parts(b));
  if (few.size() > many.size()) std::swap(few, many);
  if (is_same_number(joined_runs(few, " "), joined_runs(many, " "))) return true;
  std::size_t met = 0;
  for (const auto& word : many)
    if (met < few.size() && may_be_same_word(few[met], word)) ++met;
  return met == few.size();
}

std::set<std::string> spellings_of(const std::string& number) {
  std::set<std::string> out{number};
  add_letter_cases(number, out);
  add_paddings(number, out);
  add_separators(number, out);
  return out;
}

}  // namespace millrace
