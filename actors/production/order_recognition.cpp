// When what the order has made counts as inventory. The rule in force when it is reported is kept
// with the report; the lot holds it back until the order says that its moment has come.
#include <string>

#include "actors/common/paging.hpp"
#include "actors/policy/rules.hpp"
#include "actors/production/order_parts.hpp"
#include "schemas/inventory/batch_kind.hpp"

namespace millrace::actors::order_parts {

namespace lot = millrace::batch;

lot::Recognition recognition_of(context& ctx) {
  const auto rule = rule_of(ctx, "inventory.recognised_at");
  for (const auto one : lot::EnumValuesRecognition()) {
    if (rule != lot::EnumNameRecognition(one)) continue;
    const bool nobody_posts = one == lot::Recognition::goods_receipt && !ctx.bound(System::erp);
    return nobody_posts ? lot::Recognition::production_report : one;
  }
  return lot::Recognition::production_report;
}

bool is_final(const po::StateT& state) {
  return state.confirmation == po::Progress::final || state.life >= po::Life::technically_completed;
}

void recognise(made& d, const std::string& batch, lot::Recognition until, std::string_view report,
               std::string_view document, const context& ctx) {
  lot::RecogniseT tell;
  tell.order = ctx.id();
  tell.until = until;
  tell.report = report;
  tell.document = document;
  d.tell<lot::schema>(batch, tell, Lane::confirmation);
}

void recognise_outputs(made& d, const po::StateT& state, const context& ctx) {
  bool any = state.more_unrecognised;
  if (any) d.continue_with("recognise", {}, Lane::confirmation);
  for (const auto& output : state.outputs) {
    if (!output.unrecognised) continue;
    any = true;
    recognise(d, output.batch, lot::Recognition::final_confirmation, {}, {}, ctx);
  }
  if (any && ctx.bound(System::erp))
    d.tell<millrace::production_confirmation::schema>(
        ctx.id(), millrace::production_confirmation::SendWaitingT(), Lane::confirmation);
}

made continue_recognition(const continuation& c, context& ctx) {
  made d;
  for (const auto& row :
       next_rows<po::OutputRowT>(d, ctx, c.task, "more_outputs", {}, c.cursor, Lane::confirmation)
           .rows)
    recognise(d, row.second.output->batch, lot::Recognition::final_confirmation, {}, {}, ctx);
  return d;
}

}  // namespace millrace::actors::order_parts
