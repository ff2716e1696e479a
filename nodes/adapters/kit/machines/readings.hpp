// What a machine reports, whichever protocol carried it.
#pragma once

#include "nodes/common/json_value.hpp"
#include "schemas/native.hpp"

namespace millrace::connectors::machines {

/// The quality codes of OPC Classic, which Sparkplug 3.0 uses too (6.4.9.1).
inline constexpr std::uint64_t bad_quality = 0, uncertain_quality = 64, good_quality = 192;

struct reading {
  std::string metric;
  json_value value;
  timestamp at;
  bool historical = false;
  std::uint64_t quality = good_quality;
  std::string status = {};  // the protocol's name for a quality that is not good
  /// The protocol's name for a good value that was not measured, such as one that a person forced.
  std::string substitution = {};
  /// The metric is now read from another node or server, so its total may be another counter's.
  bool has_new_source = false;
  std::uint8_t unsigned_bits = 0;  // 16 or 32 if the value's type is UInt16 or UInt32
  timestamp stated_at = {};        // the machine's own time, if `at` has replaced it
};

struct edge_report {
  /// A birth has the current values, without the changes that led to them.
  enum class event : std::uint8_t { birth, data, death, gap };
  event what;
  std::string node, device;
  timestamp at;
  std::vector<reading> readings = {};
  std::string detail = {};  // of a gap, for the operator
  /// Members that the cursor keeps once this report is read, so that the source can resume.
  json_value position = {};
  /// From a history or a queue, so its times may be old. Births may be too.
  bool is_late = false;
};

/// The shortest text that names the float, so that 72.3f does not become 72.300003, and at most six
/// decimal places. Null unless it is finite.
[[nodiscard]] json_value float_value(float value);
[[nodiscard]] json_value float_value(double value);

}  // namespace millrace::connectors::machines
