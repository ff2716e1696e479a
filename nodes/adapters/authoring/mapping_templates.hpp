// The mappings of config/templates, which are built into the program for `millrace mapping new`.
#pragma once

#include <string_view>

#include "nodes/common/json_value.hpp"

namespace millrace::authoring {

/// The file as it is shipped. Error: request.invalid, with the names that exist.
[[nodiscard]] result<std::string_view> mapping_template_text(std::string_view name);

/// For each template, by name: `name`, and as `summary` the first sentence of its description.
[[nodiscard]] json_value::array list_mapping_templates();

}  // namespace millrace::authoring
