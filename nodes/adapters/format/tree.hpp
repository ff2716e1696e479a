// What the formats share for building a tree and for naming a place in it.
#pragma once

#include <map>
#include <span>

#include "nodes/adapters/format/format.hpp"

namespace millrace::formats {

/// The members of an object in which a name that comes again makes a list.
class repeating_members {
 public:
  /// With `is_list`, the first value of a name is already the item of a list.
  void add(std::string_view name, json_value value, bool is_list = false);
  [[nodiscard]] bool empty() const { return members_.empty(); }
  [[nodiscard]] json_value::object take() && { return std::move(members_); }

 private:
  json_value::object members_;
  std::map<std::string, std::size_t, std::less<>> positions_;  // of all but the first members
};

/// "/name", escaped as in RFC 6901.
[[nodiscard]] std::string step_to(std::string_view name);
/// The name that the last step of a pointer stands for.
[[nodiscard]] std::string name_at(std::string_view pointer);

/// The only member whose name matches like a column's. XML that has one element where it may have
/// several gives no list, so that element is also its own item 0.
[[nodiscard]] const json_value* similar_member(const json_value& parent, const std::string& name);
/// As `json_value::at`, but a step without an exact match leads to the similar member.
[[nodiscard]] const json_value* similar_at(const json_value& root, std::string_view pointer);

/// All values that a pointer reaches in a tree in which any element may be repeated. A step without
/// an index passes through each item of a list. An element with attributes gives its text.
[[nodiscard]] std::vector<const json_value*> values_at(const json_value& root,
                                                       std::string_view pointer);

[[nodiscard]] inline bool is_container(const json_value& value) {
  return value.is_object() || value.is_array();
}

[[nodiscard]] inline std::span<const json_value> items_or_self(const json_value& value) {
  return value.is_array() ? std::span(value.items()) : std::span(&value, 1);
}

inline constexpr std::size_t outside_paths_max = 20;
/// The first members that have a value, and branch off the way to `pointer`.
[[nodiscard]] outside_paths paths_beside(const json_value& tree, std::string_view pointer);
/// document.invalid
[[nodiscard]] error no_records_at(const std::string& pointer);

/// mapping.bad_value, with the place as its finding. It quotes no value, which may be a secret.
[[nodiscard]] error cannot_write(const std::string& pointer, const std::string& why);
/// The same error as seen from the tree in which `step` leads to its place.
[[nodiscard]] error within(const std::string& step, const error& inner);
/// document.invalid
[[nodiscard]] error cannot_read(std::size_t line, const std::string& why);

/// Objects, lists and single values.
[[nodiscard]] std::size_t count_values(const json_value& tree);
/// Error: request.too_large, if a tree cannot have that many.
[[nodiscard]] result<void> check_value_count(std::size_t count);
/// The list of the records that a format of lines reads.
[[nodiscard]] result<json_value> all_records(const format& lines, std::string_view text);

}  // namespace millrace::formats
