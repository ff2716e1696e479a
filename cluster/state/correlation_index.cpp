// A transaction's entries follow each other closely, so they share a row.
#include "cluster/state/correlation_index.hpp"

#include <set>
#include <utility>

#include "cluster/base/row.hpp"

namespace millrace {

namespace {

constexpr std::size_t recent_slots = 4'096;
constexpr std::size_t gaps_bytes_max = 256;  // of one row
constexpr std::size_t position_bytes = 12;   // first and ordinal

void append_gap(std::string& gaps, journal_index gap) {
  for (; gap >= 0x80; gap >>= 7) gaps.push_back(static_cast<char>(gap | 0x80));
  gaps.push_back(static_cast<char>(gap));
}

void each_entry(journal_index index, std::string_view gaps, const auto& visit) {
  visit(index);
  unsigned shift = 0;
  for (const char c : gaps) {
    index += static_cast<journal_index>(c & 0x7F) << shift;
    shift = (c & 0x80) != 0 ? (shift + 7) % 64 : 0;
    if ((c & 0x80) == 0) visit(index);
  }
}

}  // namespace

void correlation_index::add(std::string_view correlation, journal_index index) {
  recent_.resize(recent_slots, UINT32_MAX);
  auto& position = recent_[std::hash<std::string_view>()(correlation) % recent_slots];
  auto* known = position < added_.size() ? &added_[position] : nullptr;
  if (known != nullptr && known->correlation == correlation) {
    if (known->last == index) return;
    if (known->gaps.size() < gaps_bytes_max)
      return append_gap(known->gaps, index - std::exchange(known->last, index));
  }
  position = static_cast<std::uint32_t>(added_.size());
  added_.push_back({std::string(correlation), index, index});
}

void correlation_index::save(std::string_view plant, bool compact,
                             const std::function<write_batch&()>& slice) {
  saving_ = std::exchange(added_, {});
  recent_ = std::vector<std::uint32_t>();
  const auto prefix = plant_prefix(plant);
  std::string key;
  for (const auto& r : saving_) {
    const auto name = correlation_name(r.correlation);
    const auto put = [&](journal_index first, std::string_view gaps = {}) {
      key.assign(prefix).append(name);
      append_key(key, first);
      append_key32(key, 0);
      slice().put(state_table::correlations, as_bytes_view(key), as_bytes_view(gaps));
    };
    if (compact)
      put(r.first, r.gaps);
    else
      each_entry(r.first, r.gaps, put);
  }
}

result<std::vector<journal_index>> correlation_index::find(store_snapshot& state,
                                                           std::string_view plant,
                                                           std::string_view correlation,
                                                           journal_index applied,
                                                           std::size_t limit) const {
  std::set<journal_index> found;
  const auto take = [&](journal_index index) {
    if (index > applied) return;  // of a checkpoint that a crash interrupted
    found.insert(index);
    if (found.size() > limit) found.erase(std::prev(found.end()));
  };
  const auto cursor = state.scan(state_table::correlations);
  if (!cursor) return cursor.error();
  const auto prefix = plant_prefix(plant) + correlation_name(correlation);
  auto at = (*cursor)->seek(as_bytes_view(prefix));
  for (; at && *at; at = (*cursor)->next()) {
    const auto key = as_text((*cursor)->key());
    if (!key.starts_with(prefix) || key.size() != prefix.size() + position_bytes) break;
    const auto first = key_number(key.substr(prefix.size()));
    if (!found.empty() && found.size() == limit && first > *found.rbegin()) break;
    each_entry(first, as_text((*cursor)->value()), take);
  }
  if (!at) return at.error();
  for (const auto* runs : {&saving_, &added_})
    for (const auto& r : *runs)
      if (r.correlation == correlation) each_entry(r.first, r.gaps, take);
  return std::vector<journal_index>(found.begin(), found.end());
}

}  // namespace millrace
