// Making a plant's part of a backup, and founding the plant anew from it.
#include "cluster/snapshot/backup_part.hpp"

#include <algorithm>
#include <cstring>

#include "cluster/journal/entry.hpp"
#include "cluster/journal/history_wire.hpp"
#include "cluster/journal/journal_rows.hpp"

namespace millrace {

namespace {

constexpr std::size_t read_bytes = 1024 * 1024;
constexpr std::size_t frame_bytes_max = entry_bytes_max + 2 * read_bytes;

error not_whole(const std::string& what) {
  return {"journal.damaged", "the backup's journal: " + what};
}

/// What `index` has of term and chain, for entries that follow it.
result<journal_anchor> anchor_at(store_snapshot& snapshot, const journal_group& g,
                                 journal_index index) {
  if (index == g.anchor.index) return g.anchor;
  const auto entry = read_journal(snapshot, g.number, index, index, 0);
  if (!entry) return entry.error();
  return journal_anchor{index, entry->front().entry.term, entry->front().chain};
}

/// The journal's chunks of a part, in order.
class chunk_reader {
 public:
  chunk_reader(file_area& files, std::string name, std::uint64_t offset)
      : files_(files), name_(std::move(name)), offset_(offset) {}
  /// Nothing behind the last one.
  [[nodiscard]] result<std::optional<history_chunk>> next() {
    std::uint32_t size = 0;
    const auto head = files_.get(name_, offset_, sizeof size);
    if (!head) return head.error();
    if (head->empty()) return std::optional<history_chunk>();
    if (head->size() == sizeof size) std::memcpy(&size, head->data(), sizeof size);
    if (size == 0 || size > frame_bytes_max) return not_whole("a chunk's size");
    const auto frame = files_.get(name_, offset_ + sizeof size, size);
    if (!frame) return frame.error();
    if (frame->size() != size) return not_whole("it is cut");
    auto content = decode_history(*frame);
    if (!content) return not_whole(content.error().detail);
    auto* part = std::get_if<history_part>(&*content);
    if (part == nullptr) return not_whole("not a chunk of it");
    offset_ += sizeof size + size;
    return std::optional(std::move(part->chunk));
  }

 private:
  file_area& files_;
  std::string name_;
  std::uint64_t offset_;
};

result<void> commit_entries(store& to, journal& log, group_number group,
                            std::vector<log_entry> entries, journal_index committed) {
  write_batch batch;
  group_output output;
  output.hard = hard_state{entries.back().term, 0};
  output.append = std::move(entries);
  if (auto ok = log.write(batch, group, output, committed); !ok) return ok;
  return to.commit(batch.writes());
}

}  // namespace

// ---- making ----

result<std::unique_ptr<backup_part_maker>> backup_part_maker::begin(
    const snapshot_maker::source& of, file_area& files, std::string name,
    journal_index needed_from) {
  std::unique_ptr<backup_part_maker> made(new backup_part_maker(of, files, std::move(name)));
  auto state = snapshot_maker::begin(of, files, made->name_);
  if (!state) return state.error();
  made->state_ = std::move(*state);
  const auto snapshot = of.journal.snapshot();
  if (!snapshot) return snapshot.error();
  const auto g = journal_rows::read_group(**snapshot, of.group);
  if (!g) return g.error();
  auto& part = made->part_;
  part.plant = of.plant;
  part.generation = of.generation;
  part.checkpoint = made->state_->head().of.index;
  part.first = std::max(std::min(needed_from, part.checkpoint), g->anchor.index + 1);
  if (needed_from <= g->anchor.index && g->lacks_history())
    return error{"node.not_ready",
                 "This replica is still fetching the plant's history. Retry later."};
  return made;
}

std::unique_ptr<backup_part_maker> backup_part_maker::begin_increment(
    const snapshot_maker::source& of, file_area& files, std::string name, const backup_part& base) {
  const auto snapshot = of.journal.snapshot();
  if (!snapshot) return nullptr;
  const auto g = journal_rows::read_group(**snapshot, of.group);
  if (!g) return nullptr;
  const auto joint = anchor_at(**snapshot, *g, base.last);
  if (!joint || to_hex(joint->chain) != base.chain) return nullptr;
  std::unique_ptr<backup_part_maker> made(new backup_part_maker(of, files, std::move(name)));
  made->copied_ = *joint;
  made->part_ = base;
  made->part_.generation = of.generation;
  made->part_.first = base.last + 1;
  made->part_.incremental = true;
  return made;
}

result<bool> backup_part_maker::step(std::size_t bytes_max) {
  if (part_.incremental) {
    if (auto created = files_.append(name_, {}); !created) return created.error();
    return true;
  }
  const auto done = state_->step(bytes_max);
  if (!done) return done.error();
  return done->has_value();
}

result<std::size_t> backup_part_maker::append(const journal_anchor& before,
                                              std::vector<journal_entry> read) {
  history_part out{part_.plant, part_.generation, {before, {}}};
  for (auto& e : read) {
    if (e.entry.type == entry_type::command)
      part_.stamp = entry_view::trusted(*e.entry.payload).stamp();
    out.chunk.entries.push_back(std::move(e.entry));
  }
  const auto frame = encode_history(out);
  bytes chunk;
  journal_rows::writer(chunk).number(static_cast<std::uint32_t>(frame.size())).raw(frame);
  if (auto ok = files_.append(name_, chunk); !ok) return ok.error();
  return chunk.size();
}

result<std::size_t> backup_part_maker::copy_chunk(journal_index cut) {
  const auto snapshot = of_.journal.snapshot();
  if (!snapshot) return snapshot.error();
  if (!copied_) {
    const auto g = journal_rows::read_group(**snapshot, of_.group);
    if (!g) return g.error();
    // Retention that was already under way may have continued since begin().
    part_.first = std::max(part_.first, std::min(g->anchor.index, part_.checkpoint) + 1);
    const auto before = anchor_at(**snapshot, *g, part_.first - 1);
    if (!before) return before.error();
    copied_ = *before;
  }
  const auto before = *copied_;
  if (before.index >= cut) return std::size_t{0};
  const auto upto = std::min(cut, before.index + history_entries_max);
  auto read = read_journal(**snapshot, of_.group, before.index + 1, upto, history_bytes_max);
  if (!read) return read.error();
  copied_ = journal_anchor{read->back().entry.index, read->back().entry.term, read->back().chain};
  return append(before, std::move(*read));
}

result<backup_part> backup_part_maker::end(journal_index cut) {
  for (auto more = copy_chunk(cut); !more || *more > 0; more = copy_chunk(cut))
    if (!more) return more.error();
  if (auto ok = files_.sync(name_); !ok) return ok.error();
  part_.last = copied_->index;
  part_.chain = to_hex(copied_->chain);
  const auto size = files_.size(name_);
  if (!size) return size.error();
  part_.size = *size;
  auto hash = sha256_of(files_, name_);
  if (!hash) return hash.error();
  part_.sha256 = std::move(*hash);
  return part_;
}

result<std::string> sha256_of(file_area& files, const std::string& name) {
  sha256_stream hash;
  for (std::uint64_t at = 0;;) {
    const auto piece = files.get(name, at, read_bytes);
    if (!piece) return piece.error();
    if (piece->empty()) return to_hex(hash.end());
    hash.add(*piece);
    at += piece->size();
  }
}

// ---- founding anew ----

namespace {

/// The reader then knows where the journal starts.
result<snapshot_reader> read_rows_to_end(file_area& files, const std::string& name,
                                         const std::function<void(const write&)>& on_row) {
  auto rows = snapshot_reader::open(files, name, 0);
  if (!rows) return rows;
  for (auto row = rows->next(); !row || *row != nullptr; row = rows->next()) {
    if (!row) return row.error();
    if (on_row) on_row(**row);
  }
  return rows;
}

/// Who belongs to the group at the cut. `rows` has been read to its end.
result<membership> members_at_cut(const snapshot_reader& rows, file_area& files,
                                  const std::string& name,
                                  const std::function<void(const log_entry&)>& on_entry) {
  const auto& head = rows.head();
  auto members = membership::decode(head.configuration);
  chunk_reader chunks(files, name, rows.end());
  while (true) {
    const auto chunk = chunks.next();
    if (!chunk) return chunk.error();
    if (!*chunk) break;
    for (const auto& e : (*chunk)->entries) {
      if (e.type == entry_type::change && e.index > head.configuration_index)
        members = membership::decode(*e.payload);
      if (on_entry) on_entry(e);
    }
  }
  if (!members) return not_whole("no configuration");
  return *members;
}

/// A log that goes on behind `before`. Error: id.invalid, disk.failed.
result<group_number> resume(store& to, journal& log, const snapshot_head& head,
                            const journal_anchor& before, std::uint32_t generation) {
  write_batch batch;
  auto made =
      log.resume(batch, head.of.plant, generation, before,
                 {head.of.index, head.of.term, head.configuration_index, head.configuration});
  if (!made) return made;
  if (auto ok = to.commit(batch.writes()); !ok) return ok.error();
  return made;
}

/// The log as it was, up to the cut. Answers its group.
result<group_number> copy_journal(const snapshot_head& head, chunk_reader chunks,
                                  std::uint32_t generation, store& to, journal& log) {
  group_number group = 0;
  while (true) {
    auto chunk = chunks.next();
    if (!chunk) return chunk.error();
    if (!*chunk) break;
    const auto& before = (*chunk)->before;
    if (group == 0) {
      const auto made = resume(to, log, head, before, generation);
      if (!made) return made;
      group = *made;
    }
    if (before.chain != log.find(group)->head || before.index != log.find(group)->last)
      return not_whole("its chunks do not follow each other");
    const auto last = (*chunk)->entries.back().index;
    if (auto ok = commit_entries(to, log, group, std::move((*chunk)->entries), last); !ok)
      return ok.error();
  }
  if (group != 0) return group;
  return resume(to, log, head, {head.of.index, head.of.term, head.chain}, generation);
}

/// Writes a closed group, as after a move to other nodes. Without it, a node that once bootstrapped
/// the plant would do so again when the plant moves back, and lead an empty copy.
result<void> record_as_elsewhere(const std::string& plant, store& to, journal& log) {
  write_batch batch;
  const auto group = log.join(batch, plant, chain_generation);
  if (!group) return group.error();
  log.leave(batch, *group, {});
  return to.commit(batch.writes());
}

}  // namespace

result<membership> read_part(file_area& files, const std::string& name,
                             const std::function<void(const write&)>& on_row,
                             const std::function<void(const log_entry&)>& on_entry) {
  const auto rows = read_rows_to_end(files, name, on_row);
  if (!rows) return rows.error();
  return members_at_cut(*rows, files, name, on_entry);
}

result<founded_part> found_from(const backup_part& part, file_area& files, const std::string& name,
                                store& state, store& journal_store, node_number self,
                                founding how) {
  if (how.generation <= part.generation)
    return error{"config.invalid", "plant " + part.plant + " has had generation " +
                                       std::to_string(part.generation) + ": a later one is needed"};
  const auto rows = read_rows_to_end(files, name, {});
  if (!rows) return rows.error();
  if (how.members.members().empty()) {
    auto members = members_at_cut(*rows, files, name, {});
    if (!members) return members.error();
    how.members = std::move(*members);
  }
  journal log(journal_store);
  if (auto ok = log.load(); !ok) return ok.error();
  if (!how.members.role_of(self)) {
    if (auto ok = record_as_elsewhere(part.plant, journal_store, log); !ok) return ok.error();
    return founded_part{how.members, false};
  }
  const auto group =
      copy_journal(rows->head(), {files, name, rows->end()}, how.generation, journal_store, log);
  if (!group) return group.error();
  const auto* g = log.find(*group);
  if (g->last != part.last || to_hex(g->head) != part.chain)
    return not_whole("the chain does not reach the backup's consistent cut");
  const auto begins = founding_entries(how, {g->last, g->last_term, g->head}, part.stamp);
  if (auto ok = commit_entries(journal_store, log, *group, begins, begins.back().index); !ok)
    return ok.error();
  auto again = snapshot_reader::open(files, name, 0);
  if (!again) return again.error();
  if (auto ok = swap_in(state, *again); !ok) return ok.error();
  return founded_part{how.members, true};
}

}  // namespace millrace
