// Internal to the shipment kind: its draft, and the functions that its source files share.
#pragma once

#include <string>
#include <string_view>

#include "actors/common/draft.hpp"
#include "actors/common/requests.hpp"
#include "actors/logistics/shipment_state.hpp"
#include "actors/policy/wrong_times.hpp"
#include "schemas/inventory/batch_kind.hpp"

namespace millrace::actors::shipments {

namespace lot = millrace::batch;
using made = decision<goods::schema>;
using step = draft<goods::schema, apply>;
using goods::AllocationStatus;
using goods::DepartureStatus;
using goods::Life;
using goods::Refusal;

/// Names an allocation in requests and rows. The separator is in no id.
[[nodiscard]] inline std::string part_key(std::string_view item, std::string_view batch) {
  return std::string(item) + '\x1f' + std::string(batch);
}

/// Whether the shipment does not exist, or only removed imports had it.
[[nodiscard]] bool is_unused(const step& s);
[[nodiscard]] made record_past(step& s, const goods::RecordPastT& c);

/// True while a pick, ship, addition, departure or reversal waits for its lots.
[[nodiscard]] inline bool is_busy(const goods::StateT& state) {
  return state.operation || state.reversal || state.addition || awaits_departure(state);
}

/// False if the ERP sent the command: a fact is never posted back to its source.
[[nodiscard]] inline bool is_news_to_erp(const context& ctx) {
  return !ctx.from().speaks_for(System::erp);
}

[[nodiscard]] inline made needs_upgrade(const std::string& what) {
  return made::refuse_with("command.unknown",
                           what + " needs feature level 4. Finish the cluster's upgrade first.");
}

[[nodiscard]] inline made needs_handling_units() {
  return made::refuse_with("command.unknown",
                           "Handling units need feature level 5. Finish the upgrade first.");
}

// shipment.cpp: requests
void give_back(step& s, const std::string& item, const std::string& batch);
/// Emits Shipped if everything has left and it has not been emitted since.
void note_shipped(step& s);
/// Settles the pick or ship once its last lot has responded.
void conclude(step& s);

// shipment_departures.cpp: facts
[[nodiscard]] made report_departure(step& s, const goods::ReportDepartureT& report);
/// True if a hold revoked a picked allocation after `occurred_at`, and everything was picked then.
[[nodiscard]] bool left_before_hold(const goods::StateT& state, timestamp occurred_at);
[[nodiscard]] made ship_as_fact(step& s, const goods::ShipT& c);
/// Records a part of the running ship as a fact, because its revocation came too late.
void depart_in_operation(step& s, const std::string& item, const goods::AllocationT& part);
/// What a report without lines means: everything that is or was allocated.
[[nodiscard]] std::vector<goods::DepartedLineT> allocated_lines(const goods::StateT& state,
                                                                timestamp occurred_at,
                                                                const time_bounds& times = {});
/// An allocation as a departure without a report, at the time of the running operation.
[[nodiscard]] goods::DepartureT departure_of(const goods::StateT& state, const std::string& item,
                                             const goods::AllocationT& part);
/// What identifies the departure at its lot, together with the shipment and the item.
[[nodiscard]] std::string report_at_lot(const goods::DepartureT& departure);
[[nodiscard]] made departure_answered(step& s, const requests::request& asked, const answer& a);
/// Responds to the command with the worst result among its departures.
void settle_departures(step& s, hash128 command);

// shipment_additions.cpp
[[nodiscard]] made load(step& s, const goods::LoadT& c);
[[nodiscard]] made unload(step& s, const goods::UnloadT& c);
/// The rejection if a loaded handling unit has stock that is not allocated, such as a held lot.
[[nodiscard]] std::optional<made> why_not_whole(step& s);
[[nodiscard]] made allocate_more(step& s, const std::string& batch, lot::AllocateT ask);
[[nodiscard]] made addition_answered(step& s, const requests::request& asked, const answer& a);
/// A revocation takes all of an item's allocations at that lot, perhaps the one that is being
/// added.
void fail_addition(step& s, const goods::RevokeAllocationT& c, const std::string& code,
                   const std::string& detail);
/// Adds a line for the stock in each of the report's handling units; the response if it is
/// rejected or known, else nullopt.
[[nodiscard]] std::optional<made> list_departed_units(step& s, goods::ReportDepartureT& c);
/// The handling units and places of goods that have left. `part`: the allocation that they use up.
[[nodiscard]] std::vector<lot::AllocationT> departed_pieces(step& s, const goods::DepartureT& gone,
                                                            const goods::AllocationT* part);

// shipment_discards.cpp
/// Stands for the report id of `ship`, which has none.
inline constexpr std::string_view discarded_ship_report = "ship";
/// Logs a parked departure whose lot now rejects it.
void log_discarded_departure(step& s, std::uint32_t number, std::string_view code);
/// Logs a report that was parked at the shipment.
[[nodiscard]] made log_discarded_report(step& s, goods::ReportDepartureT c);
/// Takes back the selected reports that no lot has recorded. False if there are none.
[[nodiscard]] bool reverse_discarded(step& s, const goods::ReverseT& c);

// shipment_reversals.cpp
[[nodiscard]] bool is_selected(const goods::ReverseT& c, const goods::DepartureT& gone);
[[nodiscard]] made reverse(step& s, const goods::ReverseT& c);
[[nodiscard]] made reversal_answered(step& s, const requests::request& asked, const answer& a);

// shipment_postings.cpp
/// Sends the ERP the stock that the lot has issued for `gone`, unless the ERP reported it.
void post_goods_issue(step& s, const goods::DepartureT& gone, const lot::ShippedT& left);
/// The same for stock that a lot has issued after its first response.
[[nodiscard]] made post_later_issue(step& s, const std::string& batch, const lot::ShippedT& left);
void post_reversal(step& s, const goods::DepartureT& gone, const lot::ShipmentReversedT& back,
                   const goods::ReversalT& reversal);

}  // namespace millrace::actors::shipments
