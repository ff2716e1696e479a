// The interface of release 0.2 to nodes/backup/backup_client.hpp.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "nodes/backup/backup_client.hpp"

namespace millrace::cli {

struct backup_wish {
  std::vector<std::string> urls;  // HTTP APIs; together their nodes have all plants
  std::string token;
  std::vector<std::string> plants;  // none: all; the system group always goes with them
  std::optional<backup::master_key> key;
  std::string file;       // which is not there yet
  std::string base = {};  // an earlier backup to continue; empty for a full one
  bool without_history = false;
};

/// What the file holds. Errors: client.connection, client.timeout, what the nodes answered, those
/// of archive_writer; then there is no file.
[[nodiscard]] inline result<std::vector<backup_part>> take_backup(const backup_wish& wish) {
  backup::backup_wish now{{}, wish.plants, wish.key, wish.file, wish.base, wish.without_history};
  for (const auto& url : wish.urls) now.nodes.push_back(backup::node_at_url(url, wish.token));
  return backup::take_backup(now);
}

}  // namespace millrace::cli
