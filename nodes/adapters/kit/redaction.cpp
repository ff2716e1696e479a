// Encoders differ in which characters they escape, so a list of escaped forms is never complete.
// The text is decoded instead, and each match is mapped back to the bytes that it came from.
#include "nodes/adapters/kit/redaction.hpp"

#include <algorithm>

#include "nodes/adapters/kit/escapes.hpp"
#include "schemas/text.hpp"

namespace millrace::connectors {
namespace {

constexpr std::size_t url_token_bytes_min = 12;  // shorter parts of a URL are ordinary words

/// The length of the start of `secret` that comes last in a text that ends with an ellipsis.
std::size_t cut_off_bytes(std::string_view text, std::string_view secret) {
  if (!text.ends_with("...") && !text.ends_with("…")) return 0;
  text.remove_suffix(3);
  for (auto size = secret.size(); size >= redacted_in_errors_bytes_min; --size)
    if (text.ends_with(secret.substr(0, size))) return size;
  return 0;
}

/// For each byte of `text`, whether it belongs to a secret. Empty if none does.
std::vector<bool> secret_bytes(std::string_view text, std::span<const std::string> secrets,
                               int layers) {
  std::vector<bool> out;
  const auto mark = [&](std::size_t at, std::size_t size) {
    out.resize(text.size());
    std::fill_n(out.begin() + static_cast<std::ptrdiff_t>(at), size, true);
  };
  for (const auto& secret : secrets) {
    for (auto at = text.find(secret); at != std::string_view::npos;
         at = text.find(secret, at + secret.size()))
      mark(at, secret.size());
    if (const auto size = cut_off_bytes(text, secret)) mark(text.size() - 3 - size, size);
  }
  for (const auto& scheme : escape_schemes) {
    if (layers == 0 || text.find(scheme.introducer) == std::string_view::npos) continue;
    const auto inner = secret_bytes(without_escapes(text, scheme), secrets, layers - 1);
    if (inner.empty()) continue;
    std::size_t decoded = 0;
    scan_escapes(text, scheme, [&](std::size_t at, std::size_t size, std::string_view meaning) {
      if (inner[decoded]) mark(at, size);
      decoded += meaning.size();
    });
  }
  return out;
}

/// For one KEYWORD=VALUE of a connection string.
bool is_password(std::string_view attribute) {
  const auto keyword = fold_case(trim_blanks(attribute.substr(0, attribute.find('='))));
  return keyword == "pwd" || keyword == "password";
}

void add_secret_parts(std::string_view name, std::string_view value,
                      std::vector<std::string>& out) {
  if (name == "secret_url") {
    const auto target = without_scheme(value);
    auto parts = split_at_any(target, "/?&=:@");
    if (value != target) parts.push_back(value);
    const auto path = target.substr(0, target.find('?'));
    parts.push_back(path.substr(path.find('/') + 1));  // its segments may each be short
    for (const auto part : parts)
      if (part.size() >= url_token_bytes_min) out.emplace_back(part);
    return;
  }
  out.emplace_back(value);
  if (name == "secret_headers")
    for (const auto part : split_at_any(value.substr(value.find(':') + 1), " \t;="))
      out.emplace_back(part);
  if (name != "odbc") return;
  for (const auto attribute : split_at_any(value, ";")) {
    if (!is_password(attribute)) continue;
    for (const auto part : split_at_any(attribute.substr(attribute.find('=') + 1), "{}"))
      out.emplace_back(part);
  }
}

}  // namespace

std::string without_password(std::string_view address) {
  std::string out;
  for (const auto attribute : split_at_any(address, ";"))
    if (!is_password(attribute)) out.append(attribute).append(";");
  return out;
}

std::string redact_secrets(std::string text, std::span<const std::string> secrets,
                           std::size_t bytes_min) {
  if (text.size() < bytes_min) return text;
  std::vector<std::string> forms;
  for (const auto& secret : secrets) {
    if (secret.size() < bytes_min) continue;
    forms.push_back(secret);
    if (secret.find(' ') != std::string::npos)  // as in form data
      std::ranges::replace(forms.emplace_back(secret), ' ', '+');
    if (secret.find('%') != std::string::npos)  // servers decode a path before they echo it
      forms.push_back(without_escapes(secret, percent_scheme));
  }
  if (forms.empty()) return text;
  const auto hidden = secret_bytes(text, forms, escape_layers_max);
  if (hidden.empty()) return text;
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (!hidden[at])
      out += text[at];
    else if (at == 0 || !hidden[at - 1])
      out += "[secret]";
  }
  return out;
}

std::vector<std::string> secret_values(std::span<const setting> declared,
                                       const setting_values& given) {
  std::vector<std::string> out;
  for (const auto& one : declared)
    if (one.secret)
      for (const auto& value : given.list(one.name)) add_secret_parts(one.name, value, out);
  return out;
}

std::vector<std::string_view> split_at_any(std::string_view text, std::string_view separators) {
  std::vector<std::string_view> out;
  while (!text.empty()) {
    const auto part = text.substr(0, text.find_first_of(separators));
    if (!part.empty()) out.push_back(part);
    text.remove_prefix(std::min(part.size() + 1, text.size()));
  }
  return out;
}

std::string_view without_scheme(std::string_view url) {
  const auto scheme_end = url.find("://");
  return scheme_end < url.find('/') ? url.substr(scheme_end + 3) : url;
}

}  // namespace millrace::connectors
