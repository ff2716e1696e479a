// Fills in the templates of nodes/setup/templates, and writes them into a project.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/setup/kind_scaffold.hpp"

namespace millrace::setup {

/// Up to 40 characters of lower-case words, joined by `joint`.
[[nodiscard]] bool is_identifier(const std::string& name, char joint);

/// `templates` has the name of a template for each path in the project. A project without a
/// CMakeLists.txt gets one. `cmake_function` is what an existing one must call to build the files.
/// Returns the paths written, and overwrites nothing.
/// Errors: config.invalid, directory.refused, disk.failed.
[[nodiscard]] result<std::vector<std::string>> write_scaffold(
    const scaffold_options& options, std::string_view cmake_function,
    std::map<std::string, std::string_view> templates);

}  // namespace millrace::setup
