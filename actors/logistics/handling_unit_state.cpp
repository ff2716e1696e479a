// A handling unit's status, location and shipment are what its contents have in common.
#include "actors/logistics/handling_unit_state.hpp"

#include "actors/policy/wrong_times.hpp"

#include <algorithm>
#include <set>

namespace millrace::actors::handling_units {

namespace {

void date_change(hu::StateT& state, const hu::ContentT& before, const hu::ContentT& after,
                 timestamp at) {
  const std::set<std::string_view> units(after.serials.begin(), after.serials.end());
  const auto stays = [&](const std::string& unit) { return units.contains(unit); };
  if (after.quantity < before.quantity || !std::ranges::all_of(before.serials, stays))
    state.last_unpacked_at = at;
  if (after.quantity <= before.quantity) return;
  if (state.status == hu::Status::empty && !state.first_packed_at.given())
    state.first_packed_at = at;
  state.last_packed_at = at;
}

void change_content(hu::StateT& state, const hu::ContentChangedT& e, timestamp at) {
  const auto same = std::ranges::find_if(state.contents, [&](const auto& one) {
    return one.batch == e.content->batch && one.handling_unit == e.content->handling_unit;
  });
  if (const hu::ContentT none; e.dated)
    date_change(state, same == state.contents.end() ? none : *same, e.gone ? none : *e.content, at);
  if (same == state.contents.end()) {
    if (!e.gone) state.contents.push_back(*e.content);
  } else if (e.gone) {
    state.contents.erase(same);
  } else {
    *same = *e.content;
  }
}

void answer_task(hu::StateT& state, const hu::TaskAnsweredT& e) {
  auto& operation = *std::ranges::find(state.operations, e.request, &hu::OperationT::request);
  --operation.waiting;
  if (!operation.code.empty()) return;
  operation.code = e.code;
  operation.detail = e.detail;
}

/// An inner handling unit without a quantity is empty, and says nothing about the others.
void summarise(hu::StateT& state) {
  std::set<std::string> locations, shipments;
  for (const auto& one : state.contents) {
    if (one.quantity.is_zero()) continue;
    shipments.insert(one.shipment);
    if (one.shipment.empty()) locations.insert(one.location);
  }
  state.status = shipments.empty()   ? hu::Status::empty
                 : locations.empty() ? hu::Status::shipped
                                     : hu::Status::packed;
  state.location = locations.size() == 1 ? *locations.begin() : std::string();
  state.shipment = state.status == hu::Status::shipped ? *shipments.begin() : std::string();
}

void add_stock(std::vector<packed_stock>& all, const hu::ContentT& content, std::string_view id) {
  const auto same = std::ranges::find_if(all, [&](const packed_stock& one) {
    return one.content.batch == content.batch && one.content.location == content.location &&
           one.content.shipment == content.shipment &&
           one.content.serials.empty() == content.serials.empty();
  });
  if (same == all.end()) return all.push_back({content, {std::string(id)}});
  same->content.quantity += content.quantity;
  std::ranges::copy(content.serials, std::back_inserter(same->content.serials));
  same->packed_in.emplace_back(id);
}

}  // namespace

void apply(hu::StateT& state, const hu::EventUnion& event, timestamp at) {
  if (const auto* e = event.AsOperationStarted()) {
    state.operations.push_back(*e->operation);
    state.operations.back().request = e->request;
  }
  if (const auto* e = event.AsTaskAnswered()) answer_task(state, *e);
  if (const auto* e = event.AsOperationEnded())
    std::erase_if(state.operations, [&](const auto& one) { return one.request == e->request; });
  if (const auto* e = event.AsContentChanged()) change_content(state, *e, at);
  if (const auto* e = event.AsNested()) state.parent = e->parent;
  if (const auto* e = event.AsMoved())
    for (auto& one : state.contents) one.location = e->location;
  summarise(state);
}

whole_contents contents_of(context& ctx, std::string_view id, const hu::StateT& state) {
  whole_contents out;
  std::set<std::string_view> seen{id};
  for (std::vector<std::pair<std::string_view, const hu::StateT*>> open{{id, &state}};
       !open.empty(); ++out.handling_units) {
    const auto [name, unit] = open.back();
    open.pop_back();
    out.last_unpacked_at = std::max(out.last_unpacked_at, latest_time(ctx, unit->last_unpacked_at));
    for (const auto& one : unit->contents) {
      if (!one.batch.empty())
        add_stock(out.stock, one, name);
      else if (const auto* inner = ctx.look_up_state<hu::schema>(one.handling_unit);
               inner != nullptr && seen.insert(one.handling_unit).second)
        open.emplace_back(one.handling_unit, inner);
    }
  }
  return out;
}

}  // namespace millrace::actors::handling_units
