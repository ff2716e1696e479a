// When, and on which equipment, each output lot of an order was made. A recall reads the order's
// rows for this, and the order reads its own while a standing hold needs it.
#pragma once

#include <functional>
#include <map>

#include "actors/common/scope/verdict.hpp"
#include "schemas/production/order_kind.hpp"

namespace millrace::actors::scopes {

/// An order with all its rows, including those of `inputs` and `outputs`.
struct order_reports {
  std::string id;
  millrace::order::StateT state;
  std::vector<millrace::order::ConfirmationT> confirmations = {};
  std::vector<millrace::order::MovementT> consumptions = {}, productions = {};
};

/// Calls the visitor with each row of one of the order's tables.
using row_source =
    std::function<void(const std::string& table, const std::function<void(bytes_view)>& visit)>;
[[nodiscard]] order_reports reports_of(std::string id, const millrace::order::StateT& state,
                                       const row_source& rows);

/// By lot. Every output lot gets an entry.
using output_work = std::map<std::string, millrace::batch::WorkRowT>;
/// Adds the piece of work that speaks most for each lot being in the scope, unless all are out of
/// it, and the materials that may be in the lot without a link.
void add_work(output_work& to, const scope& asked, const order_reports& order);

/// What a parked report says, completed from its order. `stated` has only its times and equipment.
[[nodiscard]] millrace::batch::WorkT work_of_parked(millrace::batch::WorkT stated,
                                                    const millrace::order::StateT& order,
                                                    timestamp reported_at);
/// The equipment and the work centers that the order names.
[[nodiscard]] std::set<std::string> equipment_of(const order_reports& order);

/// Maintains the index `worked`. Call after the event has changed the state.
void evolve_work(millrace::order::StateT& state, const millrace::order::EventUnion& event,
                 timestamp at);

}  // namespace millrace::actors::scopes
