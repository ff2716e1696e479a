// Takes a backup of a running cluster through its API: each plant from a node that has it, all of
// them up to one cut.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "nodes/backup/archive.hpp"

namespace millrace::backup {

/// The API of one node.
struct api_node {
  std::string name;  // for messages
  /// Blocks. Returns the body of a 200, and any other response as an error.
  std::function<result<std::string>(const std::string& method, const std::string& path,
                                    const std::string& body)>
      call;
};

[[nodiscard]] api_node node_at_url(const std::string& url, const std::string& token);

/// The owner that a backup from this node would name now.
[[nodiscard]] result<backup_owner> owner_at(const api_node& node);

struct backup_wish {
  std::vector<api_node> nodes;      // together they have all plants
  std::vector<std::string> plants;  // none: all; the system group always goes with them
  std::optional<master_key> key;
  std::string file;       // which is not there yet
  std::string base = {};  // an earlier backup to continue; empty for a full one
  bool without_history = false;
  std::function<void(const std::string&)> warn = [](const std::string&) {};
  bool scheduled = false;  // for the doctor, which then expects the schedule to continue
};

/// What the file holds. It is read back and verified before it gets its name. Errors:
/// client.connection, client.timeout, what the nodes answered, those of archive_writer; then there
/// is no file.
[[nodiscard]] result<std::vector<backup_part>> take_backup(const backup_wish& wish);

}  // namespace millrace::backup
