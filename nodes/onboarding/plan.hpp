// The file that says how a plant comes in: what it is called, which systems it has, how their
// units, codes and numbers read here, and the CSV files with what it brings along.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "schemas/result.hpp"

namespace millrace::onboarding_file {

/// An outer system of the plant, as the plant's actor keeps it.
struct system_entry {
  std::string system, adapter, endpoint;
  std::string mapping;  // file of the mapping, checked here; its endpoint is the node's setting
};

using word_table = std::map<std::string, std::string, std::less<>>;

/// A CSV file. `content` is one of materials, routings, components, lots, stock, stock_list, holds,
/// orders. A file with a column for each type of stock has one entry for each type.
struct data_file {
  std::string content;
  std::string path;  // as it is written; `full_path` is beside the plan
  std::string full_path;
  char separator = ',';  // 0 = detect
  bool decimal_comma = false;
  std::map<std::string, std::string, std::less<>> columns;  // our name -> theirs
  std::string encoding = {};                                // empty = UTF-8
  bool decimal_point = false;                               // the plan says `decimal_comma = false`
  std::string date_order = {};                              // dmy, mdy or ymd; empty = not stated
  std::string sheet = {};                                   // of a workbook
  word_table constants = {};   // field -> value, as the file would have it
  word_table only = {};        // column -> value; other lines are left out
  word_table quantities = {};  // type of stock -> column
};

struct plan {
  std::string plant, name, region, time_zone, based_on;
  bool autonomous = false;
  bool strip_zeros = false;  // of numbers that are digits only
  std::vector<system_entry> systems;
  word_table rules;                                      // business rules of the plant
  word_table units;                                      // theirs -> UN/ECE Rec 20
  std::map<std::string, word_table, std::less<>> codes;  // field -> theirs -> ours
  std::map<std::string, word_table, std::less<>> xref;   // material, batch, order: theirs -> ours
  std::vector<data_file> files;                          // in the order in which they are imported
  word_table existing_lots = {};  // id -> material, from `read_existing_lots`
};

/// Reads the file and its template (`based_on`, whose tables stand below this file's; one level).
/// Errors: onboarding.invalid with findings, file.unreadable.
[[nodiscard]] result<plan> load_plan(const std::string& path);

/// The bytes of a file. Errors: file.unreadable, and above `bytes_max` file.too_large.
[[nodiscard]] result<std::string> read_file(const std::string& path,
                                            std::size_t bytes_max = 256u << 20);

}  // namespace millrace::onboarding_file
