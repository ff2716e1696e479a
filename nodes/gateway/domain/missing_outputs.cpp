// An output that is still being made is no gap, so the order's delivery and plan decide.
#include "nodes/gateway/domain/missing_outputs.hpp"

#include <algorithm>
#include <utility>

#include "actors/inventory/made_from.hpp"

namespace millrace::gateway {
namespace {

using use_reports = std::map<std::string, const actors::parked_flow*>;  // by report

class missing_output_search : public std::enable_shared_from_this<missing_output_search> {
 public:
  missing_output_search(read_group& reads, const missing_output_query& query)
      : reads_(reads), query_(query) {}

  void run(std::set<std::string>& gaps, std::function<void()> then) {
    if (!query_.uses.empty()) find_unmade_units();
    for (const auto* use : query_.uses)
      if (lacks_output(*use))
        pending_[{use->plant, use->order}][material_of(*use)].try_emplace(use->report, use);
    for (const auto& entry : pending_)
      reads_.actor({entry.first.first, "order", entry.first.second},
                   [this](const actor_view& v) { take_order(v); });
    reads_.run([self = shared_from_this(), &gaps, then = std::move(then)] {
      for (const auto& entry : self->reasons_) gaps.insert(entry.second);
      then();
    });
  }

 private:
  void find_unmade_units() {
    for (std::size_t n = 0; n < query_.traced.nodes.size(); ++n) {
      const auto& node = query_.traced.nodes[n];
      const auto& entry = query_.ledger.entries[n];
      if (!node.serial.empty() && entry.lot_lists_units &&
          (!entry.unit_listed || entry.fate == actors::unit_fate::never_entered))
        unmade_units_.insert({node.plant, node.batch, node.serial});
    }
  }

  /// A unit that was scrapped at an operation is never reported either, so scrap explains it.
  [[nodiscard]] bool lacks_output(const actors::parked_flow& use) const {
    if (use.order.empty() || actors::is_made_from(use.order)) return false;
    const auto& of = query_.orders.at({use.plant, use.order});
    if (!of.outputs.contains(use.output)) return !of.outputs.empty();
    return !of.outcome.scrap.is_positive() &&
           std::ranges::any_of(use.output_serials, [&](const std::string& unit) {
             return unmade_units_.contains({use.plant, use.output, unit});
           });
  }

  /// A report may name the component in place of the alternative that the lot is.
  [[nodiscard]] const std::string& material_of(const actors::parked_flow& use) const {
    const auto nodes = query_.index.nodes_of(use.plant, use.input);
    return nodes.empty() ? use.material : query_.traced.nodes[nodes[0]].material;
  }

  void take_order(const actor_view& view) {
    const auto state = unpack_table<order::StateT>(view.state);
    const auto& site = view.where.plant;
    for (const auto& [material_id, uses] : pending_.at({site, view.where.id})) {
      if (!actors::may_have_used(state, inputs_of(uses, material_id), material_id,
                                 query_.tolerances.at(site).input_percent))
        continue;
      const auto why = reason_of(uses, material_id);
      for (const auto& output : query_.orders.at({site, view.where.id}).outputs)
        if (!query_.index.contains({site, output})) doubt({site, output}, material_id, why);
    }
  }

  static std::vector<order::InputLotT> inputs_of(const use_reports& uses,
                                                 const std::string& material_id) {
    std::vector<order::InputLotT> out;
    for (const auto& [report, use] : uses) {
      auto& input = out.emplace_back();
      input.material = material_id;
      input.quantity = use->quantity;
      input.unit = use->unit;
      input.output = use->output;
    }
    return out;
  }

  /// Names the first report's lot and output as the example.
  static std::string reason_of(const use_reports& uses, const std::string& material_id) {
    const auto& first = *uses.begin()->second;
    const auto output =
        first.output_serials.empty() ? "lot " + first.output : "units of lot " + first.output;
    return " may contain recalled " + material_id + ": order " + first.order + " consumed " +
           first.quantity.to_string() + ' ' + first.unit + " of lot " + first.input + " for " +
           output + ", which it has not reported" +
           (uses.size() == 1 ? "" : " (1 of " + std::to_string(uses.size()) + " such reports)") +
           "; report that production, complete the order technically, or sign "
           "explain-difference with material " +
           material_id + " at the lot that may contain it";
  }

  void doubt(const actors::lot_id& output, const std::string& material_id, const std::string& why) {
    const std::pair key{output, material_id};
    if (!reasons_.try_emplace(key, "lot " + output.plant + '/' + output.batch + why).second) return;
    reads_.rows({output.plant, "batch", output.batch}, "explanations", {},
                [this, key](const row_view& r) {
                  if (unpack_table<batch::ExplanationRowT>(r.row).material == key.second)
                    reasons_.erase(key);
                });
  }

  read_group& reads_;
  missing_output_query query_;
  std::set<actors::lot_id> unmade_units_;
  // By plant and order, then by material.
  std::map<actors::recall_orders::key_type, std::map<std::string, use_reports>> pending_;
  std::map<std::pair<actors::lot_id, std::string>, std::string> reasons_;  // by output and material
};

}  // namespace

void find_missing_outputs(const std::shared_ptr<read_group>& reads,
                          const missing_output_query& query, std::set<std::string>& gaps,
                          std::function<void()> then) {
  std::make_shared<missing_output_search>(*reads, query)->run(gaps, std::move(then));
}

}  // namespace millrace::gateway
