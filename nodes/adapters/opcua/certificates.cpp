// With OpenSSL, so that these work in a program without open62541 too.
#include "nodes/adapters/opcua/certificates.hpp"

#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/rsa.h>
#include <openssl/x509v3.h>

#include <array>
#include <ctime>
#include <memory>

#include "cluster/base/sha256.hpp"
#include "schemas/text.hpp"

namespace millrace::connectors::opcua {
namespace {

using memory_bio = std::unique_ptr<BIO, decltype(&BIO_free)>;
using private_key = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;
using x509 = std::unique_ptr<X509, decltype(&X509_free)>;

constexpr int key_bits_min = 2048, key_bits_max = 4096;  // of all three security policies

template <class Write>
std::string written_by(Write write) {
  const memory_bio out(BIO_new(BIO_s_mem()), &BIO_free);
  if (!out || !write(out.get())) return {};
  char* data = nullptr;
  const auto size = BIO_get_mem_data(out.get(), &data);
  return {data, static_cast<std::size_t>(size)};
}

std::string digest_of(const X509* cert, const EVP_MD* kind) {
  std::array<std::uint8_t, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  X509_digest(cert, kind, digest.data(), &size);
  return to_hex(std::span(digest).first(size));
}

std::string application_uri_of(const X509* cert) {
  const std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(cert, NID_subject_alt_name, nullptr, nullptr)),
      &GENERAL_NAMES_free);
  for (int i = 0; names && i < sk_GENERAL_NAME_num(names.get()); ++i)
    if (const auto* name = sk_GENERAL_NAME_value(names.get(), i); name->type == GEN_URI) {
      const auto* text = name->d.uniformResourceIdentifier;
      std::string uri(text->data, text->data + text->length);
      return is_utf8(uri) ? uri : std::string();
    }
  return {};
}

certificate describe_certificate(const X509* cert) {
  std::tm end{};
  ASN1_TIME_to_tm(X509_get0_notAfter(cert), &end);
  return {written_by([&](BIO* out) { return i2d_X509_bio(out, cert) == 1; }),
          digest_of(cert, EVP_sha256()),
          digest_of(cert, EVP_sha1()),
          written_by([&](BIO* out) {
            return X509_NAME_print_ex(out, X509_get_subject_name(cert), 0, XN_FLAG_RFC2253) > 0;
          }),
          application_uri_of(cert),
          timestamp::from_micros(std::int64_t{::timegm(&end)} * timestamp::scale_us)};
}

bool add_name_part(X509* cert, const char* field, const std::string& value) {
  return X509_NAME_add_entry_by_txt(X509_get_subject_name(cert), field, MBSTRING_UTF8,
                                    reinterpret_cast<const unsigned char*>(value.c_str()), -1, -1,
                                    0) == 1;
}

bool add_extension(X509* cert, int id, const std::string& value) {
  X509V3_CTX scope{};
  X509V3_set_ctx(&scope, cert, cert, nullptr, nullptr, 0);
  auto* extension = X509V3_EXT_conf_nid(nullptr, &scope, id, value.c_str());
  const bool added = extension != nullptr && X509_add_ext(cert, extension, -1) == 1;
  X509_EXTENSION_free(extension);
  return added;
}

}  // namespace

json_value certificate::to_json() const {
  return json_value::make_object({{"fingerprint", fingerprint},
                                  {"thumbprint", thumbprint},
                                  {"subject", subject},
                                  {"application_uri", application_uri},
                                  {"expires", expires.to_string()}});
}

result<certificate> read_certificate(std::string_view der) {
  const auto* next = reinterpret_cast<const unsigned char*>(der.data());
  const x509 cert(d2i_X509(nullptr, &next, std::ssize(der)), &X509_free);
  if (!cert) return error{"config.invalid", "The server sent no readable certificate."};
  return describe_certificate(cert.get());
}

std::string plain_fingerprint(std::string_view text) {
  auto digits = fold_case(text);
  std::erase_if(digits, [](char c) { return c == ':' || c == ' '; });
  const bool is_hex = digits.find_first_not_of("0123456789abcdef") == std::string::npos;
  return is_hex && digits.size() == 64 ? digits : std::string();
}

result<identity> read_identity(const std::string& pem) {
  const auto reader = [&] {
    return memory_bio(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), &BIO_free);
  };
  const auto no_password = [](char*, int, int, void*) { return -1; };
  const x509 cert(PEM_read_bio_X509(reader().get(), nullptr, no_password, nullptr), &X509_free);
  const private_key key(PEM_read_bio_PrivateKey(reader().get(), nullptr, no_password, nullptr),
                        &EVP_PKEY_free);
  if (!cert || !key || X509_check_private_key(cert.get(), key.get()) != 1 ||
      EVP_PKEY_is_a(key.get(), "RSA") != 1 || EVP_PKEY_get_bits(key.get()) < key_bits_min ||
      EVP_PKEY_get_bits(key.get()) > key_bits_max || application_uri_of(cert.get()).empty())
    return error{"config.invalid",
                 "The secret in identity must be PEM with a certificate that has an application "
                 "URI, and its unencrypted RSA key of 2048 to 4096 bits. Create one with `millrace "
                 "certificate opcua NAME --out FILE`."};
  return identity{describe_certificate(cert.get()),
                  written_by([&](BIO* out) { return i2d_PrivateKey_bio(out, key.get()) == 1; })};
}

result<std::string> create_identity(const std::string& name, int days) {
  const private_key key(EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", std::size_t{key_bits_min}),
                        &EVP_PKEY_free);
  const x509 owner(X509_new(), &X509_free);
  auto* cert = owner.get();
  std::uint64_t serial = 0;
  const bool made =
      key && cert != nullptr && X509_set_version(cert, X509_VERSION_3) == 1 &&
      RAND_bytes(reinterpret_cast<unsigned char*>(&serial), sizeof serial) == 1 &&
      ASN1_INTEGER_set_uint64(X509_get_serialNumber(cert), serial | 1U) == 1 &&
      // The clock of a controller is often wrong by hours or days.
      X509_time_adj_ex(X509_getm_notBefore(cert), -30, 0, nullptr) != nullptr &&
      X509_time_adj_ex(X509_getm_notAfter(cert), days, 0, nullptr) != nullptr &&
      add_name_part(cert, "O", "Millrace") && add_name_part(cert, "CN", "Millrace " + name) &&
      X509_set_issuer_name(cert, X509_get_subject_name(cert)) == 1 &&
      X509_set_pubkey(cert, key.get()) == 1 &&
      add_extension(cert, NID_basic_constraints, "critical,CA:FALSE") &&
      add_extension(cert, NID_key_usage,
                    "critical,digitalSignature,nonRepudiation,keyEncipherment,dataEncipherment,"
                    "keyCertSign") &&
      add_extension(cert, NID_ext_key_usage, "clientAuth,serverAuth") &&
      add_extension(cert, NID_subject_alt_name, "URI:urn:millrace:" + name + ",DNS:millrace") &&
      add_extension(cert, NID_subject_key_identifier, "hash") &&
      add_extension(cert, NID_authority_key_identifier, "keyid:always") &&
      X509_sign(cert, key.get(), EVP_sha256()) > 0;
  auto pem = written_by([&](BIO* out) {
    return made && PEM_write_bio_X509(out, cert) == 1 &&
           PEM_write_bio_PrivateKey(out, key.get(), nullptr, nullptr, 0, nullptr, nullptr) == 1;
  });
  if (pem.empty()) return error{"config.invalid", "OpenSSL could not create the certificate."};
  return pem;
}

}  // namespace millrace::connectors::opcua
