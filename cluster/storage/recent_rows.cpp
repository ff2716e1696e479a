// Maps from key to newest version. A range that is erased leaves its mark for what lies below, and
// ends the rows that are here.
#include "cluster/storage/recent_rows.hpp"

#include <algorithm>
#include <mutex>

namespace millrace {

namespace {

int compare(bytes_view a, bytes_view b) {
  const auto common = std::min(a.size(), b.size());
  const int order = common == 0 ? 0 : std::memcmp(a.data(), b.data(), common);
  return order != 0 ? order : a.size() < b.size() ? -1 : a.size() > b.size() ? 1 : 0;
}

const recent_rows::version* as_of(const recent_rows::version* newest, std::uint64_t upto) {
  while (newest != nullptr && newest->commit > upto) newest = newest->older;
  return newest;
}

}  // namespace

bool recent_rows::by_bytes::operator()(bytes_view a, bytes_view b) const {
  return compare(a, b) < 0;
}

bool recent_rows::erased_range::has(bytes_view key) const {
  return compare(from, key) <= 0 && (to.empty() || compare(key, to) < 0);
}

void recent_rows::add(const commit_record& record) {
  const std::unique_lock lock(mutex_);
  last_ = record.number;
  size_bytes_ += record.content->size();
  records_.push_back(record.content);
  each_write(*record.content, [&](const write& w) {
    switch (w.what) {
      case write::op::put:
      case write::op::append:
        return set(tables_[w.table], w.key, w.head, false);
      case write::op::erase:
        return set(tables_[w.table], w.key, {}, true);
      case write::op::erase_range:
        return erase(w.table, w.key, w.head);
    }
  });
}

void recent_rows::set(table_rows& in, bytes_view key, bytes_view value, bool gone) {
  const version*& newest = in[key];
  newest = &versions_.emplace_back(version{last_, value, gone, newest});
}

void recent_rows::erase(table_id table, bytes_view from, bytes_view to) {
  ranges_.push_back({last_, table, from, to});
  auto& rows = tables_[table];
  for (auto at = rows.lower_bound(from); at != rows.end() && ranges_.back().has(at->first); ++at)
    if (!at->second->gone) set(rows, at->first, {}, true);
}

const recent_rows::version* recent_rows::find(table_id table, bytes_view key,
                                              std::uint64_t upto) const {
  const std::shared_lock lock(mutex_);
  const auto found = tables_[table].find(key);
  return found == tables_[table].end() ? nullptr : as_of(found->second, upto);
}

std::optional<recent_rows::place> recent_rows::after(table_id table, bytes_view key, bool above,
                                                     std::uint64_t upto) const {
  const std::shared_lock lock(mutex_);
  const auto& rows = tables_[table];
  for (auto at = above ? rows.upper_bound(key) : rows.lower_bound(key); at != rows.end(); ++at)
    if (const auto* what = as_of(at->second, upto)) return place{at->first, what};
  return std::nullopt;
}

std::optional<recent_rows::place> recent_rows::before(table_id table, bytes_view key,
                                                      std::uint64_t upto) const {
  const std::shared_lock lock(mutex_);
  const auto& rows = tables_[table];
  for (auto at = key.empty() ? rows.end() : rows.lower_bound(key); at != rows.begin();)
    if (const auto* what = as_of((--at)->second, upto)) return place{at->first, what};
  return std::nullopt;
}

std::optional<recent_rows::erased_range> recent_rows::hides(table_id table, bytes_view key,
                                                            std::uint64_t upto) const {
  const std::shared_lock lock(mutex_);
  for (const auto& range : ranges_)
    if (range.table == table && range.commit <= upto && range.has(key)) return range;
  return std::nullopt;
}

std::vector<write> recent_rows::all() const {
  const std::shared_lock lock(mutex_);
  std::vector<write> out;
  for (const auto& range : ranges_)
    out.push_back({write::op::erase_range, range.table, range.from, range.to, {}});
  for (table_id table = 0; table < store_tables_max; ++table)
    for (const auto& [key, newest] : tables_[table])
      out.push_back(
          {newest->gone ? write::op::erase : write::op::put, table, key, newest->value, {}});
  return out;
}

}  // namespace millrace
