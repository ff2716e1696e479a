// Credentials that were written into a mapping. They are recognised by their names, as in the
// message log.
#pragma once

#include "nodes/common/json_value.hpp"

namespace millrace::authoring {

struct masked_mapping {
  json_value file;
  std::vector<std::string> pointers = {};  // of the values that have "[secret]"
};

/// The file with "[secret]" in place of each credential.
[[nodiscard]] masked_mapping mask_mapping(const json_value& file);
/// Replaces each "[secret]" with what `saved` has in the same place. Those that it lacks remain.
[[nodiscard]] masked_mapping unmask_mapping(const json_value& file, const json_value& saved);

}  // namespace millrace::authoring
