// When, and on which equipment, each output lot of an order was made. A recall reads the order's
// rows for this, and the order reads its own while a standing hold needs it.
#pragma once

#include <functional>
#include <map>

#include "actors/common/scope/verdict.hpp"
#include "actors/production/work/machines.hpp"
#include "cluster/decision.hpp"

namespace millrace::actors::scopes {

/// An order with all its rows, including those of `inputs` and `outputs`.
struct order_reports {
  std::string id;
  millrace::order::StateT state;
  std::vector<millrace::order::ConfirmationT> confirmations = {};
  std::vector<millrace::order::MovementT> consumptions = {}, productions = {};
  std::vector<millrace::order::DiscardedWorkRowT> unposted = {};  // discarded or parked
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
void add_work(output_work& to, const scope& asked, const order_reports& order,
              const machine_reader& machines);

/// Judges a parked report, completed from its order. `stated` has only its times and equipment.
[[nodiscard]] finding judge_parked(const scope& asked, const millrace::batch::WorkT& stated,
                                   const std::string& posting_date,
                                   const millrace::order::StateT& order, timestamp reported_at,
                                   const machine_reader& machines);
/// The equipment and the work centers that the order names.
[[nodiscard]] std::set<std::string> equipment_of(const order_reports& order);

/// Maintains the index `worked`, and the discarded work. Call after the event has changed the
/// state.
void evolve_work(millrace::order::StateT& state, const millrace::order::EventUnion& event,
                 evolution& evo);

}  // namespace millrace::actors::scopes
