// What the formats share that write one line for each record.
#pragma once

#include "nodes/adapters/format/options.hpp"

namespace millrace::formats {

/// The options "line_end" and "last_line_end".
class line_ends {
 public:
  explicit line_ends(option_reader& options)
      : end_(options.choice("line_end", {"crlf", "lf"}) == "lf" ? "\n" : "\r\n"),
        after_last_(options.flag("last_line_end", true)) {}

  void end_line(std::string& text) const { text += end_; }
  /// `text` is empty, or its last line has been ended.
  [[nodiscard]] std::string finish(std::string text) const {
    if (!after_last_ && !text.empty()) text.resize(text.size() - end_.size());
    return text;
  }

 private:
  std::string_view end_;
  bool after_last_;
};

/// Calls `write` for each value in `tree` that `is_line`, in order. Other lists are entered, so a
/// template can put an "$each" between its first and last line. Errors get the line's pointer.
[[nodiscard]] result<void> for_each_line(
    const json_value& tree, bool (*is_line)(const json_value&),
    const std::function<result<void>(const json_value&)>& write);

[[nodiscard]] inline bool is_no_list(const json_value& value) { return !value.is_array(); }

}  // namespace millrace::formats
