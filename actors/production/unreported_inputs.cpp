// An output lacks a component in two cases: the order as a whole reported too little of it, or all
// reports of it name other outputs.
#include "actors/production/unreported_inputs.hpp"

#include <algorithm>
#include <map>

#include "actors/common/percent.hpp"
#include "actors/policy/rules.hpp"

namespace millrace::actors {
namespace {

using order_state = millrace::order::StateT;
using planned_line = millrace::order::ComponentT;
using input_lots = std::vector<millrace::order::InputLotT>;

/// An order with longer lists stays in the index, so that a report does not cost a pass over them.
constexpr std::size_t compared_lots_max = 200;
constexpr decimal index_tolerance_percent = decimal::from_units(
    std::ranges::find(rule_catalogue, input_tolerance_rule, &rule_entry::name)->least);

bool allows(const planned_line& line, const std::string& material_id) {
  return line.material == material_id || std::ranges::count(line.alternatives, material_id) != 0;
}

bool is_short(decimal reported, decimal needed, decimal tolerance_percent) {
  return reported < needed && needed - reported > percent_of(needed, tolerance_percent);
}

/// The part of `planned` for that much product. All of it if the quantity is not known.
decimal needed_for(const order_state& state, decimal planned, decimal product) {
  if (!product.is_positive()) return planned;
  return decimal::proportion(planned, product, state.quantity).value_or(planned);
}

/// What the order as a whole lacks of a component; zero within the tolerance.
decimal order_shortfall(const order_state& state, const planned_line& line, decimal reported,
                        decimal tolerance_percent) {
  // Co-products and by-products alone do not tell how much was needed.
  if (!state.delivered.is_positive()) return reported.is_positive() ? decimal() : line.planned;
  const auto product = line.fixed ? std::min(state.delivered, state.quantity) : state.delivered;
  const auto needed = needed_for(state, line.planned, product);
  return is_short(reported, needed, tolerance_percent) ? needed - reported : decimal();
}

/// The reports of a component by the output that they name; the empty name stands for all outputs.
/// A report in another unit than the component's is listed without its quantity.
using reports_by_output = std::map<std::string_view, decimal>;

void add_reports(reports_by_output& to, const planned_line& line, const input_lots& inputs) {
  for (const auto& input : inputs)
    if (!input.removed && !input.parked && allows(line, input.material))
      to[input.output] += input.unit == line.unit ? input.quantity : decimal();
}

bool is_left_out(const millrace::order::OutputLotT& output, const planned_line& line,
                 const reports_by_output& reports) {
  return !output.removed && !line.fixed && output.use == millrace::batch::MaterialUse::product &&
         !reports.contains({}) && !reports.contains(output.batch);
}

/// Lines of one material count together, because a report need not name its operation.
std::vector<planned_line> merged_lines(const order_state& state, const std::string& material_id) {
  std::vector<planned_line> out;
  const auto same_as = [&out](const planned_line& line) {
    return std::ranges::find_if(out, [&](const planned_line& one) {
      return one.material == line.material && one.unit == line.unit;
    });
  };
  for (const auto& line : state.components) {
    if (!line.planned.is_positive() || !allows(line, material_id) || same_as(line) != out.end())
      continue;
    out.push_back(line);
    out.back().planned = out.back().consumed = {};
  }
  for (const auto& line : state.components) {
    const auto sum = same_as(line);
    if (sum == out.end()) continue;
    sum->planned += line.planned;
    sum->consumed += line.consumed;
    for (const auto& other : line.alternatives)
      if (!allows(*sum, other)) sum->alternatives.push_back(other);
  }
  return out;
}

bool has_outputs(const order_state& state) {
  return state.more_outputs != 0 ||
         !std::ranges::all_of(state.outputs, &millrace::order::OutputLotT::removed);
}

}  // namespace

bool has_chosen_lots(const order_state& state) {
  return has_outputs(state) && std::ranges::any_of(state.components, [](const planned_line& line) {
           return line.issue == millrace::material::Issue::backflush_platform && line.batch.empty();
         });
}

std::string unreported_value(const order_state& state, bool names_location) {
  const bool located = names_location || state.unreported.ends_with(at_named_location);
  if (!located) return may_lack_inputs(state) ? "inputs" : "";
  return (may_lack_inputs(state) ? "inputs" : "lots") + std::string(at_named_location);
}

bool may_lack_inputs(const order_state& state) {
  if (!has_outputs(state)) return false;
  const auto any_line = [&](const auto& test) {
    // From the back, because components are mostly reported in their order.
    return std::any_of(state.components.rbegin(), state.components.rend(),
                       [&](const auto& line) { return line.planned.is_positive() && test(line); });
  };
  if (std::max({state.inputs.size(), state.outputs.size(), state.components.size()}) >
          compared_lots_max ||
      state.lists_full || state.movements_open != 0)  // an open report may still be refused
    return any_line([](const planned_line&) { return true; });
  const bool names_outputs =
      std::ranges::any_of(state.inputs, [](const auto& one) { return !one.output.empty(); });
  return any_line([&](const planned_line& line) {
    if (order_shortfall(state, line, line.consumed, index_tolerance_percent).is_positive())
      return true;
    if (!names_outputs) return false;
    reports_by_output reports;
    add_reports(reports, line, state.inputs);
    return std::ranges::any_of(state.outputs,
                               [&](const auto& one) { return is_left_out(one, line, reports); });
  });
}

std::vector<unreported_input> unreported_inputs(const order_state& state,
                                                const input_lots& unposted,
                                                const std::string& material_id,
                                                decimal tolerance_percent) {
  std::set<std::string_view> unposted_reports;
  for (const auto& input : unposted) unposted_reports.insert(input.report);
  auto posted = state.inputs;
  std::erase_if(posted, [&](const auto& one) { return unposted_reports.contains(one.report); });
  std::vector<unreported_input> out;
  for (const auto& line : merged_lines(state, material_id)) {
    reports_by_output reports;
    add_reports(reports, line, unposted);
    auto reported = line.consumed;
    for (const auto& one : reports) reported += one.second;
    add_reports(reports, line, posted);
    const auto shortfall = order_shortfall(state, line, reported, tolerance_percent);
    std::set<std::string> materials(line.alternatives.begin(), line.alternatives.end());
    materials.insert(line.material);
    for (const auto& output : state.outputs) {
      if (output.removed) continue;
      const bool comparable = output.material == state.material && output.unit == state.unit;
      const auto needed = needed_for(state, line.planned, comparable ? output.quantity : decimal());
      const auto named = reports.find(output.batch);
      const auto own = named == reports.end() ? decimal() : named->second;
      auto lacking =
          is_short(own, needed, tolerance_percent) ? std::min(shortfall, needed - own) : decimal();
      if (is_left_out(output, line, reports) && !reports.empty()) lacking = needed;
      if (lacking.is_positive())
        out.push_back({output.batch, materials, line.material, lacking, line.unit});
    }
  }
  return out;
}

bool may_have_used(const order_state& state, const input_lots& pending,
                   const std::string& material_id, decimal tolerance_percent) {
  if (state.delivery != millrace::order::Progress::partial)
    return state.delivery == millrace::order::Progress::final;
  return std::ranges::any_of(merged_lines(state, material_id), [&](const planned_line& line) {
    reports_by_output reports;
    add_reports(reports, line, pending);
    auto others = line.consumed;
    for (const auto& one : reports) others -= one.second;
    return order_shortfall(state, line, others, tolerance_percent).is_positive();
  });
}

period production_period(const order_state& state, const millrace::order::MovementT& production) {
  period out{production.received_at, production.received_at};
  for (const timestamp at : {timestamp(production.occurred_at), timestamp(state.released_at)})
    if (at.given()) out.from = std::min(out.from, at);
  return out;
}

std::vector<over_issue> over_issues(const order_state& state, bool finished) {
  std::vector<over_issue> out;
  const auto made = std::max<decimal>(state.delivered, state.yield) + state.scrap;
  for (const auto& line : state.components) {
    const auto needed =
        finished && !line.fixed ? needed_for(state, line.planned, made) : decimal(line.planned);
    if (!line.planned.is_positive() || line.consumed <= needed) continue;
    out.push_back({line.material, needed, line.consumed});
    for (const auto& other : line.alternatives) out.push_back({other, needed, line.consumed});
  }
  return out;
}

}  // namespace millrace::actors
