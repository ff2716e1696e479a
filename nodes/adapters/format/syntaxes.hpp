// The syntax of each format, which reads and writes UTF-8 text. `with_bytes` adds the encoding.
// A result must not be used if its options had a finding.
#pragma once

#include "nodes/adapters/format/options.hpp"

namespace millrace::formats {

[[nodiscard]] format_ptr json_syntax(option_reader& options);
[[nodiscard]] format_ptr xml_syntax(option_reader& options);
[[nodiscard]] format_ptr soap_syntax(option_reader& options);
[[nodiscard]] format_ptr soap12_syntax(option_reader& options);
[[nodiscard]] format_ptr csv_syntax(option_reader& options);
[[nodiscard]] format_ptr fixed_syntax(option_reader& options);
[[nodiscard]] format_ptr form_syntax(option_reader& options);
[[nodiscard]] format_ptr text_syntax(option_reader& options);

}  // namespace millrace::formats
