// Warns of stock that an upload leaves free although a file shows it as stopped, or may. Pure.
#pragma once

#include "nodes/history/upload.hpp"

namespace millrace::past {

/// Finds a cell that suggests a stop, but is too vague to block stock.
class stop_marks {
 public:
  /// The table must outlive it.
  explicit stop_marks(const sheet& table);
  /// The heading and the text of the row's first such cell, or nothing.
  [[nodiscard]] std::string find_in(const tables::row& row) const;

 private:
  enum class reading : std::uint8_t { words, amount, stock_type, movement_code, any_text };
  [[nodiscard]] bool is_mark(const std::string& cell, reading how) const;

  const sheet& table_;
  std::vector<std::pair<std::size_t, reading>> columns_;
};

/// `marks` has lots' ids, and the result of `find_in` as `reference`.
void warn_of_freed_stock(upload& read, const plant_picture& site, movements marks);

}  // namespace millrace::past
