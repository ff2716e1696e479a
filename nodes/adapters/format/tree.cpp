#include "nodes/adapters/format/tree.hpp"

#include <algorithm>

#include "nodes/common/json_input.hpp"
#include "nodes/tables/header.hpp"

namespace millrace::formats {

void repeating_members::add(std::string_view name, json_value value, bool is_list) {
  // Scanning is fastest for the usual few members, but would be quadratic for many.
  constexpr std::size_t scanned_max = 24;
  const auto scanned = std::min(members_.size(), scanned_max);
  std::size_t position = 0;
  while (position < scanned && members_[position].key != name) ++position;
  if (position == scanned_max) position = positions_.emplace(name, members_.size()).first->second;
  if (position == members_.size()) {
    members_.push_back({std::string(name), json_value()});
    if (is_list)
      members_.back().value.push(std::move(value));
    else
      members_.back().value = std::move(value);
    return;
  }
  auto& earlier = members_[position].value;
  if (!earlier.is_array()) {
    json_value::array list;
    list.push_back(std::move(earlier));
    earlier = std::move(list);
  }
  earlier.push(std::move(value));
}

std::string step_to(std::string_view name) {
  std::string step = "/";
  for (const char c : name) step += c == '~' ? "~0" : c == '/' ? "~1" : std::string(1, c);
  return step;
}

std::string name_at(std::string_view pointer) {
  std::string name;
  for (auto at = pointer.rfind('/') + 1; at < pointer.size(); ++at) {
    const bool is_escape = pointer[at] == '~' && at + 1 < pointer.size();
    name += !is_escape ? pointer[at] : pointer[++at] == '1' ? '/' : '~';
  }
  return name;
}

const json_value* similar_member(const json_value& parent, const std::string& name) {
  const json_value* found = nullptr;
  for (const auto& [key, value] : parent.members())
    if (tables::is_same_column(key, name) && std::exchange(found, &value) != nullptr)
      return nullptr;
  return found == nullptr && name == "0" && !parent.is_array() ? &parent : found;
}

const json_value* similar_at(const json_value& root, std::string_view pointer) {
  const auto* here = &root;
  while (!pointer.empty() && here != nullptr) {
    const auto step = pointer.substr(0, pointer.find('/', 1));
    pointer.remove_prefix(step.size());
    const auto* exact = here->at(step);
    here = exact != nullptr ? exact : similar_member(*here, name_at(step));
  }
  return here;
}

std::vector<const json_value*> values_at(const json_value& root, std::string_view pointer) {
  const auto step = pointer.substr(0, pointer.find('/', 1)), rest = pointer.substr(step.size());
  if (const auto* next = step.empty() ? nullptr : root.at(step)) return values_at(*next, rest);
  if (root.is_array()) {
    std::vector<const json_value*> out;
    for (const auto& item : root.items())
      if (step.find_first_not_of("/0123456789") != std::string_view::npos || step.empty())
        std::ranges::copy(values_at(item, pointer), std::back_inserter(out));
    return out;
  }
  if (step.empty()) return {root.has("#text") ? root.find("#text") : &root};
  return step == "/0" ? values_at(root, rest) : std::vector<const json_value*>();
}

outside_paths paths_beside(const json_value& tree, std::string_view pointer) {
  outside_paths out;
  std::string path;
  for (const auto* here = &tree; here != nullptr && !pointer.empty();) {
    const auto step = pointer.substr(0, pointer.find('/', 1));
    pointer.remove_prefix(step.size());
    const auto* next = similar_at(*here, step);
    for (const auto& [key, value] : here->members()) {
      const bool is_empty = value.text().empty() && count_values(value) == 1;
      if (&value != next && !is_empty && out.size() < outside_paths_max)
        out.push_back(path + step_to(key));
    }
    path += step;
    here = next;
  }
  return out;
}

error no_records_at(const std::string& pointer) {
  return {"document.invalid",
          "The message has nothing at " + pointer + ", which the mapping's \"records\" names."};
}

error cannot_write(const std::string& pointer, const std::string& why) {
  return {"mapping.bad_value",
          (pointer.empty() ? "the message " : "the value at " + pointer + ' ') + why,
          {{pointer, why}}};
}

error within(const std::string& step, const error& inner) {
  return cannot_write(step + inner.findings.at(0).pointer, inner.findings.at(0).detail);
}

error cannot_read(std::size_t line, const std::string& why) {
  return {"document.invalid", "Line " + std::to_string(line) + ": " + why + '.'};
}

std::size_t count_values(const json_value& tree) {
  std::size_t count = 1;
  for (const auto& item : tree.items()) count += count_values(item);
  for (const auto& member : tree.members()) count += count_values(member.value);
  return count;
}

result<void> check_value_count(std::size_t count) {
  if (count <= json_values_max) return {};
  return error{"request.too_large",
               "A message or record has more than 1,000,000 values. Split it."};
}

result<json_value> all_records(const format& lines, std::string_view text) {
  auto out = json_value::make_array();
  std::size_t count = 0;
  const auto read = lines.read_records(text, "", [&](json_value record, std::size_t) {
    count += count_values(record);
    out.push(std::move(record));
    return check_value_count(count);
  });
  if (!read) return read.error();
  return out;
}

}  // namespace millrace::formats
