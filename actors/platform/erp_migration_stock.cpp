// The stock of both ERPs, asked of the systems themselves: the reconciliation of each of the two
// plants queries the ERP that is bound there and hands the answer on, part by part. When both are
// complete they are compared line by line.
#include <algorithm>
#include <set>

#include "actors/masterdata/material.hpp"
#include "actors/platform/erp_migration_state.hpp"
#include "schemas/inventory/batch_kind.hpp"
#include "schemas/inventory/stock_reconciliation_kind.hpp"

namespace millrace::actors::migrations {

namespace {

namespace sr = millrace::stock_reconciliation;

/// The reconciliation that asks, in this plant and in the shadow.
constexpr std::string_view collector = "erp-migration";

void end_comparison(step& s, std::string failed = {}) {
  em::ComparisonEndedT event;
  event.run = s.next.comparison->run;
  event.failed = std::move(failed);
  s.emit(std::move(event));
}

void go_on(step& s, em::Side side, std::uint32_t part) {
  em::CompareNextT next;
  next.run = s.next.comparison->run;
  next.side = side;
  next.part = part;
  s.d.tell<em::schema>(s.ctx.id(), next);
}

struct lot_reference {
  using schema = millrace::batch::schema;
};

/// In the material's base unit, so that the two may count in different ones. What an ERP leaves out
/// is known from the lot.
sr::LineT in_base_unit(step& s, sr::LineT line) {
  if (const auto* lot = s.ctx.look_up<lot_reference>(line.batch)) {
    if (line.material.empty()) line.material = lot->material;
    if (line.unit.empty()) line.unit = lot->unit;
  }
  const auto* known = s.ctx.look_up<material>(line.material);
  if (known == nullptr || line.unit == known->base_unit) return line;
  if (const auto quantity = convert(*known, line.quantity, line.unit, known->base_unit)) {
    line.quantity = *quantity;
    line.unit = known->base_unit;
  }
  return line;
}

std::optional<em::DifferenceRowT> difference_of(step& s, const em::StockRowT& row) {
  if (row.difference == 0) return std::nullopt;
  return s.ctx.row<em::DifferenceRowT>("differences", difference_key(row.difference));
}

void settle(step& s, const std::optional<em::DifferenceRowT>& before, std::string reason) {
  if (!before || before->status != em::DifferenceStatus::open) return;
  em::DifferenceExplainedT event;
  event.difference = before->number;
  event.reason = std::move(reason);
  event.by = "comparison";
  s.emit(std::move(event));
}

/// True when both have the same of that line, within the tolerance.
bool compare_line(step& s, const sr::LineT& line, const em::StockRowT& row) {
  const auto run = s.next.comparison->run;
  const auto legacy = row.legacy_run == run ? row.legacy : decimal();
  const auto next = row.next_run == run ? row.next : decimal();
  const auto apart = legacy - next;
  const auto before = difference_of(s, row);
  if (std::max(apart, -apart) <= terms_of(s).stock_tolerance) {
    settle(s, before, "alike in comparison " + std::to_string(run));
    return true;
  }
  const auto words = [&](decimal quantity) {
    return quantity.to_string() + (line.unit.empty() ? "" : ' ' + line.unit);
  };
  if (before && before->legacy == words(legacy) && before->next == words(next)) return false;
  settle(s, before, "other quantities in comparison " + std::to_string(run));
  add_difference(s, em::DifferenceKind::stock,
                 line.batch + (line.location.empty() ? "" : ' ' + line.location) + ' ' +
                     millrace::batch::EnumNameStockType(line.type),
                 words(legacy), words(next), line_key(line));
  return false;
}

constexpr std::uint32_t swept_max = 200;  // differences looked at in one decision

/// Of the open differences from that number on: lines that neither ERP names any more are alike.
/// True when there are more to look at.
bool settle_unnamed(step& s, std::uint32_t from) {
  const auto run = s.next.comparison->run;
  const auto last = std::min(s.next.differences, from + swept_max - 1);
  for (auto number = from; number <= last; ++number) {
    const auto found = s.ctx.row<em::DifferenceRowT>("differences", difference_key(number));
    if (!found || found->line.empty()) continue;
    const auto row = s.ctx.row<em::StockRowT>("stock", found->line);
    if (row && row->legacy_run != run && row->next_run != run)
      settle(s, found, "neither has it in comparison " + std::to_string(run));
  }
  return last < s.next.differences;
}

}  // namespace

made compare_stock(step& s, const em::CompareStockT& c) {
  if (!runs_dual(&s.next)) return wrong_status(s, "compare stock");
  if (s.next.comparison && s.next.comparison->open)
    return made::refuse(em::Refusal::comparing,
                        "Comparison " + std::to_string(s.next.comparison->run) + " is under way.");
  em::ComparisonBegunT event;
  event.run = (s.next.comparison ? s.next.comparison->run : 0) + 1;
  event.material = c.material;
  event.by = who_of(s.ctx);
  sr::CollectT collect;
  collect.run = event.run;
  collect.material = c.material;
  s.emit(std::move(event));
  const auto tag = std::to_string(collect.run);
  s.d.ask<sr::schema>(collector, collect, tag);
  s.d.ask<sr::schema>(collector, collect, tag, Lane::rest, s.next.shadow);
  return s.done();
}

made stock_refused(step& s, const answer& a) {
  const auto* open = s.next.comparison.get();
  if (a.granted() || open == nullptr || !open->open || a.tag != std::to_string(open->run))
    return s.done();
  const std::string plant(a.from_plant.empty() ? s.ctx.plant() : a.from_plant);
  end_comparison(s, plant + ": " + std::string(a.code));
  return s.done();
}

made take_stock(step& s, const em::TakeStockT& c) {
  const auto* open = s.next.comparison.get();
  if (open == nullptr || !open->open || c.run != open->run) return s.done();  // given up meanwhile
  const auto from = s.ctx.from().from_plant;
  const bool own = from.empty() || from == s.ctx.plant();
  if (!c.failed.empty()) {
    end_comparison(s, (own ? std::string(s.ctx.plant()) : s.next.shadow) + ": " + c.failed);
    return s.done();
  }
  em::StockReportedT event;
  event.side = own == (open->leading == em::Side::next) ? em::Side::next : em::Side::legacy;
  event.part = c.part;
  event.last = c.last;
  for (const auto& line : c.lines) event.lines.push_back(in_base_unit(s, line));
  s.emit(std::move(event));
  if (s.next.comparison->legacy_done && s.next.comparison->next_done) go_on(s, em::Side::legacy, 1);
  return s.done();
}

made compare_next(step& s, const em::CompareNextT& c) {
  const auto* open = s.next.comparison.get();
  if (open == nullptr || !open->open || c.run != open->run) return s.done();
  const auto parts = c.side == em::Side::legacy ? open->legacy_parts : open->next_parts;
  if (c.part > parts) {  // all are compared: what is left of earlier ones
    if (settle_unnamed(s, (c.part - parts - 1) * swept_max + 1))
      go_on(s, c.side, c.part + 1);
    else
      end_comparison(s);
    return s.done();
  }
  const auto part = s.ctx.row<em::StockPartRowT>("stock_parts", part_key(c.side, c.part));
  em::StockComparedT event;
  event.side = c.side;
  event.part = c.part;
  std::set<std::string> seen;
  for (const auto& line : part ? part->lines : std::vector<sr::LineT>()) {
    const auto key = line_key(line);
    const auto row = s.ctx.row<em::StockRowT>("stock", key);
    if (!row || !seen.insert(key).second) continue;
    if (c.side == em::Side::next && row->legacy_run == c.run) continue;  // compared from there
    ++event.lines;
    if (compare_line(s, line, *row)) ++event.matching;
  }
  s.emit(std::move(event));
  const bool of_all = s.next.comparison->material.empty();
  if (c.part < parts || (c.side == em::Side::next && of_all && s.next.open != 0))
    go_on(s, c.side, c.part + 1);
  else if (c.side == em::Side::legacy)
    go_on(s, em::Side::next, 1);
  else
    end_comparison(s);
  return s.done();
}

}  // namespace millrace::actors::migrations
