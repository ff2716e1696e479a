// The log of a group that others carry now. What it says of this node's votes stays: a node that is
// taken in again must not vote twice in a term, nor as if it had never had a log.
#include <algorithm>

#include "cluster/base/check.hpp"
#include "cluster/journal/journal.hpp"
#include "cluster/journal/journal_rows.hpp"

namespace millrace {

namespace rows = journal_rows;

void journal::leave(write_batch& to, group_number number, log_position until) {
  const auto found = groups_.find(number);
  check(found != groups_.end());
  found->second.left = until;
  found->second.closed = true;
  rows::put_field(to, number, rows::field::left, rows::encode(until, true));
}

result<bool> journal::forget_some(write_batch& to, group_number number) {
  const auto found = groups_.find(number);
  check(found != groups_.end());
  journal_group& g = found->second;
  check(g.closed);
  if (g.anchor.index >= g.last) return false;
  if (auto ok = cut(to, g, std::min(g.last, g.anchor.index + retain_entries_max)); !ok)
    return ok.error();
  return true;
}

void journal::rejoin(write_batch& to, group_number number) {
  const auto found = groups_.find(number);
  check(found != groups_.end());
  journal_group& g = found->second;
  check(g.closed);
  to.erase_range(journal_table::entries, rows::entry_key(number, 0),
                 rows::entry_key(number + 1, 0));
  // Leaders that remember more of this node than it has now stand in an earlier term.
  const hard_state later{g.hard.term + 1, 0};
  journal_group fresh;
  fresh.number = number;
  fresh.name = g.name;
  fresh.generation = g.generation;
  fresh.hard = later;
  fresh.left = g.left;
  fresh.anchor.chain = fresh.head = hasher_.genesis(g.name);
  g = std::move(fresh);
  rows::put_field(to, number, rows::field::hard, rows::encode(g.hard));
  rows::put_field(to, number, rows::field::anchor, rows::encode(g.anchor));
  rows::put_field(to, number, rows::field::snapshot, rows::encode(g.snapshot));
  bytes none;
  rows::writer(none).number(g.committed);
  rows::put_field(to, number, rows::field::committed, none);
  rows::erase_field(to, number, rows::field::acknowledged);
  rows::erase_field(to, number, rows::field::history);
  rows::put_field(to, number, rows::field::left, rows::encode(g.left, false));
}

}  // namespace millrace
