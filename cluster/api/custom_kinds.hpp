// Kinds that were built outside this repository and linked into this binary.
// Nodes can differ in them, so a cluster enables a custom kind only when every node has it.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace millrace {

class kind;

struct custom_kind {
  std::string_view name;
  std::unique_ptr<kind> (*make)();
};

/// Empty, unless millrace_add_kinds (cmake/MillraceKinds.cmake) supplies the definition.
[[nodiscard]] std::span<const custom_kind> custom_kinds();
/// Empty, unless millrace_add_connectors supplies the definition.
[[nodiscard]] std::span<const std::string_view> custom_connector_names();

/// A custom connector is reported and enabled like a kind, under this prefix and its name. A node
/// of release 0.2 therefore also refuses to run without it.
inline constexpr std::string_view custom_connector_prefix = "connector:";
/// The names of the custom kinds and the prefixed names of the custom connectors, sorted.
[[nodiscard]] std::vector<std::string> custom_kind_names();

/// The names in `needed` that are not in `present`, separated by commas.
[[nodiscard]] std::string missing_kinds(const std::vector<std::string>& needed,
                                        const std::vector<std::string>& present);
/// Explains why a binary without `kinds` cannot run. `user` is "the cluster" or "plant NAME".
[[nodiscard]] std::string missing_kinds_message(std::string_view user, std::string_view kinds);

/// Exits the process without a checkpoint. A replica that skipped the events of an unknown kind
/// would lack them for good.
[[noreturn]] void exit_for_missing_kind(std::string_view plant, std::string_view name);

}  // namespace millrace
