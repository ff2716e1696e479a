// Writes and reads the entries at the end of a snapshot file.
#include "cluster/snapshot/snapshot_tail.hpp"

#include <algorithm>

#include "cluster/base/row.hpp"
#include "cluster/journal/history_wire.hpp"
#include "cluster/journal/journal_rows.hpp"
#include "cluster/state/state_tables.hpp"

namespace millrace {

namespace {
constexpr std::string_view tail_magic = "TAIL0001";
constexpr std::size_t tail_footer_bytes = 16;
}  // namespace

journal_index row_reaches(table_id table, std::string_view key, bytes_view value) {
  if (table == state_table::window && key.size() == sizeof(journal_index)) return key_number(key);
  if (table == state_table::behind) {
    auto in = row_reader::open(value, "behind");
    if (!in) return 0;
    static_cast<void>(in->u64());  // the first entry to replay; the last one follows
    return in->u64();
  }
  if (table != state_table::actors || value.size() <= sizeof(std::uint32_t)) return 0;
  const bytes row(value.begin() + sizeof(std::uint32_t), value.end());  // aligned, without the CRC
  flatbuffers::Verifier verifier(row.data(), row.size());
  return verifier.VerifyBuffer<engine::ActorRow>(nullptr)
             ? flatbuffers::GetRoot<engine::ActorRow>(row.data())->index()
             : 0;
}

result<void> append_snapshot_tail(bytes& to, store& journal_store, group_number group,
                                  const snapshot_head& head, journal_index last,
                                  std::size_t bytes_max) {
  if (last <= head.of.index) return {};
  const auto from = journal_store.snapshot();
  if (!from) return from.error();
  const auto log = journal_rows::read_group(**from, group);
  if (!log) return log.error();
  if (log->generation > head.of.generation)
    return error{"node.not_ready", "the plant is in a new generation"};
  const auto start = to.size();
  for (journal_anchor at{head.of.index, head.of.term, head.chain}; at.index < last;) {
    auto entries = read_journal(**from, group, at.index + 1,
                                std::min(last, at.index + history_entries_max), history_bytes_max);
    if (!entries && entries.error().code != "journal.damaged") return entries.error();
    if (!entries) {  // the replica has to get them through Raft
      to.resize(start);
      return {};
    }
    history_part part{head.of.plant, head.of.generation, {at, {}}};
    at = {entries->back().entry.index, entries->back().entry.term, entries->back().chain};
    for (auto& e : *entries) part.chunk.entries.push_back(std::move(e.entry));
    const auto frame = encode_history(part);
    if (to.size() - start + frame.size() > bytes_max)
      return error{"node.not_ready", "the state is too far ahead of its last checkpoint"};
    journal_rows::writer(to).number(static_cast<std::uint32_t>(frame.size())).raw(frame);
  }
  const std::uint64_t length = to.size() - start;
  journal_rows::writer(to).number(length).raw(as_bytes_view(tail_magic));
  return {};
}

result<void> read_snapshot_tail(file_area& files, const std::string& name, snapshot_head& head) {
  const auto size = files.size(name);
  if (!size) return size.error();
  if (*size < tail_footer_bytes) return {};
  const auto end = *size - tail_footer_bytes;
  const auto footer = files.get(name, end, tail_footer_bytes);
  if (!footer) return footer.error();
  const auto length = journal_rows::reader(*footer).number<std::uint64_t>();
  if (!as_text(*footer).ends_with(tail_magic) || length > end) return {};
  const auto content = files.get(name, end - length, length);
  if (!content) return content.error();
  auto tail = std::make_shared<std::vector<log_entry>>();
  for (journal_rows::reader in(*content); in.rest().size() > sizeof(std::uint32_t);) {
    const auto part_bytes = in.number<std::uint32_t>();
    auto frame = decode_history(in.take(std::min<std::size_t>(part_bytes, in.rest().size())));
    auto* part = frame ? std::get_if<history_part>(&*frame) : nullptr;
    if (part == nullptr || part->chunk.before.index != head.of.index + tail->size() ||
        (tail->empty() && part->chunk.before.chain != head.chain))
      return {};
    std::ranges::move(part->chunk.entries, std::back_inserter(*tail));
  }
  head.tail = std::move(tail);
  return {};
}

result<void> recover_snapshot_tail(file_area& files, snapshot_head& head) {
  const auto names = files.names();
  if (!names) return names.error();
  for (const auto& name : *names)
    if (name.ends_with(".staged") && !head.tail)
      if (auto ok = read_snapshot_tail(files, name, head); !ok) return ok;
  return {};
}

}  // namespace millrace
