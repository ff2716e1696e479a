// Recognizes what a clerk writes instead of a customer, a supplier or a supplier lot.
#pragma once

#include <string_view>

#include "schemas/spellings.hpp"

namespace millrace::past {

/// True for "as above" and "Cash sale", and for the 0 that Excel looks up from an empty cell. False
/// for "Cash & Carry", "See Hotel" and "Customer 0".
[[nodiscard]] inline bool has_only_filler_words(std::string_view text) {
  if (text.find_first_not_of("0\"'*") == std::string_view::npos) return true;
  if (text.find_first_of("0123456789") != std::string_view::npos) return false;
  constexpr std::string_view vague =
      " above barverkauf below cash dito ditto diverse idem illegible invoice laufkundschaft misc "
      "miscellaneous missing multiple not note notes oben previous same several sundry unknown "
      "unleserlich unreadable various walk ";
  constexpr std::string_view joining =
      " as customer customers delivery given in known kunden lot lots per recorded sale sales see "
      "siehe stated wie ";
  bool is_vague = false;
  for (const auto& part : name_parts(text)) {
    const auto word = ' ' + part + ' ';
    if (vague.find(word) != std::string_view::npos)
      is_vague = true;
    else if (joining.find(word) == std::string_view::npos)
      return false;
  }
  return is_vague;
}

}  // namespace millrace::past
