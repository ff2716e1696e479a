// Work that names no output lot is assigned by quantities. It is in process until the order's
// outputs add up to the operation's yield, and no later lot can contain it.
#include "actors/production/work/output_work.hpp"

#include "actors/common/row_keys.hpp"
#include "actors/common/scope/searches.hpp"
#include "actors/production/unreported_inputs.hpp"

namespace millrace::actors::scopes {
namespace {

namespace po = millrace::order;
using millrace::batch::WorkEvidence;
using work = millrace::batch::WorkT;

bool is_in_force(const po::MovementT& m) {
  return m.status != po::MovementStatus::refused && m.status != po::MovementStatus::reversed;
}

template <class Report>
bool states_time(const Report& m) {
  return m.occurred_at.given() || !m.posting_date.empty();
}

/// The time of a report that states none is between `earliest` and the report.
template <class Report>
work work_of(const Report& report, timestamp earliest, timestamp received_at,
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
          .value_or(span_of(earliest.given() ? std::min(earliest, received_at) : received_at,
                            received_at));
  out.from = when.from;
  out.until = when.until;
  return out;
}

class work_assignment {
 public:
  work_assignment(const scope& asked, const order_reports& order, const machine_reader& machines)
      : asked_(asked), order_(order), machines_(asked, order.state, machines) {
    note_machines();
    find_start();
    for (const auto& one : order.productions)
      if (is_in_force(one) && !one.batch.empty()) outputs_.push_back({&one, time_of(one)});
    std::ranges::stable_sort(outputs_, {}, [](const output& one) { return one.done.until; });
    decimal total;
    for (auto& one : outputs_) {
      one.total = total += one.report->planned_quantity;
      auto& lot = lots_[one.report->batch];
      lot.last_output = one.done.until;
      one.lot = &lot;
      if (one.report->use != millrace::batch::MaterialUse::product ||
          one.report->material != order.state.material)
        side_outputs_[one.report->material].push_back(
            static_cast<std::size_t>(&one - outputs_.data()));
    }
    find_unordered_outputs();
  }

  void add_to(output_work& to) {
    if (outputs_.empty()) return;
    assign_confirmations();
    assign_consumptions();
    assign_untimed_starts();
    for (const auto& one : order_.unposted) assign_unposted(one);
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
    std::set<std::string> operations;              // that are confirmed for it
    std::set<std::string> implied;  // operations that get no confirmation of their own
    finding best;
    work witness;

    /// The empty name asks whether it has no confirmation at all.
    [[nodiscard]] bool lacks_confirmation(const std::string& operation) const {
      return operation.empty() ? operations.empty() : !operations.contains(operation);
    }
    [[nodiscard]] bool has_passed(const std::string& operation) const {
      return !lacks_confirmation(operation) || implied.contains(operation);
    }
    void note_confirmation(const po::ConfirmationT& report, const po::StateT& order) {
      operations.insert(report.operation);
      for (const auto& one : report.implied) implied.insert(one.operation);
      for (const auto& one : order.operations)
        if (!one.confirmation_required) implied.insert(one.operation);
    }
  };
  struct output {
    const po::MovementT* report;
    work done;
    decimal total = {};  // of the product, up to and including this output
    output_lot* lot = nullptr;
    std::size_t peers_begin = 0, peers_end = 0;  // those whose order among themselves is not known
  };
  struct confirmed {
    const po::ConfirmationT* report;
    work done;
    decimal total = {};  // that has passed the operation, up to and including this work

    [[nodiscard]] bool has_only_day() const {
      return !done.exact && (states_time(*report) || report->finished.given());
    }
  };

  template <class Report>
  [[nodiscard]] work time_of(const Report& report) const {
    return work_of(report, start_, report.received_at, asked_.zone);
  }

  void find_start() {
    start_ = order_.state.released_at;
    const auto note = [this](const auto& report) {
      const auto from = time_of(report).from;
      start_ = start_.given() ? std::min(start_, from) : from;
    };
    for (const auto& one : order_.productions)
      if (is_in_force(one) && !one.batch.empty()) note(one);
    std::ranges::for_each(order_.confirmations, note);
    std::ranges::for_each(order_.consumptions, note);
  }

  [[nodiscard]] std::string work_center_of(const std::string& operation) const {
    return scopes::work_center_of(order_.state, operation);
  }

  void note_machines() {
    for (const auto& one : order_.confirmations)
      machines_.note_report(one.equipment, work_center_of(one.operation));
    for (const auto& one : order_.consumptions)
      machines_.note_report(one.equipment, work_center_of(one.operation));
    for (const auto& one : order_.productions)
      machines_.note_report(one.equipment, work_center_of(operation_of_output(order_.state, one)));
  }

  /// An output with only a day sorts last in that day, but may have come before any other of it.
  void find_unordered_outputs() {
    for (auto end = outputs_.size(); end != 0;) {
      auto begin = end - 1;
      for (auto n = end; n-- > begin;)
        if (const auto& one = outputs_[n]; !one.done.exact && states_time(*one.report))
          begin = std::min(begin, first_from(one.done.from));
      for (auto n = begin; n < end; ++n) {
        outputs_[n].peers_begin = begin;
        outputs_[n].peers_end = end;
      }
      end = begin;
    }
  }

  /// Work that the order of the outputs assigns to those from `begin` to `end` may belong to their
  /// peers instead.
  template <class Take>
  void share_with_peers(std::size_t begin, std::size_t end, timestamp started, Take take) {
    if (begin >= end) return;
    for (auto n = outputs_[begin].peers_begin; n < outputs_[end - 1].peers_end; ++n)
      if ((n < begin || n >= end) && outputs_[n].done.until >= started) take(*outputs_[n].lot);
  }

  void weigh(output_lot& lot, const work& reported) {
    const auto done = machines_.related(reported);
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
    // Work with only a day sorts last in that day, but may be in process during all of it.
    std::vector<decimal> change(outputs_.size() + 1);
    for (const auto& one : all) {
      if (!one.has_only_day()) continue;
      change[first_from(one.done.from)] += one.report->yield;
      change[first_from(one.done.until)] -= one.report->yield;
    }
    decimal entered, scrapped, unordered;
    auto next = all.begin();
    auto lost = scrap.begin();
    for (const auto& one : outputs_) {
      for (; next != all.end() && next->done.until <= one.done.until; ++next) entered = next->total;
      for (; lost != scrap.end() && lost->first <= one.done.until; ++lost) scrapped += lost->second;
      unordered += change[out.size()];
      out.push_back(one.total + scrapped >= entered + unordered);
    }
    return out;
  }

  void assign_operation(const std::vector<confirmed>& all,
                        const std::multimap<timestamp, decimal>& scrap) {
    const auto is_drained = drained(all, scrap);
    const bool is_all_confirmed = all.back().total >= outputs_.back().total;
    std::map<std::string, timestamp> previous;  // by equipment, since machines work in parallel
    std::map<std::string, const confirmed*> last;
    bool is_open = order_.state.life < po::Life::technically_completed;
    for (const auto& one : all) {
      last[one.done.equipment] = &one;
      is_open &= !one.report->final;
    }
    std::array<std::size_t, 2> reworked_from{outputs_.size(), outputs_.size()};
    for (const auto& one : all) {
      const auto& report = *one.report;
      const auto earliest = std::exchange(
          previous.try_emplace(one.done.equipment, start_).first->second, one.done.until);
      const auto take = [&](output_lot& lot, bool is_certain) {
        auto part = one.done;
        part.shared = !is_certain;
        add(lot, part);
        if (!report.started.given()) add_possible_start(lot, part, earliest);
        if (!is_certain) return;
        lot.note_confirmation(report, order_.state);
        lot.equipment[report.operation] = part.equipment;
      };
      const auto take_possibly = [&](output_lot& lot) { take(lot, false); };
      share_with_side_outputs(one, take_possibly);
      if (&one == last[one.done.equipment])
        share_with_surplus(one, all.back().total, is_open, take_possibly);
      // Reworked pieces may be in any later output. Once is enough for work with the same verdict.
      if (report.rework.is_positive()) {
        auto possible = one.done;
        if (!report.started.given()) possible.from = std::min(possible.from, earliest);
        auto& shared_from =
            reworked_from[judge_work(asked_, machines_.related(possible)).is != verdict::out];
        for (const auto next = first_from(one.done.from); shared_from > next;)
          take_possibly(*outputs_[--shared_from].lot);
      }
      if (const auto named = lots_.find(report.output_batch); named != lots_.end()) {
        take(named->second, true);
      } else if (report.output_batch.empty() || order_.state.life != po::Life::released) {
        const auto [begin, end] = assign_by_quantity(one, is_drained, is_all_confirmed, take);
        share_with_peers(begin, end, report.started.given() ? one.done.from : earliest,
                         take_possibly);
      }
    }
  }

  /// The yield says nothing about by-products. Work may be in the next output of each.
  template <class Take>
  void share_with_side_outputs(const confirmed& one, Take take) {
    const auto next = first_from(one.done.from);
    for (const auto& [material_id, positions] : side_outputs_) {
      timestamp collected_at;  // the first output of it after the work has ended
      for (auto side = std::ranges::lower_bound(positions, next); side != positions.end(); ++side) {
        const auto until = outputs_[*side].done.until;
        if (collected_at.given() && until != collected_at) break;
        if (until >= one.done.until) collected_at = until;
        take(*outputs_[*side].lot);
        outputs_[*side].lot->note_confirmation(*one.report, order_.state);
      }
    }
  }

  /// Outputs beyond the operation's whole yield may have the last work of each equipment. While the
  /// operation is open, the work of later ones, or of another work center, may still be confirmed.
  template <class Take>
  void share_with_surplus(const confirmed& last, decimal yield, bool is_open, Take take) {
    for (auto n = first_from(last.done.from); n < outputs_.size(); ++n) {
      const auto& report = *outputs_[n].report;
      if (outputs_[n].total <= yield) continue;
      if (is_open && operation_of_output(order_.state, report) == last.report->operation &&
          machines_.are_two_work_centers(report.equipment, last.done.equipment))
        continue;
      take(*outputs_[n].lot);
      if (is_open) break;
    }
  }

  /// It may belong to the lot that it names, or else to any output that is not earlier.
  void assign_unposted(const po::DiscardedWorkRowT& row) {
    const auto& report = *row.work;
    const auto is_posted = [&](const output& one) {
      return one.report->report == report.confirmation;
    };
    if (row.is_output ? std::ranges::any_of(outputs_, is_posted)
                      : std::ranges::count(order_.confirmations, report.confirmation,
                                           &po::ConfirmationT::confirmation) != 0)
      return;
    auto done = time_of(report);
    done.shared = true;
    machines_.note_report(report.equipment, work_center_of(report.operation));
    if (done.equipment.empty()) done.equipment = work_center_of(report.operation);
    const auto take = [&](output_lot& lot) {
      row.is_output ? weigh(lot, done) : add(lot, done);
      if (!report.started.given() && (row.is_output || done.exact))
        add_possible_start(lot, done, start_);
    };
    if (const auto named = lots_.find(report.output_batch); named != lots_.end())
      return take(named->second);
    if (row.is_output && !report.output_batch.empty()) return;
    for (auto n = std::min(first_from(done.from), outputs_.size() - 1); n < outputs_.size(); ++n)
      take(*outputs_[n].lot);
  }

  /// Returns the range of the outputs that it has called `take` with.
  template <class Take>
  std::pair<std::size_t, std::size_t> assign_by_quantity(const confirmed& one,
                                                         const std::vector<bool>& is_drained,
                                                         bool is_all_confirmed, Take take) {
    const auto& [report, done, yield] = one;
    const auto before = yield - report->yield;
    const auto next = first_from(done.until);
    // Outputs that were reported before their work was confirmed.
    auto first = next;
    while (first != 0 && outputs_[first - 1].total > before) --first;
    if (done.exact) first = std::min(first, first_from(done.from.plus_ms(1)));
    for (auto n = first; n < next; ++n) take(*outputs_[n].lot, true);
    if (one.has_only_day())
      for (const auto of_day = first_from(done.from); first > of_day;)
        take(*outputs_[--first].lot, false);
    const bool has_left =
        next != 0 && report->yield.is_positive() && outputs_[next - 1].total >= yield;
    if (has_left && is_drained[next - 1]) {
      if (is_all_confirmed || next == outputs_.size()) return {first, next};
      take(*outputs_[next].lot, false);  // with a confirmation missing, quantities prove nothing
      return {first, next + 1};
    }
    for (auto n = next; n < outputs_.size(); ++n) {
      const auto earlier = n == 0 ? decimal() : outputs_[n - 1].total;
      // First in, first out is the rule; any other order is possible.
      take(*outputs_[n].lot, outputs_[n].total > before
                                 ? (n == next && !has_left) || earlier < yield
                                 : !report->yield.is_positive());
      const bool has_twin =
          n + 1 < outputs_.size() && outputs_[n + 1].done.until == outputs_[n].done.until;
      if (is_drained[n] && !has_twin) return {first, n + 1};
    }
    return {first, outputs_.size()};
  }

  /// By output: whether, by the plan, issued material was still in process after it.
  [[nodiscard]] std::vector<bool> rests_of(const std::string& material_id) const {
    std::vector<bool> out(outputs_.size());
    decimal planned, issued;
    for (const auto& line : order_.state.components)
      if (line.material == material_id) planned += line.planned;
    if (!planned.is_positive()) return out;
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

  /// The report of a component shows the time only if it states one, because components are often
  /// booked long after their use. If nothing confirms its operation for the lot, it is the only
  /// trace of that work, however vague.
  void add_issue(output_lot& lot, const po::MovementT& report, work done) {
    const bool is_only_trace =
        !report.operation.empty() && lot.lacks_confirmation(report.operation);
    if (done.equipment.empty() && !is_only_trace) done.shows = WorkEvidence::time;
    if (!states_time(report)) done.shows = WorkEvidence::equipment;
    if (states_time(report) || !report.equipment.empty() || is_only_trace) add(lot, done);
  }

  /// A component feeds the outputs until more of it is issued and it is used up. The plan says when
  /// it is used up only where no confirmation does.
  void assign_consumptions() {
    std::map<std::string, std::set<std::size_t>> issues;  // by material: before which outputs
    std::map<std::string, std::size_t> unconfirmed_end;   // by operation
    std::vector<std::pair<const po::MovementT*, work>> all;
    for (const auto& one : order_.consumptions) {
      if (!is_in_force(one) || one.backflush) continue;
      auto done = time_of(one);
      issues[one.material].insert(first_from(done.until));
      if (done.equipment.empty()) done.equipment = work_center_of(one.operation);
      auto& end = unconfirmed_end.try_emplace(one.operation, outputs_.size()).first->second;
      while (end != 0 && outputs_[end - 1].lot->has_passed(one.operation)) --end;
      if (states_time(one) || !one.equipment.empty() || !one.operation.empty())
        all.emplace_back(&one, std::move(done));
    }
    std::map<std::string, std::vector<bool>> left_over;
    for (const auto& [material_id, places] : issues) left_over[material_id] = rests_of(material_id);
    for (auto& [report, done] : all) {
      const auto take = [this, &one = *report, &issued = done](output_lot& lot) {
        add_issue(lot, one, issued);
      };
      const auto take_rest = [&take, &one = *report](output_lot& lot) {
        if (!lot.has_passed(one.operation)) take(lot);
      };
      if (const auto named = lots_.find(report->output_batch); named != lots_.end())
        take(named->second);
      if (!report->output_batch.empty() && !report->unassigned) continue;
      const auto first = first_from(done.until);
      const auto later = issues[report->material].upper_bound(first);
      const auto next_issue = later == issues[report->material].end() ? outputs_.size() : *later;
      auto end = next_issue;
      while (end < unconfirmed_end[report->operation] && left_over[report->material][end - 1])
        ++end;
      for (auto n = first; n < end; ++n) {
        done.shared = outputs_[n].done.until != outputs_[first].done.until;
        n < next_issue ? take(*outputs_[n].lot) : take_rest(*outputs_[n].lot);
      }
      done.shared = true;
      share_with_earlier(*report, done, first);
      share_with_peers(first, next_issue, done.from, take);
      share_with_peers(next_issue, end, done.from, take_rest);
    }
  }

  /// An issue without an exact time sorts at its latest, but may have preceded the outputs before
  /// `next` that lie in its span.
  void share_with_earlier(const po::MovementT& report, const work& issued, std::size_t next) {
    if (issued.exact) return;
    auto& n = shared_until_[{report.operation, report.equipment, issued.from, states_time(report)}];
    for (n = std::max(n, first_from(issued.from)); n < next; ++n)
      if (auto& lot = *outputs_[n].lot;
          states_time(report) || lot.lacks_confirmation(report.operation))
        add_issue(lot, report, issued);
  }

  /// Unless its first operation is confirmed, only its components show when work on a lot began. If
  /// their report has no time, that may have been at any time since the order's start.
  void assign_untimed_starts() {
    const auto& routing = order_.state.operations;
    const auto is_confirmed = [&routing](const output_lot& lot) {
      return routing.empty() ? !lot.equipment.empty()
                             : lot.equipment.contains(routing.front().operation);
    };
    std::map<std::string, work> by_output;  // the empty name stands for all
    for (const auto& one : order_.consumptions)
      if (is_in_force(one) && !one.backflush && !states_time(one))
        by_output.try_emplace(one.unassigned ? std::string() : one.output_batch, time_of(one));
    for (auto& [id, lot] : lots_)
      for (const auto& name : {id, std::string()})
        if (const auto found = by_output.find(name); found != by_output.end() && !is_confirmed(lot))
          add_time_between(lot, found->second.from, lot.last_output, true);
  }

  /// An output without equipment comes off that of its operation, by default the last one.
  void assign_production(const output& one) {
    const auto operation = operation_of_output(order_.state, *one.report);
    auto done = one.done;
    const auto known = one.lot->equipment.find(operation);
    if (done.equipment.empty())
      done.equipment =
          known == one.lot->equipment.end() ? work_center_of(operation) : known->second;
    add(*one.lot, done);
    auto& earlier = output_times_[done.equipment];
    const auto later = earlier.lower_bound(done.from);
    const auto earliest = later == earlier.begin() ? start_ : *std::prev(later);
    earlier.insert(done.until);
    if (known != one.lot->equipment.end() && !one.lot->unconfirmed.contains(operation)) return;
    one.lot->equipment.try_emplace(operation, done.equipment);
    one.lot->unconfirmed.insert(operation);
    add_possible_start(*one.lot, done, earliest);
  }

  void add_unreported_operations(output_lot& lot) {
    for (const auto& one : order_.state.operations) {
      if (one.work_center.empty() || lot.equipment.contains(one.operation)) continue;
      work planned;
      planned.from = std::min({order_.state.released_at, start_, lot.first_certain});
      planned.until = lot.last_output;
      planned.equipment = one.work_center;
      planned.shows = WorkEvidence::equipment;
      add(lot, planned);
    }
  }

  const scope& asked_;
  const order_reports& order_;
  machine_relations machines_;
  std::map<std::string, output_lot> lots_;
  std::map<std::string, std::set<timestamp>> output_times_;  // by equipment, as far as assigned
  timestamp start_;              // the release, or the first report if that is dated earlier
  std::vector<output> outputs_;  // by time
  std::map<std::string, std::vector<std::size_t>> side_outputs_;  // positions, by material
  /// Equal issues give an output the same evidence, so it gets only the first of them.
  std::map<std::tuple<std::string, std::string, timestamp, bool>, std::size_t> shared_until_;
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
  if (state.discarded_work != 0)
    rows("discarded_work",
         [&](bytes_view row) { out.unposted.push_back(unpack_table<po::DiscardedWorkRowT>(row)); });
  if (state.more_inputs != 0)
    rows("more_inputs",
         [&](bytes_view row) { add(out.state.inputs, unpack_table<po::InputRowT>(row).input); });
  if (state.more_outputs != 0)
    rows("more_outputs",
         [&](bytes_view row) { add(out.state.outputs, unpack_table<po::OutputRowT>(row).output); });
  return out;
}

void add_work(output_work& to, const scope& asked, const order_reports& order,
              const machine_reader& machines) {
  for (const auto& one : order.productions)
    if (is_in_force(one) && !one.batch.empty()) to[one.batch].order = order.id;
  if (asked.asks_work()) work_assignment(asked, order, machines).add_to(to);
  if (!asked.given.contains.empty()) add_unlinked_inputs(to, order);
}

finding judge_parked(const scope& asked, const work& stated, const std::string& posting_date,
                     const po::StateT& order, timestamp reported_at,
                     const machine_reader& machines) {
  po::ConfirmationT report;
  report.started = stated.from;
  report.finished = stated.until;
  report.posting_date = posting_date;
  report.equipment = stated.equipment;
  // Without a release, nothing bounds a report that has no time.
  const auto earliest = order.released_at.given() ? order.released_at : timestamp::from_micros(1);
  machine_relations relations(asked, order, machines);
  for (const auto& one : order.operations) relations.note_report(stated.equipment, one.work_center);
  auto done = work_of(report, earliest, reported_at, asked.zone);
  // Work whose start nobody reported may have been on its equipment since then. A release that was
  // booked after the work bounds nothing.
  if (!asked.given.equipment.empty() && !stated.from.given())
    done.from = done.until < earliest ? timestamp::from_micros(1) : std::min(done.from, earliest);
  return judge_work(asked, relations.related(std::move(done)));
}

std::set<std::string> equipment_of(const order_reports& order) {
  std::set<std::string> out;
  for (const auto& one : order.state.operations) out.insert(one.work_center);
  for (const auto& one : order.confirmations) out.insert(one.equipment);
  for (const auto& one : order.consumptions) out.insert(one.equipment);
  for (const auto& one : order.productions) out.insert(one.equipment);
  return out;
}

void evolve_work(po::StateT& state, const po::EventUnion& event, evolution& evo) {
  const auto at = evo.stamp();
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
  const auto* discarded = event.AsWorkDiscarded();
  if (discarded)
    evo.put_row("discarded_work", number_key(++state.discarded_work), *discarded->record);
  if (!state.dated) return;
  if (discarded) note(*discarded->record->work);
  if (const auto* e = event.AsOperationConfirmed()) note(*e);
  if (const auto* e = event.AsProductionReported()) note(*e->movement);
  if (const auto* e = event.AsConsumptionReported(); e && states_time(*e->movement))
    note(*e->movement);
}

}  // namespace millrace::actors::scopes
