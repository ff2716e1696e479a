// The rule `signature.person`: what a signed command must prove about its signer.
#pragma once

#include "cluster/decision.hpp"
#include "schemas/result.hpp"

namespace millrace::actors {

/// For a client's command. Errors: signature.sign_in, signature.meaning.
[[nodiscard]] result<void> check_signer(const table_model& command, context& ctx);

}  // namespace millrace::actors
