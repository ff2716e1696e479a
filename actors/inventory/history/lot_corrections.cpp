// An actor cannot be deleted, so a removed lot returns to the state before its first receipt.
#include "actors/inventory/history/lot_corrections.hpp"

#include <map>
#include <set>

#include "actors/inventory/batch_waves.hpp"
#include "actors/inventory/held/ended_holds.hpp"
#include "actors/inventory/picture/stock_picture.hpp"
#include "actors/inventory/stock_lines.hpp"
#include "schemas/model.hpp"
#include "schemas/plan.hpp"

namespace millrace::actors::batches {
namespace {

/// Includes those that have overflowed into rows.
std::vector<lot::HoldEntryT> holds_of_other_lot(step& s, const std::string& id) {
  const auto* other = s.ctx.look_up_state<lot::schema>(id);
  if (other == nullptr) return {};
  auto out = other->holds;
  for (auto key = other->more_holds ? other->more_holds->first : std::string(); !key.empty();) {
    const auto row = s.ctx.look_up_row<lot::schema, lot::MoreHoldRowT>(id, "more_holds", key);
    if (!row) break;
    out.push_back(*row->entry);
    key = row->next;
  }
  return out;
}

/// Whether the event is one of `drop_passed_stock`.
bool has_passed_stock(const lot::PastT& before, const lot::PastRecordedT& e) {
  return before.stock.empty() && e.past->stock.empty() && e.past->opening.is_zero() &&
         !e.past->has_origin && before.consumed == e.past->consumed &&
         before.shipped == e.past->shipped && std::ranges::any_of(e.taken, [](const auto& line) {
           return line.type != lot::StockType::unrestricted;
         });
}

}  // namespace

std::optional<made> respond_as_unknown(const step& s, const lot::CommandUnion& command) {
  // Links and holds of the removed import may still be on their way.
  if (command.AsUnlinkInput() || command.AsLinkInput() || command.AsInheritHold() ||
      command.AsLiftHold() || command.AsHeedScopes() ||
      (command.AsReleaseHold() && !s.next.holds.empty()) || command.AsContinueHold())
    return std::nullopt;
  const auto& model = *schema_model::built_in()
                           .kind(lot::schema::name)
                           ->command(static_cast<std::uint8_t>(command.type));
  if (model.creates || has_attribute(*model.object, "early")) return std::nullopt;
  auto out = made::refuse_with(model.fact ? "batch.unknown" : "actor.unknown",
                               "There is no batch/" + std::string(s.ctx.id()));
  if (model.fact) out.outcome = engine::Outcome::parked;
  return out;
}

void drop_former_sources(step& s, const lot::RecordPastT& c, lot::PastRecordedT& event) {
  std::set<std::string> former;
  for (const auto& one : c.former_sources) {
    const auto key = key_of(one.supplier_lot, one.supplier);
    if (const auto row = s.ctx.row<lot::SupplierLotRowT>("supplier_lots", key);
        row && row->imported && former.insert(key).second)
      event.former_sources.push_back(one);
  }
  if (former.empty()) return;
  // Two sources of a supplier are enough to tell whether the lot has several.
  std::map<std::string, int> by_supplier;
  for (auto& [key, row] : s.ctx.rows<lot::SupplierLotRowT>("supplier_lots", {}, {}, SIZE_MAX))
    if (!former.contains(key) && ++by_supplier[row.supplier] <= 2)
      event.sources.push_back(std::move(row));
}

void drop_passed_stock(const step& s, const lot::RecordPastT& c, lot::PastRecordedT& event) {
  const decimal left = event.past->carried - std::max<decimal>(c.past->carried, decimal());
  if (!c.stock_passed || c.past->has_origin || !event.taken.empty() || !left.is_positive()) return;
  event.taken = stock_picture(s.next).choose({claim_kind::departure, left});
  event.past->carried -= quantity_in(event.taken);
}

void take_holds_of(step& s, const std::vector<std::string>& others) {
  for (const auto& id : others) {
    if (id == s.ctx.id()) continue;
    for (const auto& held : holds_of_other_lot(s, id)) {
      // An inherited hold comes through the links.
      if (!is_active(held) || !comes_from(held, id, {}) || s.ctx.has_row("holds", held.hold) ||
          find_hold(s, held.hold))
        continue;
      lot::HoldEntryT entry;
      entry.hold = held.hold;
      entry.type = held.type;
      entry.source = "batch/" + id;
      entry.reason = held.reason;
      entry.placed_by = held.placed_by;
      entry.sender = held.sender;
      raise_hold(s, std::move(entry));
    }
  }
}

void correct_holds(step& s, std::uint32_t departure) {
  if (!s.next.holds.empty() || s.next.more_holds ||
      (departure != 0 && may_have_hold_ended_since(s, {})))
    s.d.continue_with(correct_holds_task, key_of(number_key(departure), {}), Lane::hold);
}

void continue_correcting_holds(step& s, std::string_view cursor) {
  const auto parts = parts_of(cursor);
  process::ExtendT extend;
  extend.batch = s.ctx.id();
  if (auto row = s.ctx.row<lot::ShippedRowT>("shipped", parts[0])) {
    row->reversed_at = {};
    if (auto gone = escape_of(s, *row, {})) extend.withdrawn.push_back(std::move(*gone));
  }
  extend.corrected = std::make_unique<process::MemberT>();
  extend.corrected->material = s.next.material;
  extend.corrected->unit = s.next.unit;
  extend.corrected->quantity = stock_total(s.next);
  const auto ids = s.ctx.scan_rows("holds", {}, parts[1], s.page());
  for (std::size_t n = 0; n < ids.size(); ++n) {
    if (const auto* open = find_hold(s, ids[n].first);
        open && open->status != lot::HoldStatus::future)
      tell_extend(s, *open, extend);
    else if (const auto ended = s.ctx.row<lot::HoldRowT>("holds", ids[n].first);
             ended && !extend.withdrawn.empty() && has_ended_since(s, *ended, {}))
      tell_extend(s, *ended->entry, extend);
    if (!s.full() && n + 1 != s.page()) continue;
    s.d.continue_with(correct_holds_task, key_of(parts[0], ids[n].first), Lane::hold);
    return;
  }
}

void evolve_correction(lot::StateT& state, const lot::PastRecordedT& e) {
  // The goods must not be free if the correction is taken back.
  if (state.past && has_passed_stock(*state.past, e)) state.restricted = true;
  state.relabelled = any_hold(state) && (state.relabelled || state.material != e.material);
  if (state.material != e.material) state.serial_managed = e.serial_managed;
  state.material = e.material;
  state.unit = e.unit;
  if (e.alone) state.document = e.document;
  if (e.alone && !e.past->has_movements) {
    state.entries.reset();
    state.entered = state.bought = "";
    state.last_return = {};
  }
  if (!e.removed || !e.past->carries) return;
  state.removed = true;
  state.material = state.unit = "";
  state.quality = {};
  state.received_at = {};
}

}  // namespace millrace::actors::batches
