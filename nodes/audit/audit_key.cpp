// OpenSSL's Ed25519 behind two calls.
#include "nodes/audit/audit_key.hpp"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <sys/stat.h>

#include <cstdio>
#include <memory>

namespace millrace::audit {
namespace {

using key_ptr = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;
using bio_ptr = std::unique_ptr<BIO, decltype(&BIO_free)>;
using context_ptr = std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)>;

error no_key(const std::string& file, const std::string& why) {
  return {"audit.key", file + ": " + why};
}

result<key_ptr> read_key(const std::string& file, bool secret) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> in(std::fopen(file.c_str(), "re"),
                                                           &std::fclose);
  struct stat status {};
  if (!in || ::fstat(::fileno(in.get()), &status) != 0) return no_key(file, "cannot be read");
  if (secret && (status.st_mode & (S_IRWXG | S_IRWXO)) != 0)
    return no_key(file, "may be read by others: chmod 600");
  key_ptr key(secret ? PEM_read_PrivateKey(in.get(), nullptr, nullptr, nullptr)
                     : PEM_read_PUBKEY(in.get(), nullptr, nullptr, nullptr),
              &EVP_PKEY_free);
  if (!key || EVP_PKEY_id(key.get()) != EVP_PKEY_ED25519)
    return no_key(file, secret ? "holds no private Ed25519 key in PEM"
                               : "holds no public Ed25519 key in PEM");
  return key;
}

const unsigned char* raw(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

result<std::string> signature_of(const std::string& name, EVP_PKEY* key, std::string_view text) {
  const context_ptr context(EVP_MD_CTX_new(), &EVP_MD_CTX_free);
  std::string out(signature_bytes, '\0');
  std::size_t size = out.size();
  if (!context || EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key) != 1 ||
      EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(out.data()), &size, raw(text),
                     text.size()) != 1 ||
      size != signature_bytes)
    return no_key(name, "cannot sign");
  return out;
}

result<key_ptr> private_key_in(const std::string& name, std::string_view pem) {
  const bio_ptr in(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), &BIO_free);
  const auto no_passphrase = [](char*, int, int, void*) { return -1; };  // a node must not prompt
  key_ptr key(in ? PEM_read_bio_PrivateKey(in.get(), nullptr, no_passphrase, nullptr) : nullptr,
              &EVP_PKEY_free);
  if (key && EVP_PKEY_id(key.get()) == EVP_PKEY_ED25519) return key;
  ERR_clear_error();  // this thread's TLS connections read the same queue
  return no_key(name, "holds no unencrypted private Ed25519 key in PEM");
}

std::string written_pem(const bio_ptr& written) {
  std::string out(BIO_ctrl_pending(written.get()), '\0');
  BIO_read(written.get(), out.data(), static_cast<int>(out.size()));
  return out;
}

}  // namespace

result<key_pair> make_key() {
  const key_ptr key(EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"), &EVP_PKEY_free);
  const bio_ptr secret(BIO_new(BIO_s_mem()), &BIO_free), open(BIO_new(BIO_s_mem()), &BIO_free);
  if (!key || !secret || !open ||
      PEM_write_bio_PrivateKey(secret.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr) !=
          1 ||
      PEM_write_bio_PUBKEY(open.get(), key.get()) != 1)
    return no_key("a new key", "cannot be generated");
  return key_pair{written_pem(secret), written_pem(open)};
}

result<std::string> sign(const std::string& key_file, std::string_view text) {
  const auto key = read_key(key_file, true);
  if (!key) return key.error();
  return signature_of(key_file, key->get(), text);
}

result<std::string> sign_with_pem(const std::string& name, std::string_view pem,
                                  std::string_view text) {
  const auto key = private_key_in(name, pem);
  if (!key) return key.error();
  return signature_of(name, key->get(), text);
}

result<std::string> public_pem_of(const std::string& name, std::string_view pem) {
  const auto key = private_key_in(name, pem);
  if (!key) return key.error();
  const bio_ptr out(BIO_new(BIO_s_mem()), &BIO_free);
  if (!out || PEM_write_bio_PUBKEY(out.get(), key->get()) != 1)
    return no_key(name, "has no public key");
  return written_pem(out);
}

result<bool> is_signed_by(const std::string& key_file, std::string_view text,
                          std::string_view signature) {
  const auto key = read_key(key_file, false);
  if (!key) return key.error();
  const context_ptr context(EVP_MD_CTX_new(), &EVP_MD_CTX_free);
  if (!context || EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, key->get()) != 1)
    return no_key(key_file, "cannot verify");
  return EVP_DigestVerify(context.get(), raw(signature), signature.size(), raw(text),
                          text.size()) == 1;
}

}  // namespace millrace::audit
