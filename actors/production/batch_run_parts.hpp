// Inside of the batch run kind: the decisions by job, and the small questions that several ask. Not
// for others.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "actors/common/print_of.hpp"
#include "actors/production/batch_record.hpp"
#include "actors/production/batch_run.hpp"
#include "cluster/feature_level.hpp"

namespace millrace::actors::run_parts {

namespace br = millrace::batch_run;
using made = decision<br::schema>;

inline constexpr std::size_t parameters_max = 500;
inline constexpr std::size_t milestones_max = 200;
inline constexpr std::size_t lots_max = 500;
inline constexpr std::uint32_t entries_max = 100'000;
/// The limit of a list in the state. `earlier` applies below feature level 3.
[[nodiscard]] inline std::size_t list_limit(const context& ctx, std::size_t earlier) {
  return in_force(ctx, feature::plant_data) ? 10'000 : earlier;
}

[[nodiscard]] std::string by_whom(const context& ctx, const std::string& person = {});
[[nodiscard]] std::unique_ptr<decimal> copy(const std::unique_ptr<decimal>& value);
[[nodiscard]] std::string number_key(std::uint64_t number);
/// What is answered before a report is looked at: known already, or a record that takes nothing;
/// nullopt = go on. `what` is the id space of the report.
[[nodiscard]] std::optional<made> answered(const br::StateT& state, std::string_view what,
                                           const std::string& report, hash128 print, context& ctx);
[[nodiscard]] const br::ParameterStateT* find_parameter(const br::StateT& state,
                                                        std::string_view parameter,
                                                        std::string_view phase);
/// The entry that closing makes; shared, since the delivery carries the hash that it leads to.
[[nodiscard]] record_entry closing_entry(const br::ClosedT& event, timestamp at);
[[nodiscard]] inline std::string material_key(br::Movement movement, std::string_view report) {
  return std::string(br::EnumNameMovement(movement)) + '~' + std::string(report);
}

// batch_run.cpp: life
[[nodiscard]] made create(const br::StateT& state, const br::CreateT& c, context& ctx);
[[nodiscard]] made close(const br::StateT& state, const br::CloseT& c, context& ctx);
[[nodiscard]] made reopen(const br::StateT& state, const br::ReopenT& c, context& ctx);
// batch_run_facts.cpp
[[nodiscard]] made report_state(const br::StateT& state, const br::ReportStateT& c, context& ctx);
[[nodiscard]] made report_phase(const br::StateT& state, const br::ReportPhaseT& c, context& ctx);
[[nodiscard]] made report_parameter(const br::StateT& state, const br::ReportParameterT& c,
                                    context& ctx);
[[nodiscard]] made report_deviation(const br::StateT& state, const br::ReportDeviationT& c,
                                    context& ctx);
[[nodiscard]] made assess_deviation(const br::StateT& state, const br::AssessDeviationT& c,
                                    context& ctx);
[[nodiscard]] made report_milestone(const br::StateT& state, const br::ReportMilestoneT& c,
                                    context& ctx);
[[nodiscard]] made record_window(const br::StateT& state, const br::RecordWindowT& c, context& ctx);
// batch_run_history.cpp
/// Starts the id of a deviation for missing or bad historian data.
inline constexpr std::string_view gap_prefix = "gap~";
/// These follow a report with the time `at`, which `state` does not include yet. They ask for each
/// parameter whose last request does not cover all reported time.
void request_phase_windows(made& d, const br::StateT& state, const br::ReportPhaseT& report,
                           timestamp at, context& ctx);
void request_run_windows(made& d, const br::StateT& state, br::Status status, timestamp at,
                         context& ctx);
/// Lists the record's new entries that have a reported time, so that the next request need not read
/// all parameter values again.
void index_reported_times(const br::StateT& state, evolution& evo);
/// The parameter that waits for this window, or with an empty `report` for any. Null if none does.
[[nodiscard]] const br::ParameterStateT* awaiting_window(const br::StateT& state,
                                                         std::string_view report = {});
/// Nothing if the delivery was no request for a window.
[[nodiscard]] std::optional<made> on_window_delivered(const br::StateT& state, const delivered& in,
                                                      context& ctx);
[[nodiscard]] std::optional<br::DeviationT> gap_deviation(const br::RecordWindowT& window,
                                                          const br::ParameterStateT* parameter,
                                                          bool is_awaited);
// batch_run_materials.cpp
[[nodiscard]] made report_consumption(const br::StateT& state, const br::ReportConsumptionT& c,
                                      context& ctx);
[[nodiscard]] made report_production(const br::StateT& state, const br::ReportProductionT& c,
                                     context& ctx);
[[nodiscard]] made note_material(const br::StateT& state, const br::NoteMaterialT& c, context& ctx);
[[nodiscard]] made on_material_answer(const br::StateT& state, br::Movement movement,
                                      const std::string& report, const answer& a, context& ctx);
/// The releases of what this run has made look again.
void tell_releases(made& d, const br::StateT& state, context& ctx);
/// After a fact that casts doubt on the run's outputs, even on those that are already released.
void warn_releases(made& d, const br::StateT& state, context& ctx);
/// A run can count for lots that it does not name, so it requests its order's output lots. Their
/// releases then look again, or are warned. The tag says which.
inline constexpr std::string_view lots_to_tell = "tell", lots_to_warn = "warn";
void request_lots_of_order(made& d, const br::StateT& state, std::string_view tag);
[[nodiscard]] made on_lots_of_order(const br::StateT& state, const answer& a, context& ctx);

}  // namespace millrace::actors::run_parts
