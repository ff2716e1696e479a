// The numbers in a scanned GS1 barcode (GS1 General Specifications, sections 3 and 7.8).
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace millrace::gateway {

struct gs1_label {
  std::string sscc, gtin, lot, serial;
};

/// Reads an element string as a scanner sends it, with or without its symbology identifier and with
/// GS for FNC1, or as it is printed, with parentheses. nullopt if the text is none, or has none of
/// these numbers.
[[nodiscard]] std::optional<gs1_label> read_gs1_label(std::string_view text);

}  // namespace millrace::gateway
