// Sends a lot's open holds across a new link, and then the link itself. The output grants nothing
// until the link arrives, so the holds may take any number of decisions.
#include <algorithm>
#include <map>

#include "actors/common/paging.hpp"
#include "actors/inventory/batch_waves.hpp"
#include "actors/inventory/facts/facts.hpp"
#include "actors/inventory/facts/stopped_goods.hpp"
#include "actors/inventory/held/held_stock.hpp"
#include "actors/inventory/held/used_holds.hpp"
#include "actors/inventory/portions/same_goods.hpp"
#include "actors/policy/wrong_times.hpp"

namespace millrace::actors::batches {

namespace {

/// Units of the output that the hold reaches over this link; nullopt if it does not cross.
std::optional<serials> crossing(step& s, const lot::HoldEntryT& entry, const lot::LinkT& link) {
  const auto moved = is_part(entry) ? movement_of(s, link) : std::nullopt;
  if (moved && moved->hold == entry.hold) return link.output_serials;
  if (follows_use(s, entry, link) && !is_rework_of(s, entry, link)) return link.output_serials;
  if (!goes_downstream(entry) || is_rework_of(s, entry, link)) return std::nullopt;
  // Other stock that left by a movement was free of the partial holds of that time. A later hold
  // may be on it, and a held unit always takes its hold along.
  const bool of_units = !entry.serials.empty() && !link.serials.empty();
  if (moved && !of_units && certainly_before(s.ctx, entry.placed_at, moved->at))
    return std::nullopt;
  // An order reports its output long after it took the stock, perhaps after the hold's disposition.
  const auto used_at =
      is_part(entry) && !link.order.empty() ? time_of_use(s, link.order, link.report) : timestamp();
  auto at = used_at.given() ? std::min<timestamp>(used_at, link.at) : timestamp(link.at);
  if (is_part(entry) || entry.cleared_at.given()) at = earliest_time(s.ctx, at);
  if (at == link.at) return reached_by(entry, link);
  auto dated = link;
  dated.at = at;
  return reached_by(entry, dated);
}

/// Sends the hold once for each origin that sorts after `origin`, and advances `origin`. False if
/// the decision is full before the last one.
bool send_hold(step& s, const lot::HoldEntryT& entry, const lot::LinkT& link, std::string& origin) {
  const auto units = crossing(s, entry, link);
  if (!units) return true;
  if (s.full()) return false;
  std::map<std::string, source> origins;
  for (std::size_t i = 0; i < entry.origins.size(); ++i) {
    const auto from = source_of(entry, i);
    origins.emplace(from.plant + '/' + from.batch, from);
  }
  // The output reports only to the plants of the origins that reach it. An origin of a later page
  // may be released before its turn, so its plant must not wait for the output yet.
  lot::HoldEntryT sent;
  sent.hold = entry.hold;
  auto at = origins.upper_bound(origin);
  for (; at != origins.end() && !s.full(); ++at) {
    tell_inherit(s, entry, at->second, {link.batch, link.plant, *units, link.output_movement});
    origin = at->first;
    sent.origins.push_back(at->second.batch);
    sent.origin_plants.push_back(at->second.plant);
  }
  if (sent.origins.empty()) return at == origins.end();
  process::ExtendT extend;
  extend.batch = s.ctx.id();
  if (link.plant.empty()) {
    extend.descendants.push_back(link.batch);
  } else {
    auto& other = extend.elsewhere.emplace_back();
    other.plant = link.plant;
    other.batch = link.batch;
  }
  tell_extend(s, sent, std::move(extend));
  return at == origins.end();
}

/// False if the holds do not fit this decision, or cannot be found without a scan.
bool send_holds_at_once(step& s, const lot::LinkT& link) {
  const auto& more = s.next.more_holds;
  const bool exact = !link.serials.empty() && !link.other_units;
  if (more && more->in_force != (exact ? more->by_serial : 0)) return false;
  const auto sent = [&](const lot::HoldEntryT& entry) {
    std::string origin;
    return send_hold(s, entry, link, origin);
  };
  if (!std::ranges::all_of(s.next.holds, sent)) return false;
  return !more || std::ranges::all_of(holds_naming(s, link.serials), [&](const auto& id) {
    return find_hold(s.next, id) || sent(*find_hold(s, id));
  });
}

void send_link(step& s, const lot::LinkT& link, bool revived) {
  lot::LinkInputT told;
  told.input = s.ctx.id();
  told.material = s.next.material;
  told.order = link.order;
  told.operation = link.operation;
  told.report = link.report;
  told.quantity = link.quantity;
  told.unit = link.unit;
  told.basis = link.basis;
  told.at = link.at;
  told.serials = link.serials;
  told.output_serials = link.output_serials;
  told.person = link.person;
  told.input_movement = link.input_movement;
  told.output_movement = link.output_movement;
  told.revived = revived;
  if (link.same_goods) told.status = status_for(s, link);
  told.expired = s.expired_use || used_expired(s, link.order, link.report);
  told.unreleased = unreleased_use(s, link.order, link.report);
  if (link.order.empty() && may_link_unreleased(s, link)) told.unreleased = "It is a return.";
  s.d.tell<lot::schema>(link.batch, told, Lane::hold, link.plant);
}

void end_waiting_of(step& s, const lot::HoldEntryT& entry) {
  if (!goes_downstream(entry) || has_more_to_follow(s, entry)) return;
  process::ExtendT extend;
  extend.batch = s.ctx.id();
  extend.ends = true;
  tell_extend(s, entry, std::move(extend));
}

}  // namespace

void announce_link(step& s, const lot::LinkT& link, std::uint32_t number, bool revived) {
  const bool moved = link.order.empty();
  if (send_holds_at_once(s, link)) {
    send_link(s, link, revived);
    if (moved) end_waiting(s);
    return;
  }
  if (moved) await(s, {std::string(awaited_posting) + link.report});
  s.d.continue_with(task::link, key_of(number_key(number), revived ? "revived" : ""), Lane::hold);
}

void continue_link(step& s, std::string_view cursor) {
  auto [number, revived, hold, origin] = parts_of(cursor);
  const auto row = s.ctx.row<lot::GenealogyDownRowT>("genealogy_down", number).value();
  const auto& link = *row.link;
  if (!row.removed_at.given()) {
    // The cursor's hold may be sent in part; the rows `holds` give the others a stable order.
    const auto* current = hold.empty() ? nullptr : find_hold(s, hold);
    bool fits = !current || send_hold(s, *current, link, origin);
    const auto ids = s.ctx.scan_rows("holds", {}, hold, s.page());
    for (auto at = ids.begin(); fits && at != ids.end(); ++at) {
      hold = at->first;
      origin.clear();
      if (const auto* open = find_hold(s, hold)) fits = send_hold(s, *open, link, origin);
    }
    if (!fits || ids.size() == s.page()) {
      s.d.continue_with(task::link, key_of(number, revived, hold, origin), Lane::hold);
      return;
    }
    send_link(s, link, !revived.empty());
  }
  if (!link.order.empty()) return;
  await(s, {}, std::string(awaited_posting) + link.report);
  end_waiting(s);
}

void end_waiting(step& s, std::string_view cursor) {
  if (!s.next.more_holds) {
    for (const auto& entry : s.next.holds) end_waiting_of(s, entry);
    return;
  }
  const auto page =
      next_rows<lot::HoldRowT>(s.d, s.ctx, task::end_waiting, "holds", {}, cursor, Lane::hold);
  for (const auto& row : page.rows)
    if (const auto* open = find_hold(s, row.first)) end_waiting_of(s, *open);
}

}  // namespace millrace::actors::batches
