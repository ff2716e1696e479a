// Every generation has lost time unless its record says otherwise. The entries are those that all
// versions write, so nodes of different versions can still restore the same backup.
#include "cluster/host/generation_losses.hpp"

#include "cluster/journal/entry.hpp"
#include "cluster/journal/journal_reader.hpp"

namespace millrace {
namespace {

/// The stamp of the entry with records that is nearest to `start` in the direction of `bound`.
timestamp nearest_stamp(journal_reader& log, journal_index start, journal_index bound) {
  for (auto index = start; index != bound;) {
    index = index < bound ? index + 1 : index - 1;
    const auto entries = log.read(index, index, 0);
    if (!entries || entries->empty()) break;
    if (entries->front().type == entry_type::command)
      return entry_view::trusted(*entries->front().payload).stamp();
  }
  return {};
}

result<std::optional<lost_time>> loss_before(const generations::founding& start,
                                             journal_reader& log) {
  const auto entries = log.read(start.index, start.index, 0);
  if (!entries) return entries.error();
  if (entries->empty()) return error{"journal.damaged", "The entry is missing."};
  const auto view = entry_view::trusted(*entries->front().payload);
  lost_time lost{.generation = start.generation,
                 .by = flatbuffers::GetString((*view.begin())->principal()),
                 .statement = flatbuffers::GetString((*view.begin())->detail())};
  if (lost.by == growth_principal && lost.statement.starts_with(growth_statement))
    return std::optional<lost_time>();
  lost.from = nearest_stamp(log, start.index, 1);
  // A restore repeats the backup's last stamp, because all nodes must write the same entry.
  if (lost.from.given() && view.stamp() > lost.from) lost.until = view.stamp();
  return std::optional(std::move(lost));
}

}  // namespace

std::vector<lost_time> generation_losses::update(const generations& founded, journal_reader& log,
                                                 journal_index applied) {
  std::vector<lost_time> out;
  for (const auto& start : founded.all()) {
    if (start.generation == chain_generation) continue;
    if (!known_.contains(start.generation)) {
      const auto found = loss_before(start, log);
      if (!found) {
        // Only an earlier version lets retention remove an entry that has not been examined.
        if (found.error().code != "cursor.expired")
          out.push_back({.generation = start.generation,
                         .statement = "its first entry cannot be read: " + found.error().code});
        continue;
      }
      known_[start.generation] = *found;
    }
    auto& lost = known_[start.generation];
    if (!lost) continue;
    if (!lost->until.given()) lost->until = nearest_stamp(log, start.index, applied);
    out.push_back(*lost);
  }
  return out;
}

void generation_losses::save(row_writer& to) const {
  for (const auto& [generation, lost] : known_) {
    to.u32(generation).u8(lost ? 1 : 0);
    if (lost) lost->save(to);
  }
}

void generation_losses::load(row_reader& from) {
  known_.clear();
  while (!from.at_end()) {
    auto& lost = known_[from.u32()];
    if (from.u8() != 0) lost = lost_time::load(from);
  }
}

}  // namespace millrace
