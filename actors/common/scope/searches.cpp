// The narrowest index that the scope allows is used. The other fields are judged on what it finds.
#include "actors/common/scope/searches.hpp"

#include <set>

#include "cluster/address.hpp"
#include "schemas/text.hpp"

namespace millrace::actors::scopes {
namespace {

constexpr std::int64_t day_us = 86'400'000'000;
constexpr std::array<std::int64_t, 4> range_days{1, 8, 64, 512};
constexpr std::string_view any_day = "long";
constexpr std::size_t day_searches_max = 150;

std::int64_t day_number(timestamp at) { return at.micros() / day_us; }

std::string range_name(std::int64_t days, std::int64_t number) {
  return std::to_string(days) + '/' + std::to_string(number);
}

/// The values of all spans that may overlap the periods. Empty if a full scan is cheaper.
std::set<std::string> ranges_of(const std::vector<span>& periods, std::size_t stated,
                                timestamp now) {
  std::set<std::string> out;
  for (std::size_t n = 0; n < periods.size(); ++n) {
    const auto& period = periods[n];
    // An indexed instant may stand for the day that it starts, which can have 25 hours.
    const auto first = day_number(period.from) - 2;
    auto last = day_number(now) + 2;
    if (period.until.given()) last = std::min(last, day_number(period.until));
    if (n >= stated) last = day_number(period.until);  // wrong dates lie in the future
    if (last - first > static_cast<std::int64_t>(day_searches_max)) return {};
    out.emplace(any_day);
    for (const auto days : range_days)
      for (auto number = first / days - 1; number <= last / days; ++number)
        out.insert(range_name(days, number));
  }
  return out.size() > day_searches_max ? std::set<std::string>() : out;
}

template <class Values>
void add(std::vector<search>& to, const char* kind, const char* field, const Values& values) {
  for (const auto& value : values) to.push_back({kind, field, value});
}

names lots_named(const scope& asked) {
  names out;
  for (const auto& name : asked.given.batch) {
    if (is_actor_id(name)) out.push_back(name);
    if (const auto [site, id] = split_local(name); site == asked.plant && is_actor_id(id))
      out.emplace_back(id);
  }
  return out;
}

}  // namespace

std::string days_of(const span& all, timestamp now) {
  const auto first = day_number(all.from), last = day_number(all.until);
  // A search for a period without an end stops shortly after today.
  if (last <= day_number(now) + 2)
    for (const auto days : range_days)
      if (last - first <= days) return range_name(days, first / days);
  return std::string(any_day);
}

bool extend(std::unique_ptr<span>& all, const span& more) {
  if (all && all->from <= more.from && more.until <= all->until) return false;
  if (!all) all = std::make_unique<span>(more);
  all->from = std::min(all->from, more.from);
  all->until = std::max(all->until, more.until);
  return true;
}

search_plan searches_for(const scope& asked, bool by_day, timestamp now) {
  const auto& given = asked.given;
  // A part can have its own expiry, and no index has the names, receipts or days of its source.
  const bool by_origin = given.expires.empty();
  by_day &= by_origin;
  const auto none = std::set<std::string>();
  const auto made = by_day ? ranges_of(asked.made, given.made.size(), now) : none;
  const auto received = by_day ? ranges_of(asked.received, given.received.size(), now) : none;
  search_plan out;
  if (!given.contains.empty())
    add(out.orders, "order", "unreported", names{"inputs", "inputs at a location"});
  add(out.orders, "order", "worked", made);
  // A parked report is in no index, so a hold also asks the open orders.
  if (!made.empty()) add(out.orders, "order", "life", names{"partially_released", "released"});
  if (made.empty() && asked.asks_work()) out.orders = {{"order"}};

  out.lots = lots_named(asked);
  if (!given.batch.empty() && by_origin) {
    if (!given.material.empty()) add(out.lists, "batch", "erp_id", given.batch);
  } else if (!given.supplier_lot.empty() && by_origin) {
    add(out.lists, "batch", "supplier_lot", given.supplier_lot);
    out.lists.push_back({"batch", "sources", "several"});
  } else if (!received.empty()) {
    add(out.lists, "batch", "entered", received);
    if (asked.is_local) add(out.lists, "batch", "bought", given.material);
  } else if (!made.empty()) {
    add(out.lists, "batch", "entered", made);
    add(out.lists, "batch", "bought", given.material);
    out.needs_outputs = true;
  } else if (!given.material.empty()) {
    add(out.lists, "batch", "material", given.material);
  } else {
    out.lists.push_back({"batch"});
  }
  return out;
}

}  // namespace millrace::actors::scopes
