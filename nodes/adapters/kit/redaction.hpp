// Removes secrets from text that leaves a connector. External systems echo requests in their
// errors, often escaped, and those errors end up in logs, dead letters and API responses.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/adapters/kit/connector_settings.hpp"

namespace millrace::connectors {

/// Shorter values also occur in ordinary words.
inline constexpr std::size_t redacted_in_errors_bytes_min = 6;
/// For text that is used as data, such as a document number, which a short value could corrupt.
inline constexpr std::size_t redacted_in_data_bytes_min = 20;

/// Replaces each secret of at least `bytes_min` bytes with "[secret]". Also finds secrets under up
/// to two layers of backslash, percent or HTML escaping, and at the end of a shortened text.
[[nodiscard]] std::string redact_secrets(std::string text, std::span<const std::string> secrets,
                                         std::size_t bytes_min = redacted_in_errors_bytes_min);

/// The values of the secret settings, and their parts that a system may echo on their own.
[[nodiscard]] std::vector<std::string> secret_values(std::span<const setting> declared,
                                                     const setting_values& given);

/// The non-empty parts of `text` between any of the `separators`.
[[nodiscard]] std::vector<std::string_view> split_at_any(std::string_view text,
                                                         std::string_view separators);
[[nodiscard]] std::string_view without_scheme(std::string_view url);

/// A connection string without its password, for comparisons. Any other address stays whole.
[[nodiscard]] std::string without_password(std::string_view address);

}  // namespace millrace::connectors
