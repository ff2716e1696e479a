// Orders that last changed below feature level 4 are not in the index. The first recall at level 4
// after a node's start reads all orders of the plant, and the node remembers those it needs.
#include "nodes/gateway/domain/unreported_outputs.hpp"

#include <algorithm>
#include <utility>

#include "actors/common/percent.hpp"
#include "nodes/gateway/domain/doubted_backflushes.hpp"
#include "nodes/gateway/domain/unbooked_inputs.hpp"

namespace millrace::gateway {
namespace {

class output_search : public std::enable_shared_from_this<output_search> {
 public:
  output_search(read_group& reads, unreported_query query, std::set<std::string>& gaps)
      : reads_(reads), query_(std::move(query)), gaps_(gaps) {
    for (const auto& flow : query_.open_reports)
      if (flow.plant == query_.plant && flow.quantity.is_positive())
        open_reports_[flow.order].try_emplace(flow.report, &flow);  // met at several stages
  }

  void run(std::function<void()> then) {
    auto& g = reads_.shared();
    // Older orders with a backflush are too many to remember, so `everywhere` reads all orders.
    const auto known = doubts_everywhere() ? std::nullopt : g.unindexed_orders.find(query_.plant);
    const bool remember = !known && (!g.in_force || g.in_force(feature::mass_balance));
    reads_.collect_unreadable(unreadable_);
    const auto take = [this](const actor_view& v) { take_order(v); };
    const std::string located(actors::at_named_location);
    if (!known) reads_.list({query_.plant, "order", {}, {}}, take);
    for (const auto& value : {std::string("inputs"), "inputs" + located, "lots" + located})
      if (known && is_wanted(value))
        reads_.list({query_.plant, "order", {{"unreported", value}}, {}}, take);
    for (const auto& id : known.value_or(std::vector<std::string>()))
      reads_.actor({query_.plant, "order", id}, take);
    unbooked_.read();
    reads_.run([self = shared_from_this(), remember, then = std::move(then)] {
      const auto& site = self->query_.plant;
      for (const auto& name : self->unreadable_) self->gaps_.insert(name + " is quarantined");
      if (remember && self->unreadable_.empty() && !self->reads_.is_unavailable(site))
        self->reads_.shared().unindexed_orders.put(site, std::move(self->unindexed_));
      self->read_productions(then);
    });
  }

 private:
  struct candidate {
    order::StateT state;
    std::map<std::string, actors::period> produced;  // by output lot
  };

  [[nodiscard]] bool doubts_everywhere() const { return query_.doubt_backflush == "everywhere"; }
  /// Whether orders with that value of the index can concern this recall.
  [[nodiscard]] bool is_wanted(std::string_view value) const {
    return value.starts_with("inputs") || (!value.empty() && query_.doubt_backflush != "nowhere");
  }

  [[nodiscard]] std::set<std::string> recalled_in(const order::StateT& state) const {
    std::set<std::string> out;
    for (const auto& line : state.components) {
      if (query_.materials.contains(line.material)) out.insert(line.material);
      for (const auto& other : line.alternatives)
        if (query_.materials.contains(other)) out.insert(other);
    }
    return out;
  }

  std::vector<order::InputLotT> unposted_of(const std::string& id, const order::StateT& state) {
    std::vector<order::InputLotT> out;
    for (const auto& [report, flow] : open_reports_[id]) {
      if (flow->exception.empty() && state.movements_open == 0) continue;  // posted meanwhile
      auto& input = out.emplace_back();
      input.report = report;
      input.material = flow->material;
      input.quantity = flow->quantity;
      input.unit = flow->unit;
      input.output = flow->output;
    }
    return out;
  }

  void take_order(const actor_view& view) {
    auto state = unpack_table<order::StateT>(view.state);
    const auto lacks = actors::unreported_value(state);
    if (state.unreported.empty() && lacks == "inputs") unindexed_.push_back(view.where.id);
    const auto was_available = [&](const std::string& id) {
      return query_.materials.at(id).from <= view.stamp;
    };
    if (!is_wanted(lacks) && !(doubts_everywhere() && actors::has_chosen_lots(state))) return;
    if (std::ranges::none_of(recalled_in(state), was_available)) return;
    const auto [entry, is_new] = orders_.try_emplace(view.where.id);
    if (!is_new) return;
    auto& kept = entry->second.state = std::move(state);
    if (kept.more_inputs != 0)
      reads_.rows(view.where, "more_inputs", {}, [&kept](const row_view& r) {
        const auto stored = unpack_table<order::InputRowT>(r.row);
        if (stored.input) kept.inputs.push_back(*stored.input);
      });
    if (kept.more_outputs != 0)
      reads_.rows(view.where, "more_outputs", {}, [&kept](const row_view& r) {
        const auto stored = unpack_table<order::OutputRowT>(r.row);
        if (stored.output) kept.outputs.push_back(*stored.output);
      });
  }

  void read_productions(const std::function<void()>& then) {
    for (auto& [id, one] : orders_) {
      const auto before = suspects_.size();
      const auto unposted = unposted_of(id, one.state);
      for (const auto& material_id : recalled_in(one.state))
        for (auto& gap : actors::unreported_inputs(one.state, unposted, material_id,
                                                   query_.tolerance_percent)) {
          if (query_.traced.contains({query_.plant, gap.output})) continue;
          const auto tolerated = actors::percent_of(gap.quantity, query_.tolerance_percent);
          suspects_.push_back({std::move(gap), id, material_id, tolerated});
        }
      const bool doubted = backflushes_.read_order(id, one.state);
      if (suspects_.size() == before && !doubted) continue;
      reads_.rows({query_.plant, "order", id}, "productions", {},
                  [this, &of = one](const row_view& r) { take_production(of, r); });
    }
    reads_.run([self = shared_from_this(), then] {
      self->backflushes_.read_places();
      self->reads_.run([self, then] { self->report(then); });
    });
  }

  void take_production(candidate& of, const row_view& r) const {
    const auto m = unpack_table<order::ProductionRowT>(r.row).movement;
    if (!m || m->status == order::MovementStatus::reversed ||
        m->status == order::MovementStatus::refused)
      return;
    if (query_.at.given() && m->received_at > query_.at) return;
    const auto when = actors::production_period(of.state, *m);
    of.produced.try_emplace(m->batch, when).first->second.extend(when);
  }

  void report(const std::function<void()>& then) {
    backflushes_.add_suspects(suspects_);
    std::erase_if(suspects_, [this](const suspect_output& one) {
      const auto& produced = orders_.at(one.order_id).produced;
      const auto when = produced.find(one.gap.output);
      return when == produced.end() || !when->second.overlaps(query_.materials.at(one.material_id));
    });
    unbooked_.add_suspects(suspects_);
    report_suspect_outputs(reads_, query_.plant, std::move(suspects_), gaps_, then);
  }

  read_group& reads_;
  unreported_query query_;
  std::set<std::string>& gaps_;
  // By order and report.
  std::map<std::string, std::map<std::string, const actors::parked_flow*>> open_reports_;
  std::set<std::string> unreadable_;
  std::vector<std::string> unindexed_;
  std::map<std::string, candidate> orders_;
  std::vector<suspect_output> suspects_;
  doubted_backflushes backflushes_{reads_, query_};
  unbooked_inputs unbooked_{reads_, query_};
};

}  // namespace

void find_unreported_outputs(const std::shared_ptr<read_group>& reads, unreported_query query,
                             std::set<std::string>& gaps, std::function<void()> then) {
  std::make_shared<output_search>(*reads, std::move(query), gaps)->run(std::move(then));
}

}  // namespace millrace::gateway
