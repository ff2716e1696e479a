// What the ERP learns of a lot. Everything is derived from the events of a decision.
#pragma once

#include "actors/inventory/batch_step.hpp"
#include "actors/inventory/records/senders.hpp"
#include "schemas/quality/hold_kind.hpp"

namespace millrace::actors::batches {

/// Sends the postings that the decision's events call for, and opens a booking for each change that
/// the ERP has to follow, also where an order or a shipment posts it. `command` or `response` is
/// the input under decision; both are null for a continuation.
void follow_in_erp(step& s, const lot::CommandUnion* command, const answer* response);
/// The same for the events from that position on.
void follow_in_erp(step& s, const lot::CommandUnion* command, const answer* response,
                   std::size_t first);

/// The booking under which both lots announce a transfer that the sender of this command asks for,
/// or its reversal. Empty if Millrace does not post it.
[[nodiscard]] std::string transfer_booking(const step& s, const std::string& posting, bool back);

/// The stock that the release of this hold frees, for the external systems. Null where they are
/// told the stock of the placing instead: for named units, and below the feature level.
[[nodiscard]] std::unique_ptr<millrace::hold::BlockedT> released_stock(const step& s,
                                                                       const lot::HoldEntryT& hold);

/// Whether the command passes on the corrected location of an order's posting. The ERP books that
/// posting at the new location, so nothing moves there.
[[nodiscard]] inline bool corrects_location(const step& s) {
  return is_sent_by(s.ctx, "production_confirmation");
}

}  // namespace millrace::actors::batches
