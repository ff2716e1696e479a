// Work that names no output lot is assigned by quantities. It is in process until the order's
// outputs add up to the operation's yield, and no later lot can contain it.
#include "actors/production/work/output_work.hpp"

#include "actors/common/scope/searches.hpp"
#include "actors/production/unreported_inputs.hpp"
#include "cluster/decision.hpp"

namespace millrace::actors::scopes {
namespace {

namespace po = millrace::order;
using millrace::batch::WorkEvidence;
using work = millrace::batch::WorkT;

bool is_in_force(const po::MovementT& m) {
  return m.status != po::MovementStatus::refused && m.status != po::MovementStatus::reversed;
}

bool states_time(const po::MovementT& m) {
  return m.occurred_at.given() || !m.posting_date.empty();
}

/// The time of a report that states none is between the order's release and the report.
template <class Report>
work work_of(const Report& report, timestamp released_at, timestamp received_at,
             std::string_view zone) {
  work out;
  out.from = out.until = report.occurred_at;
  if constexpr (requires { report.started; }) {
    if (report.finished.given()) out.from = out.until = report.finished;
    if (report.started.given()) out.from = report.started;
    if (report.started.given() && !out.until.given()) out.until = received_at;
    if (out.until < out.from) std::swap(out.from, out.until);
  }
  const bool is_instant = out.from.given() && out.from == out.until;
  if (is_instant) out.until = instant_or_day(out.from, zone).until;
  out.exact = out.from.given() && (!is_instant || out.from == out.until);
  out.equipment = report.equipment;
  out.shows = WorkEvidence::both;
  if (out.from.given()) return out;
  const auto when =
      day_of(report.posting_date, zone)
          .value_or(span_of(released_at.given() ? std::min(released_at, received_at) : received_at,
                            received_at));
  out.from = when.from;
  out.until = when.until;
  return out;
}

class work_assignment {
 public:
  work_assignment(const scope& asked, const order_reports& order) : asked_(asked), order_(order) {
    for (const auto& one : order.productions)
      if (is_in_force(one) && !one.batch.empty()) outputs_.push_back({&one, time_of(one)});
    std::ranges::stable_sort(outputs_, {}, [](const output& one) { return one.done.until; });
    decimal total;
    for (auto& one : outputs_) {
      one.total = total += one.report->planned_quantity;
      auto& lot = lots_[one.report->batch];
      lot.last_output = one.done.until;
      one.lot = &lot;
    }
    start_ = order.state.released_at;
    const auto note_start = [this](const work& done) {
      start_ = start_.given() ? std::min(start_, done.from) : done.from;
    };
    for (const auto& one : outputs_) note_start(one.done);
    for (const auto& one : order.confirmations) note_start(time_of(one));
    for (const auto& one : order.consumptions) note_start(time_of(one));
  }

  void add_to(output_work& to) {
    if (outputs_.empty()) return;
    assign_confirmations();
    assign_consumptions();
    for (const auto& one : outputs_) assign_production(one);
    for (auto& [id, lot] : lots_) {
      add_unreported_operations(lot);
      add_time_between(lot, lot.first_certain, lot.last_certain, false);
      add_time_between(lot, lot.first_possible, lot.last_output, true);
      if (lot.best.is != verdict::out) to[id].work.push_back(lot.witness);
    }
  }

 private:
  struct output_lot {
    timestamp first_possible, last_output;
    timestamp first_certain, last_certain;         // it was being made between them
    std::map<std::string, std::string> equipment;  // by operation, as last confirmed
    std::set<std::string> unconfirmed;             // operations that only its outputs name
    finding best;
    work witness;
  };
  struct output {
    const po::MovementT* report;
    work done;
    decimal total = {};  // of the product, up to and including this output
    output_lot* lot = nullptr;
  };
  struct confirmed {
    const po::ConfirmationT* report;
    work done;
    decimal total = {};  // that has passed the operation, up to and including this work
  };

  template <class Report>
  [[nodiscard]] work time_of(const Report& report) const {
    return work_of(report, order_.state.released_at, report.received_at, asked_.zone);
  }

  [[nodiscard]] std::string work_center_of(const std::string& operation) const {
    const auto& all = order_.state.operations;
    const auto found = std::ranges::find(all, operation, &po::OperationT::operation);
    return found == all.end() ? std::string() : found->work_center;
  }

  void weigh(output_lot& lot, const work& done) {
    if (const auto found = judge_work(asked_, done); lot.best < found) {
      lot.best = found;
      lot.witness = done;
    }
  }

  void add(output_lot& lot, work done) {
    // Work ended with the lot's last output, however late it was reported.
    if (!done.exact) {
      done.until = std::min(done.until, lot.last_output);
      done.from = std::min(done.from, done.until);
    }
    weigh(lot, done);
    if (done.shows == WorkEvidence::equipment) return;
    lot.first_possible =
        lot.first_possible.given() ? std::min(lot.first_possible, done.from) : done.from;
    if (done.shared) return;
    const auto first = done.exact ? done.from : done.until;
    lot.first_certain = lot.first_certain.given() ? std::min(lot.first_certain, first) : first;
    lot.last_certain = std::max(lot.last_certain, done.exact ? done.until : done.from);
  }

  /// A lot is being made from its first work to its last output, also while it waits.
  void add_time_between(output_lot& lot, timestamp first, timestamp last, bool is_doubtful) {
    work between;
    between.from = first;
    between.until = last;
    between.exact = true;
    between.shared = is_doubtful;
    if (first < last) weigh(lot, between);
  }

  /// Work whose start nobody reported may have been on its equipment since `earliest`.
  void add_possible_start(output_lot& lot, work done, timestamp earliest) {
    done.from = std::min(done.from, earliest);
    done.exact = false;
    done.shows = WorkEvidence::equipment;
    weigh(lot, done);
  }

  /// The position of the first output at or after that time.
  [[nodiscard]] std::size_t first_from(timestamp at) const {
    const auto found = std::ranges::lower_bound(outputs_, at, {},
                                                [](const output& one) { return one.done.until; });
    return static_cast<std::size_t>(found - outputs_.begin());
  }

  void assign_confirmations() {
    std::map<std::string, std::vector<confirmed>> by_operation;
    for (const auto& one : order_.confirmations) {
      if (one.cancelled) continue;
      auto& added = by_operation[one.operation].emplace_back(confirmed{&one, time_of(one)});
      if (one.equipment.empty()) added.done.equipment = work_center_of(one.operation);
    }
    for (auto& [operation, all] : by_operation) {
      std::ranges::stable_sort(all, {}, [](const confirmed& one) { return one.done.until; });
      add_up(all);
      assign_operation(all, scrap_after(operation));
    }
  }

  /// What was finished before a piece of work started has passed the operation, confirmed or not.
  void add_up(std::vector<confirmed>& all) const {
    decimal total;
    for (auto& one : all) {
      const auto earlier = one.report->started.given() ? first_from(one.done.from) : 0;
      if (earlier != 0) total = std::max(total, outputs_[earlier - 1].total);
      one.total = total += one.report->yield;
    }
  }

  /// When the later operations scrapped how much. These pieces reach no output.
  [[nodiscard]] std::multimap<timestamp, decimal> scrap_after(const std::string& operation) const {
    const auto& all = order_.state.operations;
    const auto place = [&](const std::string& id) {
      return std::ranges::find(all, id, &po::OperationT::operation);
    };
    std::multimap<timestamp, decimal> out;
    for (const auto& one : order_.confirmations)
      if (!one.cancelled && one.scrap.is_positive() && place(one.operation) > place(operation))
        out.emplace(time_of(one).until, one.scrap);
    return out;
  }

  /// By output: whether nothing of the operation's yield was in process after it.
  [[nodiscard]] std::vector<bool> drained(const std::vector<confirmed>& all,
                                          const std::multimap<timestamp, decimal>& scrap) const {
    std::vector<bool> out;
    decimal entered, scrapped;
    auto next = all.begin();
    auto lost = scrap.begin();
    for (const auto& one : outputs_) {
      for (; next != all.end() && next->done.until <= one.done.until; ++next) entered = next->total;
      for (; lost != scrap.end() && lost->first <= one.done.until; ++lost) scrapped += lost->second;
      out.push_back(one.total + scrapped >= entered);
    }
    return out;
  }

  void assign_operation(const std::vector<confirmed>& all,
                        const std::multimap<timestamp, decimal>& scrap) {
    const auto is_drained = drained(all, scrap);
    const bool is_all_confirmed = all.back().total >= outputs_.back().total;
    auto previous = start_;
    for (const auto& one : all) {
      const auto& [report, done, yield] = one;
      const auto before = yield - report->yield;
      const auto earliest = std::exchange(previous, done.until);
      const auto take = [&](output_lot& lot, bool is_certain) {
        auto part = one.done;
        part.shared = !is_certain;
        add(lot, part);
        if (!one.report->started.given()) add_possible_start(lot, part, earliest);
        if (is_certain) lot.equipment[one.report->operation] = part.equipment;
      };
      if (const auto named = lots_.find(report->output_batch); named != lots_.end()) {
        take(named->second, true);
        continue;
      }
      const auto next = first_from(done.until);
      if (!report->output_batch.empty() && order_.state.life == po::Life::released) continue;
      // Outputs that were reported before their work was confirmed.
      auto first = next;
      while (first != 0 && outputs_[first - 1].total > before) --first;
      if (done.exact) first = std::min(first, first_from(done.from.plus_ms(1)));
      for (auto n = first; n < next; ++n) take(*outputs_[n].lot, true);
      if (next != 0 && report->yield.is_positive() && outputs_[next - 1].total >= yield) {
        // With a confirmation missing, the quantities prove nothing.
        if (!is_all_confirmed && next < outputs_.size()) take(*outputs_[next].lot, false);
        continue;
      }
      for (auto n = next; n < outputs_.size(); ++n) {
        const auto earlier = n == 0 ? decimal() : outputs_[n - 1].total;
        // First in, first out is the rule; any other order is possible.
        take(*outputs_[n].lot, outputs_[n].total > before ? n == next || earlier < yield
                                                          : !report->yield.is_positive());
        const bool has_twin =
            n + 1 < outputs_.size() && outputs_[n + 1].done.until == outputs_[n].done.until;
        if (is_drained[n] && !has_twin) break;
      }
    }
  }

  /// By output: whether, by the plan, issued material was still in process after it. Confirmations
  /// show that better, so an order that has any gets none.
  [[nodiscard]] std::vector<bool> rests_of(const std::string& material_id) const {
    std::vector<bool> out(outputs_.size());
    decimal planned, issued;
    for (const auto& line : order_.state.components)
      if (line.material == material_id) planned += line.planned;
    if (!order_.confirmations.empty() || !planned.is_positive()) return out;
    std::vector<decimal> issued_before(outputs_.size() + 1);
    for (const auto& one : order_.consumptions)
      if (is_in_force(one) && one.material == material_id)
        issued_before[first_from(time_of(one).from)] +=
            one.planned_quantity.is_positive() ? one.planned_quantity : one.quantity;
    for (std::size_t n = 0; n < outputs_.size(); ++n) {
      issued += issued_before[n];
      out[n] = decimal::proportion(planned, outputs_[n].total, order_.state.quantity) < issued;
    }
    return out;
  }

  /// A component feeds the outputs until more of it is issued and it is used up. Its report shows
  /// the time only if it states one, because components are often booked long after their use.
  void assign_consumptions() {
    std::map<std::string, std::set<std::size_t>> issues;  // by material: before which outputs
    std::vector<std::pair<const po::MovementT*, work>> all;
    for (const auto& one : order_.consumptions) {
      if (!is_in_force(one) || one.backflush) continue;
      auto done = time_of(one);
      issues[one.material].insert(first_from(done.until));
      if (done.equipment.empty()) done.equipment = work_center_of(one.operation);
      if (done.equipment.empty()) done.shows = WorkEvidence::time;
      if (!states_time(one)) done.shows = WorkEvidence::equipment;
      if (states_time(one) || !one.equipment.empty()) all.emplace_back(&one, std::move(done));
    }
    std::map<std::string, std::vector<bool>> left_over;
    for (const auto& [material_id, places] : issues) left_over[material_id] = rests_of(material_id);
    for (auto& [report, done] : all) {
      if (const auto named = lots_.find(report->output_batch); named != lots_.end())
        add(named->second, done);
      if (!report->output_batch.empty() && !report->unassigned) continue;
      const auto first = first_from(done.until);
      const auto later = issues[report->material].upper_bound(first);
      auto end = later == issues[report->material].end() ? outputs_.size() : *later;
      while (end < outputs_.size() && left_over[report->material][end - 1]) ++end;
      for (auto n = first; n < end; ++n) {
        done.shared = outputs_[n].done.until != outputs_[first].done.until;
        add(*outputs_[n].lot, done);
      }
    }
  }

  /// An output without equipment comes off that of its operation, by default the last one.
  void assign_production(const output& one) {
    const auto& all = order_.state.operations;
    const auto& operation = one.report->operation.empty() && !all.empty() ? all.back().operation
                                                                          : one.report->operation;
    auto done = one.done;
    const auto known = one.lot->equipment.find(operation);
    if (done.equipment.empty())
      done.equipment =
          known == one.lot->equipment.end() ? work_center_of(operation) : known->second;
    add(*one.lot, done);
    if (known != one.lot->equipment.end() && !one.lot->unconfirmed.contains(operation)) return;
    one.lot->equipment.try_emplace(operation, done.equipment);
    one.lot->unconfirmed.insert(operation);
    const auto earlier = first_from(done.from);
    add_possible_start(*one.lot, done, earlier == 0 ? start_ : outputs_[earlier - 1].done.until);
  }

  void add_unreported_operations(output_lot& lot) {
    for (const auto& one : order_.state.operations) {
      if (one.work_center.empty() || lot.equipment.contains(one.operation)) continue;
      work planned;
      planned.from = std::min(order_.state.released_at, lot.first_certain);
      planned.until = lot.last_output;
      planned.equipment = one.work_center;
      planned.shows = WorkEvidence::equipment;
      add(lot, planned);
    }
  }

  const scope& asked_;
  const order_reports& order_;
  std::map<std::string, output_lot> lots_;
  timestamp start_;              // the release, or the first report if that is dated earlier
  std::vector<output> outputs_;  // by time
};

/// Any input counts, because the scope's component may be inside it.
void add_unlinked_inputs(output_work& to, const order_reports& order) {
  std::set<std::pair<std::string, std::string>> lacking;  // lot and material
  for (const auto& line : order.state.components)
    for (const auto& gap : unreported_inputs(order.state, {}, line.material, {}))
      for (const auto& name : gap.materials) lacking.emplace(gap.output, name);
  for (const auto& input : order.state.inputs)
    if (input.parked && !input.removed)
      for (const auto& one : order.state.outputs)
        if (input.output.empty() || input.output == one.batch)
          lacking.emplace(one.batch, input.material);
  for (const auto& [id, name] : lacking)
    if (const auto found = to.find(id);
        found != to.end() && std::ranges::count(found->second.unreported, name) == 0)
      found->second.unreported.push_back(name);
}

}  // namespace

order_reports reports_of(std::string id, const po::StateT& state, const row_source& rows) {
  order_reports out{std::move(id), state};
  const auto add = [](auto& to, auto one) {
    if (one) to.push_back(std::move(*one));
  };
  rows("confirmations",
       [&](bytes_view row) { out.confirmations.push_back(unpack_table<po::ConfirmationT>(row)); });
  rows("consumptions", [&](bytes_view row) {
    add(out.consumptions, unpack_table<po::ConsumptionRowT>(row).movement);
  });
  rows("productions", [&](bytes_view row) {
    add(out.productions, unpack_table<po::ProductionRowT>(row).movement);
  });
  if (state.more_inputs != 0)
    rows("more_inputs",
         [&](bytes_view row) { add(out.state.inputs, unpack_table<po::InputRowT>(row).input); });
  if (state.more_outputs != 0)
    rows("more_outputs",
         [&](bytes_view row) { add(out.state.outputs, unpack_table<po::OutputRowT>(row).output); });
  return out;
}

void add_work(output_work& to, const scope& asked, const order_reports& order) {
  for (const auto& one : order.productions)
    if (is_in_force(one) && !one.batch.empty()) to[one.batch].order = order.id;
  if (asked.asks_work()) work_assignment(asked, order).add_to(to);
  if (!asked.given.contains.empty()) add_unlinked_inputs(to, order);
}

work work_of_parked(work stated, const po::StateT& order, timestamp reported_at) {
  stated.shows = WorkEvidence::both;
  if (!stated.from.given()) stated.from = std::min(order.released_at, reported_at);
  if (!stated.until.given()) stated.until = reported_at;
  return stated;
}

std::set<std::string> equipment_of(const order_reports& order) {
  std::set<std::string> out;
  for (const auto& one : order.state.operations) out.insert(one.work_center);
  for (const auto& one : order.confirmations) out.insert(one.equipment);
  for (const auto& one : order.consumptions) out.insert(one.equipment);
  for (const auto& one : order.productions) out.insert(one.equipment);
  return out;
}

void evolve_work(po::StateT& state, const po::EventUnion& event, timestamp at) {
  const auto note = [&](const auto& report) {
    constexpr std::int64_t day_ms = 86'400'000;
    const auto done = work_of(report, state.released_at, at, "UTC");
    // Evolving must not depend on the time zone database, so a posting date gets a margin.
    const auto margin = done.exact || report.posting_date.empty() ? 0 : day_ms;
    auto when = span_of(done.from.plus_ms(-margin), done.until.plus_ms(margin));
    if (state.released_at.given()) when.from = std::min(when.from, state.released_at);
    if (extend(state.work, when)) state.worked = days_of(*state.work, at);
  };
  if (const auto* created = event.AsOrderCreated()) state.dated = created->dated;
  if (!state.dated) return;
  if (const auto* e = event.AsOperationConfirmed()) note(*e);
  if (const auto* e = event.AsProductionReported()) note(*e->movement);
  if (const auto* e = event.AsConsumptionReported(); e && states_time(*e->movement))
    note(*e->movement);
}

}  // namespace millrace::actors::scopes
