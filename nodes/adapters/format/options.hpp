// Reads the options of a format, and collects what is wrong with them.
#pragma once

#include <initializer_list>
#include <set>

#include "nodes/adapters/format/format.hpp"

namespace millrace::formats {

/// A wrong option adds a finding, and reads as a missing one.
class option_reader {
 public:
  /// `node` and `findings` outlive the reader. `at` is the pointer of `node`.
  option_reader(const json_value& node, std::string at, std::vector<finding>& findings)
      : node_(node), at_(std::move(at)), findings_(findings) {}

  [[nodiscard]] const json_value* find(std::string_view name);
  /// Text without control characters.
  [[nodiscard]] std::string text(std::string_view name);
  /// The first choice is the default.
  [[nodiscard]] std::string choice(std::string_view name,
                                   std::initializer_list<std::string_view> choices);
  [[nodiscard]] bool flag(std::string_view name, bool fallback);
  [[nodiscard]] std::optional<std::size_t> number(std::string_view name, int low, int high);
  /// A list of different names.
  [[nodiscard]] std::vector<std::string> names(std::string_view name);
  /// The members of an object.
  [[nodiscard]] const json_value::object& members(std::string_view name);
  /// The reader for an object at `pointer` below this one.
  [[nodiscard]] option_reader part(const json_value& node, const std::string& pointer) const {
    return {node, at_ + pointer, findings_};
  }

  void refuse(const std::string& pointer, std::string why);
  /// Refuses each member that nobody has asked for. `owner` is a noun such as "a field".
  void refuse_others(const std::string& owner);

 private:
  const json_value& node_;
  std::string at_;
  std::vector<finding>& findings_;
  std::set<std::string, std::less<>> asked_;
};

}  // namespace millrace::formats
