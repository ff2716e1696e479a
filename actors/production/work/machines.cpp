// The order's own reports count beside the plant's list, which lacks those of earlier releases.
#include "actors/production/work/machines.hpp"

#include "schemas/text.hpp"

namespace millrace::actors::scopes {

namespace po = millrace::order;

std::string work_center_of(const po::StateT& order, const std::string& operation) {
  const auto found = std::ranges::find(order.operations, operation, &po::OperationT::operation);
  return found == order.operations.end() ? std::string() : found->work_center;
}

std::string operation_of_output(const po::StateT& order, const po::MovementT& output) {
  return output.operation.empty() && !order.operations.empty() ? order.operations.back().operation
                                                               : output.operation;
}

const std::optional<names>& machine_relations::machines_at(const std::string& name) {
  const auto [entry, is_new] = machines_.try_emplace(name);
  if (!is_new) return entry->second;
  if (is_actor_id(name)) entry->second = read_(name);
  if (!entry->second && std::ranges::count(order_.operations, name, &po::OperationT::work_center))
    entry->second.emplace();
  return entry->second;
}

void machine_relations::note_report(const std::string& equipment, const std::string& work_center) {
  if (wanted_.empty() || equipment.empty() || work_center.empty() || equipment == work_center)
    return;
  if (!machines_at(work_center)) return;
  if (auto& all = *machines_[work_center]; std::ranges::count(all, equipment) == 0)
    all.push_back(equipment);
}

bool machine_relations::is_machine_of(const std::string& machine, const std::string& work_center) {
  const auto& all = machines_at(work_center);
  return all && std::ranges::count(*all, machine) != 0 && !machines_at(machine);
}

bool machine_relations::are_two_work_centers(const std::string& one, const std::string& other) {
  return one != other && !one.empty() && !other.empty() && machines_at(one) && machines_at(other);
}

millrace::batch::WorkT machine_relations::related(millrace::batch::WorkT work) {
  if (work.equipment.empty() || allows(wanted_, work.equipment)) return work;
  const auto found = std::ranges::find_if(wanted_, [&](const std::string& name) {
    return is_machine_of(work.equipment, name) || is_machine_of(name, work.equipment);
  });
  if (found == wanted_.end()) return work;
  work.equipment = *found;
  work.presumed = true;
  return work;
}

}  // namespace millrace::actors::scopes
