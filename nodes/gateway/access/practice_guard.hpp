// Rejects the requests by which a practice node could affect the live installation.
#pragma once

namespace millrace::gateway {

struct core;

/// Call after install_admission.
void install_practice_guard(core& g);

}  // namespace millrace::gateway
