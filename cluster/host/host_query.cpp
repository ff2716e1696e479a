// What readers ask of a plant: lists, events, transactions, exceptions, dead letters, endpoints.
// Nobody reads above the applied index. The platform's own events are derived from the same records
// as the kinds' events.
#include <algorithm>
#include <set>

#include "cluster/api/urgent_messages.hpp"
#include "cluster/base/traced_correlation.hpp"
#include "cluster/host/host.hpp"
#include "cluster/host/journal_events.hpp"

namespace millrace {

namespace {
constexpr std::uint32_t list_max = 1000;
constexpr std::size_t hops_entries_max = 2'000;  // entries of one transaction
constexpr std::size_t history_entries_max =
    10'000;  // entries walked back for one page of an actor's events

/// A message is done in the entry that enqueues its successors, so a chain of them has no gap.
id_page first_urgent_recipient(plant_tables& tables, std::string_view plant, const list_query& q) {
  id_page page;
  if (tables.streams().waiting(plant, Lane::hold) == 0) return page;
  std::set<std::string_view> correlations;
  for (const auto& filter : q.filters) correlations.insert(filter.second);
  const auto& sent = tables.streams().out(plant, Lane::hold);
  const auto& received = tables.own_stream(Lane::hold);
  for (auto number = sent.acked() + 1; number < sent.next() && page.next.empty(); ++number)
    if (const auto* one = sent.find(number);
        one != nullptr && !received.is_done(number) &&
        correlations.contains(correlation_id_of(one->message->correlation)))
      page.next = one->message->to;
  return page;
}

}  // namespace

result<id_page> plant_host::list(const list_query& q) const {
  if (q.kind == urgent_messages_kind)  // reads only, but streams have no const access
    return first_urgent_recipient(const_cast<plant_tables&>(tables_), options_.plant, q);
  const auto* k = kinds_->find(q.kind);
  if (k == nullptr) return error{"route.unknown", "no kind " + q.kind};
  std::vector<std::pair<std::uint16_t, std::string>> filters;
  for (const auto& [name, value] : q.filters) {
    const auto& indexes = k->model().indexes;
    const auto it = std::find_if(indexes.begin(), indexes.end(),
                                 [&](const index_model& i) { return i.field == name; });
    if (it == indexes.end())
      return error{"request.invalid", q.kind + " has no indexed field " + name};
    filters.emplace_back(static_cast<std::uint16_t>(it - indexes.begin()), value);
  }
  if (filters.empty()) filters.emplace_back(every_actor, std::string());
  auto snapshot = state_->snapshot();
  if (!snapshot) return std::move(snapshot).error();
  const auto limit = std::clamp<std::uint32_t>(q.limit, 1, list_max);
  id_page page;
  std::string after = q.after;
  while (page.ids.size() <= limit) {
    auto ids = checkpoints_.overlay().scan(**snapshot, options_.plant, q.kind, filters[0].first,
                                           filters[0].second, after, limit + 1);
    if (!ids) return std::move(ids).error();
    for (const auto& id : *ids) {
      bool matches = true;
      for (std::size_t i = 1; i < filters.size() && matches; ++i) {
        auto has = checkpoints_.overlay().contains(**snapshot, options_.plant, q.kind,
                                                   filters[i].first, filters[i].second, id);
        if (!has) return std::move(has).error();
        matches = *has;
      }
      if (matches) page.ids.push_back(id);
      if (page.ids.size() > limit) break;
    }
    if (ids->size() <= limit) break;
    after = ids->back();
    // The indexes take turns, so the smallest one bounds the work. A product's open orders are
    // then found without reading its finished ones, whichever filter comes first.
    std::rotate(filters.begin(), filters.begin() + 1, filters.end());
  }
  if (page.ids.size() > limit) {
    page.ids.resize(limit);
    page.next = page.ids.back();
  }
  return page;
}

// ---- events ----

result<event_page> plant_host::events(const event_query& q) const {
  // A list of entries that reached its bound is not whole: then the journal is read in order.
  if (!q.actor.empty()) {
    auto where = history(q.actor, std::max<journal_index>(q.index, 1));
    if (!where) return std::move(where).error();
    if (where->size() < history_entries_max) return events_at(q, *where);
  } else if (!q.correlation.empty()) {
    auto where = correlated_entries(q.correlation);
    if (!where) return std::move(where).error();
    if (where->size() < hops_entries_max) return events_at(q, *where);
    if (q.index < where->back()) {
      auto page = events_at(q, *where);
      if (page) page->at_head = false;
      return page;
    }
  }
  return read_events(*kinds_, options_.plant, *journal_, q, tables_.applied());
}

result<event_page> plant_host::events_at(const event_query& q,
                                         const std::vector<journal_index>& where) const {
  event_page page;
  const auto limit = std::clamp<std::uint32_t>(q.limit, 1, 1000);
  page.next_index = q.index;
  page.next_ordinal = q.ordinal;
  std::size_t kept = 0;
  for (const auto index : where) {
    if (index < q.index) continue;
    auto entries = journal_->read(index, index, 0);
    if (!entries && entries.error().code == "cursor.expired") continue;  // left with retention
    if (!entries) return std::move(entries).error();
    if (entries->empty())
      return error{"journal.damaged", "entry " + std::to_string(index) + " is missing"};
    const auto before = page.events.size();
    if (!append_events(*kinds_, options_.plant, entries->front(), q, limit, page)) return page;
    kept += bytes_from(page, before);
    if (kept > page_bodies_max && index != where.back()) return page;
  }
  page.at_head = true;
  return page;
}

result<std::vector<journal_index>> plant_host::history(std::string_view local,
                                                       journal_index from) const {
  journal_index at = 0;
  if (const auto slot = resident(local)) at = actors_[*slot].last_index;
  auto snapshot = state_->snapshot();
  if (!snapshot) return std::move(snapshot).error();
  auto row = read_actor_row(**snapshot, options_.plant, local);
  if (!row) return std::move(row).error();
  if (*row) {
    const bytes aligned((*row)->begin(), (*row)->end());
    at = std::max<journal_index>(at,
                                 flatbuffers::GetRoot<engine::ActorRow>(aligned.data())->index());
  }
  std::vector<journal_index> where;
  while (at >= from && at > 0 && where.size() < history_entries_max) {
    where.push_back(at);
    auto entries = journal_->read(at, at, 0);
    if (!entries && entries.error().code == "cursor.expired")
      break;  // older ones left with retention
    if (!entries) return std::move(entries).error();
    if (entries->empty()) break;
    const auto view = entry_view::trusted(*entries->front().payload);
    auto previous = at;
    for (const auto* r : view)
      if (r->actor() != nullptr && r->actor()->string_view() == local)
        previous = std::min(previous, r->previous());
    if (previous >= at) break;
    at = previous;
  }
  std::reverse(where.begin(), where.end());
  return where;
}

result<std::vector<journal_index>> plant_host::correlated_entries(
    std::string_view correlation) const {
  auto snapshot = state_->snapshot();
  if (!snapshot) return std::move(snapshot).error();
  return tables_.correlations().find(**snapshot, options_.plant, correlation, tables_.applied(),
                                     hops_entries_max);
}

result<std::vector<hop>> plant_host::transaction(std::string_view correlation) const {
  auto where = correlated_entries(correlation);
  if (!where) return std::move(where).error();
  std::vector<hop> hops;
  bool expired = false;
  for (const auto index : *where) {
    auto entries = journal_->read(index, index, 0);
    if (!entries && entries.error().code == "cursor.expired") {
      expired = true;
      continue;
    }
    if (!entries) return std::move(entries).error();
    if (entries->empty())
      return error{"journal.damaged", "entry " + std::to_string(index) + " is missing"};
    append_hops(*kinds_, entries->front(), correlation, hops);
  }
  if (where->size() >= hops_entries_max && !hops.empty()) {
    hop last;
    last.at = hops.back().at;
    last.index = hops.back().index;
    last.what = "truncated";
    last.detail = "The transaction is too long to list. Page through /v1/events?correlation=";
    last.detail += correlation;
    hops.push_back(std::move(last));
  }
  if (expired && !hops.empty()) {
    hop gap;
    gap.at = hops.front().at;
    gap.what = "truncated";
    gap.detail = "Retention has removed earlier hops of this transaction";
    hops.insert(hops.begin(), std::move(gap));
  }
  for (auto& h : hops) h.plant = options_.plant;
  return hops;
}

// ---- exceptions, dead letters, endpoints ----

result<std::vector<exception_view>> plant_host::exceptions(std::string_view code,
                                                           std::string_view after,
                                                           std::uint32_t limit) const {
  std::vector<exception_view> out;
  log_entry entry{};  // neighbours were mostly parked in the same one
  for (auto it = tables_.exceptions().upper_bound(after);
       it != tables_.exceptions().end() && out.size() < std::clamp(limit, 1u, list_max); ++it) {
    const auto& [id, where] = *it;
    if (!code.empty() && where.code != code) continue;
    exception_view v;
    v.id = id;
    v.plant = options_.plant;
    v.actor = where.actor;
    v.code = where.code;
    if (entry.index != where.index) {
      auto entries = journal_->read(where.index, where.index, 0);
      if (!entries) return std::move(entries).error();
      if (entries->empty())
        return error{"journal.damaged", "entry " + std::to_string(where.index) + " is missing"};
      entry = std::move(entries->front());
    }
    append_parked(*kinds_, entry, where.ordinal, v);
    out.push_back(std::move(v));
  }
  return out;
}

std::string plant_host::exception_actor(std::string_view id) const {
  const auto it = tables_.exceptions().find(id);
  return it == tables_.exceptions().end() ? std::string() : it->second.actor;
}

std::vector<delivery_view> plant_host::deadletters(std::uint64_t after, std::uint32_t limit) const {
  return delivery_views(tables_.deliveries().dead(after, std::clamp(limit, 1u, list_max)));
}

std::vector<delivery_view> plant_host::queued_deliveries(std::string_view key,
                                                         std::uint32_t limit) const {
  return delivery_views(tables_.deliveries().queued(key, std::clamp(limit, 1u, list_max)));
}

std::vector<delivery_view> plant_host::delivery_views(
    const std::vector<std::uint64_t>& numbers) const {
  std::vector<delivery_view> out;
  const auto load_row = tables_.fetcher();
  for (const auto number : numbers) {
    delivery_view v;
    if (!tables_.deliveries().view(number, load_row, v)) continue;
    const auto* k = kinds_->find(v.kind);
    if (const auto* model = k != nullptr ? k->model().delivery(v.member) : nullptr)
      v.type = model->wire_name;
    out.push_back(std::move(v));
  }
  return out;
}

std::vector<endpoint_view> plant_host::endpoints(timestamp now) const {
  std::vector<endpoint_view> out;
  for (const auto system : tables_.deliveries().systems())
    out.push_back(tables_.deliveries().view(system, now));
  return out;
}

}  // namespace millrace
