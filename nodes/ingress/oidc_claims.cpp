// Claim names follow RFC 9068, with the client id also under the names that providers use instead.
#include "nodes/ingress/oidc_claims.hpp"

#include <algorithm>
#include <charconv>

#include "nodes/common/utf8.hpp"
#include "schemas/text.hpp"

namespace millrace::gateway {
namespace {

constexpr std::size_t person_bytes_max = 200;

error invalid_token(std::string detail) { return {"auth.invalid", std::move(detail)}; }

/// A name that starts with '/' is a JSON pointer.
const json_value* claim_at(const json_value& claims, const std::string& name) {
  return name.starts_with('/') ? claims.at(name) : claims.find(name);
}

bool claim_contains(const json_value& claims, const std::string& name, const std::string& value) {
  const auto* claim = claim_at(claims, name);
  if (claim == nullptr) return false;
  if (claim->is_array())
    return std::ranges::any_of(claim->items(),
                               [&](const auto& one) { return one.text() == value; });
  if (name != "scope" && name != "scp") return claim->text() == value;
  return (' ' + claim->text() + ' ').find(' ' + value + ' ') != std::string::npos;
}

std::optional<timestamp> numeric_date(const json_value* claim) {
  if (claim == nullptr || !claim->is_number()) return std::nullopt;
  const auto text = claim->text();
  double seconds = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), seconds).ec != std::errc{})
    return std::nullopt;
  return timestamp::from_micros(static_cast<std::int64_t>(std::clamp(seconds, 1.0, 1e11) * 1e6));
}

/// Adds a grant only where the sum allows nothing that neither allows: qms at one plant and mes at
/// another must not become qms at both.
void widen(token_entry& rights, const token_entry& more) {
  if (rights.read_only != more.read_only || rights.persons != more.persons ||
      rights.expires != more.expires)
    return;
  if (std::ranges::is_permutation(rights.plants, more.plants)) {
    rights.systems |= more.systems;
  } else if (rights.systems == more.systems && !rights.plants.empty()) {
    if (more.plants.empty()) rights.plants.clear();
    for (const auto& name : more.plants)
      if (std::ranges::count(rights.plants, name) == 0) rights.plants.push_back(name);
  }
}

std::optional<oidc_grant> grant_for(const json_value& claims, const oidc_settings& provider,
                                    timestamp now) {
  std::optional<oidc_grant> sum;
  for (const auto& grant : provider.grants) {
    if (grant.rights.expires.given() && grant.rights.expires <= now) continue;
    if (!claim_contains(claims, grant.claim, grant.value)) continue;
    if (sum)
      widen(sum->rights, grant.rights);
    else
      sum = grant;
  }
  return sum;
}

std::string client_id_of(const json_value& claims) {
  for (const auto* name : {"client_id", "azp", "appid", "cid"})
    if (auto id = claims.text(name); !id.empty()) return id;
  return {};
}

/// Whether the provider issued the token to the client itself. RFC 9068 §2.2 only recommends that
/// such a token's subject is the client id, so providers mark it in their own ways.
bool is_service_account(const json_value& claims, const std::string& client) {
  const auto subject = claims.text("sub");
  const bool keycloak = claims.text("preferred_username").starts_with("service-account-") ||
                        claims.has("clientHost") || claims.has("clientAddress");
  const bool entra =
      claims.text("idtyp") == "app" || (claims.has("tid") && claims.text("oid") == subject);
  const bool auth0 = claims.text("gty") == "client-credentials" || subject == client + "@clients";
  return subject == client || keycloak || entra || auth0;
}

}  // namespace

result<identity> identity_from_claims(const json_value& claims, const oidc_settings& provider,
                                      timestamp now) {
  if (claims.text("iss") != provider.issuer) return invalid_token("The token has another issuer.");
  if (!claim_contains(claims, "aud", provider.audience))
    return invalid_token("The token is not for the audience " + provider.audience + '.');
  const auto skew_ms = std::int64_t{provider.clock_skew_s} * 1'000;
  const auto expiry = numeric_date(claims.find("exp"));
  if (!expiry) return invalid_token("The token has no expiry.");
  const auto end = expiry->plus_ms(skew_ms);
  if (end <= now) return invalid_token("The token has expired.");
  if (const auto start = numeric_date(claims.find("nbf"));
      claims.has("nbf") && (!start || *start > now.plus_ms(skew_ms)))
    return invalid_token("The token is not valid yet.");
  const auto grant = grant_for(claims, provider, now);
  if (!grant)
    return error{"command.not_authorised",
                 "The token is valid, but no [[oidc.grants]] entry matches its claims."};

  auto out = identity_of(grant->rights, identity_source::oidc);
  out.expires = out.expires.given() ? std::min(out.expires, end) : end;
  const auto client = client_id_of(claims);
  const auto subject = claims.text("sub");
  out.who.name = std::string(oidc_name_prefix) + (client.empty() ? subject : client);
  if (out.who.name == oidc_name_prefix || !is_client_name(out.who.name))
    return invalid_token("The token has no usable client id or subject.");
  if (grant->service || is_service_account(claims, client)) return out;

  const auto* claim = claim_at(claims, provider.person_claim);
  const auto person = claim != nullptr ? claim->text() : std::string();
  if (person.size() > person_bytes_max || has_control_characters(person) ||
      person_key(person).empty())
    return invalid_token("The token names no person in the claim " + provider.person_claim + '.');
  out.who.on_behalf_of = person;
  if (const auto at = numeric_date(claims.find("auth_time")); at && *at <= now.plus_ms(skew_ms))
    out.who.signed_in_at = *at;
  out.persons = false;
  return out;
}

}  // namespace millrace::gateway
