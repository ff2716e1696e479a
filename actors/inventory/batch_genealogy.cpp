// Links between lots. The input lot keeps the way to its outputs, so it alone
// can tell them its holds; the output is told the holds before the link, so
// that whoever sees the link sees the holds. Removing ends a link, history
// keeps it.
#include <algorithm>
#include <set>

#include "actors/inventory/facts/facts.hpp"
#include "actors/inventory/facts/stopped_goods.hpp"
#include "actors/inventory/facts/without_lot.hpp"
#include "actors/inventory/made_from.hpp"
#include "actors/inventory/portions/same_goods.hpp"
#include "actors/inventory/records/movement_keys.hpp"
#include "actors/inventory/units.hpp"
#include "cluster/feature_level.hpp"

namespace millrace::actors::batches {

namespace {

/// The stored link, nullopt when there is none.
template <class Row>
std::optional<Row> find_link(step& s, std::string_view direction, std::string_view table,
                             std::string_view end, std::string_view order,
                             std::string_view report) {
  const auto number =
      s.ctx.row<lot::LinkRowT>("link_numbers", key_of(direction, end, order, report));
  return number ? s.ctx.row<Row>(table, number_key(number->number)) : std::nullopt;
}

template <class Command>
lot::LinkT link_of(const Command& c, const std::string& other, const std::string& plant,
                   timestamp now) {
  lot::LinkT link;
  link.batch = other;
  link.material = c.material;
  link.plant = plant;
  link.quantity = c.quantity;
  link.unit = c.unit;
  link.order = c.order;
  link.operation = c.operation;
  link.basis = c.basis;
  link.at = c.at.given() ? c.at : now;
  link.report = c.report;
  link.serials = c.serials;
  link.output_serials = c.output_serials;
  link.person = c.person;
  link.output_movement = c.output_movement;
  return link;
}

void tell_unlink_input(step& s, const lot::LinkT& link, const std::string& reason) {
  lot::UnlinkInputT unlink;
  unlink.input = s.ctx.id();
  unlink.order = link.order;
  unlink.report = link.report;
  unlink.reason = reason;
  s.d.tell<lot::schema>(link.batch, unlink, Lane::hold, link.plant);
}

void end_link_to_output(step& s, const lot::LinkT& link, const std::string& reason,
                        bool revivable) {
  lot::OutputUnlinkedT event;
  event.batch = link.batch;
  event.plant = link.plant;
  event.order = link.order;
  event.report = link.report;
  event.reason = reason;
  event.revivable = revivable;
  s.emit(std::move(event));
  tell_unlink_input(s, link, reason);
}

/// A report with too few serial numbers, or with one that the lot never had, may mean any unit.
bool names_other_units(step& s, const lot::LinkT& link) {
  if (!s.next.places_units || link.serials.empty()) return false;
  return count_of(link.serials) < link.quantity ||
         std::ranges::any_of(link.serials, [&](const auto& unit) {
           const auto row = s.ctx.row<lot::SerialRowT>("serials", unit);
           return row ? row->unreceived : other_lot_of(s, unit).empty();
         });
}

/// Whether the output itself waits for the answer, not somebody who speaks of it.
bool asks_itself(step& s, const lot::LinkT& link) {
  return s.ctx.from().from == "batch/" + link.batch && plant_seen(s.ctx) == link.plant;
}

/// The output was taken back entirely, which ended its links, and is made again: what was used for
/// it is in it again, unless that was taken back as well.
bool still_used(step& s, const lot::LinkT& link) {
  if (link.order.empty()) return false;
  const auto used =
      s.ctx.row<lot::MovementRowT>("movements", movement_key::consumption(link.order, link.report));
  return !used || !used->reversed;
}

/// A link can overtake its consumption, or come without one, and must not free the output before
/// the lot has judged that use.
void judge_unposted_use(step& s, const lot::LinkOutputT& c) {
  if (c.order.empty() || s.ctx.has_row("movements", movement_key::consumption(c.order, c.report)))
    return;
  lot::ConsumeT used;
  used.order = c.order;
  used.report = c.report;
  used.occurred_at = c.at;
  used.serials = c.serials;
  used.location = c.location;
  used.stock = c.stock;
  used.handling_unit = c.handling_unit;
  used.receipt = c.receipt;
  const bool issued_before = c.judge && is_made_from(c.order);
  const auto quantity = in_lot_unit(s, c.quantity, c.unit).value_or(c.quantity);
  if (issued_before && !c.history) static_cast<void>(check_expiry(s, used, quantity));
  judge_release(s, used, issued_before ? decimal() : quantity);
}

/// An order names the lot as its own output to report a use that is parked at the order. It gives
/// no quantity if the lot did not exist then: the lot has to ask for the links.
made judge_parked_use(step& s, const lot::LinkOutputT& c) {
  if (s.ctx.has_row("movements", movement_key::consumption(c.order, c.report))) return s.done();
  lot::ConsumeT used;
  used.order = c.order;
  used.report = c.report;
  used.occurred_at = c.at;
  if (s.any_size && c.quantity.is_zero()) {
    note_early_use(s, used);
    return s.done();
  }
  const auto quantity = in_lot_unit(s, c.quantity, c.unit).value_or(c.quantity);
  static_cast<void>(check_expiry(s, used, quantity));
  if (c.judge) note_use(s, c.order, c.report, c.at, quantity);
  return s.done();
}

}  // namespace

bool has_cleared_hold(const step& s) {
  return std::ranges::any_of(s.next.holds, [&](const auto& hold) {
    const bool is_own = hold.origins.size() == 1 && comes_from(hold, s.ctx.id(), {});
    return hold.cleared_at.given() && !is_own;
  });
}

std::vector<lot::InputT> inputs_to_link(step& s, const std::string& order,
                                        const std::vector<lot::InputT>& inputs) {
  std::vector<lot::InputT> out;
  std::set<std::string> seen;
  const bool was_cleared = has_cleared_hold(s);
  for (const auto& input : inputs) {
    if (!seen.insert(key_of(input.batch, input.report)).second) continue;
    const auto stored =
        find_link<lot::GenealogyUpRowT>(s, "up", "genealogy_up", input.batch, order, input.report);
    const bool linked = stored && !stored->removed_at.given();
    if (input.batch != s.ctx.id() && (!linked || was_cleared)) out.push_back(input);
  }
  return out;
}

bool output_reversed(step& s, std::string_view order) {
  const auto output = s.ctx.row<lot::MovementRowT>("movements", movement_key::output(order));
  return output && output->quantity.is_zero();
}

std::vector<lot::InputT> inputs_to_renew(step& s, const std::string& order, std::uint32_t after,
                                         std::uint32_t last, bool remade) {
  std::vector<lot::InputT> out;
  const bool was_cleared = has_cleared_hold(s);
  for (auto n = after + 1; n <= last; ++n) {
    const auto row = s.ctx.row<lot::GenealogyUpRowT>("genealogy_up", number_key(n));
    if (!row || !(row->removed_at.given() ? remade : was_cleared)) continue;
    const auto& link = *row->link;
    if (link.order != order) continue;
    auto& input = out.emplace_back();
    input.batch = link.batch;
    input.quantity = link.quantity;
    input.unit = link.unit;
    input.operation = link.operation;
    input.report = link.report;
    input.basis = link.basis;
    input.at = link.at;
    input.serials = link.serials;
    input.output_serials = link.output_serials;
    input.person = link.person;
  }
  return out;
}

void link_to_output(step& s, const lot::LinkT& reported) {
  auto link = reported;
  link.other_units = !link.order.empty() && names_other_units(s, link);
  const auto number = s.ctx.row<lot::LinkRowT>(
      "link_numbers", key_of("down", end_name(link.plant, link.batch), link.order, link.report));
  const auto stored =
      number ? s.ctx.row<lot::GenealogyDownRowT>("genealogy_down", number_key(number->number))
             : std::nullopt;
  const bool ended = stored && stored->removed_at.given();
  const bool widens = stored && !ended && !link.order.empty() && link.output_serials.empty() &&
                      !stored->link->output_serials.empty() &&
                      in_force(s.ctx, feature::holds_follow_stock);
  if (widens) end_link_to_output(s, *stored->link, "its output unit is not there", true);
  const bool revived = widens || (ended && stored->revivable);
  if (ended && !revived && !asks_itself(s, link)) return;  // a late word
  if (ended && !still_used(s, link)) return tell_unlink_input(s, link, stored->removed_because);
  const bool linked = stored && !ended && !widens;
  if (linked && s.ctx.reposting() && !s.expired_use) return;  // told when it was parked
  if (!linked) {
    lot::OutputLinkedT event;
    event.link = std::make_unique<lot::LinkT>(link);
    s.emit(std::move(event));
  }
  announce_link(s, link, linked ? number->number : s.next.outputs, revived);
}

made link_output(step& s, const lot::LinkOutputT& c) {
  const auto plant = plant_seen(s.ctx, c.output_plant);
  if (c.quantity.is_positive()) judge_unposted_use(s, c);
  if (c.output == s.ctx.id() && plant.empty()) return judge_parked_use(s, c);
  auto link = link_of(c, c.output, plant, s.ctx.now());
  if (const auto in_unit = in_lot_unit(s, c.quantity, c.unit)) {
    link.quantity = *in_unit;
    link.unit = s.next.unit;
  }
  link.input_movement = number_of_use(s, link);
  link.same_goods = !c.history && has_same_goods(s, link, c.material);
  if (c.judge && !c.history && is_made_from(c.order)) judge_issued_stock(s, link);
  link_to_output(s, link);
  return s.done();
}

made link_input(step& s, const lot::LinkInputT& c) {
  const auto plant = plant_seen(s.ctx, c.input_plant);
  if (c.input == s.ctx.id() && plant.empty()) return s.done();
  const auto stored = find_link<lot::GenealogyUpRowT>(s, "up", "genealogy_up",
                                                      end_name(plant, c.input), c.order, c.report);
  auto link = std::make_unique<lot::LinkT>(link_of(c, c.input, plant, s.ctx.now()));
  link->input_movement = c.input_movement;
  if (c.expired) hold_for_expired_input(s, c, !stored);
  if (!c.unreleased.empty()) hold_for_unreleased_input(s, c);
  if (stored && !c.revived && !awaits(s.next, awaited_name(*link))) return s.done();
  link->same_goods = c.status != nullptr;
  if (c.status && (!stored || stored->removed_at.given())) take_status(s, *c.status, *link);
  lot::InputLinkedT event;
  event.link = std::move(link);
  event.again = stored && !stored->removed_at.given();
  s.emit(std::move(event));
  return s.done();
}

made unlink_output(step& s, const lot::UnlinkOutputT& c) {
  const auto plant = plant_seen(s.ctx);
  const auto stored = find_link<lot::GenealogyDownRowT>(
      s, "down", "genealogy_down", end_name(plant, c.output), c.order, c.report);
  if (!stored || stored->removed_at.given()) return s.done();
  lot::OutputUnlinkedT event;
  event.batch = c.output;
  event.plant = plant;
  event.order = c.order;
  event.report = c.report;
  event.reason = c.reason;
  s.emit(std::move(event));
  return s.done();
}

made unlink_input(step& s, const lot::UnlinkInputT& c) {
  const auto plant = plant_seen(s.ctx);
  const auto stored = find_link<lot::GenealogyUpRowT>(s, "up", "genealogy_up",
                                                      end_name(plant, c.input), c.order, c.report);
  const auto name = awaited_name(plant, c.input);
  const bool awaited = awaits(s.next, name) || awaits(s.next, name + '#' + c.report);
  if (!awaited && (!stored || stored->removed_at.given())) return s.done();
  lot::InputUnlinkedT event;
  event.batch = c.input;
  event.plant = plant;
  event.order = c.order;
  event.report = c.report;
  event.reason = c.reason;
  s.emit(std::move(event));
  if (stored && stored->link->same_goods) drop_status(s, *stored->link);
  return s.done();
}

std::optional<lot::MovementRowT> movement_of(step& s, const lot::LinkT& link) {
  if (!link.order.empty()) return std::nullopt;
  return s.ctx.row<lot::MovementRowT>("movements", movement_key::posting(link.report));
}

static std::uint32_t unindexed_links(const step& s) {
  return s.before.indexed ? s.before.unindexed_outputs : s.before.outputs;
}

std::uint32_t newest_link(step& s, std::string_view order, std::string_view report) {
  const auto newest = s.ctx.row<lot::LinkRowT>("link_numbers", key_of("report", order, report));
  return newest ? newest->number : unindexed_links(s);
}

/// Along the chain of the report's links, then through those without an index.
std::optional<lot::GenealogyDownRowT> next_link(step& s, std::string_view order,
                                                std::string_view report, std::uint32_t& n) {
  auto row = s.ctx.row<lot::GenealogyDownRowT>("genealogy_down", number_key(n));
  const auto unindexed = unindexed_links(s);
  n = n <= unindexed ? n - 1 : std::max(row ? row->previous : 0, unindexed);
  if (!row || row->removed_at.given() || row->link->order != order || row->link->report != report)
    return std::nullopt;
  return row;
}

void unlink_outputs(step& s, std::string_view order, std::string_view report,
                    const std::string& reason, bool revivable, std::uint32_t from) {
  auto n = from != 0 ? from : newest_link(s, order, report);
  for (std::size_t read = 0; n != 0; ++read) {
    // A continuation could end links that a revived report needs.
    if (read == s.page() && !revivable) {
      s.d.continue_with(task::unlink_outputs, key_of(number_key(n), order, report, reason),
                        Lane::hold);
      return;
    }
    const auto row = next_link(s, order, report, n);
    if (row) end_link_to_output(s, *row->link, reason, revivable);
  }
}

void unlink_inputs(step& s, std::string_view order, const std::string& reason,
                   std::uint32_t after) {
  for (auto n = after + 1; n <= s.next.inputs; ++n) {
    if (n - after > s.page()) {
      s.d.continue_with(task::unlink_inputs, key_of(number_key(n - 1), order, {}, reason),
                        Lane::hold);
      return;
    }
    const auto row = s.ctx.row<lot::GenealogyUpRowT>("genealogy_up", number_key(n));
    if (!row || row->removed_at.given() || row->link->order != order) continue;
    lot::InputUnlinkedT event;
    event.batch = row->link->batch;
    event.plant = row->link->plant;
    event.order = row->link->order;
    event.report = row->link->report;
    event.reason = reason;
    s.emit(std::move(event));
    lot::UnlinkOutputT unlink;
    unlink.output = s.ctx.id();
    unlink.order = row->link->order;
    unlink.report = row->link->report;
    unlink.reason = reason;
    s.d.tell<lot::schema>(row->link->batch, unlink, Lane::hold, row->link->plant);
  }
}

}  // namespace millrace::actors::batches
