// What a plant's copy of the supplier does for a containment: every batch that was received of the
// lots is asked to hold, procurement and material are blocked in the outer systems, the process
// hears of it, and all of it is undone when the process says so.
#include <algorithm>
#include <set>

#include "actors/common/paging.hpp"
#include "actors/masterdata/scope_search.hpp"
#include "actors/masterdata/supplier_parts.hpp"
#include "cluster/feature_level.hpp"
#include "schemas/inventory/batch_kind.hpp"
#include "schemas/quality/supplier_containment_kind.hpp"
#include "schemas/text.hpp"

namespace millrace::actors::suppliers {

namespace {

namespace lot = millrace::batch;
namespace process = millrace::supplier_containment;

constexpr std::size_t asked_max = 100;            // batches asked by one decision
constexpr std::size_t looked_max = 500;           // receipts looked at by one decision
constexpr std::uint32_t whole_lot = 0xffffffffu;  // begin with a supplier lot's last receipt
constexpr System outer_systems[] = {System::erp, System::mes};

/// Tags of asks: "hold" or "lift", the containment, the batch.
std::string tag_of(std::string_view what, std::string_view containment, std::string_view batch) {
  return std::string(what) + '\x1f' + batch_key(containment, batch);
}

std::string_view home_of(const sp::SupplierLotHoldT* hold) {
  return hold ? std::string_view(hold->home) : enterprise_plant;
}

/// Where a walk over the receipts stands.
struct position {
  std::uint32_t lot = 0;
  std::uint32_t at = whole_lot;
};

/// Calls `see` for the receipts of the containment's lots, newest first, until it says false.
/// Where it stopped; nullopt at the end.
template <class See>
std::optional<position> walk(step& s, const sp::ContainmentT& c, position from, See see) {
  const bool all = c.supplier_lots.empty();
  const auto lots = all ? 1u : static_cast<std::uint32_t>(c.supplier_lots.size());
  for (auto p = from; p.lot < lots; ++p.lot, p.at = whole_lot) {
    if (p.at == whole_lot && all) {
      p.at = s.next.receipts;
    } else if (p.at == whole_lot) {
      const auto row =
          s.ctx.row<sp::SupplierLotRowT>("supplier_lots", lot_key(c.supplier_lots[p.lot]));
      p.at = row ? row->last : 0;
    }
    while (p.at != 0) {
      const auto receipt = s.ctx.row<sp::ReceiptRowT>("receipts", receipt_key(p.at));
      if (receipt && !see(*receipt)) return p;
      p.at = all ? p.at - 1 : receipt ? receipt->previous : 0;
    }
  }
  return std::nullopt;
}

void tell_process(step& s, const std::string& containment) {
  const auto* c = find_containment(s.next, containment);
  const bool undo = c->lifting;
  if (c->scanning || c->told || is_searching_scopes(*c)) return;
  if (undo ? c->lifted < c->lift_asked : c->held + c->failed < c->asked) return;
  process::BatchesReportedT report;
  report.plant = s.ctx.plant();
  report.held = undo ? c->lift_asked : c->held;
  report.failed = undo ? static_cast<std::uint32_t>(c->failures.size()) : c->failed;
  report.failures = c->failures;
  report.undo = undo;
  if (c->search) report.scopes = c->search->scopes;
  report.follow_hold = !undo && c->held != 0 && in_force(s.ctx, feature::plant_data);
  s.d.tell<process::schema>(containment, report, Lane::hold, home_of(c->hold.get()));
  sp::ProcessToldT told;
  told.containment = containment;
  s.emit(std::move(told));
}

/// An undone containment is forgotten as soon as everything has been given back.
void close_when_undone(step& s, const std::string& containment) {
  const auto* c = find_containment(s.next, containment);
  if (!c->lifting || !c->told || !c->failures.empty()) return;
  for (const auto& one : c->systems)
    if (one.status != sp::StepStatus::undone) return;
  sp::ContainmentClosedT event;
  event.containment = containment;
  event.lifted = c->lifted;
  s.emit(std::move(event));
}

void ask_hold(step& s, const sp::ContainmentT& c, const std::string& batch) {
  lot::PlaceHoldT hold;
  hold.hold = c.containment;
  hold.type = c.hold ? c.hold->type : lot::HoldType::supplier;
  hold.reason = c.reason;
  hold.source = "supplier/" + std::string(s.ctx.id());
  hold.person = c.placed_by;
  if (c.hold) hold.location = c.hold->location;
  s.d.ask<lot::schema>(batch, hold, tag_of("hold", c.containment, batch), Lane::hold);
}

void ask_lift(step& s, const sp::ContainmentT& c, const std::string& batch) {
  lot::ReleaseHoldT release;
  release.hold = c.containment;
  release.reason = c.lift_reason;
  release.person = c.lifted_by;
  s.d.ask<lot::schema>(batch, release, tag_of("lift", c.containment, batch), Lane::hold);
}

/// The supplier keeps the receipts of removed imports, but their lots do not.
bool is_withdrawn_receipt(step& s, const sp::ReceiptRowT& receipt) {
  const auto* state = s.ctx.look_up_state<lot::schema>(receipt.batch);
  if (state == nullptr || !state->past || !state->sources.empty() || receipt.receipt.empty())
    return false;
  const auto& past = *state->past;
  const auto imported =
      past.carried + past.consumed + past.shipped + past.scrapped + past.samples + past.returned;
  return state->arrived == imported &&
         (state->supplier != s.ctx.id() || state->supplier_lot != receipt.supplier_lot) &&
         !s.ctx.look_up_row<lot::schema, lot::PastRowT>(receipt.batch, "past", receipt.receipt);
}

/// One stretch of the walk: asks what has to be asked, and itself to go on where it stopped.
void scan(step& s, const std::string& containment, position from, bool await_receipts = false) {
  const sp::ContainmentT c = *find_containment(s.next, containment);
  if (c.hold && c.hold->scopes_only && !c.lifting) return ask_batches(s, containment, {}, true);
  if (c.hold) return c.lifting ? lift_page(s, containment, {}) : start_search(s, c);
  std::vector<std::string> batches;
  std::set<std::string> seen;
  std::size_t looked = 0;
  const auto page = std::min(asked_max, page_size(s.ctx));
  auto stopped = walk(s, c, from, [&](const sp::ReceiptRowT& receipt) {
    if (++looked > looked_max || batches.size() >= page) return false;
    if (!c.lifting && concerns(c, receipt.supplier_lot, receipt.material) &&
        is_withdrawn_receipt(s, receipt))
      return true;
    if (!seen.insert(receipt.batch).second) return true;
    const auto row = s.ctx.row<sp::ContainedBatchRowT>("contained_batches",
                                                       batch_key(containment, receipt.batch));
    const bool wanted = c.lifting ? row.has_value()
                                  : concerns(c, receipt.supplier_lot, receipt.material) &&
                                        (!row || (row->answered && !row->held));
    if (wanted) batches.push_back(receipt.batch);
    return true;
  });
  // An empty last stretch queues behind the receipts that lots have acknowledged already.
  if (!stopped && await_receipts) stopped = position{UINT32_MAX, 0};
  ask_batches(s, containment, std::move(batches), !stopped);
  if (!stopped) return;
  sp::ContinueContainmentT rest;
  rest.containment = containment;
  rest.lot = stopped->lot;
  rest.at = stopped->at;
  rest.lift = c.lifting;
  s.d.tell<sp::schema>(s.ctx.id(), rest, Lane::hold);
}

void tell_system(step& s, const std::string& containment, const sp::SystemStepT& one) {
  process::SystemReportedT report;
  report.plant = s.ctx.plant();
  report.system = one.system;
  report.undo = one.status == sp::StepStatus::undone || one.status == sp::StepStatus::undo_failed;
  report.failed = one.status == sp::StepStatus::failed || one.status == sp::StepStatus::undo_failed;
  report.document = one.document;
  report.reason = one.reason;
  // A step that succeeded has a reason only if its delivery was not sent.
  report.by_platform = one.by_platform || (!report.failed && !one.reason.empty());
  s.d.tell<process::schema>(containment, report, Lane::hold, enterprise_plant);
}

const sp::SystemStepT* find_system(const sp::ContainmentT& c, System system) {
  for (const auto& one : c.systems)
    if (one.system == system) return &one;
  return nullptr;
}

void deliver_block(step& s, const sp::ContainmentT& c, System system) {
  const auto key = "supplier/" + std::string(s.ctx.id());
  const auto tag = "place~" + c.containment;
  if (system == System::erp) {
    sp::BlockProcurementT out;
    out.containment = c.containment;
    out.supplier = s.ctx.id();
    out.erp_id = s.next.erp_id;
    out.supplier_lots = c.supplier_lots;
    out.materials = c.materials;
    out.reason = c.reason;
    s.d.deliver(system, key, out, tag, Lane::hold);
  } else {
    sp::RestrictMaterialT out;
    out.containment = c.containment;
    out.supplier = s.ctx.id();
    out.supplier_lots = c.supplier_lots;
    out.materials = c.materials;
    out.reason = c.reason;
    s.d.deliver(system, key, out, tag, Lane::hold);
  }
}

void deliver_unblock(step& s, const sp::ContainmentT& c, System system) {
  const auto key = "supplier/" + std::string(s.ctx.id());
  const auto tag = "lift~" + c.containment;
  if (system == System::erp) {
    sp::UnblockProcurementT out;
    out.containment = c.containment;
    out.supplier = s.ctx.id();
    out.erp_id = s.next.erp_id;
    out.reason = c.lift_reason;
    s.d.deliver(system, key, out, tag, Lane::hold);
  } else {
    sp::UnrestrictMaterialT out;
    out.containment = c.containment;
    out.supplier = s.ctx.id();
    out.reason = c.lift_reason;
    s.d.deliver(system, key, out, tag, Lane::hold);
  }
}

/// Asks each outer system, and again the ones that have failed.
void ask_systems(step& s, const std::string& containment) {
  if (find_containment(s.next, containment)->hold) return;  // the lots' holds notify them
  for (const auto system : outer_systems) {
    const sp::ContainmentT c = *find_containment(s.next, containment);
    const auto* known = find_system(c, system);
    const auto failed = c.lifting ? sp::StepStatus::undo_failed : sp::StepStatus::failed;
    const auto asked = c.lifting ? sp::StepStatus::undo_asked : sp::StepStatus::asked;
    const auto done = c.lifting ? sp::StepStatus::undone : sp::StepStatus::done;
    if (known && known->status == done) {
      tell_system(s, containment, *known);
      continue;
    }
    if (known && known->status == asked && known->status != failed) continue;
    // Who was never asked has nothing to undo.
    const bool bound = s.ctx.bound(system) && !(c.lifting && (!known || known->by_platform));
    sp::SystemAskedT event;
    event.containment = containment;
    event.system = system;
    event.undo = c.lifting;
    event.by_platform = !bound;
    s.emit(std::move(event));
    if (!bound)
      tell_system(s, containment, *find_system(*find_containment(s.next, containment), system));
    else if (c.lifting)
      deliver_unblock(s, c, system);
    else
      deliver_block(s, c, system);
  }
}

/// Earlier versions stored a supplier lot with the blanks around it.
std::vector<std::string> with_padded_spellings(context& ctx, std::vector<std::string> names) {
  if (names.empty()) return names;
  const std::set<std::string, std::less<>> wanted(names.begin(), names.end());
  auto stems = wanted;
  stems.emplace();
  for (const auto& stem : stems)
    for (const char blank : std::string_view(" \t\r\n\xc2\xe2\xe3\xef"))  // first bytes in UTF-8
      for (const auto& row : ctx.scan_rows("supplier_lots", lot_key(stem + blank), {}, SIZE_MAX))
        if (const auto name = row.first.substr(1);
            wanted.contains(trim_blanks(name)) && !wanted.contains(name))
          names.push_back(name);
  return names;
}

/// The id is in use here for a process of another plant.
bool is_taken(const step& s, const std::string& containment) {
  const auto* open = find_containment(s.next, containment);
  return open && open->hold && open->hold->home != s.ctx.from().from_plant;
}

}  // namespace

void ask_batches(step& s, const std::string& containment, std::vector<std::string> batches,
                 bool ends) {
  const sp::ContainmentT c = *find_containment(s.next, containment);
  for (const auto& batch : batches) c.lifting ? ask_lift(s, c, batch) : ask_hold(s, c, batch);
  sp::BatchesAskedT event;
  event.containment = containment;
  event.lift = c.lifting;
  event.batches = std::move(batches);
  event.ends = ends;
  s.emit(std::move(event));
  if (ends) tell_process(s, containment);
}

made list_receipts(step& s, const sp::ListReceiptsT& c) {
  sp::ContainmentT wanted;
  wanted.supplier_lots = with_padded_spellings(s.ctx, {c.supplier_lot});
  std::size_t looked = 0;
  const position from{c.lot, c.at == 0 ? whole_lot : c.at};
  const auto stopped = walk(s, wanted, from, [&](const sp::ReceiptRowT& receipt) {
    if (++looked > page_size(s.ctx)) return false;
    sp::CheckLotT check;
    check.batch = receipt.batch;
    check.supplier = s.ctx.id();
    check.supplier_lot = c.supplier_lot;
    s.d.tell<sp::schema>(any_supplier, check, Lane::hold);
    return true;
  });
  auto rest = c;
  rest.lot = stopped.value_or(position()).lot;
  rest.at = stopped.value_or(position()).at;
  s.d.tell<sp::schema>(stopped ? s.ctx.id() : any_supplier, rest, Lane::hold);
  return s.done();
}

made contain(step& s, const sp::ContainT& c) {
  const bool at_master = s.ctx.plant() == enterprise_plant && !c.hold;
  if (is_taken(s, c.containment)) {
    process::BatchesReportedT report;
    report.plant = s.ctx.plant();
    report.failed = 1;
    report.scopes = static_cast<std::uint32_t>(c.scopes.size());
    report.failures = {"the id is in use for another hold on a supplier lot"};
    s.d.tell<process::schema>(c.containment, report, Lane::hold, home_of(c.hold.get()));
    return s.done();
  }
  bool has_failed = false;
  if (const auto* open = find_containment(s.next, c.containment)) {
    if (open->lifting) return s.done();
    has_failed = open->failed != 0;
    sp::FailuresClearedT again;
    again.containment = c.containment;
    // A search that is under way may end first, and has passed the lots that refused.
    if (!open->hold || !open->scanning) s.emit(std::move(again));
  } else {
    sp::ContainmentOpenedT event;
    event.containment = std::make_unique<sp::ContainmentT>();
    event.containment->containment = c.containment;
    event.containment->supplier_lots = with_padded_spellings(s.ctx, c.supplier_lots);
    event.containment->materials = c.materials;
    event.containment->reason = c.reason;
    event.containment->severity = c.severity;
    event.containment->placed_by = c.placed_by;
    event.containment->scanning = !at_master;
    if (c.hold) event.containment->hold = std::make_unique<sp::SupplierLotHoldT>(*c.hold);
    s.emit(std::move(event));
  }
  if (at_master) {  // the containment has a new id; plants may have registered meanwhile
    for (const auto& plant : s.next.plants) {
      process::PlantJoinedT joined;
      joined.plant = plant;
      s.d.tell<process::schema>(c.containment, joined, Lane::hold);
    }
    return s.done();
  }
  search_scopes(s, c, has_failed);
  scan(s, c.containment, {}, c.await_receipts);
  ask_systems(s, c.containment);
  return s.done();
}

made lift(step& s, const sp::LiftT& c) {
  const auto* open = find_containment(s.next, c.containment);
  if (open == nullptr || is_taken(s, c.containment)) {  // never placed, or undone already
    process::BatchesReportedT report;
    report.plant = s.ctx.plant();
    report.undo = true;
    if (s.ctx.id() == any_supplier && in_force(s.ctx, feature::supplier_lot_holds)) {
      s.d.tell<process::schema>(c.containment, report, Lane::hold, s.ctx.from().from_plant);
      return s.done();
    }
    s.d.tell<process::schema>(c.containment, report, Lane::hold, enterprise_plant);
    for (const auto system : outer_systems) {
      sp::SystemStepT none;
      none.system = system;
      none.status = sp::StepStatus::undone;
      none.by_platform = true;
      tell_system(s, c.containment, none);
    }
    return s.done();
  }
  sp::LiftBegunT event;
  event.containment = c.containment;
  event.reason = c.reason;
  event.by = c.by;
  s.emit(std::move(event));
  scan(s, c.containment, {});
  ask_systems(s, c.containment);
  close_when_undone(s, c.containment);
  return s.done();
}

made go_on(step& s, const sp::ContinueContainmentT& c) {
  const auto* open = find_containment(s.next, c.containment);
  // A walk of before the lift, or of before a retry that began anew, ends here.
  if (open == nullptr || open->lifting != c.lift || !open->scanning) return s.done();
  scan(s, c.containment, {c.lot, c.at});
  close_when_undone(s, c.containment);
  return s.done();
}

made lift_continued(step& s, const continuation& c) {
  const std::string containment(c.task);
  const auto* open = find_containment(s.next, containment);
  if (open == nullptr || !open->scanning) return s.done();
  lift_page(s, containment, c.cursor);
  close_when_undone(s, containment);
  return s.done();
}

made batch_answered(step& s, const answer& a) {
  const auto first = a.tag.find('\x1f');
  const auto second = first == std::string_view::npos ? first : a.tag.find('\x1f', first + 1);
  if (second == std::string_view::npos) return made::fault("an unexpected response");
  const bool lift = a.tag.substr(0, first) == "lift";
  const std::string containment(a.tag.substr(first + 1, second - first - 1));
  const auto* open = find_containment(s.next, containment);
  if (open == nullptr) return s.done();
  sp::BatchAnsweredT event;
  event.containment = containment;
  event.batch = a.tag.substr(second + 1);
  event.lift = lift;
  // A person chooses the id of a hold on a supplier lot, and may have used it for something else.
  const bool as_good =
      lift ? a.code == "batch.hold_unknown" || (open->hold && a.code == "batch.hold_inherited")
           : a.code == "batch.hold_exists" && (!open->hold || is_held_by(s, *open, event.batch));
  event.held = !lift && (a.granted() || as_good);
  if (!a.granted() && !as_good) event.code = a.code;
  s.emit(std::move(event));
  if (lift != find_containment(s.next, containment)->lifting) return s.done();
  tell_process(s, containment);
  close_when_undone(s, containment);
  return s.done();
}

made system_answered(step& s, const delivered& in) {
  const auto cut = in.tag.find('~');
  if (cut == std::string_view::npos)
    return made::fault("a delivery came back that no supplier has sent");
  const std::string containment(in.tag.substr(cut + 1));
  const auto* open = find_containment(s.next, containment);
  const bool undo = in.tag.substr(0, cut) == "lift";
  if (open == nullptr || open->lifting != undo) return s.done();
  sp::SystemAnsweredT event;
  event.containment = containment;
  event.system = in.system;
  event.undo = undo;
  event.failed = in.end != engine::DeliveryEnd::acknowledged;
  event.document = in.document;
  if (event.failed)
    event.reason = in.detail.empty() ? EnumNameDeliveryEnd(in.end) : std::string(in.detail);
  else if (in.not_sent && in_force(s.ctx, feature::supplier_lot_holds))
    event.reason = "The system was not notified.";
  s.emit(std::move(event));
  tell_system(s, containment, *find_system(*find_containment(s.next, containment), in.system));
  close_when_undone(s, containment);
  return s.done();
}

void contain_receipt(step& s, const sp::LotReceivedT& c) {
  const auto open = s.next.containments;
  for (const auto& one : open) {
    if (one.hold || !concerns(one, c.supplier_lot, c.material)) continue;
    if (s.ctx.has_row("contained_batches", batch_key(one.containment, c.batch))) continue;
    sp::BatchesAskedT event;
    event.containment = one.containment;
    event.batches.push_back(c.batch);
    event.ends = !one.scanning;
    ask_hold(s, one, c.batch);
    s.emit(std::move(event));
  }
}

}  // namespace millrace::actors::suppliers
