// Lists words in a message.
#pragma once

#include <string>

namespace millrace {

/// "a, b, c"
template <class Texts>
[[nodiscard]] std::string comma_list(const Texts& words) {
  std::string out;
  for (const auto& word : words) out.append(out.empty() ? "" : ", ").append(word);
  return out;
}

}  // namespace millrace
