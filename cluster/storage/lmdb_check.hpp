// Checks the page structure of an LMDB 0.9 file without using LMDB, which trusts every offset and
// would crash on a damaged page or overwrite live data through a damaged free list.
#pragma once

#include <bitset>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>

#include "cluster/storage/store.hpp"

namespace millrace {

struct lmdb_damage {
  /// The first fault; empty if there is none. A file with any fault must not be written to.
  std::string detail;
  /// Tables that a cursor cannot walk safely. Keys that are merely out of order can be walked.
  std::bitset<store_tables_max> unreadable;
};

using lmdb_row_visitor = std::function<void(table_id table, bytes_view key, bytes_view value)>;

/// No process may be writing to the environment. A missing file has no faults. In each table,
/// leaves beyond `leaf_bytes_max` are skipped. `visit` gets the rows that a cursor would find, so
/// that a large file is read only once. Of an unreadable table it may get any part. Error:
/// disk.failed.
[[nodiscard]] result<lmdb_damage> check_lmdb_pages(const std::filesystem::path& directory,
                                                   std::uint64_t leaf_bytes_max = UINT64_MAX,
                                                   const lmdb_row_visitor& visit = {});

/// The same for all leaves, on one thread for each of the `visitors`, which must not be empty. Each
/// row goes to one of them, in no particular order.
[[nodiscard]] result<lmdb_damage> check_lmdb_pages_in_parallel(
    const std::filesystem::path& directory, std::span<const lmdb_row_visitor> visitors);

}  // namespace millrace
