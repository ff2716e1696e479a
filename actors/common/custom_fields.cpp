// Names are plain, because mappings and reports use them in pointers and as headings.
#include "actors/common/custom_fields.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "cluster/feature_level.hpp"
#include "schemas/text.hpp"

namespace millrace::actors {
namespace {

constexpr std::size_t custom_fields_max = 20;

bool is_field_name(std::string_view name) {
  return !name.empty() && name[0] >= 'a' && name[0] <= 'z' &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string_view::npos;
}

std::set<std::string> searchable_values(const field_list& fields) {
  std::set<std::string> out;
  for (const auto& one : fields)
    if (one.value.size() <= indexed_value_bytes_max &&
        std::ranges::none_of(one.value, [](unsigned char c) { return c < ' '; }))
      out.insert(fold_case(one.value));
  return out;
}

}  // namespace

result<field_list> with_fields(const field_list& now, const field_list& given, const context& ctx) {
  if (given.empty()) return now;
  if (!in_force(ctx, feature::custom_fields))
    return error{"command.unknown", "Finish the cluster upgrade before setting custom fields."};
  std::map<std::string, std::string> values;
  for (const auto& one : now) values[one.name] = one.value;
  std::set<std::string_view> named;
  for (const auto& one : given) {
    if (!is_field_name(one.name))
      return error{"request.invalid", "The name of the custom field \"" + one.name +
                                          "\" must start with a-z, and have only a-z, 0-9 and _."};
    if (!named.insert(one.name).second)
      return error{"request.invalid", "The custom field " + one.name + " is given twice."};
    values[one.name] = trim_blanks(one.value);
  }
  field_list out;
  for (auto& [name, value] : values) {
    if (value.empty()) continue;
    out.emplace_back().name = name;
    out.back().value = std::move(value);
  }
  if (out.size() <= custom_fields_max) return out;
  return error{"request.invalid", "That would make " + std::to_string(out.size()) +
                                      " custom fields, and the limit is " +
                                      std::to_string(custom_fields_max) +
                                      ". Remove one by giving it an empty value."};
}

bool are_same_fields(const field_list& a, const field_list& b) {
  return std::ranges::equal(a, b, [](const auto& one, const auto& other) {
    return one.name == other.name && one.value == other.value;
  });
}

std::optional<millrace::field_index::NoteT> index_note(const field_list& before,
                                                       const field_list& after) {
  const auto was = searchable_values(before), is = searchable_values(after);
  if (was == is) return std::nullopt;
  millrace::field_index::NoteT note;
  std::ranges::set_difference(is, was, std::back_inserter(note.added));
  std::ranges::set_difference(was, is, std::back_inserter(note.removed));
  return note;
}

}  // namespace millrace::actors
