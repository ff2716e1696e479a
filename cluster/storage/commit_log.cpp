// Encoding, and the reading that tells a torn end from damage.
#include "cluster/storage/commit_log.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/base/check.hpp"
#include "cluster/base/crc32c.hpp"

namespace millrace {

namespace {

constexpr std::size_t record_head_bytes = 24, row_head_bytes = 8, alignment = 8;
constexpr std::string_view head_text =
    "Millrace journal: the last commits, which data.mdb does not have yet. Do not delete or "
    "edit.\n";
constexpr std::size_t head_text_bytes = 112, head_used_bytes = head_text_bytes + 16;
static_assert(head_text.size() <= head_text_bytes);

template <class Number>
Number read(const std::uint8_t* from) {
  Number n{};
  std::memcpy(&n, from, sizeof n);
  return n;
}

template <class Number>
std::uint8_t* put(std::uint8_t* to, Number n) {
  std::memcpy(to, &n, sizeof n);
  return to + sizeof n;
}

std::uint8_t* put(std::uint8_t* to, bytes_view from) {
  if (!from.empty()) std::memcpy(to, from.data(), from.size());
  return to + from.size();
}

struct record_head {
  std::uint32_t size = 0;
  std::uint64_t number = 0;
  std::uint32_t crc = 0, rows_crc = 0;
};

std::uint32_t checksum(std::uint64_t salt, std::uint64_t number, std::uint32_t size) {
  std::array<std::uint8_t, 20> of{};
  put(put(put(of.data(), salt), number), size);
  return crc32c(of);
}

std::size_t padded(std::size_t size) { return (size + alignment - 1) / alignment * alignment; }

std::size_t rows_bytes(std::span<const write> writes) {
  std::size_t size = 0;
  for (const write& w : writes)
    size += row_head_bytes + w.key.size() + w.head.size() + w.body.size();
  return size;
}

/// The head of the record that begins there, if one does.
std::optional<record_head> head_at(bytes_view from, std::uint64_t salt) {
  if (from.size() < record_head_bytes) return std::nullopt;
  record_head h{read<std::uint32_t>(from.data()), read<std::uint64_t>(from.data() + 8),
                read<std::uint32_t>(from.data() + 4), read<std::uint32_t>(from.data() + 16)};
  if (h.size == 0 || h.crc != checksum(salt, h.number, h.size)) return std::nullopt;
  return h;
}

bytes_view records_of(const bytes& file) { return bytes_view(file).subspan(log_head_bytes); }

/// The records of one round, from the file's beginning.
void take_round(bytes_view file, std::uint64_t after, std::uint64_t salt,
                std::vector<commit_record>& out) {
  std::uint64_t last = 0;
  while (const auto head = head_at(file, salt)) {
    const auto whole = padded(record_head_bytes + head->size);
    if (last != 0 && head->number != last + 1) return;  // an earlier round's
    if (whole > file.size() ||
        crc32c(file.subspan(record_head_bytes, head->size), head->crc) != head->rows_crc)
      return;
    last = head->number;
    const auto record = file.first(whole);
    if (last > after)
      out.push_back({last, std::make_shared<const bytes>(record.begin(), record.end())});
    file = file.subspan(whole);
  }
}

/// Whether a commit at or above `number` was begun, wherever in the file. The search tries every
/// position in megabytes of payload, where a 32-bit checksum alone would sometimes match by chance
/// and make an intact log look damaged. So the commit's number must be plausible too.
bool reaches(const bytes& file, std::uint64_t number, std::uint64_t salt) {
  constexpr std::uint64_t ahead_max = 1 << 22;  // more records than two files of 32 MB can hold
  for (auto at = records_of(file); at.size() >= record_head_bytes; at = at.subspan(alignment)) {
    const auto found = read<std::uint64_t>(at.data() + 8);
    if (found < number || found - number > ahead_max) continue;
    if (head_at(at, salt)) return true;
  }
  return false;
}

/// What keeps the file from being the one; nothing when it is.
const char* wrong(const bytes& file, std::uint64_t salt, std::size_t place) {
  if (file.empty()) return " is missing or empty";
  const bytes wanted = encode_log_head(salt, place);
  if (file.size() >= wanted.size() && std::equal(wanted.begin(), wanted.end(), file.begin()))
    return nullptr;
  const bool whole =
      file.size() >= wanted.size() && crc32c(bytes_view(file).first(head_used_bytes - 4)) ==
                                          read<std::uint32_t>(file.data() + head_used_bytes - 4);
  return whole ? " belongs to another journal, or to another time of this one"
               : " has a broken head";
}

error refused(const std::string& what) {
  return error{"directory.refused",
               what +
                   ". It holds acknowledged commits that are not in data.mdb: put the file back as "
                   "this node left it. If it is lost, rejoin as a new node with an empty directory "
                   "(`millrace cluster invite`) and remove this one (`millrace cluster "
                   "remove-node`). Restore a single node from its backup"};
}

error damaged(std::uint64_t number) {
  return error{"journal.damaged", "commit " + std::to_string(number) +
                                      " is missing or broken in the journal's log, later ones are "
                                      "there"};
}

}  // namespace

bytes encode_log_head(std::uint64_t salt, std::size_t place) {
  bytes out(log_head_bytes);
  std::ranges::copy(head_text, out.begin());
  auto* at = put(put(out.data() + head_text_bytes, salt), static_cast<std::uint32_t>(place));
  put(at, crc32c(bytes_view(out).first(head_used_bytes - 4)));
  return out;
}

std::size_t commit_bytes(std::span<const write> writes) {
  return padded(record_head_bytes + rows_bytes(writes));
}

shared_bytes encode_commit(std::span<const write> writes, std::uint64_t number,
                           std::uint64_t salt) {
  const std::size_t size = rows_bytes(writes);
  auto out = std::make_shared<bytes>(padded(record_head_bytes + size));
  std::uint8_t* at = out->data() + record_head_bytes;
  for (const write& w : writes) {
    check(w.table < store_tables_max && w.key.size() <= store_key_bytes_max);
    at = put(at, static_cast<std::uint8_t>(w.what));
    at = put(at, w.table);
    at = put(at, static_cast<std::uint16_t>(w.key.size()));
    at = put(at, static_cast<std::uint32_t>(w.head.size() + w.body.size()));
    at = put(put(put(at, w.key), w.head), w.body);
  }
  const auto length = static_cast<std::uint32_t>(size);
  const auto crc = checksum(salt, number, length);
  put(put(put(put(out->data(), length), crc), number),
      crc32c(bytes_view(*out).subspan(record_head_bytes, size), crc));
  return out;
}

void each_write(const bytes& record, const std::function<void(const write&)>& take) {
  auto rest = bytes_view(record).subspan(record_head_bytes, read<std::uint32_t>(record.data()));
  while (!rest.empty()) {
    write w;
    w.what = static_cast<write::op>(rest[0]);
    w.table = rest[1];
    const auto key = read<std::uint16_t>(rest.data() + 2);
    const auto value = read<std::uint32_t>(rest.data() + 4);
    w.key = rest.subspan(row_head_bytes, key);
    w.head = rest.subspan(row_head_bytes + key, value);
    take(w);
    rest = rest.subspan(row_head_bytes + key + value);
  }
}

result<std::vector<commit_record>> read_commits(std::span<const bytes> files, std::uint64_t after,
                                                std::uint64_t unlogged, std::uint64_t salt) {
  std::vector<commit_record> out;
  for (std::size_t place = 0; place < files.size(); ++place) {
    if (const char* why = wrong(files[place], salt, place))
      return refused(log_file_names[place] + std::string(why));
    take_round(records_of(files[place]), after, salt, out);
  }
  std::ranges::sort(out, {}, &commit_record::number);
  std::uint64_t last = after;
  for (const commit_record& r : out)
    if (r.number != ++last) return damaged(last);
  const auto some_reach = [&](std::uint64_t number) {
    return std::ranges::any_of(files, [&](const bytes& f) { return reaches(f, number, salt); });
  };
  if (some_reach(last + 2)) return damaged(last + 1);
  // The last commit that went into the tree stays in its file until a later one is in the other.
  if (after > unlogged && !some_reach(after))
    return refused("the journal's log is older than data.mdb");
  return out;
}

}  // namespace millrace
