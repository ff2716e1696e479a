// Systems and people spell one number in several ways: in another letter case, or padded with
// zeros. Such numbers stay different ids. A recall only doubts them.
#pragma once

#include <set>
#include <string>
#include <string_view>

namespace millrace {

/// Equal for numbers that differ only in letter case, or in zeros before a group of digits.
[[nodiscard]] std::string spelling_key(std::string_view number);

/// The usual spellings of `number`, for an index that matches exactly. Includes `number`.
[[nodiscard]] std::set<std::string> spellings_of(const std::string& number);

}  // namespace millrace
