// Consumption that was reported before the lot existed. Its order links the outputs only after the
// lot has retried the report, and no hold on the lot is contained until those links have arrived.
#include <algorithm>

#include "actors/inventory/batch_step.hpp"
#include "schemas/production/order_kind.hpp"

namespace millrace::actors::batches {

namespace {

constexpr std::int64_t early_use_poll_ms = 250;

template <class Command>
bool awaits_retry(step& s) {
  return std::ranges::any_of(s.ctx.parked<lot::schema, Command>(),
                             [](const auto& fact) { return fact.code == "batch.unknown"; });
}

}  // namespace

void expect_early_uses(step& s) {
  const bool created = s.before.material.empty() && !s.next.material.empty();
  if (!s.any_size || !created) return;
  if (s.ctx.parked_count<lot::schema, lot::ConsumeT>() == 0 &&
      s.ctx.parked_count<lot::schema, lot::LinkOutputT>() == 0)
    return;
  await(s, {std::string(awaited_early_use)});
  s.d.continue_with(task::early_uses, {}, Lane::confirmation);
}

void check_early_uses(step& s) {
  if (awaits_retry<lot::ConsumeT>(s) || awaits_retry<lot::LinkOutputT>(s))
    s.d.timer(task::early_uses, s.ctx.now().plus_ms(early_use_poll_ms));
  else
    end_early_use(s, std::string(awaited_early_use));
}

void note_early_use(step& s, const lot::ConsumeT& c) {
  const auto name = std::string(awaited_early_use) + c.order + '/' + c.report;
  await(s, {name});
  // The order must get this decision's result first.
  s.d.continue_with(task::ask_links, key_of(name, c.order, c.report), Lane::confirmation);
}

void ask_early_links(step& s, const std::string& name, const std::string& order,
                     const std::string& report) {
  millrace::order::MarkParkedT query;
  query.report = report;
  s.d.ask<millrace::order::schema>(order, query, name, Lane::confirmation);
}

void end_early_use(step& s, const std::string& name) {
  await(s, {}, name);
  if (std::ranges::none_of(s.next.awaiting,
                           [](const auto& one) { return one.starts_with(awaited_early_use); }))
    end_waiting(s);
}

}  // namespace millrace::actors::batches
