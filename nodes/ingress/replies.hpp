// How both ports present an engine's reply to a client.
#pragma once

#include <string>

#include "cluster/api/engine.hpp"

namespace millrace::gateway {

/// The HTTP status of an outcome: 200, 202 (parked, not known yet), or the refusal's.
[[nodiscard]] int status_of(const reply& r);
/// Exceptions are named across plants by "<plant>~<the plant's id>".
[[nodiscard]] std::string public_exception_id(const std::string& plant, const std::string& id);

}  // namespace millrace::gateway
