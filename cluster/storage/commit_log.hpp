// The bytes of the commit log: what each commit writes, one record after the other in two files
// that take turns. See logged_store.hpp for why and when.
//
//   file    head record* , then whatever an earlier round left
//   head    text:u8[112] salt:u64 place:u32 crc:u32, zeros to 4096     place: 0 or 1, of the two
//   record  size:u32 head_crc:u32 number:u64 rows_crc:u32 0:u32 rows:u8[size], zeros to a multiple
//           of 8
//   rows    { op:u8 table:u8 key_size:u16 value_size:u32 key value }*      op as write::op;
//                                                                  erase_range: value = its end
//
// Numbers are little-endian. The text tells people what the file is; crc is CRC32C over all before
// it. head_crc is CRC32C over salt, number and size, so that no payload and no other log's record
// can look like a record of this one; rows_crc goes on from it. `number` counts the commits.
#pragma once

#include <array>
#include <functional>
#include <span>
#include <vector>

#include "cluster/storage/store.hpp"
#include "cluster/storage/write_batch.hpp"

namespace millrace {

struct commit_record {
  std::uint64_t number = 0;
  shared_bytes content;  // the whole record
};

inline constexpr std::size_t log_head_bytes = 4096;  // a block: no record shares it

/// The names of the two files, by place.
inline constexpr std::array<const char*, 2> log_file_names{"commits-0", "commits-1"};

[[nodiscard]] bytes encode_log_head(std::uint64_t salt, std::size_t place);

/// The size of what encode_commit gives.
[[nodiscard]] std::size_t commit_bytes(std::span<const write> writes);
[[nodiscard]] shared_bytes encode_commit(std::span<const write> writes, std::uint64_t number,
                                         std::uint64_t salt);

/// Calls `take` for each row of a record that encode_commit or read_commits gave; the views live as
/// long as the record.
void each_write(const bytes& record, const std::function<void(const write&)>& take);

/// What the files (whole, by place) hold above commit `after`, in order. A last record that is not
/// whole is left out: nobody was told of it, since a record is begun only when the one before it is
/// on the disk. `unlogged`: up to there no commit ever was in the files. Errors: directory.refused
/// (a file is missing, or is not this log's; both are from before commit `after`), journal.damaged
/// (a record before the last is missing or broken).
[[nodiscard]] result<std::vector<commit_record>> read_commits(std::span<const bytes> files,
                                                              std::uint64_t after,
                                                              std::uint64_t unlogged,
                                                              std::uint64_t salt);

}  // namespace millrace
