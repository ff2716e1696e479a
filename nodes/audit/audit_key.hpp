// Ed25519 signatures over a whole file, with OpenSSL's PEM keys:
//   openssl genpkey -algorithm ed25519 -out audit.key    and    openssl pkey -in audit.key -pubout
// so that a signature can be checked without Millrace as well (openssl pkeyutl -verify -rawin).
#pragma once

#include <string>
#include <string_view>

#include "schemas/result.hpp"

namespace millrace::audit {

inline constexpr std::size_t signature_bytes = 64;

struct key_pair {
  std::string private_pem, public_pem;
};
/// A new key. Error: audit.key.
[[nodiscard]] result<key_pair> make_key();
/// The public half of a private key. `name` stands for the key in the error audit.key.
[[nodiscard]] result<std::string> public_pem_of(const std::string& name, std::string_view pem);

/// 64 bytes. Error: audit.key (no private Ed25519 key in the file, or others may read it).
[[nodiscard]] result<std::string> sign(const std::string& key_file, std::string_view text);
/// The same with the key itself. `name` stands for it in the error.
[[nodiscard]] result<std::string> sign_with_pem(const std::string& name, std::string_view pem,
                                                std::string_view text);
/// Whether the key signed that text. Error: audit.key (no public Ed25519 key in the file).
[[nodiscard]] result<bool> is_signed_by(const std::string& key_file, std::string_view text,
                                        std::string_view signature);

}  // namespace millrace::audit
