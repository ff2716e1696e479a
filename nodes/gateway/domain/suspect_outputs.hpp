// Outputs that may contain a recalled material although no link says so. The output lot can clear
// itself: by an explanation, or by made-from links to the component.
#pragma once

#include "actors/production/unreported_inputs.hpp"
#include "nodes/gateway/domain/read_group.hpp"

namespace millrace::gateway {

struct suspect_output {
  actors::unreported_input gap;
  std::string order_id, material_id;
  decimal tolerated = {};
  std::string reason = {};  // if empty, that of the gap
  /// The output is a user's in the ERP, so the gap does not yet count what the MES has reported.
  bool booked_in_erp = false;
};

/// Adds a reason to `gaps` for each suspect that its lot does not clear, then calls `then`.
/// `reads` must be idle.
void report_suspect_outputs(read_group& reads, const std::string& plant,
                            std::vector<suspect_output> suspects, std::set<std::string>& gaps,
                            std::function<void()> then);

}  // namespace millrace::gateway
