// Only an identity provider can say when a person signed in, so no stored token proves a person.
#include "actors/policy/signer.hpp"

#include <algorithm>

#include "actors/policy/rules.hpp"
#include "schemas/text.hpp"

namespace millrace::actors {

result<void> check_signer(const table_model& command, context& ctx) {
  // ERP connectors report further supplier lots. That only widens holds and recalls.
  if (!command.is_signed || command.wire_name == "add-supplier-lot" ||
      rule_of(ctx, "signature.person") != "yes")
    return {};
  const auto& signer = ctx.from();
  if (signer.on_behalf_of.empty() || !signer.signed_in_at.given())
    return error{"signature.sign_in",
                 "This plant's signatures need a person who has signed in through the identity "
                 "provider. The token does not say who did that, or when (claim auth_time)."};
  const auto recent = rule_of(ctx, "signature.sign_in_s");
  if (signer.signed_in_at.plus_ms(std::stoll(recent) * 1000) < ctx.now())
    return error{
        "signature.sign_in",
        "Sign in again. A signature needs a sign-in within the last " + recent + " seconds."};
  const auto meanings = rule_of(ctx, "signature.meanings");
  if (std::ranges::count(listed_words(meanings), signer.signature_meaning) == 0)
    return error{"signature.meaning", "The meaning must be one of: " + meanings + '.'};
  return {};
}

}  // namespace millrace::actors
