// Whose history a backup holds. A name is not enough: a cluster that is founded again after the
// loss of a disk has the old name and none of the old data.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "nodes/common/json_value.hpp"

namespace millrace::backup {

/// All of it is empty in a backup that release 0.3 or an earlier one wrote.
struct backup_owner {
  std::string cluster;  // empty for a node without [cluster]
  /// The time of the cluster's first start, which a restore keeps. Empty if that start was below
  /// feature level 5.
  std::string founded;
  std::uint32_t generation = 0;  // changes with each restore

  /// From the head of a backup, or from the response to GET /v1/cluster.
  [[nodiscard]] static backup_owner read_from(const json_value& object);
  void write_to(json_value& object) const;
  /// For messages: "cluster works, founded TIME, generation 1".
  [[nodiscard]] std::string to_string() const;

  [[nodiscard]] bool is_same_cluster(const backup_owner& other) const;
  /// The same cluster, and no restore lies between the two.
  [[nodiscard]] bool is_same_history(const backup_owner& other) const;
  bool operator==(const backup_owner&) const = default;
};

/// A node without [cluster] has no system group, so a file in its data directory holds `founded`.
/// Empty if there is none.
[[nodiscard]] std::string read_founding_time(const std::filesystem::path& data);
/// Errors: directory.refused, disk.failed.
[[nodiscard]] result<void> write_founding_time(const std::filesystem::path& data,
                                               const std::string& founded);

}  // namespace millrace::backup
