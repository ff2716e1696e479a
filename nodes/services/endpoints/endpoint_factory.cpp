// A secret of the cluster takes precedence, so that a forgotten file cannot undo its rotation.
// Errors do not repeat an unknown secret name, because it may be the secret itself.
#include "nodes/services/endpoints/endpoint_factory.hpp"

#include <cctype>
#include <cstdlib>
#include <fstream>
#include <sstream>

#include "nodes/adapters/feed/feed_settings.hpp"
#include "nodes/adapters/kit/redaction.hpp"
#include "nodes/audit/drill_file.hpp"
#include "nodes/common/path.hpp"
#include "nodes/common/utf8_repair.hpp"
#include "nodes/services/credentials.hpp"
#include "nodes/services/endpoints/command_runner.hpp"
#include "nodes/services/secrets/secret_store.hpp"

namespace millrace::endpoints {
namespace {

error invalid_endpoint(std::string pointer, std::string detail) {
  return {
      "config.invalid", "The endpoint is not valid.", {{std::move(pointer), std::move(detail)}}};
}

}  // namespace

definition documents_definition() {
  definition out;
  out.name = out.connector = documents_endpoint;
  out.input = true;
  return out;
}

address set_address(const std::string& plant) {
  return {plant, bindings::set_kind, bindings::set_id};
}

connectors::setting_values values_of(const definition& endpoint) {
  connectors::setting_values out;
  for (const auto& one : endpoint.settings) out.values[one.name] = one.values;
  return out;
}

void set_values(definition& endpoint, const connectors::setting_values& given) {
  endpoint.settings.clear();
  for (const auto& [name, values] : given.values) {
    auto& one = endpoint.settings.emplace_back();
    one.name = name;
    one.values = values;
  }
}

std::vector<std::string> secret_names(const definition& endpoint) {
  std::vector<std::string> names;
  const auto* protocol = connectors::find_connector(endpoint.connector);
  if (protocol == nullptr) return names;
  const auto given = values_of(endpoint);
  for (const auto& declared : protocol->settings)
    if (declared.secret)
      for (auto& name : given.list(declared.name)) names.push_back(std::move(name));
  return names;
}

std::string resolved_endpoint::redact(std::string text) const {
  return connectors::redact_secrets(std::move(text), secrets);
}

error resolved_endpoint::redact(error failure) const {
  failure.detail = redact(std::move(failure.detail));
  for (auto& one : failure.findings) one.detail = redact(std::move(one.detail));
  return failure;
}

void redact_outcome(attempt_result& outcome, std::span<const std::string> secrets) {
  outcome.detail = connectors::redact_secrets(std::move(outcome.detail), secrets);
  outcome.document = connectors::redact_secrets(std::move(outcome.document), secrets,
                                                connectors::redacted_in_data_bytes_min);
  // Both are journaled and shown as JSON, and a system may respond in another encoding.
  for (auto* text : {&outcome.detail, &outcome.document}) {
    std::string_view rest = *text;
    if (!is_utf8(rest)) *text = gateway::take_as_utf8(rest, "?");
  }
}

result<std::unique_ptr<connectors::input>> resolved_endpoint::open_input() const {
  if (!protocol->open_input) return invalid_endpoint("/direction", "the connector has no input");
  auto opened = protocol->open_input(context);
  if (!opened) return redact(opened.error());
  return opened;
}

result<std::unique_ptr<connectors::output>> resolved_endpoint::open_output() const {
  if (!protocol->open_output) return invalid_endpoint("/direction", "the connector has no output");
  auto opened = protocol->open_output(context);
  if (!opened) return redact(opened.error());
  return opened;
}

std::optional<std::string> endpoint_factory::secret(const std::string& name) const {
  if (!gateway::is_plant_name(name)) return std::nullopt;  // also keeps paths out
  // An endpoint could send the signing key anywhere.
  if (name == audit::drill_key_secret) return std::nullopt;
  if (stored_ != nullptr)
    if (const auto shared = stored_->find(name); shared && *shared) return *shared;
  std::string variable = "MILLRACE_SECRET_";
  for (const unsigned char c : name)
    variable += std::isalnum(c) != 0 ? static_cast<char>(std::toupper(c)) : '_';
  std::ostringstream content;
  if (const char* set = std::getenv(variable.c_str()))
    content << set;
  else
    content << std::ifstream(secrets_ / name, std::ios::binary).rdbuf();
  auto value = std::move(content).str();
  value.erase(value.find_last_not_of("\r\n") + 1);
  if (value.empty()) return std::nullopt;
  return value;
}

error endpoint_factory::missing_secret(std::string pointer, const std::string& name) const {
  if (stored_ != nullptr)
    if (const auto shared = stored_->find(name); !shared)
      return shared.error().code == "node.not_ready"
                 ? shared.error()
                 : invalid_endpoint(std::move(pointer), shared.error().detail);
  if (pointer == "/settings/secret_headers")
    return invalid_endpoint(
        std::move(pointer),
        std::string(missing_secret_start) +
            " that holds the whole header line, and this node has no "
            "such secret; run `echo 'X-Api-Key: VALUE' | millrace secret set NAME`, then give only "
            "NAME");
  return invalid_endpoint(std::move(pointer), std::string(missing_secret_start) +
                                                  ", and this node has no such secret; run "
                                                  "`millrace secret set NAME`, write it to " +
                                                  (secrets_ / "NAME").string() +
                                                  " or set MILLRACE_SECRET_<NAME>");
}

std::vector<std::string> endpoint_factory::missing_secrets(const definition& endpoint) const {
  auto names = secret_names(endpoint);
  std::erase_if(names, [this](const auto& name) { return secret(name).has_value(); });
  return names;
}

result<resolved_endpoint> endpoint_factory::resolve(const std::string& plant,
                                                    const definition& endpoint) const {
  resolved_endpoint out{connectors::find_connector(endpoint.connector),
                        {plant, endpoint.name, endpoint.system}};
  if (out.protocol == nullptr)
    return invalid_endpoint("/connector", "unknown connector; see `millrace connector list`");
  auto checked = connectors::validate_settings(out.protocol->settings, values_of(endpoint));
  if (!checked) return checked.error();
  for (const auto& declared : out.protocol->settings) {
    if (!checked->has(declared.name)) continue;
    const auto pointer = "/settings/" + declared.name;
    for (auto& value : checked->values[declared.name]) {
      if (auto problem = credential_problem(declared.name, value);
          !declared.secret && !problem.empty())
        return invalid_endpoint(pointer, std::move(problem));
      if (!declared.secret) continue;
      const auto found = secret(value);
      if (!found) return missing_secret(pointer, value);
      if (declared.name == "mapping_secrets") out.context.mapping_secrets[value] = *found;
      value = *found;
    }
  }
  out.secrets = connectors::secret_values(out.protocol->settings, *checked);
  out.context.settings = std::move(*checked);
  out.context.reader = engine_.reader(plant);
  out.context.allow_loopback = allow_loopback_;
  out.context.is_input_only = endpoint.direction == "in";
  out.context.submit = [&source = engine_,
                        from = command_origin{plant, endpoint.name, endpoint.system}](
                           const connectors::input_command& command, std::string_view key) {
    return submit_command(source, from, command, key);
  };
  return out;
}

result<void> endpoint_factory::validate(const std::string& plant, definition& endpoint) const {
  const auto resolved = resolve(plant, endpoint);
  if (!resolved) return resolved.error();
  const auto& protocol = *resolved->protocol;
  if (const auto* feed = connectors::find_feed(protocol.name)) {
    endpoint.input = endpoint.output = false;  // a feed takes no system's deliveries
    if (!endpoint.direction.empty() && endpoint.direction != "out")
      return invalid_endpoint("/direction", "a feed only sends; leave the direction out");
    return connectors::validate_feed(*feed, resolved->context);
  }
  connectors::directions sides{protocol.open_input != nullptr, protocol.open_output != nullptr};
  if (protocol.enabled) sides = protocol.enabled(resolved->context.settings);
  endpoint.input = endpoint.direction.empty() ? sides.in : endpoint.direction != "out";
  endpoint.output = endpoint.direction.empty() ? sides.out : endpoint.direction != "in";
  const auto hint = "; see `millrace connector describe " + protocol.name + '`';
  if (!endpoint.input && !endpoint.output)
    return invalid_endpoint("/settings", "they enable neither input nor output" + hint);
  if ((endpoint.input && !sides.in) || (endpoint.output && !sides.out))
    return invalid_endpoint("/direction", "not possible with these settings" + hint);
  if (endpoint.input)
    if (const auto opened = resolved->open_input(); !opened) return opened.error();
  if (endpoint.output)
    if (const auto opened = resolved->open_output(); !opened) return opened.error();
  return {};
}

}  // namespace millrace::endpoints
