// Recognises a delivery whose type the endpoint's mapping ignores. Its outcome is an
// acknowledgement with `not_sent`, as for a plant that is not live, so only the detail tells the
// two apart.
#pragma once

#include "cluster/decision.hpp"

namespace millrace::actors {

inline constexpr std::string_view ignored_detail_start = "The mapping ignores ";

[[nodiscard]] inline bool is_ignored(const delivered& in) {
  return in.not_sent && in.detail.starts_with(ignored_detail_start);
}

}  // namespace millrace::actors
