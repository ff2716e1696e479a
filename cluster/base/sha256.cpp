// OpenSSL's digest context, set up once for each stream.
#include "cluster/base/sha256.hpp"

#include <openssl/evp.h>

#include "cluster/base/check.hpp"

namespace millrace {

struct sha256_stream::context {
  EVP_MD_CTX* run = EVP_MD_CTX_new();
  context() {
    check(run != nullptr);
    begin();
  }
  context(const context&) = delete;
  context& operator=(const context&) = delete;
  ~context() { EVP_MD_CTX_free(run); }
  void begin() {
    // Looked up once: that costs more than to hash a short text.
    static const EVP_MD* const algorithm = EVP_MD_fetch(nullptr, "SHA256", nullptr);
    check(EVP_DigestInit_ex2(run, algorithm, nullptr) == 1);
  }
};

sha256_stream::sha256_stream() : context_(std::make_unique<context>()) {}
sha256_stream::~sha256_stream() = default;
sha256_stream::sha256_stream(sha256_stream&&) noexcept = default;
sha256_stream& sha256_stream::operator=(sha256_stream&&) noexcept = default;

void sha256_stream::add(std::span<const std::uint8_t> piece) {
  check(EVP_DigestUpdate(context_->run, piece.data(), piece.size()) == 1);
}

sha256_digest sha256_stream::end() {
  sha256_digest out{};
  unsigned size = 0;
  check(EVP_DigestFinal_ex(context_->run, out.data(), &size) == 1);
  check(size == out.size());
  context_->begin();
  return out;
}

sha256_digest sha256(std::string_view text) {
  thread_local sha256_stream stream;
  stream.add({reinterpret_cast<const std::uint8_t*>(text.data()), text.size()});
  return stream.end();
}

std::string sha256_hex(std::string_view text) { return to_hex(sha256(text)); }

std::string to_hex(std::span<const std::uint8_t> data) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string out(data.size() * 2, '0');
  char* next = out.data();
  for (const std::uint8_t b : data) {
    *next++ = digits[b >> 4];
    *next++ = digits[b & 15];
  }
  return out;
}

}  // namespace millrace
