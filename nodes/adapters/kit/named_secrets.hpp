// Finds secrets by the names that they stand under, such as `password` or `access_token`.
#pragma once

#include <optional>
#include <string_view>

namespace millrace::connectors {

inline constexpr std::string_view hidden_secret = "[secret]";

/// For the name of a member or field in a body.
[[nodiscard]] bool names_secret(std::string_view name);

struct named_secret {
  std::size_t begin = 0, end = 0;  // of the value, without its quotes
  std::string_view quote = {};     // that a replacement needs, for a JSON number, object or list
  bool is_password = false;
};

/// The first such JSON member, XML element or attribute, or form field whose name ends at or after
/// `from`.
[[nodiscard]] std::optional<named_secret> find_named_secret(std::string_view text,
                                                            std::size_t from);

}  // namespace millrace::connectors
