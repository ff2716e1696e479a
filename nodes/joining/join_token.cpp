// The token's text, and OpenSSL's Ed25519 with keys as plain bytes.
#include "nodes/joining/join_token.hpp"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include <algorithm>
#include <cstdio>
#include <memory>

#include "cluster/base/crc32c.hpp"
#include "cluster/journal/chain_hash.hpp"
#include "cluster/transport/curve_key.hpp"
#include "nodes/audit/audit_file.hpp"
#include "nodes/common/json_value.hpp"

namespace millrace::joining {
namespace {

constexpr std::string_view head = "millrace1-";
constexpr std::size_t crc_digits = 8;
constexpr std::size_t key_bytes = 32;
constexpr std::size_t signature_bytes = 64;

using key_ptr = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;
using context_ptr = std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)>;

const std::uint8_t* raw(std::string_view text) {
  return reinterpret_cast<const std::uint8_t*>(text.data());
}
bytes_view view(std::string_view text) { return {raw(text), text.size()}; }

std::string checksum(std::string_view text) {
  char out[crc_digits + 1];
  std::snprintf(out, sizeof out, "%08x", crc32c(view(text)));
  return out;
}

/// Empty when it is not `size` bytes in hexadecimal digits.
bytes from_hex(std::string_view text, std::size_t size) {
  if (text.size() != 2 * size ||
      text.find_first_not_of("0123456789abcdef") != std::string_view::npos)
    return {};
  bytes out;
  for (std::size_t i = 0; i < text.size(); i += 2)
    out.push_back(
        static_cast<std::uint8_t>(std::stoul(std::string(text.substr(i, 2)), nullptr, 16)));
  return out;
}

key_ptr signing_key(const std::string& secret) {
  return {EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, raw(secret), secret.size()),
          &EVP_PKEY_free};
}

std::string signed_text(const join_request& r) {
  std::string out = "millrace join 1\n";
  for (const auto& part :
       {r.cluster, std::to_string(r.node), r.region, r.consensus, r.bulk, r.public_key})
    out += std::to_string(part.size()) + ':' + part + '\n';
  return out;
}

error no_token(const char* why) {
  return {"config.invalid",
          std::string("the token is not one of `millrace cluster invite`: ") + why};
}

}  // namespace

std::string to_text(const join_token& token) {
  auto urls = json_value::make_array();
  for (const auto& url : token.urls) urls.push(url);
  auto peers = json_value::make_array();
  for (const auto& p : token.peers)
    peers.push(json_value::make_array({p.node, p.consensus, p.bulk, p.public_keys.front()}));
  auto all =
      json_value::make_array({token.cluster, token.node, audit::to_base64(view(token.secret)),
                              std::move(urls), std::move(peers)});
  if (!token.ca_certificate.empty()) all.push(token.ca_certificate);
  const auto text = audit::to_base64(view(all.dump()));
  return std::string(head) + checksum(text) + '-' + text;
}

result<join_token> parse_token(std::string_view text) {
  if (!text.starts_with(head)) return no_token("it has the wrong prefix");
  text.remove_prefix(head.size());
  if (text.size() <= crc_digits + 1 || text[crc_digits] != '-' ||
      checksum(text.substr(crc_digits + 1)) != text.substr(0, crc_digits))
    return no_token("it is incomplete; copy it again");
  const auto content = audit::from_base64(text.substr(crc_digits + 1));
  if (!content) return no_token("it is not base64");
  const auto all = json_value::parse(
      std::string_view(reinterpret_cast<const char*>(content->data()), content->size()));
  if (!all || all->items().size() < 5) return no_token("it holds something else");
  const auto& parts = all->items();
  const auto secret = audit::from_base64(parts[2].text());
  join_token out;
  out.cluster = parts[0].text();
  out.node = static_cast<std::uint64_t>(parts[1].integer());
  if (parts.size() > 5) out.ca_certificate = parts[5].text();
  if (secret) out.secret.assign(secret->begin(), secret->end());
  for (const auto& url : parts[3].items()) out.urls.push_back(url.text());
  for (const auto& p : parts[4].items()) {
    const auto& of = p.items();
    if (of.size() != 4 || !is_curve_key(of[3].text())) return no_token("a node lacks its key");
    out.peers.push_back({static_cast<std::uint64_t>(of[0].integer()),
                         {},
                         of[1].text(),
                         of[2].text(),
                         {of[3].text()}});
  }
  if (out.node == 0 || out.secret.size() != key_bytes || out.urls.empty() || out.peers.empty())
    return no_token("something is missing");
  return out;
}

std::string make_secret() {
  std::string out(key_bytes, '\0');
  auto* to = reinterpret_cast<unsigned char*>(out.data());
  return RAND_bytes(to, static_cast<int>(out.size())) == 1 ? out : std::string();
}

std::string invitation_of(const std::string& secret) {
  const auto key = signing_key(secret);
  bytes out(key_bytes);
  std::size_t size = out.size();
  if (!key || EVP_PKEY_get_raw_public_key(key.get(), out.data(), &size) != 1) return {};
  return to_hex(out);
}

std::string sign(const join_request& request, const std::string& secret) {
  const auto key = signing_key(secret);
  const context_ptr context(EVP_MD_CTX_new(), &EVP_MD_CTX_free);
  const auto text = signed_text(request);
  bytes out(signature_bytes);
  std::size_t size = out.size();
  if (!key || !context ||
      EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key.get()) != 1 ||
      EVP_DigestSign(context.get(), out.data(), &size, raw(text), text.size()) != 1)
    return {};
  return to_hex(out);
}

bool is_signed(const join_request& request, std::string_view invitation,
               std::string_view signature) {
  const auto signer = from_hex(invitation, key_bytes);
  const auto signature_raw = from_hex(signature, signature_bytes);
  if (signer.empty() || signature_raw.empty()) return false;
  const key_ptr key(
      EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, signer.data(), signer.size()),
      &EVP_PKEY_free);
  const context_ptr context(EVP_MD_CTX_new(), &EVP_MD_CTX_free);
  const auto text = signed_text(request);
  return key && context &&
         EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, key.get()) == 1 &&
         EVP_DigestVerify(context.get(), signature_raw.data(), signature_raw.size(), raw(text),
                          text.size()) == 1;
}

}  // namespace millrace::joining
