// RFC 7617. Hashes are compared, so that the time does not tell the password's length either.
#include "nodes/adapters/kit/push_access.hpp"

#include <openssl/crypto.h>

#include "cluster/base/sha256.hpp"
#include "nodes/adapters/webhook_signature.hpp"
#include "schemas/text.hpp"

namespace millrace::connectors {

std::vector<setting> push_access_settings() {
  return {{.name = "inbound_user",
           .help = "User name with which the system may push messages by Basic authentication",
           .level = 7},
          {.name = "inbound_password", .secret = true, .help = "Its password", .level = 7}};
}

result<void> validate_push_access(const setting_values& settings) {
  if (settings.has("inbound_user") != settings.has("inbound_password"))
    return error{"config.invalid", "Set both inbound_user and inbound_password, or neither."};
  if (settings.text("inbound_user").find(':') != std::string::npos)
    return error{"config.invalid", "inbound_user must not contain a colon."};
  return {};
}

bool takes_basic_credentials(const setting_values& settings) {
  return !settings.text("inbound_user").empty() && !settings.text("inbound_password").empty();
}

bool has_basic_credentials(const setting_values& settings, std::string_view authorization) {
  constexpr std::string_view scheme = "basic ";
  if (!takes_basic_credentials(settings) ||
      fold_case(authorization.substr(0, scheme.size())) != scheme)
    return false;
  const auto given = sha256_hex(trim_blanks(authorization.substr(scheme.size())));
  const auto expected = sha256_hex(
      encode_base64(settings.text("inbound_user") + ':' + settings.text("inbound_password")));
  return CRYPTO_memcmp(given.data(), expected.data(), expected.size()) == 0;
}

}  // namespace millrace::connectors
