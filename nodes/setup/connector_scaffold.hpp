// The files that `millrace new connector` writes: a working connector, its test, and a project.
#pragma once

#include "nodes/setup/kind_scaffold.hpp"

namespace millrace::setup {

/// As `scaffold_kind`. The options' collection and domain are not used.
[[nodiscard]] result<std::vector<std::string>> scaffold_connector(const scaffold_options& options);

}  // namespace millrace::setup
