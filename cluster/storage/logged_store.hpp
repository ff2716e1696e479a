// A store whose commits are one write to a log and one sync, instead of a tree's pages all over its
// file and two. What was committed is durable in the log and seen at once; it goes into the tree in
// large commits of its own, beside the work. Two log files take turns: the rows of one go into the
// tree while the other is written, and a file begins anew when its rows are there.
//
//   commit ──▶ log file (sync) ──▶ recent rows ──▶ seen by snapshots
//                                      └─ a few MB, or a second old ──▶ tree (sync) ──▶ file is
//                                      free
//
// The files, `commits-0` and `commits-1` beside data.mdb, belong to the store as much as its tree.
// What a start needs of them stands in the tree (log_mark.hpp):
//
//   first commit   no row ─▶ a new head in each file, under a new salt ─▶ row
//   clean end      everything into the tree, and the row goes
//   start          with a row both heads have to be there; what the tree lacks goes into it
//
// So they are there whenever a commit depends on them, whatever moment a crash takes; and a start
// changes neither before its first commit, by when the owner knows that the tree is the right one.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>

#include "cluster/storage/lmdb_store.hpp"
#include "cluster/storage/log_mark.hpp"
#include "cluster/storage/store.hpp"

namespace millrace {

struct logged_options {
  std::size_t settle_bytes = 2 * 1024 * 1024;     // of the log go into the tree together,
  std::uint32_t settle_ms = 1'000;                // or what is there after this time
  std::size_t file_bytes_max = 32 * 1024 * 1024;  // a log file; a commit waits for the tree beyond
                                                  // it, and goes there itself when it is larger
  bool background = true;  // false (tests): commits bring the tree up themselves
};

/// Brings the tree up first. Errors: disk.failed; journal.damaged (the log is); directory.refused
/// (a file that the tree needs is missing, or belongs to something else).
[[nodiscard]] result<std::unique_ptr<store>> open_logged_store(std::unique_ptr<store> tree,
                                                               log_files files,
                                                               logged_options options = {});

/// An LMDB environment with its log files beside it. With `tree.read_only` it may be in use by
/// another process: each snapshot shows what was committed when it was taken. Errors as above, and
/// of open_lmdb_store.
[[nodiscard]] result<std::unique_ptr<store>> open_logged_lmdb(
    const std::filesystem::path& directory, lmdb_options tree = {}, logged_options options = {});

}  // namespace millrace
