// The empty default list of custom kinds, and the messages for a binary that lacks one.
#include "cluster/api/custom_kinds.hpp"

#include <algorithm>
#include <cstdlib>

#include <spdlog/spdlog.h>

namespace millrace {

[[gnu::weak]] std::span<const custom_kind> custom_kinds() { return {}; }
[[gnu::weak]] std::span<const std::string_view> custom_connector_names() { return {}; }

std::vector<std::string> custom_kind_names() {
  std::vector<std::string> names;
  for (const auto& custom : custom_kinds()) names.emplace_back(custom.name);
  for (const auto name : custom_connector_names())
    names.push_back(std::string(custom_connector_prefix).append(name));
  std::sort(names.begin(), names.end());
  return names;
}

std::string missing_kinds(const std::vector<std::string>& needed,
                          const std::vector<std::string>& present) {
  std::string names;
  for (const auto& name : needed)
    if (std::find(present.begin(), present.end(), name) == present.end())
      names += (names.empty() ? "" : ", ") + name;
  return names;
}

std::string missing_kinds_message(std::string_view user, std::string_view kinds) {
  const bool has_connector = kinds.find(custom_connector_prefix) != std::string_view::npos;
  const std::string what = has_connector ? "a kind or connector" : "a kind";
  return "This node's binary lacks " + what + " that " + std::string(user) +
         " uses: " + std::string(kinds) + ". Use a binary that was built with it.";
}

void exit_for_missing_kind(std::string_view plant, std::string_view name) {
  constexpr int unavailable = 3;
  spdlog::critical("node.kind_missing: {}",
                   missing_kinds_message("plant " + std::string(plant), name));
  std::_Exit(unavailable);
}

}  // namespace millrace
