// Each spelling costs a look-up, so only the forms that people type are listed: each word in
// capitals, in small letters, or with a capital initial.
#include "nodes/gateway/domain/spellings.hpp"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <cstdint>

#include "schemas/text.hpp"

namespace millrace::gateway {
namespace {

enum class word_form : std::uint8_t { capitals, small, initial };
constexpr std::array word_forms{word_form::capitals, word_form::small, word_form::initial};
constexpr std::size_t padded_digits_max = 20;

/// Further words take the last form. Text that is not UTF-8 stays as it is.
std::string in_forms(const std::string& text, const std::array<word_form, 3>& forms) {
  std::string out;
  const auto* data = reinterpret_cast<const utf8proc_uint8_t*>(text.data());
  std::size_t words = 0;
  bool in_word = false;
  for (utf8proc_ssize_t at = 0; at < std::ssize(text);) {
    utf8proc_int32_t letter = 0;
    const auto length = utf8proc_iterate(data + at, std::ssize(text) - at, &letter);
    if (length <= 0) return text;
    const auto upper = utf8proc_toupper(letter), lower = utf8proc_tolower(letter);
    const auto form = forms.at(std::min(words, forms.size() - 1));
    const bool capital = form == word_form::capitals || (form == word_form::initial && !in_word);
    if (in_word && upper == lower) ++words;
    in_word = upper != lower;
    std::array<utf8proc_uint8_t, 4> encoded{};
    const auto size = utf8proc_encode_char(capital ? upper : lower, encoded.data());
    out.append(encoded.begin(), encoded.begin() + size);
    at += length;
  }
  return out;
}

std::string_view unpadded(std::string_view number) {
  while (number.size() > 1 && number.front() == '0') number.remove_prefix(1);
  return number;
}

}  // namespace

std::string spelling_key(std::string_view number) { return person_key(unpadded(number)); }

std::set<std::string> spellings_of(const std::string& number) {
  std::set<std::string> out{number};
  for (const auto first : word_forms)
    for (const auto second : word_forms)
      for (const auto rest : word_forms) out.insert(in_forms(number, {first, second, rest}));
  if (number.empty() || number.find_first_not_of("0123456789") != std::string::npos) return out;
  for (std::string padded(unpadded(number)); padded.size() <= padded_digits_max;
       padded.insert(0, 1, '0'))
    out.insert(padded);
  return out;
}

}  // namespace millrace::gateway
