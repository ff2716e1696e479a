// The name that a user probably meant.
#pragma once

#include <algorithm>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

namespace millrace {

/// " Did you mean NAME?" if a name differs by at most two edits, and by less than half; else empty.
[[nodiscard]] inline std::string near_miss_hint(const std::string& typed,
                                                const std::vector<std::string>& names) {
  std::string out;
  auto fewest = std::min<std::size_t>(3, typed.size() / 2 + 1);
  for (const auto& name : names) {
    std::vector<std::size_t> edits(name.size() + 1);  // Levenshtein's table, row by row
    std::iota(edits.begin(), edits.end(), 0);
    for (const char letter : typed)
      for (std::size_t i = 0, diagonal = edits[0]++; i < name.size(); ++i)
        diagonal = std::exchange(edits[i + 1], std::min({edits[i] + 1, edits[i + 1] + 1,
                                                         diagonal + (letter == name[i] ? 0 : 1)}));
    if (edits.back() >= fewest) continue;
    fewest = edits.back();
    out = " Did you mean `" + name + "`?";
  }
  return out;
}

}  // namespace millrace
