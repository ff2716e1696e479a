// What an endpoint needs on the node that leads its plant: files such as `ca_file`, and a connector
// that accepts its settings. A node reports what it lacks among its missing secrets, so it also
// avoids leading.
#pragma once

#include "nodes/services/endpoints/endpoint_factory.hpp"

namespace millrace::endpoints {

[[nodiscard]] inline std::vector<std::string> local_files(const definition& endpoint) {
  std::vector<std::string> out;
  const auto* protocol = connectors::find_connector(endpoint.connector);
  if (protocol == nullptr) return out;
  const auto given = values_of(endpoint);
  for (const auto& declared : protocol->settings)
    if (declared.type == connectors::setting_type::text && declared.name.ends_with("_file"))
      // PostgreSQL takes "system" for the machine's trusted certificates.
      if (auto path = given.text(declared.name); !path.empty() && path != "system")
        out.push_back(std::move(path));
  return out;
}

/// The entry in `missing_secrets`. No secret's name has a colon.
[[nodiscard]] inline std::string missing_file_entry(const std::string& path) {
  return "file:" + path;
}

/// False if this binary lacks the connector, or has a version of it that declares other settings.
[[nodiscard]] inline bool accepts_settings(const definition& endpoint) {
  const auto* protocol = connectors::find_connector(endpoint.connector);
  return protocol != nullptr &&
         connectors::validate_settings(protocol->settings, values_of(endpoint)).has_value();
}

/// The entry in `missing_secrets` for such an endpoint. It does not apply to a later revision.
[[nodiscard]] inline std::string rejected_settings_entry(const definition& endpoint,
                                                         std::uint32_t revision) {
  return "settings:" + endpoint.name + '/' + std::to_string(revision);
}

}  // namespace millrace::endpoints
