// How far an input has read its topics. The plant stores it as JSON:
// {"cluster": ID, "topics": {TOPIC: [the next offset of each partition]}}
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "schemas/result.hpp"

namespace millrace::connectors::kafka {

/// Their offsets fit into an input's cursor.
inline constexpr std::size_t partitions_max = 2000;

struct read_position {
  std::string cluster = {};
  std::map<std::string, std::vector<std::int64_t>> topics = {};

  /// An empty text has no topics. Error: config.invalid.
  [[nodiscard]] static result<read_position> parse(const std::string& text);
  [[nodiscard]] std::string to_string() const;
};

}  // namespace millrace::connectors::kafka
