// Commands that a plant's earlier generation had acknowledged and the plant does not know: as a
// list with the type of each conflict, and what an operator makes of them.
#pragma once

#include <string>

#include "nodes/gateway/call.hpp"

namespace millrace::gateway {

struct core;

/// GET  /v1/plants/{plant}/conflicts[?all=true&limit=&cursor=]  {items:[{id, type, …}], more, next}
/// POST /v1/plants/{plant}/conflicts/{id}/resend  {reason, force?}: the command again
/// POST /v1/plants/{plant}/conflicts/{id}/discard {reason}
/// A type is `duplicate` (the plant knows the key), `missing` (the actor has not changed since) or
/// `diverged` (it has). For `ops` only.
void serve_conflicts(core& g, const call_ptr& c, const std::string& plant);

}  // namespace millrace::gateway
