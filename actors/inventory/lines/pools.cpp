// Lines that handling units share. Any two lines have the same groups, or none in common.
#include <algorithm>

#include "actors/inventory/lines/ledger.hpp"

namespace millrace::actors::marked {

line_test in_groups(group_set groups) {
  return [groups = std::move(groups)](const line& one) {
    return std::ranges::any_of(one.groups, [&](auto group) { return groups.contains(group); });
  };
}

decimal ledger::packed_in(const group_set& pool) const {
  decimal sum;
  for (const auto group : pool) sum += groups.at(group).line->quantity;
  return sum;
}

std::map<group_set, decimal> ledger::pool_sizes() const {
  std::map<group_set, decimal> out;
  for (const auto& one : lines) out[one.groups] += one.quantity;
  return out;
}

lot::PackedStockT& ledger::new_group(const std::string& location, lot::StockType type) {
  const auto number = groups.empty() ? 1 : groups.rbegin()->first + 1;
  apart.insert(number);
  auto& out = groups[number];
  out.group = number;
  out.line = std::make_unique<lot::StockLineT>(stock_line_of(location, type, {}));
  return out;
}

void ledger::join(const std::vector<line*>& some) {
  group_set pool;
  for (const auto* one : some) pool.insert(one->groups.begin(), one->groups.end());
  for (auto* one : some) one->groups = pool;
  for (auto& one : lines)
    if (!one.groups.empty() && pool.contains(*one.groups.begin())) one.groups = pool;
}

line& ledger::merge(const std::vector<line*>& some) {
  auto& out = *some.front();
  if (some.size() == 1) return out;
  join(some);
  auto common = out.holds;
  for (const auto* one : some)
    std::erase_if(common, [&](const auto& hold) { return !one->holds.contains(hold); });
  for (auto* one : some) {
    auto own = std::exchange(one->holds, common);
    std::erase_if(own, [&](const auto& hold) { return common.contains(hold); });
    relabel(*one, [&](mark& kind) { kind.holds.insert(own.begin(), own.end()); });
    if (one == &out) continue;
    out.add(*one);
    one->quantity = {};
    one->counts.clear();
  }
  auto bounded = out;
  for (auto& [kind, count] : bounded.counts) count = std::min(count, totals[kind].at_most);
  bounded.trim();
  if (!bounded.slack().is_negative()) out = std::move(bounded);
  return out;
}

void ledger::separate(std::uint64_t from, std::uint64_t to, decimal quantity) {
  std::vector<line*> pool;
  decimal size;
  for (auto& one : lines) {
    if (!one.groups.contains(from)) continue;
    pool.push_back(&one);
    size += one.quantity;
  }
  if (size <= quantity) {
    for (auto* one : pool) one->groups = {to};
    return;
  }
  for (const auto* one : pool)
    if (pool.size() > 1 && one->type == lot::StockType::blocked && one->slack().is_positive())
      unify([](const mark& kind) { return kind.type == lot::StockType::blocked; },
            in_groups({from}));
  auto part = split(merge(pool), quantity);
  part.groups = {to};
  for (auto* one : pool) one->groups.erase(to);
  lines.push_back(std::move(part));
  std::erase_if(lines, [](const line& one) { return one.quantity.is_zero(); });
}

void ledger::loosen() {
  if (groups.empty()) return;
  for (auto& one : lines)
    std::erase_if(one.groups,
                  [&](auto group) { return groups.at(group).line->quantity.is_zero(); });
  const auto sizes = pool_sizes();
  std::vector<line> loose;
  for (auto& one : lines) {
    const auto surplus = one.quantity - packed_in(one.groups);
    if (!one.groups.empty() && surplus.is_positive() && sizes.at(one.groups) == one.quantity &&
        one.statuses().size() == 1)
      loose.emplace_back(split(one, surplus)).groups.clear();
  }
  std::ranges::move(loose, std::back_inserter(lines));
}

}  // namespace millrace::actors::marked
