// A file name can contain a plant's data, such as a lot number, so it is checked like any input.
#include "nodes/adapters/folder/file_names.hpp"

#include <algorithm>

#include "nodes/adapters/kit/escapes.hpp"
#include "nodes/adapters/kit/redaction.hpp"
#include "nodes/adapters/kit/translation.hpp"
#include "nodes/http/http_client.hpp"
#include "nodes/tables/output.hpp"
#include "schemas/text.hpp"
#include "schemas/time_zone.hpp"

namespace millrace::transports::folder {
namespace {

constexpr std::string_view whole_name = "{name}", name_stem = "{stem}";

std::string extension_for(std::string_view media_type) {
  for (const std::string known : {"json", "xml", "csv"})
    if (media_type.substr(0, media_type.find(';')).ends_with(known)) return '.' + known;
  return ".txt";
}

/// A rule's `path` has its values percent-encoded. Those characters stay encoded that would start a
/// subfolder, or that Windows forbids.
std::string readable_name(std::string_view target) {
  std::string name;
  connectors::scan_escapes(target, connectors::percent_scheme,
                           [&](std::size_t at, std::size_t size, std::string_view meaning) {
                             const bool is_unsafe =
                                 has_control_character(meaning) ||
                                 meaning.find_first_of("/\\:*?\"<>|") != std::string_view::npos;
                             name += is_unsafe ? target.substr(at, size) : meaning;
                           });
  return name;
}

/// Empty if the name is valid.
std::string file_name_problem(const std::string& name) {
  if (!is_utf8(name) || has_control_character(name) || name.find('\\') != std::string::npos)
    return "contains a control character or a backslash";
  if (name.size() > file_name_bytes_max)
    return "is longer than " + std::to_string(file_name_bytes_max) + " bytes";
  if (('/' + name + '/').find("//") != std::string::npos) return "has an empty part";
  for (const auto part : connectors::split_at_any(name, "/"))
    if (part.starts_with('.')) return "has a part that starts with a dot";
  return {};
}

}  // namespace

bool has_control_character(std::string_view text) {
  return std::ranges::any_of(text, [](unsigned char c) { return c < 0x20 || c == 0x7f; });
}

std::string as_utf8(std::string text) {
  if (!is_utf8(text))
    std::ranges::replace_if(
        text, [](unsigned char c) { return c > 127; }, '_');
  return text;
}

std::string file_stem(const std::string& id) {
  constexpr std::size_t bytes_max = 120;
  const auto encoded = percent_encode(id);
  return encoded.size() <= bytes_max ? encoded : documents::fingerprint(id);
}

std::string sequence_of(timestamp created_at, std::uint64_t number) {
  constexpr std::size_t width = 12;
  auto digits = std::to_string(number);
  digits.insert(0, width - std::min(width, digits.size()), '0');
  return format_local(created_at, "UTC", "%Y%m%dT%H%M%SZ-") + digits;
}

result<std::string> file_name_of(const request& message) {
  const auto name = readable_name(message.target.substr(message.target.starts_with('/') ? 1 : 0));
  if (name.empty())
    return sequence_of(message.created_at, message.number) + '-' + file_stem(message.id) +
           extension_for(message.media_type);
  if (const auto problem = file_name_problem(name); !problem.empty())
    return error{"mapping.bad_value", "The file name \"" + tables::single_line(name) + "\" " +
                                          problem + ". Correct the rule's `path`."};
  return name;
}

std::string record_name_of(const request& message, const std::string& file_name) {
  const auto sequence = sequence_of(message.created_at, message.number);
  // Earlier versions recorded B2MML files, whose names have this form, under those names.
  const bool is_unique = file_name.starts_with(sequence) &&
                         file_name.find('-' + file_stem(message.id) + '.') != std::string::npos &&
                         file_name.find('/') == std::string::npos;
  return is_unique ? file_name
                   : sequence + '-' + documents::fingerprint(message.id + '/' + file_name);
}

bool is_marker_pattern(std::string_view pattern) {
  return (pattern.starts_with(whole_name) || pattern.starts_with(name_stem)) &&
         pattern.size() > whole_name.size() && !has_control_character(pattern) &&
         pattern.find_first_of("/\\{", 1) == std::string_view::npos;
}

std::string marker_of(const std::string& path, std::string_view pattern) {
  const auto last = path.find_last_of("./");
  const bool cuts =
      pattern.starts_with(name_stem) && last != std::string::npos && path[last] == '.';
  return path.substr(0, cuts ? last : path.size()) + std::string(pattern.substr(whole_name.size()));
}

bool is_marker(std::string_view name, std::string_view pattern) {
  return name.ends_with(pattern.substr(whole_name.size()));
}

}  // namespace millrace::transports::folder
