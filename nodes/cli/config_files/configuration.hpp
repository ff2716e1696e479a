// A cluster's configuration as a flat set of items. Files and clusters are both read into this
// form, with one spelling for each value, so that comparing them is plain equality.
#pragma once

#include <compare>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "nodes/common/comma_list.hpp"
#include "nodes/common/json_value.hpp"

namespace millrace::cli::config_files {

enum class item_type : std::uint8_t {
  plant,
  rule,
  system,
  endpoint,
  service_level,
  reconciliation,
  client
};

/// "rules", "endpoints", ...: the item's table in a file, and part of its path.
[[nodiscard]] std::string section_of(item_type type);

struct item_key {
  std::string plant;  // empty for clients, and for the rules of the enterprise and of regions
  item_type type = item_type::plant;
  std::string region = {};  // of a region's rule
  std::string name = {};

  /// "plants/hamburg/endpoints/sap", "regions/eu/rules/NAME", "clients/mes".
  [[nodiscard]] std::string path() const;
  auto operator<=>(const item_key&) const = default;
};

using field_map = std::map<std::string, json_value>;

struct config_item {
  field_map fields = {};  // without those that have their default
  /// Of an endpoint. A file setting holds the file's content. No values = remove the setting.
  std::map<std::string, std::vector<std::string>> settings = {};
  std::string source = {};   // the file that last set a field
  std::int64_t version = 0;  // of an endpoint in a cluster
  bool delivers = false;     // likewise

  /// Empty if the field is absent.
  [[nodiscard]] std::string text(const std::string& field) const;
  [[nodiscard]] json_value to_json() const;
};

/// The part of a cluster that a command covers.
struct config_scope {
  bool whole_cluster = true;
  std::set<std::string> plants = {};  // if it is not the whole cluster

  [[nodiscard]] bool covers(const std::string& plant) const {
    return whole_cluster || plants.contains(plant);
  }
};

struct configuration {
  config_scope scope = {};
  std::map<item_key, config_item> items = {};
  /// What the node's own file sets, which no command can apply: "rules/NAME=VALUE", "tokens/NAME"
  /// and "plants/PLANT/endpoints/config-SYSTEM".
  std::set<std::string> node_file = {};
  std::vector<std::string> skipped = {};  // paths that are not compared, with all below them
  std::vector<std::string> notes = {};

  [[nodiscard]] const config_item* find(const item_key& key) const;
  [[nodiscard]] std::set<std::string> plants() const;
};

/// The connectors of the cluster, which may have some that this program lacks.
struct connector_catalogue {
  json_value list = {};  // the response of GET /v1/connectors

  [[nodiscard]] bool has(const std::string& connector) const;
  /// Null if the connector has no such setting.
  [[nodiscard]] const json_value* setting(const std::string& connector,
                                          const std::string& name) const;
  /// "text", "file", ...; empty for an unknown setting.
  [[nodiscard]] std::string type_of(const std::string& connector, const std::string& name) const;
};

[[nodiscard]] bool is_at_or_below(const std::string& path, const std::string& parent);
/// The members of `object` that are not a default; only those in `names`, if it has any.
[[nodiscard]] field_map fields_of(const json_value& object,
                                  const std::set<std::string>& names = {});
/// What a plant has under that name until someone configures it.
[[nodiscard]] field_map built_in_service_level(const std::string& name);
/// The content of a file setting in the form in which it is compared: layout does not count.
[[nodiscard]] std::string comparable_content(const std::string& content);
/// Without carriage returns before line feeds, and without a byte order mark.
[[nodiscard]] std::string with_unix_lines(std::string_view text);

}  // namespace millrace::cli::config_files
