// One field of a fixed-width line. Widths count characters.
#pragma once

#include "nodes/adapters/format/options.hpp"

namespace millrace::formats {

class fixed_field {
 public:
  explicit fixed_field(option_reader options);

  /// Appends exactly `width()` characters. Error: mapping.bad_value.
  [[nodiscard]] result<void> write(const json_value& value, std::string& out) const;
  /// `text` is the field's part of a line, which is shorter if the line ends early. A blank field
  /// gives null. An error's detail is the cause alone.
  [[nodiscard]] result<json_value> read(std::string_view text) const;

  /// Empty for a filler.
  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] std::size_t width() const { return width_; }
  /// The types of the lines whose number it states, as a trailer does.
  [[nodiscard]] const std::vector<std::string>& counts() const { return counts_; }

 private:
  std::string name_;
  std::size_t width_;
  std::optional<std::size_t> decimals_;  // implied: the field has no decimal point
  std::vector<std::string> counts_;
  char pad_ = ' ';
  bool is_right_aligned_ = false;
};

}  // namespace millrace::formats
