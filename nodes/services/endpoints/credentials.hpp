// Keeps credentials out of the journal, both in plain settings and in the errors of other systems.
// Headers and URL parameters are recognised by their names.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace millrace::endpoints {

/// Why this value of a plain setting must not be stored; empty if it may.
[[nodiscard]] std::string credential_problem(std::string_view setting, std::string_view value);
/// A secret setting's value, then the parts of it that another system may echo on their own.
[[nodiscard]] std::vector<std::string> secret_parts(std::string_view setting,
                                                    std::string_view value);

}  // namespace millrace::endpoints
