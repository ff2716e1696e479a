#include "nodes/adapters/format/options.hpp"

#include <algorithm>

#include "nodes/adapters/format/tree.hpp"
#include "nodes/common/comma_list.hpp"

namespace millrace::formats {

const json_value* option_reader::find(std::string_view name) {
  asked_.emplace(name);
  return node_.find(name);
}

std::string option_reader::text(std::string_view name) {
  const auto* value = find(name);
  if (value == nullptr) return {};
  auto out = value->text();
  if (value->is_string() && std::ranges::none_of(out, [](unsigned char c) { return c < ' '; }))
    return out;
  refuse(step_to(name), "must be a string without control characters");
  return {};
}

std::string option_reader::choice(std::string_view name,
                                  std::initializer_list<std::string_view> choices) {
  if (const auto* value = find(name)) {
    if (std::ranges::find(choices, value->text()) != choices.end()) return value->text();
    refuse(step_to(name), "must be one of " + comma_list(choices));
  }
  return std::string(*choices.begin());
}

bool option_reader::flag(std::string_view name, bool fallback) {
  const auto* value = find(name);
  if (value == nullptr) return fallback;
  if (value->is_bool()) return value->truth();
  refuse(step_to(name), "must be true or false");
  return fallback;
}

std::optional<std::size_t> option_reader::number(std::string_view name, int low, int high) {
  const auto* value = find(name);
  if (value == nullptr) return std::nullopt;
  if (const auto given = value->integer(low - 1); given >= low && given <= high)
    return static_cast<std::size_t>(given);
  refuse(step_to(name), "must be between " + std::to_string(low) + " and " + std::to_string(high));
  return std::nullopt;
}

std::vector<std::string> option_reader::names(std::string_view name) {
  const auto* list = find(name);
  if (list == nullptr) return {};
  std::vector<std::string> out;
  std::set<std::string> seen;
  for (const auto& item : list->items())
    if (item.is_string() && !item.text().empty() && seen.insert(item.text()).second)
      out.push_back(item.text());
  if (list->is_array() && out.size() == list->items().size()) return out;
  refuse(step_to(name), "must be a list of different names");
  return {};
}

const json_value::object& option_reader::members(std::string_view name) {
  static const json_value none;
  const auto* value = find(name);
  if (value != nullptr && !value->is_object()) refuse(step_to(name), "must be an object");
  return (value != nullptr ? *value : none).members();
}

void option_reader::refuse(const std::string& pointer, std::string why) {
  findings_.push_back({at_ + pointer, std::move(why)});
}

void option_reader::refuse_others(const std::string& owner) {
  for (const auto& [key, value] : node_.members())
    if (!asked_.contains(key))
      refuse(step_to(key), "is not an option of " + owner + ", which has: " + comma_list(asked_));
}

}  // namespace millrace::formats
