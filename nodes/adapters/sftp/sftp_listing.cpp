// line = type permissions ... size month day (time | year) " " name
// Owner and group may be missing or contain blanks, so the name is found by the date before it.
#include "nodes/adapters/sftp/sftp_listing.hpp"

#include <algorithm>

#include "nodes/adapters/folder/file_names.hpp"
#include "nodes/adapters/kit/redaction.hpp"
#include "nodes/tables/output.hpp"

namespace millrace::transports::sftp {
namespace {

bool consists_of(std::string_view word, std::string_view characters) {
  return word.find_first_not_of(characters) == std::string_view::npos;
}

/// Empty if the line has another form.
std::string_view name_in(std::string_view line) {
  constexpr std::string_view digits = "0123456789";
  const auto words = connectors::split_at_any(line, " ");
  for (std::size_t size = 1; size + 4 < words.size(); ++size) {
    const auto month = words[size + 1], day = words[size + 2], time = words[size + 3];
    if (consists_of(words[size], digits) && !consists_of(month, digits) && day.size() <= 2 &&
        consists_of(day, digits) && time.size() >= 4 && consists_of(time, "0123456789:"))
      return line.substr(static_cast<std::size_t>(time.data() - line.data()) + time.size() + 1);
  }
  return {};
}

}  // namespace

result<std::vector<std::string>> files_in_listing(std::string_view listing) {
  std::vector<std::string> names;
  for (const auto line : connectors::split_at_any(listing, "\n")) {
    if (!line.starts_with('-')) continue;
    const auto name = name_in(line);
    if (name.empty())
      return error{"file.unreadable", "The server lists a file in an unknown form: " +
                                          tables::single_line(folder::as_utf8(std::string(line)))};
    if (name.find('/') == std::string_view::npos) names.emplace_back(name);
  }
  return names;
}

}  // namespace millrace::transports::sftp
