// A backup of a cluster as one sealed file: its plants one after another, each with a line that
// says what it is.
//
//   content := head (part file)* end           all but `file` are lines of JSON
//   head    := {"backup":1,"taken",owner}
//            | {"backup":2,"taken",owner,"level","base"?,"base_taken"?}
//   owner   := "cluster"?,"founded"?,"generation"?      releases before 0.4 ignore these
//   part    := {"plant","generation","checkpoint","first","last","time","chain","size","sha256",
//               "incremental"?}
//   file    := part.size bytes                 format 1, written below feature level 3
//            | (size:u32 zstd_frame)*          format 2; a frame holds at most 1 MiB of them
//   end     := {"parts":number}
#pragma once

#include <optional>
#include <string>

#include "cluster/base/sha256.hpp"
#include "cluster/feature_level.hpp"
#include "cluster/snapshot/backup_part.hpp"
#include "nodes/backup/backup_owner.hpp"
#include "nodes/backup/sealed_file.hpp"
#include "nodes/common/json_value.hpp"

namespace millrace::backup {

[[nodiscard]] json_value to_json(const backup_part& part);
/// Nothing when it is not one.
[[nodiscard]] std::optional<backup_part> part_of(const json_value& from);

struct archive_origin {
  level_number level = 1;  // the cluster's feature level, which selects the format
  std::string base = {};   // of an incremental backup: the file name of its base
  std::string base_taken = {};
  backup_owner owner = {};
  [[nodiscard]] bool compressed() const {
    return level >= static_cast<level_number>(feature::repair);
  }
};

class archive_writer {
 public:
  /// Errors of all: those of sealed_writer.
  [[nodiscard]] static result<archive_writer> create(const std::string& path,
                                                     const std::optional<master_key>& key,
                                                     timestamp taken,
                                                     const archive_origin& origin = {});
  /// Its file follows, as pieces whose sizes sum up to part.size.
  [[nodiscard]] result<void> begin(const backup_part& part);
  [[nodiscard]] result<void> write(bytes_view piece);
  [[nodiscard]] result<void> finish();

 private:
  explicit archive_writer(sealed_writer out) : out_(std::move(out)) {}
  [[nodiscard]] result<void> line(const json_value& what);
  sealed_writer out_;
  bool compressed_ = false;
  std::size_t parts_ = 0;
};

class archive_reader {
 public:
  /// Errors of all: those of sealed_reader.
  [[nodiscard]] static result<archive_reader> open(const std::string& path,
                                                   const std::optional<master_key>& key);
  [[nodiscard]] const std::string& taken() const { return taken_; }
  [[nodiscard]] const archive_origin& origin() const { return origin_; }
  /// The next part; nothing behind the last. The file of the one before has to be read.
  [[nodiscard]] result<std::optional<backup_part>> next();
  /// A piece of the part's file; empty at its end, when all of it was what its hash says.
  [[nodiscard]] result<bytes> read();

 private:
  explicit archive_reader(sealed_reader in) : in_(std::move(in)) {}
  [[nodiscard]] result<json_value> line();
  [[nodiscard]] result<bytes> exactly(std::size_t size);
  [[nodiscard]] result<bytes> decompress();
  sealed_reader in_;
  std::string taken_;
  archive_origin origin_;
  std::size_t parts_ = 0;
  std::uint64_t left_ = 0;  // of the part's file
  std::string sha256_;      // that it has to have
  sha256_stream hash_;
};

}  // namespace millrace::backup
