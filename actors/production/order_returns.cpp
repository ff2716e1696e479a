// Partial returns of a consumption. A return is a report of its own, with its own ERP posting; the
// consumption and its genealogy links stay.
#include <algorithm>
#include <utility>

#include "actors/masterdata/material.hpp"
#include "actors/policy/plant_time.hpp"
#include "actors/production/order_parts.hpp"
#include "cluster/feature_level.hpp"
#include "schemas/inventory/batch_kind.hpp"

namespace millrace::actors::order_parts {

namespace {

po::MovementT return_of(const po::ReturnConsumptionT& c, const po::MovementT& issue,
                        timestamp now) {
  po::MovementT m;
  m.kind = po::ReportKind::return_consumption;
  m.report = c.report;
  m.consumption = c.consumption;
  m.operation = issue.operation;
  m.material = issue.material;
  m.batch = issue.batch;
  m.quantity = c.quantity;
  m.unit = c.unit;
  m.location = c.location;
  m.serials = c.serials;
  m.text = c.reason;
  m.occurred_at = c.occurred_at;
  m.posting_date = c.posting_date;
  m.person = c.person;
  m.received_at = now;
  return m;
}

/// A reversed consumption counts too, so that a repeat of its return changes nothing.
bool returns_all(const po::MovementT& m, const po::MovementT& issue, context& ctx) {
  const auto* item = ctx.look_up<material>(m.material);
  const auto quantity = item ? convert(*item, m.quantity, m.unit, item->base_unit) : std::nullopt;
  return in_force(ctx, feature::quality_portions) && issue.posted_quantity.is_positive() &&
         quantity == issue.posted_quantity - issue.returned &&
         (m.serials.empty() || std::ranges::is_permutation(m.serials, serials_in_force(issue)));
}

/// Why the return does not fit its consumption; nullopt if it does.
std::optional<made> misfit(const po::MovementT& m, const po::MovementT& issue, context& ctx) {
  const auto* item = ctx.look_up<material>(m.material);
  const auto& base_unit = item ? item->base_unit : issue.unit;
  // Others may have taken the returned stock meanwhile, so the lot can only post the difference.
  const bool is_short = issue.status == po::MovementStatus::parked && issue.unit == base_unit &&
                        (issue.code == "batch.short_stock" ||
                         (issue.code == "batch.serials_mismatch" && !m.serials.empty()));
  if (issue.status != po::MovementStatus::posted && !is_short)
    return made::park(po::Refusal::report_not_posted,
                      "Report " + issue.report + " is " + po::EnumNameMovementStatus(issue.status) +
                          ". Only a posted consumption can be returned.");
  const auto quantity = m.unit == base_unit ? std::optional(m.quantity)
                        : item              ? convert(*item, m.quantity, m.unit, base_unit)
                                            : std::nullopt;
  if (!quantity)
    return made::refuse(po::Refusal::unit_not_convertible,
                        m.unit + " cannot be converted to " + base_unit + '.');
  const decimal left = is_short ? decimal(issue.quantity) : issue.posted_quantity - issue.returned;
  if (*quantity >= left)
    return made::park(po::Refusal::return_too_large,
                      "Report " + issue.report + " has " + left.to_string() + ' ' + base_unit +
                          " left. Return less, or reverse the report to return all of it.");
  const auto units = serials_in_force(issue);
  const auto was_issued = [&](const auto& one) { return std::ranges::count(units, one) > 0; };
  const auto count = decimal::from_units(static_cast<std::int64_t>(m.serials.size()));
  if (!std::ranges::all_of(m.serials, was_issued) || (!units.empty() && count != *quantity))
    return made::refuse_with("request.invalid",
                             "Name one serial number of report " + issue.report +
                                 " for each unit that is returned, or none if it named none.");
  return std::nullopt;
}

}  // namespace

std::vector<std::string> serials_in_force(const po::MovementT& m) {
  auto out = m.serials;
  for (const auto& one : m.returned_serials) std::erase(out, one);
  return out;
}

made return_consumption(const po::StateT& state, const po::ReturnConsumptionT& c, context& ctx) {
  if (!in_force(ctx, feature::corrections)) return needs_upgrade("returning a part of an issue");
  if (auto fault = posting_date_fault(c.posting_date))
    return made::refuse_with("request.invalid", std::move(*fault));
  const auto issue = movement_of(ctx, po::ReportKind::consumption, c.consumption);
  auto m = return_of(c, issue.value_or(po::MovementT()), ctx.now());
  if (auto answered = repeated(m, ctx)) return std::move(*answered);
  if (auto why = unpostable(state)) return std::move(*why);
  if (!issue)
    return made::park(po::Refusal::report_unknown, "There is no report " + c.consumption + " yet.");
  if (returns_all(m, *issue, ctx)) {
    po::ReverseConsumptionT reversal;
    reversal.report = c.consumption;
    reversal.reason = c.reason;
    reversal.occurred_at = c.occurred_at;
    reversal.location = c.location;
    return reverse_consumption(state, reversal, ctx);
  }
  if (auto why = misfit(m, *issue, ctx)) return std::move(*why);
  millrace::batch::ReverseConsumeT ask;
  ask.order = ctx.id();
  ask.report = c.consumption;
  ask.part = c.report;
  ask.quantity = c.quantity;
  ask.unit = c.unit;
  ask.location = c.location;
  ask.serials = c.serials;
  ask.reason = c.reason;
  made d;
  d.ask<millrace::batch::schema>(m.batch, ask, tag_of(m.kind, m.report), Lane::confirmation);
  po::ReturnReportedT event;
  event.movement = std::make_unique<po::MovementT>(std::move(m));
  d.emit(std::move(event));
  if (!ctx.reposting()) d.wait();
  return d;
}

}  // namespace millrace::actors::order_parts
