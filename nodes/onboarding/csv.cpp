// Collects the rows of tables::reader for callers that want a small table in memory.
#include "nodes/onboarding/csv.hpp"

#include <sstream>
#include <utility>

#include "nodes/tables/reader.hpp"

namespace millrace::onboarding_file {

result<csv_table> read_csv(std::string_view text, char separator, std::size_t lines_max) {
  std::istringstream in{std::string(text)};
  auto rows = tables::reader::open(in, {separator});
  if (!rows) return rows.error();
  if (rows->find("")) return error{"csv.invalid", "a column has no name"};
  csv_table out{rows->columns(), {}};
  while (auto one = rows->next()) {
    if (out.lines.size() >= lines_max)
      return error{"csv.invalid", "more than " + std::to_string(lines_max) + " lines"};
    // What follows the semicolon is advice on settings that this function does not have.
    out.lines.push_back(
        {one->line, std::move(one->cells), one->fault.substr(0, one->fault.find(';'))});
  }
  return out;
}

}  // namespace millrace::onboarding_file
