// The row: salt:u64 settled:u64 unlogged:u64 format:u32 crc:u32, little-endian; crc is CRC32C over
// what is before. The first format had the first two and crc only, so that a build which knows only
// that refuses a newer log.
#include "cluster/storage/log_mark.hpp"

#include <cstring>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "cluster/base/crc32c.hpp"
#include "cluster/storage/commit_log.hpp"
#include "cluster/storage/recent_rows.hpp"

namespace millrace {

namespace {

constexpr std::array<std::uint8_t, 3> log_key{'l', 'o', 'g'};
constexpr std::uint32_t format = 2;
constexpr std::size_t row_bytes = 32, first_row_bytes = 20;

struct found_row {
  log_mark mark;
  bool first_format = false;
};

result<std::optional<found_row>> find_row(store_snapshot& tree) {
  const auto row = tree.get(log_table, log_key);
  if (!row) return row.error();
  if (!row->has_value()) return std::optional<found_row>();
  const bytes_view v = **row;
  std::uint32_t crc = 0;
  const bool whole = v.size() == row_bytes || v.size() == first_row_bytes;
  if (whole) std::memcpy(&crc, v.data() + v.size() - 4, 4);
  if (!whole || crc != crc32c(v.first(v.size() - 4)))
    return error{"journal.damaged", "the write-ahead log's position record"};
  found_row found;
  std::memcpy(&found.mark.salt, v.data(), 8);
  std::memcpy(&found.mark.settled, v.data() + 8, 8);
  found.first_format = v.size() == first_row_bytes;
  found.mark.unlogged = found.mark.settled;
  if (!found.first_format) std::memcpy(&found.mark.unlogged, v.data() + 16, 8);
  return std::optional(found);
}

}  // namespace

log_mark_row::log_mark_row(const std::optional<log_mark>& mark) {
  if (!mark) return;
  value_.resize(row_bytes);
  std::memcpy(value_.data(), &mark->salt, 8);
  std::memcpy(value_.data() + 8, &mark->settled, 8);
  std::memcpy(value_.data() + 16, &mark->unlogged, 8);
  std::memcpy(value_.data() + 24, &format, 4);
  const auto crc = crc32c(bytes_view(value_).first(row_bytes - 4));
  std::memcpy(value_.data() + row_bytes - 4, &crc, 4);
}

write log_mark_row::as_write() const {
  return {value_.empty() ? write::op::erase : write::op::put, log_table, log_key, value_, {}};
}

result<std::optional<log_mark>> read_mark(store_snapshot& tree) {
  const auto found = find_row(tree);
  if (!found) return found.error();
  if (!*found) return std::optional<log_mark>();
  if ((*found)->first_format)
    return error{"directory.refused",
                 "an earlier build wrote this journal: start the node with this one first"};
  return std::optional((*found)->mark);
}

result<std::array<bytes, 2>> read_files(const log_files& files) {
  std::array<bytes, 2> out;
  for (std::size_t place = 0; place < files.size(); ++place) {
    auto content = files[place]->read();
    if (!content) return content.error();
    out[place] = std::move(*content);
  }
  return out;
}

result<void> bring_up(store& tree, const std::array<bytes, 2>& files, log_mark& mark) {
  const auto records = read_commits(files, mark.settled, mark.unlogged, mark.salt);
  if (!records) return records.error();
  if (records->empty()) return {};
  recent_rows rows;
  for (const auto& r : *records) rows.add(r);
  auto writes = rows.all();
  mark.settled = rows.last();
  const log_mark_row row(mark);
  writes.push_back(row.as_write());
  return tree.commit(writes);
}

result<void> settle_first_format(store& tree, const std::filesystem::path& directory) {
  auto snapshot = tree.snapshot();
  if (!snapshot) return snapshot.error();
  auto found = find_row(**snapshot);
  if (!found) return found.error();
  snapshot->reset();
  if (!*found || !(*found)->first_format) return {};
  log_mark mark = (*found)->mark;
  std::array<bytes, 2> files;
  for (std::size_t place = 0; place < files.size(); ++place) {
    const auto file = open_log_file(directory / ("log-" + std::to_string(place)), true);
    if (!file) return file.error();
    const auto content = (*file)->read();
    if (!content) return content.error();
    files[place] = encode_log_head(mark.salt, place);
    files[place].insert(files[place].end(), content->begin(), content->end());
  }
  if (auto ok = bring_up(tree, files, mark); !ok) return ok;
  const log_mark_row none(std::nullopt);
  const write gone = none.as_write();
  if (auto ok = tree.commit({&gone, 1}); !ok) return ok;
  std::error_code ignored;  // what is left of them is read by nobody
  for (const char* name : {"log-0", "log-1"}) std::filesystem::remove(directory / name, ignored);
  return {};
}

}  // namespace millrace
