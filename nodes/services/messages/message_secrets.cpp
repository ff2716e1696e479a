// A text without a secret is moved through, so the usual message is not copied here.
#include "nodes/services/messages/message_secrets.hpp"

#include "nodes/adapters/kit/named_secrets.hpp"
#include "nodes/adapters/kit/redaction.hpp"
#include "nodes/services/endpoints/credentials.hpp"

namespace millrace::messages {

using connectors::hidden_secret;

std::string secret_remover::from_body(std::string text, bool* has_password) const {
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
