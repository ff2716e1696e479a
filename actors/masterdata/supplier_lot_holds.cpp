// How a plant finds the lots of a hold on a supplier lot, a material or a location. A receipt may
// name no supplier, so the actor `*` keeps these holds and searches the lots instead of one
// supplier's receipts.
#include <algorithm>

#include "actors/common/paging.hpp"
#include "actors/common/row_keys.hpp"
#include "actors/masterdata/supplier_parts.hpp"
#include "cluster/feature_level.hpp"
#include "cluster/lookups.hpp"
#include "schemas/inventory/batch_kind.hpp"
#include "schemas/platform/plant_kind.hpp"
#include "schemas/quality/supplier_containment_kind.hpp"

namespace millrace::actors::suppliers {

namespace {

namespace lot = millrace::batch;

// The searches, in their order. The index has a lot's first supplier lot, and the lot's rows have
// the later ones. Receipts from below feature level 3 may be known only to their supplier.
constexpr std::string_view first_receipts = "find first";
constexpr std::string_view later_receipts = "find later";
constexpr std::string_view old_receipts = "find old";

void search(step& s, const sp::ContainmentT& c, std::string_view what, std::string_view after) {
  const auto tag = std::string(what) + '\x1f' + c.containment;
  // Both searches are the same for stock. The second finds what was arriving during the first.
  if (c.supplier_lots.empty() && c.hold->material.empty())
    s.d.find_page("batch", {}, tag, after, page_size(s.ctx), Lane::hold);
  else if (c.supplier_lots.empty())
    s.d.find_page("batch", {{"material", c.hold->material}}, tag, after, page_size(s.ctx),
                  Lane::hold);
  else if (what == first_receipts)
    s.d.find_page("batch", {{"supplier_lot", c.supplier_lots.front()}}, tag, after,
                  page_size(s.ctx), Lane::hold);
  else if (what == later_receipts)
    s.d.find_page("batch", {{"sources", "several"}}, tag, after, page_size(s.ctx), Lane::hold);
  else
    s.d.find_page("supplier", {}, tag, after, 1, Lane::hold);
}

bool has_received(step& s, const sp::ContainmentT& c, std::string_view batch) {
  const auto* state = s.ctx.look_up_state<lot::schema>(batch);
  if (state == nullptr) return false;
  if (c.supplier_lots.empty()) return holds_stock(c, *state);
  // If the first receipt named no supplier, the state's supplier is that of a later one.
  const bool delivered_it = state->sources.empty() || state->supplier.empty() ||
                            s.ctx.look_up_row<sp::schema, sp::SupplierLotRowT>(
                                state->supplier, "supplier_lots", lot_key(state->supplier_lot));
  if (holds_receipt(c, delivered_it ? state->supplier : "", state->supplier_lot)) return true;
  auto sources = state->other_suppliers;
  sources.insert(sources.end(), {state->supplier, ""});
  const auto& number = c.supplier_lots.front();
  return std::ranges::any_of(sources, [&](const auto& from) {
    return holds_receipt(c, from, number) && s.ctx.look_up_row<lot::schema, lot::SupplierLotRowT>(
                                                 batch, "supplier_lots", key_of(number, from));
  });
}

/// True if the lot has not been asked yet, or has refused before a retry.
bool is_to_ask(step& s, const sp::ContainmentT& c, std::string_view batch) {
  const auto row =
      s.ctx.row<sp::ContainedBatchRowT>("contained_batches", batch_key(c.containment, batch));
  const auto names_it = [&](const auto& failure) {
    return failure.starts_with("batch/" + std::string(batch) + ": ");
  };
  return !row || (row->answered && !row->held && std::ranges::none_of(c.failures, names_it));
}

const sp::ContainmentT* find_searching(const step& s, std::string_view containment) {
  const auto* open = find_containment(s.next, containment);
  return open && open->scanning && !open->lifting ? open : nullptr;
}

bool is_indexed(step& s) {
  const auto* site = s.ctx.look_up_state<millrace::plant::schema>(s.ctx.plant());
  return site != nullptr && site->indexed;
}

void supplier_found(step& s, const sp::ContainmentT& c, const answer& a) {
  if (a.found.empty()) return ask_batches(s, c.containment, {}, true);
  const auto id = a.found.front();
  if (id == any_supplier || !holds_receipt(c, id, c.supplier_lots.front()))
    return search(s, c, old_receipts, id);
  sp::ListReceiptsT question;
  question.containment = c.containment;
  question.supplier_lot = c.supplier_lots.front();
  s.d.tell<sp::schema>(id, question, Lane::hold);
}

}  // namespace

void start_search(step& s, const sp::ContainmentT& c) { search(s, c, first_receipts, {}); }

made lots_found(step& s, const answer& a) {
  const auto cut = a.tag.find('\x1f');
  const auto what = a.tag.substr(0, cut);
  const auto* open = find_searching(s, a.tag.substr(cut + 1));
  if (open == nullptr) return s.done();
  const auto c = *open;
  if (!a.granted()) {  // an empty result would leave lots free
    millrace::supplier_containment::BatchesReportedT report;
    report.plant = s.ctx.plant();
    report.failed = 1;
    if (c.search) report.scopes = c.search->scopes;
    report.failures = {"the lots could not be searched: " + std::string(a.code)};
    s.d.tell<millrace::supplier_containment::schema>(c.containment, report, Lane::hold,
                                                     c.hold->home);
    return s.done();
  }
  if (what == old_receipts) {
    supplier_found(s, c, a);
    return s.done();
  }
  std::vector<std::string> batches;
  for (const auto id : a.found)
    if (is_to_ask(s, c, id) && has_received(s, c, id)) batches.emplace_back(id);
  const bool more = a.truncated && !a.found.empty();
  const bool ends = !more && what == later_receipts && (c.supplier_lots.empty() || is_indexed(s));
  if (ends || !batches.empty()) ask_batches(s, c.containment, std::move(batches), ends);
  if (more)
    search(s, c, what, a.found.back());
  else if (!ends)
    search(s, c, what == first_receipts ? later_receipts : old_receipts, {});
  return s.done();
}

made receipts_listed(step& s, const sp::ListReceiptsT& c) {
  if (const auto* open = find_searching(s, c.containment))
    search(s, *open, old_receipts, split_local(s.ctx.from().from).second);
  return s.done();
}

made check_lot(step& s, const sp::CheckLotT& c) {
  // A plant that is younger than a hold learns of it by registering.
  if (c.supplier.empty() && !s.next.registered &&
      std::ranges::count(cluster_plants(s.ctx), enterprise_plant) != 0)
    register_once(s);
  const auto open = s.next.containments;
  for (const auto& one : open)
    if ((holds_receipt(one, c.supplier, c.supplier_lot) ||
         ((one.supplier_lots.empty() || one.search) && !one.lifting &&
          std::ranges::count(c.holds, one.containment) != 0)) &&
        is_to_ask(s, one, c.batch))
      ask_batches(s, one.containment, {c.batch}, !one.scanning);
  for (const auto& hold : c.holds) {  // the release may have begun since the lot looked
    if (const auto* one = find_containment(s.next, hold); one && !one->lifting) continue;
    lot::ReleaseHoldT release;
    release.hold = hold;
    release.reason = c.supplier_lot.empty()
                         ? "The hold was released."
                         : "The hold on supplier lot " + c.supplier_lot + " was released.";
    s.d.tell<lot::schema>(c.batch, release, Lane::hold);
  }
  return s.done();
}

void lift_page(step& s, const std::string& containment, std::string_view cursor) {
  const auto prefix = batch_key(containment, {});
  const auto page = next_rows<sp::ContainedBatchRowT>(s.d, s.ctx, containment, "contained_batches",
                                                      prefix, cursor, Lane::hold);
  const auto type = find_containment(s.next, containment)->hold->type;
  std::vector<std::string> batches;
  for (const auto& row : page.rows) {
    auto batch = row.first.substr(prefix.size());
    // A hold of another type under the same id is not this authority's to release.
    const auto hold = s.ctx.look_up_row<lot::schema, lot::HoldRowT>(batch, "holds", containment);
    if (!hold || !hold->entry || hold->entry->type == type) batches.push_back(std::move(batch));
  }
  ask_batches(s, containment, std::move(batches), !page.more);
}

bool is_held_by(step& s, const sp::ContainmentT& c, const std::string& batch) {
  const auto row = s.ctx.look_up_row<lot::schema, lot::HoldRowT>(batch, "holds", c.containment);
  if (!row || !row->entry || row->released_at.given()) return false;
  const auto& entry = *row->entry;
  const bool is_whole = !entry.quantity && entry.serials.empty();
  return entry.type == c.hold->type && entry.status != lot::HoldStatus::future &&
         (is_whole || (c.search && !entry.serials.empty())) &&
         (entry.location.empty() || entry.location == c.hold->location) &&
         !entry.cleared_at.given();
}

void pass_on_receipt(step& s, const sp::LotReceivedT& c) {
  if (c.supplier_lot.empty() || !in_force(s.ctx, feature::supplier_lot_holds)) return;
  const auto* keeper = s.ctx.look_up<supplier>(any_supplier);
  const auto stops = [&](const auto& one) {
    return holds_receipt(one, s.ctx.id(), c.supplier_lot);
  };
  if (keeper == nullptr || std::ranges::none_of(keeper->containments, stops)) return;
  sp::CheckLotT check;
  check.batch = c.batch;
  check.supplier = s.ctx.id();
  check.supplier_lot = c.supplier_lot;
  s.d.tell<sp::schema>(any_supplier, check, Lane::hold);
}

void extend_holds(step& s, const std::string& plant) {
  if (!in_force(s.ctx, feature::supplier_lot_holds)) return;
  const auto* keeper = s.ctx.id() == any_supplier ? &s.next : s.ctx.look_up<supplier>(any_supplier);
  if (keeper == nullptr) return;
  millrace::supplier_containment::PlantJoinedT joined;
  joined.plant = plant;
  for (const auto& one : keeper->containments)
    if (one.hold)
      s.d.tell<millrace::supplier_containment::schema>(one.containment, joined, Lane::hold);
}

}  // namespace millrace::actors::suppliers
