// The configured certificate remains the source of the node's names, even after it has expired.
#include "nodes/services/secrets/certificate_keeper.hpp"

#include <spdlog/spdlog.h>

#include "cluster/base/durable_file.hpp"
#include "nodes/common/wall_clock.hpp"

namespace millrace::secrets {
namespace {

constexpr std::int64_t renewal_retry_ms = 60'000;

std::string content_or_empty(const std::string& file) {
  const auto text = joining::read_key_file(file);
  return text ? *text : std::string();
}

timestamp renewal_time(const joining::certificate_facts& facts) {
  return facts.expires.plus_ms(std::int64_t{renewal_days_before_expiry} * -86'400'000);
}

/// Whether the certificate in `file` is for this node's key and names.
bool fits_node(const std::string& file, const http::tls_files& configured) {
  const auto pem = content_or_empty(file);
  const auto names = joining::certificate_names(pem);
  const auto wanted = joining::certificate_names(content_or_empty(configured.certificate));
  return names && wanted && *names == *wanted &&
         joining::is_for_key(pem, content_or_empty(configured.key));
}

bool is_fresh(const std::string& pem) {
  const auto facts = joining::inspect_certificate(pem);
  const auto now = gateway::wall_clock();
  return facts && facts->starts <= now && now < renewal_time(*facts);
}

}  // namespace

certificate_keeper::certificate_keeper(secret_store& store, std::string authority_file,
                                       const std::filesystem::path& data)
    : store_(store),
      authority_file_(std::move(authority_file)),
      renewed_file_((data / "renewed-node.pem").string()) {}

result<joining::certificate_authority> certificate_keeper::open(
    const secret_set::AuthorityT& stored) const {
  if (auto pem = store_.ring().decrypt(*stored.private_key, stored.certificate))
    return joining::certificate_authority::parse(std::move(*pem));
  return error{
      "config.invalid",
      std::string("This node lacks the key of the rotated CA. Put your copy of ") + key_file_name +
          " into the data directory of a running node, or rotate the CA again with `millrace "
          "certificate rotate-ca`."};
}

result<joining::certificate_authority> certificate_keeper::authority() const {
  if (authority_file_.empty())
    return error{"config.invalid",
                 "This node has no certificate authority, because it was not set up by `millrace "
                 "init` or `millrace join`."};
  auto own = joining::certificate_authority::load(authority_file_);
  const auto known = store_.state();
  // A node that joined after a rotation has the rotated authority in its file.
  if (!known || !known->authority || (own && own->certificate() == known->authority->certificate))
    return own;
  return open(*known->authority);
}

result<std::string> certificate_keeper::authority_certificate() const {
  if (const auto known = store_.state(); known && known->authority)
    return known->authority->certificate;
  const auto own = authority();
  if (!own) return own.error();
  return own->certificate();
}

result<std::string> certificate_keeper::trusted_certificates() const {
  const auto known = store_.state();
  auto all = authority_certificate();
  if (all && known && known->next_authority) *all += known->next_authority->certificate;
  return all;
}

result<std::string> certificate_keeper::choose(const http::tls_files& configured) const {
  const auto root = authority_certificate();
  if (!root) return root.error();
  // Until the node has read the system group, it cannot know whether the CA was rotated.
  if (!store_.state() && is_fresh(content_or_empty(renewed_file_)) &&
      fits_node(renewed_file_, configured))
    return renewed_file_;
  for (const auto& file : {configured.certificate, renewed_file_})
    if (const auto pem = content_or_empty(file);
        joining::is_issued_by(pem, *root) && is_fresh(pem) && fits_node(file, configured))
      return file;
  const auto issuer = authority();
  if (!issuer) return issuer.error();
  const auto names = joining::certificate_names(content_or_empty(configured.certificate));
  if (!names) return names.error();
  const auto issued = issuer->issue(content_or_empty(configured.key), *names);
  if (!issued) return issued.error();
  if (const auto saved = replace_file(renewed_file_, *issued); !saved) return saved.error();
  spdlog::info("renewed the TLS certificate in {}", renewed_file_);
  return renewed_file_;
}

result<void> certificate_keeper::install(const http::tls_files& configured, const loader& load) {
  installed_under_ = circumstances();
  const auto retry = gateway::wall_clock().plus_ms(renewal_retry_ms);
  const auto own_authority = content_or_empty(authority_file_);
  if (!authority_file_.empty() && own_authority.empty() && !configured.certificate.empty()) {
    spdlog::error("cannot read {}, so the TLS certificate is not renewed", authority_file_);
    auto served = configured;
    if (fits_node(renewed_file_, configured)) served.certificate = renewed_file_;
    due_ = retry;
    auto loaded = load(served);
    if (loaded) report_issuer(content_or_empty(served.certificate));
    return loaded;
  }
  if (!joining::is_issued_by(content_or_empty(configured.certificate), own_authority)) {
    auto loaded = load(configured);
    if (loaded) store_.exchange().set_issuer(issuer_external);
    if (due_) due_ = loaded ? std::nullopt : std::optional(retry);
    return loaded;
  }
  due_ = retry;
  auto served = configured;
  const auto chosen = choose(configured);
  if (chosen) {
    served.certificate = *chosen;
  } else {
    spdlog::error("cannot renew the TLS certificate: {}", chosen.error().detail);
    if (fits_node(renewed_file_, configured)) served.certificate = renewed_file_;
  }
  if (auto loaded = load(served); !loaded) return loaded;
  const auto pem = content_or_empty(served.certificate);
  if (const auto facts = joining::inspect_certificate(pem); facts && chosen)
    due_ = renewal_time(*facts);
  report_issuer(pem);
  return {};
}

void certificate_keeper::report_issuer(const std::string& served) {
  const auto root = authority_certificate();
  const auto facts = joining::inspect_certificate(root ? *root : std::string());
  store_.exchange().set_issuer(facts && joining::is_issued_by(served, *root) ? facts->fingerprint
                                                                             : issuer_earlier);
}

std::string certificate_keeper::circumstances() const {
  const auto known = store_.state();
  if (!known || !known->authority) return {};
  const bool has_key = store_.ring().keys().contains(known->authority->private_key->key_id);
  return known->authority->certificate + (has_key ? "" : "without its key");
}

bool certificate_keeper::is_due() const {
  return due_ && (gateway::wall_clock() >= *due_ || circumstances() != installed_under_);
}

}  // namespace millrace::secrets
