// Credentials that were written into a mapping. They are recognised by their names, as in the
// message log.
#pragma once

#include "nodes/common/json_value.hpp"

namespace millrace::authoring {

struct masked_mapping {
  json_value file;
  std::vector<std::string> pointers = {};  // of the values that have "[secret]"
  std::vector<std::string> values = {};    // that `mask_mapping` has hidden
};

/// The file with "[secret]" in place of each credential.
[[nodiscard]] masked_mapping mask_mapping(const json_value& file);
/// For what a mapping has made. Hides credentials by their names, and `values` under any name.
[[nodiscard]] json_value mask_mapped(const json_value& made,
                                     const std::vector<std::string>& values);
/// Replaces each "[secret]" with the value of `saved` that it stands for. It remains if `saved` has
/// none there, or if it could mean another user's value.
[[nodiscard]] masked_mapping unmask_mapping(const json_value& file, const json_value& saved);

}  // namespace millrace::authoring
