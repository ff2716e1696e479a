// The tokens that `millrace node --dev` accepts, and that clients send when they are given none.
#pragma once

#include <cstdlib>
#include <string>
#include <string_view>

namespace millrace {

/// Replaces "dev" in every development token.
inline constexpr const char* dev_secret_variable = "MILLRACE_DEV_SECRET";

/// Empty unless the variable is long enough to be a random value.
[[nodiscard]] inline std::string dev_secret() {
  constexpr std::size_t length_min = 32;
  const char* value = std::getenv(dev_secret_variable);
  return value != nullptr && std::string_view(value).size() >= length_min ? value : "";
}

/// "dev-erp" for "erp", unless there is a secret.
[[nodiscard]] inline std::string dev_token(std::string_view name) {
  const auto secret = dev_secret();
  return (secret.empty() ? "dev" : secret) + '-' + std::string(name);
}

}  // namespace millrace
