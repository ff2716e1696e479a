// The names of outbound files, of their records, and of marker files. Pure.
#pragma once

#include <string>
#include <string_view>

#include "nodes/adapters/transport/transport.hpp"

namespace millrace::transports::folder {

inline constexpr std::size_t file_name_bytes_max = 200;  // leaves room for prefixes and suffixes

[[nodiscard]] bool has_control_character(std::string_view text);
/// Text that is not UTF-8 gets '_' for each byte above 127.
[[nodiscard]] std::string as_utf8(std::string text);
/// An id as a part of a file name.
[[nodiscard]] std::string file_stem(const std::string& id);
/// "20300131T120000Z-000000000042", which sorts in the order in which the messages were made.
[[nodiscard]] std::string sequence_of(timestamp created_at, std::uint64_t number);
/// The path of the request's file below the output folder. Error: mapping.bad_value.
[[nodiscard]] result<std::string> file_name_of(const request& message);
/// Names the hidden record of that file. It starts with the message's sequence, and differs between
/// messages with the same file name.
[[nodiscard]] std::string record_name_of(const request& message, const std::string& file_name);

/// Whether this is "{name}" or "{stem}" with a suffix, such as "{name}.ok".
[[nodiscard]] bool is_marker_pattern(std::string_view pattern);
/// The marker of "a/b.xml" is "a/b.xml.ok" with "{name}.ok", and "a/b.ok" with "{stem}.ok".
[[nodiscard]] std::string marker_of(const std::string& path, std::string_view pattern);
[[nodiscard]] bool is_marker(std::string_view name, std::string_view pattern);

}  // namespace millrace::transports::folder
