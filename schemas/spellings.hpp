// Systems and people spell one number in several ways: in another letter case, or padded with
// zeros. Such numbers stay different ids. A recall only doubts them.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace millrace {

/// Equal for numbers that differ only in letter case, or in zeros before a group of digits.
[[nodiscard]] std::string spelling_key(std::string_view number);

/// As `spelling_key`, and also ignores blanks and punctuation, except that they separate digits.
[[nodiscard]] std::string number_spelling(std::string_view number);
/// The same without that exception, so 1-11 and 11-1 are equal.
[[nodiscard]] std::string bare_spelling(std::string_view number);
/// True for L-17 and l 017, and for 25-117 and 25117. False for 1-11 and 11-1.
[[nodiscard]] bool is_same_number(std::string_view a, std::string_view b);
/// The runs of letters and the runs of digits, in lower case.
[[nodiscard]] std::vector<std::string> name_parts(std::string_view name);
/// Whether one character is added, dropped or changed, or two neighbours are swapped.
[[nodiscard]] bool is_one_slip_apart(std::string_view a, std::string_view b);
/// Whether two names may mean one company or material: ACME, Acme Ltd and AMCE, but not V-1 and
/// V-2. An empty name may mean any.
[[nodiscard]] bool may_be_same_name(std::string_view a, std::string_view b);

/// The usual spellings of `number`, for an index that matches exactly. Includes `number`.
[[nodiscard]] std::set<std::string> spellings_of(const std::string& number);

}  // namespace millrace
