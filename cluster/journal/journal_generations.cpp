// A group's log goes on in a new generation.
#include <algorithm>

#include "cluster/base/check.hpp"
#include "cluster/journal/history_wire.hpp"
#include "cluster/journal/journal.hpp"
#include "cluster/journal/journal_rows.hpp"

namespace millrace {

namespace rows = journal_rows;

result<void> journal::begin_generation(write_batch& to, group_number number,
                                       const generation_seed& seed) {
  const auto found = groups_.find(number);
  check(found != groups_.end());
  journal_group& g = found->second;
  const auto& before = seed.begins.before;
  const error superseded{"plant.superseded", "group " + g.name + " continues from entry " +
                                                 std::to_string(before.index) + " in generation " +
                                                 std::to_string(seed.generation) +
                                                 ", and this log has others behind it"};
  if (g.committed > before.index || g.anchor.index > before.index) return superseded;
  if (g.last >= before.index) {
    const auto here = chain_at(number, before.index);
    if (!here) return here.error();
    if (*here != before.chain) return superseded;
    if (g.last > before.index)
      if (auto ok = truncate(to, g, before.index + 1); !ok) return ok;
    group_output begins;
    begins.append = seed.begins.entries;
    if (const auto term = begins.append.back().term; term > g.hard.term)
      begins.hard = hard_state{term, 0};
    if (auto ok = write(to, number, begins, begins.append.back().index); !ok) return ok;
  } else if (g.last_term > before.term) {
    return superseded;  // no entry before the beginning has a term as late as that
  }
  // A shorter log still names the members of old, who could elect one of themselves with it: it has
  // no vote before it has the beginning (guard 12).
  const auto& begun = seed.begins.entries.back();
  g.left = {begun.term, begun.index};
  rows::put_field(to, number, rows::field::left, rows::encode(g.left, false));
  g.acknowledged.clear();  // of members that may have given their log up since
  rows::erase_field(to, number, rows::field::acknowledged);
  g.generation = seed.generation;
  bytes named;
  rows::writer(named)
      .number(g.generation)
      .raw(bytes_view(reinterpret_cast<const std::uint8_t*>(g.name.data()), g.name.size()));
  rows::put_field(to, number, rows::field::name, named);
  rows::put_field(to, number, rows::field::founding,
                  encode_history(history_part{g.name, seed.generation, seed.begins}));
  return {};
}

result<std::optional<generation_seed>> journal::seed_of(group_number number) const {
  const auto snapshot = store_.snapshot();
  if (!snapshot) return snapshot.error();
  const auto key = rows::field_key(number, rows::field::founding);
  const auto row = (*snapshot)->get(journal_table::groups, key);
  if (!row) return row.error();
  if (!*row) return std::optional<generation_seed>();
  const auto frame = rows::unseal(key, **row);
  if (!frame) return frame.error();
  auto content = decode_history(*frame);
  auto* part = content ? std::get_if<history_part>(&*content) : nullptr;
  if (part == nullptr) return rows::damaged(number, 0, "the first entries of its generation");
  return std::optional(generation_seed{part->generation, std::move(part->chunk)});
}

}  // namespace millrace
