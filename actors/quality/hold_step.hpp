// Inside of the hold process: one decision in the making, and what its parts share. Not for others.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "actors/quality/hold_rows.hpp"
#include "actors/quality/hold_state.hpp"
#include "cluster/decision.hpp"
#include "cluster/feature_level.hpp"

namespace millrace::actors::holds {

using made = decision<process::schema>;

/// A decision in the making: `next` is the state with what has been emitted so far.
struct step {
  context& ctx;
  const process::StateT& before;
  process::StateT next;
  made d;
  drafted_rows lots;
  const bool was_enforced;
  const bool any_size = in_force(ctx, feature::plant_data);
  std::uint64_t tokens = 0;  // of the report under decision, as far as this process counts them

  step(context& c, const process::StateT& state)
      : ctx(c), before(state), next(state), lots(c), was_enforced(is_enforced(state.status)) {
    take_over(next, lots);
  }
  template <class EventT>
  void emit(EventT event) {
    d.emit(std::move(event));
    apply(next, d.events.back(), ctx.now(), lots);
  }
};

/// The sender's plant; empty when it is this one.
[[nodiscard]] inline std::string sender_plant(const context& ctx) {
  const auto plant = ctx.from().from_plant;
  return plant == ctx.plant() ? std::string() : std::string(plant);
}

/// Tells the plants from which the hold reaches that lot what happens to it here.
template <class Command>
void tell_homes(step& s, const std::string& batch, const Command& command) {
  const auto lot = find_lot(s.lots, {}, batch);
  if (!lot) return;
  for (const auto& home : lot->homes)
    s.d.tell<process::schema>(s.ctx.id(), command, Lane::hold, home);
}

/// Lots as another plant sees them, as this one does.
[[nodiscard]] inline std::vector<process::PlantLotT> seen_here(
    const step& s, std::vector<process::PlantLotT> lots) {
  for (auto& one : lots)
    if (one.plant == s.ctx.plant()) one.plant.clear();
  return lots;
}

/// One lot's report about itself, whether it was placed there or has reached it.
struct report {
  std::string batch, plant, via, home, material, unit, reason, location;
  millrace::batch::HoldType type;
  std::vector<std::string> descendants, serials;
  std::vector<process::PlantLotT> elsewhere;
  std::vector<millrace::batch::StockLineT> stock;
  std::vector<process::EscapeT> escaped;
  const decimal* quantity = nullptr;
  bool first = false, more = false, origin = false;
  bool more_units = false;  // should it have told of itself before: it holds more of it now
  std::string erp_id;
  std::vector<System> not_notified;
};

// ---- hold_systems ----
/// The systems that should follow a hold and are not bound at this plant.
[[nodiscard]] std::vector<System> unbound_systems(const context& ctx);
/// False if the system was asked again after the delivery with that tag prefix.
[[nodiscard]] bool is_latest_request(step& s, const std::string& batch, System system,
                                     std::string_view request);
/// Notes that a system was asked to place or to release, here or in another plant.
void note_asked(step& s, const std::string& plant, const std::string& batch, System system,
                bool release, bool by_platform);
/// A person has declared that the plant no longer has the system.
[[nodiscard]] bool is_abandoned(context& ctx, System system);
/// The system was abandoned before it got the latest request. If it never had the hold, it counts
/// as unbound at this time, so that it is sent the hold when it is bound again.
void note_abandoned(step& s, const std::string& batch, System system);
/// Asks the plant's systems for the lot; those that are bound.
[[nodiscard]] std::vector<System> ask_systems(step& s, const report& r);
/// Asks the plant's systems to undo it for the lot; those that are asked.
[[nodiscard]] std::vector<System> ask_release(step& s, const std::string& batch, bool last,
                                              const process::BlockedT* now);
/// Asks them to undo it for some units; nobody waits for that.
inline constexpr std::string_view part_release = "part";
void ask_part_release(step& s, const process::FreeUnitsT& c);
/// The ERP took the hold before postings that add stock to the lot. Waits for those postings; a
/// delivery with that tag prefix ends then. False if the lot has been released meanwhile.
inline constexpr std::string_view awaited_postings = "await";
[[nodiscard]] bool await_postings(step& s, const std::string& batch);
/// Sends the system what it should have for the lot now: the hold's total, or the release.
void send_wanted(step& s, const std::string& batch, System system);
/// Notes which request to block the lot is a dead letter; none if `request` is empty.
void note_dead_request(step& s, const std::string& batch, System system, std::string_view request);
/// Removes that dead letter, which would keep the release behind it waiting.
void withdraw_request(step& s, const std::string& batch, System system, std::string_view request);
/// Sends the hold to the system again, as the lot has it now.
void place_again(step& s, const std::string& batch, System system = System::erp);
/// Sends every system that has the hold its total in the lot; the ERP after the open postings.
void place_total(step& s, const std::string& batch);
void send_again(step& s, const process::SendAgainT& c);
/// A system's word, here or as another plant's process tells it.
void take_word(step& s, const process::HeedT& c, const std::string& plant);

}  // namespace millrace::actors::holds
