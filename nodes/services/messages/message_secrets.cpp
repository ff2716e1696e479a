// A text without a secret is moved through, so the usual message is not copied here.
#include "nodes/services/messages/message_secrets.hpp"

#include "nodes/adapters/kit/files/xml_text.hpp"
#include "nodes/adapters/kit/named_secrets.hpp"
#include "nodes/adapters/kit/redaction.hpp"
#include "nodes/services/endpoints/credentials.hpp"

namespace millrace::messages {

using connectors::hidden_secret;

namespace {

/// Neither a secret nor a number could be found in UTF-16. Other text is returned as it is.
std::string without_utf16(std::string text) {
  if (text.size() < 4) return text;
  const bool is_little = text.starts_with("\xFF\xFE") || (text[1] == 0 && text[3] == 0);
  const bool is_big = text.starts_with("\xFE\xFF") || (text[0] == 0 && text[2] == 0);
  if (is_little == is_big) return text;
  // A cut can split a character, and adds three bytes.
  constexpr std::size_t damaged_bytes_max = 8;
  for (std::size_t less = 0; less <= damaged_bytes_max && less < text.size(); ++less)
    if (auto decoded = documents::decode_text(std::string_view(text).substr(0, text.size() - less),
                                              is_little ? "utf-16le" : "utf-16be"))
      return *std::move(decoded);
  return text;
}

}  // namespace

std::string secret_remover::from_body(std::string text, bool* has_password) const {
  text = without_utf16(std::move(text));
  if (!known_.empty()) text = connectors::redact_secrets(std::move(text), known_);
  std::string out;
  std::size_t copied = 0;
  while (const auto found = connectors::find_named_secret(text, copied)) {
    if (found->is_password && has_password != nullptr) *has_password = true;
    out.append(text, copied, found->begin - copied);
    out.append(found->quote).append(hidden_secret).append(found->quote);
    copied = found->end;
  }
  if (copied == 0) return text;
  return out.append(text, copied);
}

std::string secret_remover::from_target(std::string_view target) const {
  const auto query = target.find('?');
  std::string out(target.substr(0, query));
  if (query != std::string_view::npos)
    for (const auto parameter : connectors::split_at_any(target.substr(query + 1), "&")) {
      const auto name = parameter.substr(0, parameter.find('='));
      out += out.size() == query ? '?' : '&';
      if (endpoints::is_credential_parameter(name))
        out.append(name).append("=").append(hidden_secret);
      else
        out += parameter;
    }
  return connectors::redact_secrets(std::move(out), known_);
}

std::string secret_remover::from_headers(
    std::span<const std::pair<std::string, std::string>> headers) const {
  std::string out;
  for (const auto& [name, value] : headers) {
    out.append(name).append(": ");
    if (endpoints::names_credential(name))
      out += hidden_secret;
    else
      out += value.find('?') == std::string::npos ? value : from_target(value);
    out += '\n';
  }
  return connectors::redact_secrets(std::move(out), known_);
}

}  // namespace millrace::messages
