// Obstacles come first, then the next regular step.
// A finished order with all its postings booked waits for nothing.
#include "actors/production/order_waits.hpp"

#include "actors/inventory/stock.hpp"

namespace millrace::actors {
namespace {

void add_next_order_step(const millrace::order::StateT& state, std::vector<order_wait>& out) {
  using namespace millrace::order;
  if (state.life >= Life::technically_completed) return;
  if (state.release_waits) {
    if (!state.blockers.empty()) return;
    if (state.life == Life::created) return out.push_back({"The release checks are running."});
    return out.push_back({"The release is not acknowledged yet."});
  }
  if (state.life == Life::created)
    return out.push_back({"The ERP has to release the order.", System::erp});
  if (state.confirmation == Progress::final) return;
  for (const auto& one : state.operations) {
    if (!one.confirmation_required || one.status == OperationStatus::confirmed) continue;
    if (one.status == OperationStatus::waiting)
      return out.push_back(
          {"The ERP has to release operation " + one.operation + '.', System::erp});
    return out.push_back({"The MES has to confirm operation " + one.operation + '.', System::mes});
  }
}

}  // namespace

std::vector<order_wait> waits_of_order(const millrace::order::StateT& state) {
  std::vector<order_wait> out;
  out.reserve(state.holds.size() + state.blockers.size());
  for (const auto& one : state.holds)
    out.push_back(
        {"The order is on hold " + one.hold + ": " + one.reason, hold_authority(one.type)});
  for (const auto& one : state.blockers)
    out.push_back({.what = "Blocked (" + one.check + "): " + one.reason, .check = one.check});
  if (state.change) out.push_back({"The MES has to accept a change.", System::mes});
  if (!state.cancelling.empty())
    out.push_back({"The MES has to accept the cancellation.", System::mes});
  if (state.postings_refused != 0)
    out.push_back(
        {"Postings that the ERP rejected: " + std::to_string(state.postings_refused), System::erp});
  if (state.postings_open != 0)
    out.push_back(
        {"Postings that the ERP has not booked yet: " + std::to_string(state.postings_open),
         System::erp});
  add_next_order_step(state, out);
  return out;
}

std::vector<order_wait> waits_of_output(const std::string& id, const lot::StateT& state) {
  std::vector<order_wait> out;
  for (const auto& one : state.holds)
    if (is_active(one))
      out.push_back(
          {"Lot " + id + " is on hold " + one.hold + ": " + one.reason, hold_authority(one.type)});
  const auto holds = out.size();
  for (const auto& one : state.lots)
    if (one.open)
      out.push_back({"Inspection " + one.inspection + " of lot " + id + " needs a usage decision.",
                     System::qms});
  if (out.size() == holds && stock_of(state, lot::StockType::quality_inspection).is_positive())
    out.push_back({"Lot " + id + " has to be inspected.", System::qms});
  return out;
}

}  // namespace millrace::actors
