// Sums the rows table by table, in key order.
#include "cluster/scrub/state_scan.hpp"

#include <algorithm>

namespace millrace {

bool state_damage::contained() const {
  const std::set checked_on_read{state_table::actors, state_table::children, state_table::outbox};
  return std::ranges::includes(checked_on_read, bad_rows) &&
         std::ranges::includes(bad_rows, mismatched);
}

std::string state_damage::describe() const {
  auto tables = mismatched;
  tables.insert(bad_rows.begin(), bad_rows.end());
  std::string names;
  for (const auto table : tables)
    names.append(names.empty() ? "" : ", ") += state_table_name(table);
  return "state rows are damaged (" + names + (actors.empty() ? "" : ": " + *actors.begin()) + ')';
}

void state_scan::take(table_id table, bytes_view key, bytes_view value) {
  constexpr std::size_t actors_max = 100;  // the next pass finds the others
  if (!is_digested(table)) return;
  const auto name = plant_of_key(key);
  digests_of(sums_, name)[table] += row_digest(key, value);
  if (check_state_row(table, {}, value)) return;
  auto& damage = found_.plants[std::string(name)];
  damage.bad_rows.insert(table);
  if (table > state_table::children || damage.actors.size() >= actors_max) return;
  const auto local = as_text(key).substr(std::min(name.size() + 1, key.size()));
  damage.actors.emplace(local.substr(0, local.find('\0')));
}

void state_scan::add(const state_scan& other) {
  for (const auto& [name, counted] : other.sums_)
    for (table_id table = 0; table < digested_tables; ++table)
      digests_of(sums_, name)[table] += counted[table];
  for (auto [name, damage] : other.found_.plants) {
    found_.plants[name].bad_rows.merge(damage.bad_rows);
    found_.plants[name].actors.merge(damage.actors);
  }
}

void state_scan::forget_indexes() {
  for (auto& each : sums_) each.second[state_table::indexes] = 0;
}

result<bool> state_scan::step(store_snapshot& state, std::size_t bytes_max) {
  for (std::size_t size = 0; table_ < digested_tables; ++table_, next_.clear()) {
    if (!is_digested(table_)) continue;
    const auto cursor = state.scan(table_);
    if (!cursor) return cursor.error();
    auto at = (*cursor)->seek(as_bytes_view(next_));
    for (; at && *at; at = (*cursor)->next()) {
      const auto key = (*cursor)->key();
      if (size >= bytes_max && as_text(key) > next_) {  // a damaged key must not lead backwards
        next_ = as_text(key);
        return false;
      }
      take(table_, key, (*cursor)->value());
      size += key.size() + (*cursor)->value().size();
    }
    if (!at) return at.error();
  }
  return true;
}

void state_scan::changed(table_id table, bytes_view key, std::uint64_t delta) {
  if (table < table_ || (table == table_ && as_text(key) < next_))
    digests_of(sums_, plant_of_key(key))[table] += delta;
}

state_findings state_scan::findings(std::optional<state_digests> expected) const {
  auto out = found_;
  if (!expected) return out;
  for (const auto& [name, counted] : sums_)
    for (table_id table = 0; table < digested_tables; ++table)
      (*expected)[name][table] -= counted[table];
  for (const auto& [name, differences] : *expected)
    for (table_id table = 0; table < digested_tables; ++table) {
      if (differences[table] == 0) continue;
      if (table == state_table::indexes)
        out.indexes.insert(name);
      else
        out.plants[name].mismatched.insert(table);
    }
  return out;
}

}  // namespace millrace
