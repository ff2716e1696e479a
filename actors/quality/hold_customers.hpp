// The hold process's record of its customers, and the closing of its recall. Not for others.
#pragma once

#include "actors/quality/hold_step.hpp"

namespace millrace::actors::holds {

[[nodiscard]] made inform_customer(step& s, const process::InformCustomerT& c);
/// Succeeds also while customers are open, and names them.
[[nodiscard]] made close_recall(step& s, const process::CloseRecallT& c);

}  // namespace millrace::actors::holds
