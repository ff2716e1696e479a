// A connector declares each of its settings once. Validation, `millrace connector describe` and the
// reference page all come from that declaration.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "schemas/result.hpp"

namespace millrace::connectors {

enum class setting_type : std::uint8_t {
  text,
  integer,
  boolean,
  list,  // any number of texts
  file   // the CLI takes a path; the cluster stores the content, and the connector reads that
};

struct setting {
  std::string name;
  setting_type type = setting_type::text;
  std::string default_value = {};  // empty = none
  bool required = false;
  bool secret = false;  // the cluster stores the secret's name; the connector reads its value
  std::string help = {};
  std::vector<std::string> choices = {};  // empty = any value
  std::int64_t min = 0;                   // integers only
  std::int64_t max = std::numeric_limits<std::int32_t>::max();
  /// A date or time before which the input reads no stock movement. Recalls then doubt older lots.
  bool starts_history = false;
  /// It says where deliveries are booked. When its value changes, also that of a secret, the open
  /// holds are sent again.
  bool names_target = false;
  /// The feature level from which an endpoint may give it a value, because older nodes lack it.
  std::uint32_t level = 0;
};

/// The settings of one endpoint. An absent setting reads as empty, 0 or false.
struct setting_values {
  std::map<std::string, std::vector<std::string>, std::less<>> values;

  [[nodiscard]] bool has(std::string_view name) const { return values.contains(name); }
  [[nodiscard]] std::string text(std::string_view name) const;
  [[nodiscard]] std::int64_t integer(std::string_view name) const;
  [[nodiscard]] bool boolean(std::string_view name) const { return text(name) == "true"; }
  [[nodiscard]] std::vector<std::string> list(std::string_view name) const;
};

[[nodiscard]] std::string_view name_of(setting_type type);

/// Checks `given` against the declarations and adds the defaults. Error: config.invalid, with one
/// finding for each unknown, missing or malformed setting.
[[nodiscard]] result<setting_values> validate_settings(std::span<const setting> declared,
                                                       setting_values given);

}  // namespace millrace::connectors
