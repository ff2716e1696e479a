// Reads and writes the logs of all groups. Memory holds each group's metadata, the end of its log
// and the entries that wait in turns; payloads are copied only into the row of a turn.
#include "cluster/journal/journal.hpp"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "cluster/api/level_gate.hpp"
#include "cluster/base/check.hpp"
#include "cluster/journal/journal_rows.hpp"

namespace millrace {

namespace rows = journal_rows;

namespace {

constexpr std::size_t image_slice_bytes = 8 * 1024 * 1024;
constexpr std::size_t image_trailing_bytes_max = 8 * 1024 * 1024;  // of one group at a start

using rows::put_field;

void put_committed(write_batch& to, group_number number, journal_index committed) {
  bytes value;
  rows::writer(value).number(committed);
  put_field(to, number, rows::field::committed, value);
}

/// The entry at `index`, or what the anchor knows of it.
result<journal_anchor> at(store_snapshot& snapshot, const journal_group& g, journal_index index) {
  if (index == g.anchor.index) return g.anchor;
  if (index < g.anchor.index)
    return rows::damaged(g.number, index, "is before the journal's anchor");
  const auto key = rows::entry_key(g.number, index);
  auto row = snapshot.get(journal_table::entries, key);
  if (!row) return row.error();
  if (!row->has_value()) return rows::damaged(g.number, index, "the entry is missing");
  auto entry = rows::parse_entry(key, **row, false);
  if (!entry) return entry.error();
  return journal_anchor{index, entry->entry.term, entry->chain};
}

}  // namespace

// --- reading ---

result<std::vector<journal_entry>> read_journal(store_snapshot& snapshot, group_number group,
                                                journal_index from, journal_index to,
                                                std::size_t bytes_max) {
  std::vector<journal_entry> out;
  if (from > to) return out;
  auto cursor = snapshot.scan(journal_table::entries);
  if (!cursor) return cursor.error();
  auto found = (*cursor)->seek(rows::entry_key(group, from));
  std::size_t size = 0;
  for (journal_index index = from; index <= to; ++index) {
    if (!found) return found.error();
    const auto want = rows::entry_key(group, index);
    if (!*found || !std::ranges::equal((*cursor)->key(), want))
      return rows::damaged(group, index, "the entry is missing");
    const bytes_view value = (*cursor)->value();
    size += rows::uncompressed_size(value);
    if (!out.empty() && size > bytes_max) break;
    auto entry = rows::parse_entry(want, value, true);
    if (!entry) return entry.error();
    out.push_back(std::move(*entry));
    if (index < to) found = (*cursor)->next();
  }
  return out;
}

journal::journal(store& on, guards on_guards, const level_gate* levels)
    : store_(on), guards_(on_guards), levels_(levels) {}

bool journal::compresses() const {
  return levels_ != nullptr &&
         levels_->in_force() >= static_cast<level_number>(feature::compression);
}

result<journal_group> journal::load_group(store_snapshot& snapshot, group_number number) const {
  auto g = rows::read_group(snapshot, number);
  if (!g) return g;
  g->last = g->anchor.index;
  g->last_term = g->anchor.term;
  g->head = g->anchor.chain;
  auto cursor = snapshot.scan(journal_table::entries);
  if (!cursor) return cursor.error();
  auto found = (*cursor)->seek_before(rows::entry_key(number + 1, 0));
  if (!found) return found.error();
  const auto where = *found ? rows::parse_entry_key((*cursor)->key()) : std::nullopt;
  if (where && where->first == number) {
    auto last = rows::parse_entry((*cursor)->key(), (*cursor)->value(), false);
    if (!last) return last.error();
    if (last->entry.index <= g->anchor.index)
      return rows::damaged(number, last->entry.index, "an entry stands before the anchor");
    g->last = last->entry.index;
    g->last_term = last->entry.term;
    g->head = last->chain;
  }
  if (g->last < g->committed || g->last < g->snapshot.index)
    return rows::damaged(number, g->last, "the log ends before the commit index");
  return g;
}

result<void> journal::load() {
  groups_.clear();
  auto snapshot = store_.snapshot();
  if (!snapshot) return snapshot.error();
  auto cursor = (*snapshot)->scan(journal_table::groups);
  if (!cursor) return cursor.error();
  auto found = (*cursor)->seek({});
  while (found && *found) {
    const auto key = rows::parse_field_key((*cursor)->key());
    if (!key) return error{"journal.damaged", "a metadata key has the wrong length"};
    auto g = load_group(**snapshot, key->first);
    if (!g) return g.error();
    groups_.emplace(key->first, std::move(*g));
    found = (*cursor)->seek(rows::field_key(key->first + 1, rows::field{0}));
  }
  if (!found) return found.error();
  return {};
}

const journal_group* journal::find(std::string_view name) const {
  for (const auto& [number, g] : groups_)
    if (g.name == name) return &g;
  return nullptr;
}

const journal_group* journal::find(group_number number) const {
  const auto found = groups_.find(number);
  return found == groups_.end() ? nullptr : &found->second;
}

std::vector<const journal_group*> journal::groups() const {
  std::vector<const journal_group*> out;
  for (const auto& [number, g] : groups_) out.push_back(&g);
  return out;
}

result<chain_hash> journal::chain_at(group_number number, journal_index index) const {
  const journal_group* g = find(number);
  check(g != nullptr);
  auto snapshot = store_.snapshot();
  if (!snapshot) return snapshot.error();
  auto found = at(**snapshot, *g, index);
  if (!found) return found.error();
  return found->chain;
}

namespace {

/// How many of the entries [first, last], the latest ones, take no more than `bytes_max` together.
/// Their contents are not read.
result<journal_index> latest_within(store_snapshot& snapshot, group_number group,
                                    journal_index first, journal_index last,
                                    std::size_t bytes_max) {
  if (first > last) return 0;
  auto cursor = snapshot.scan(journal_table::entries);
  if (!cursor) return cursor.error();
  std::vector<std::size_t> sizes;
  auto found = (*cursor)->seek(rows::entry_key(group, first));
  while (found && *found && sizes.size() <= last - first) {
    sizes.push_back(rows::uncompressed_size((*cursor)->value()));
    found = (*cursor)->next();
  }
  if (!found) return found.error();
  journal_index out = 0;
  std::size_t size = 0;
  for (auto one = sizes.rbegin(); one != sizes.rend() && (size += *one) <= bytes_max; ++one) ++out;
  return out;
}

/// All entries behind `begin`, with the payloads of `change` entries only, checked.
result<std::vector<log_entry>> tail_behind(store_snapshot& snapshot, const journal_group& g,
                                           journal_index begin) {
  auto end = at(snapshot, g, begin);
  if (!end) return end.error();
  std::vector<log_entry> out;
  chain_hasher hasher;
  while (end->index < g.last) {
    auto slice = read_journal(snapshot, g.number, end->index + 1, g.last, image_slice_bytes);
    if (!slice) return slice.error();
    for (journal_entry& e : *slice) {
      if (e.entry.term < end->term || e.entry.term > g.hard.term)
        return rows::damaged(g.number, e.entry.index, "its term is out of order");
      if (hasher.next(end->chain, chain_generation, e.entry) != e.chain)
        return rows::damaged(g.number, e.entry.index, "the chain is broken");
      *end = {e.entry.index, e.entry.term, e.chain};
      if (e.entry.type != entry_type::change) e.entry.payload = nullptr;
      out.push_back(std::move(e.entry));
    }
  }
  return out;
}

/// The first entry from `begin` on behind which none is damaged before the snapshot.
result<journal_index> intact_from(store_snapshot& snapshot, const journal_group& g,
                                  journal_index begin) {
  for (auto index = begin; index < g.snapshot.index; ++index) {
    const auto one = at(snapshot, g, index);
    if (one) continue;
    if (one.error().code != "journal.damaged") return one.error();
    spdlog::error("plant={} {}: left out, since the checkpoint contains it", g.name,
                  one.error().detail);
    begin = index + 1;
  }
  return begin;
}

}  // namespace

result<group_image> journal::image(group_number number, journal_index trailing) const {
  const journal_group* g = find(number);
  check(g != nullptr);
  auto snapshot = store_.snapshot();
  if (!snapshot) return snapshot.error();
  const auto before = at(**snapshot, *g, g->snapshot.index);
  if (!before) return before.error();
  if (before->term != g->snapshot.term)
    return rows::damaged(number, g->snapshot.index, "its term is not the snapshot's");
  const journal_index most = std::min(trailing, g->snapshot.index - g->anchor.index);
  const auto back = latest_within(**snapshot, number, g->snapshot.index - most + 1,
                                  g->snapshot.index, image_trailing_bytes_max);
  if (!back) return back.error();
  const journal_index begin = g->snapshot.index - *back;
  auto tail = tail_behind(**snapshot, *g, begin);
  if (!tail && tail.error().code == "journal.damaged") {
    // What is before the snapshot is for members that lag: they get one instead.
    const auto intact = intact_from(**snapshot, *g, begin);
    if (!intact) return intact.error();
    if (*intact > begin) tail = tail_behind(**snapshot, *g, *intact);
  }
  if (!tail) return tail.error();
  group_image out;
  out.hard = g->hard;
  out.snapshot = g->snapshot;
  out.tail = std::move(*tail);
  out.committed = g->committed;
  out.acknowledged = g->acknowledged;
  out.forgotten = g->left;
  return out;
}

// --- writing ---

result<group_number> journal::create(write_batch& to, const std::string& name,
                                     std::uint32_t generation) {
  if (name.empty() || name.size() > group_name_bytes_max)
    return error{"id.invalid", "a group's name has 1 to 200 bytes"};
  check(find(name) == nullptr);
  journal_group g;
  g.number = groups_.empty() ? 1 : groups_.rbegin()->first + 1;
  g.name = name;
  g.generation = generation;
  g.anchor.chain = hasher_.genesis(name);
  g.head = g.anchor.chain;
  bytes named;
  rows::writer(named)
      .number(generation)
      .raw(bytes_view(reinterpret_cast<const std::uint8_t*>(name.data()), name.size()));
  put_field(to, g.number, rows::field::name, named);
  put_field(to, g.number, rows::field::hard, rows::encode(g.hard));
  put_field(to, g.number, rows::field::anchor, rows::encode(g.anchor));
  put_field(to, g.number, rows::field::snapshot, rows::encode(g.snapshot));
  put_committed(to, g.number, g.committed);
  const group_number number = g.number;
  groups_.emplace(number, std::move(g));
  return number;
}

result<group_number> journal::found(write_batch& to, const std::string& name,
                                    std::uint32_t generation, const membership& members) {
  auto number = create(to, name, generation);
  if (!number) return number;
  group_output first;
  first.hard = hard_state{1, 0};
  first.append.push_back(
      {1, 1, entry_type::change, std::make_shared<const bytes>(members.encode())});
  if (auto ok = write(to, *number, first, 1); !ok) return ok.error();
  return number;
}

result<group_number> journal::found(write_batch& to, const std::string& name,
                                    std::uint32_t generation, node_number self) {
  return found(to, name, generation, membership::of_voters(std::span(&self, 1)));
}

result<group_number> journal::join(write_batch& to, const std::string& name,
                                   std::uint32_t generation) {
  return create(to, name, generation);
}

/// The log begins anew after a snapshot whose content is in place.
void journal::install(write_batch& to, journal_group& g, const group_output& output) {
  check(output.install_chain.size() == sizeof(chain_hash));
  to.erase_range(journal_table::entries, rows::entry_key(g.number, 0),
                 rows::entry_key(g.number + 1, 0));
  g.snapshot = *output.install;
  g.anchor.index = g.last = g.committed = g.snapshot.index;
  g.anchor.term = g.last_term = g.snapshot.term;
  std::copy(output.install_chain.begin(), output.install_chain.end(), g.anchor.chain.begin());
  g.head = g.anchor.chain;
  put_field(to, g.number, rows::field::anchor, rows::encode(g.anchor));
  put_field(to, g.number, rows::field::snapshot, rows::encode(g.snapshot));
  put_committed(to, g.number, g.committed);
}

result<void> journal::truncate(write_batch& to, journal_group& g, journal_index from) {
  if (from <= g.committed || from > g.last)
    return error{"group.unsafe", "truncation of group " + g.name + " at " + std::to_string(from)};
  auto snapshot = store_.snapshot();
  if (!snapshot) return snapshot.error();
  auto before = at(**snapshot, g, from - 1);
  if (!before) return before.error();
  to.erase_range(journal_table::entries, rows::entry_key(g.number, from),
                 rows::entry_key(g.number + 1, 0));
  g.last = before->index;
  g.last_term = before->term;
  g.head = before->chain;
  return {};
}

result<void> journal::write(write_batch& to, group_number number, const group_output& output,
                            journal_index committed) {
  const auto found = groups_.find(number);
  check(found != groups_.end());
  journal_group& g = found->second;
  if (output.hard) {
    const bool second_vote = output.hard->term == g.hard.term && g.hard.voted_for != 0 &&
                             output.hard->voted_for != g.hard.voted_for;
    if (guards_.one_vote_per_term && (output.hard->term < g.hard.term || second_vote))
      return error{"group.unsafe",
                   "group " + g.name + ": a second vote in a term, or a lower term"};
    g.hard = *output.hard;
    put_field(to, number, rows::field::hard, rows::encode(g.hard));
  }
  if (output.install) install(to, g, output);
  if (output.truncate_from)
    if (auto ok = truncate(to, g, *output.truncate_from); !ok) return ok;
  for (const log_entry& e : output.append) {
    check(e.index == g.last + 1);
    check(e.term >= g.last_term);
    g.head = hasher_.next(g.head, chain_generation, e);
    g.last = e.index;
    g.last_term = e.term;
    rows::put_entry(to, number, e, g.head, compresses());
  }
  if (output.snapshot) {
    g.snapshot = *output.snapshot;
    put_field(to, number, rows::field::snapshot, rows::encode(g.snapshot));
  }
  if (!output.empty() && !output.acknowledged.empty()) {
    for (const auto& [node, a] : output.acknowledged) g.acknowledged[node] = a;
    put_field(to, number, rows::field::acknowledged, rows::encode(g.acknowledged));
  }
  if (!output.empty() && committed > g.committed) {
    g.committed = committed;
    put_committed(to, number, committed);
  }
  return {};
}

result<bool> journal::retain_from(write_batch& to, group_number number, journal_index first) {
  const auto found = groups_.find(number);
  check(found != groups_.end());
  journal_group& g = found->second;
  auto last_cut =
      std::min({first == 0 ? 0 : first - 1, g.snapshot.index, g.anchor.index + retain_entries_max});
  // A damaged entry cannot be the anchor; it goes with a later cut.
  for (; last_cut > g.anchor.index; --last_cut) {
    const auto done = cut(to, g, last_cut);
    if (done) return true;
    if (done.error().code != "journal.damaged") return done.error();
  }
  return false;
}

/// The log begins behind that entry from now on.
result<void> journal::cut(write_batch& to, journal_group& g, journal_index last_cut) {
  auto snapshot = store_.snapshot();
  if (!snapshot) return snapshot.error();
  auto anchor = at(**snapshot, g, last_cut);
  if (!anchor) return anchor.error();
  to.erase_range(journal_table::entries, rows::entry_key(g.number, g.anchor.index + 1),
                 rows::entry_key(g.number, last_cut + 1));
  g.anchor = *anchor;
  put_field(to, g.number, rows::field::anchor, rows::encode(g.anchor));
  if (std::exchange(g.history_from, 0) != 0) rows::erase_field(to, g.number, rows::field::history);
  return {};
}

}  // namespace millrace
