// Application instance certificates (OPC UA Part 6, 6.2.2): Millrace's own, and what an operator
// needs to know about a server's.
#pragma once

#include "nodes/common/json_value.hpp"
#include "schemas/native.hpp"

namespace millrace::connectors::opcua {

struct certificate {
  std::string der;
  std::string fingerprint;  // SHA-256, in lower-case hexadecimal digits
  std::string thumbprint;   // SHA-1, which most servers display
  std::string subject, application_uri;
  timestamp expires;

  /// Without the certificate itself.
  [[nodiscard]] json_value to_json() const;
};

/// The first certificate of a DER chain. Error: config.invalid.
[[nodiscard]] result<certificate> read_certificate(std::string_view der);
/// Lower case, and without colons and blanks. Empty unless it is a SHA-256 fingerprint.
[[nodiscard]] std::string plain_fingerprint(std::string_view text);

struct identity {
  certificate own;
  std::string key_der;
};

/// Reads a certificate and its RSA key from PEM. Error: config.invalid.
[[nodiscard]] result<identity> read_identity(const std::string& pem);
/// A new self-signed certificate and its key, as PEM.
[[nodiscard]] result<std::string> create_identity(const std::string& name, int days);

}  // namespace millrace::connectors::opcua
