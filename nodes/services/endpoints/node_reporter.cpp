// A new plant gets the report as soon as it is commissioned. A periodic sweep over all plants
// repairs anything missed. Only a report that differs is journaled.
#include "nodes/services/endpoints/node_reporter.hpp"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include "cluster/api/placement.hpp"
#include "nodes/services/endpoints/endpoint_files.hpp"
#include "nodes/services/endpoints/target_changes.hpp"
#include "schemas/json.hpp"
#include "schemas/platform/endpoint_set_kind.hpp"
#include "schemas/time_zone.hpp"

namespace millrace::endpoints {
namespace {

constexpr std::chrono::milliseconds new_plant_interval{50};
constexpr std::chrono::milliseconds sweep_interval{3'000};
constexpr std::chrono::milliseconds first_report_interval{5};
constexpr std::chrono::milliseconds first_report_wait_max{5'000};

}  // namespace

void node_reporter::start(engine_api& api, const local_node& node) {
  engine_.attach(api);
  ready_ = node.clustered && entries_.empty();
  task_.start([this, &node, &api] { return step(node, !ready_ && api.ready()); });
}

void node_reporter::stop() {
  engine_.stop();
  task_.join();
}

std::chrono::milliseconds node_reporter::step(const local_node& node, bool engine_ready) {
  const bool complete = !node.enabled() || report_to_new_plants(node);
  const auto now = std::chrono::steady_clock::now();
  if (engine_ready) {
    if (!ready_deadline_) ready_deadline_ = now + first_report_wait_max;
    ready_ = complete || now > *ready_deadline_;
  }
  if (!ready_) return first_report_interval;
  if (node.enabled() && now >= next_sweep_) sweep(node);
  return new_plant_interval;
}

bool node_reporter::report_to_new_plants(const local_node& node) {
  auto names = node.plants();
  if (node.clustered && !entries_.empty()) names.emplace_back(system_plant);
  bool complete = true;
  for (const auto& name : names) {
    if (reported_.contains(name) || (name != system_plant && !is_commissioned(name))) continue;
    if (report(name, node.number))
      reported_.insert(name);
    else
      complete = false;
  }
  return complete;
}

void node_reporter::sweep(const local_node& node) {
  if (node.clustered) report(std::string(system_plant), node.number);
  const auto all =
      engine_.call<std::vector<plant_status>>([](engine_api& api, auto cb) { api.plants(cb); });
  if (all)
    for (const auto& one : *all) {
      // A plant that is never commissioned, such as the enterprise, is bound on its second sweep.
      const bool is_new = swept_.insert(one.plant).second;
      if (!is_new && one.leader != 0 && report(one.plant, node.number)) reported_.insert(one.plant);
    }
  next_sweep_ = std::chrono::steady_clock::now() + sweep_interval;
}

/// Also warns once about a stored time zone that this node does not know.
bool node_reporter::is_commissioned(const std::string& plant) {
  const auto view = engine_.read({plant, "plant", plant}, consistency::local);
  if (!view) return false;
  const auto& type = schema_model::built_in().kind("plant")->state;
  const auto zone = field_text(type, view->state, "/time_zone").value_or("");
  if (zone_checked_.insert(plant).second && !zone.empty() && !is_time_zone(zone))
    spdlog::warn(
        "plant={} has an unknown time zone, so its dates use UTC; run `millrace cluster doctor`",
        plant);
  return true;
}

endpoint_set::NodeReportT node_reporter::report_for(const std::string& plant,
                                                    const endpoint_set::StateT& set) const {
  endpoint_set::NodeReportT file;
  for (const auto& one : entries_) {
    auto& entry = file.entries.emplace_back();
    entry.system = one.system;
    entry.fingerprint = one.fingerprint;
    entry.plant = one.plant;
  }
  if (plant == system_plant) return file;
  auto out = bindings::for_plant(file, plant);
  std::set<std::string> missing;
  for (const auto& one : set.endpoints) {
    for (auto& name : factory_.missing_secrets(*one.definition)) missing.insert(std::move(name));
    for (const auto& path : local_files(*one.definition))
      if (::access(path.c_str(), R_OK) != 0) missing.insert(missing_file_entry(path));
    if (!accepts_settings(*one.definition))
      missing.insert(rejected_settings_entry(*one.definition, one.revision));
  }
  out.missing_secrets.assign(missing.begin(), missing.end());
  return out;
}

bool node_reporter::report(const std::string& plant, std::uint64_t node) {
  const auto set = engine_.state<endpoint_set::StateT>(set_address(plant));
  if (!set) return false;
  endpoint_set::ReportNodeT command;
  command.report = std::make_unique<endpoint_set::NodeReportT>(report_for(plant, *set));
  const auto found = std::ranges::find(set->nodes, node, &endpoint_set::NodeReportT::node);
  auto stored = found == set->nodes.end() ? endpoint_set::NodeReportT() : *found;
  stored.node = command.report->node = node;
  if (pack_table(stored) == pack_table(*command.report)) return true;
  if (plant != system_plant && !note_file_change(engine_, plant, *set, *command.report))
    return false;
  return engine_.execute(service_request<endpoint_set::schema>(set_address(plant), command))
      .has_value();
}

}  // namespace millrace::endpoints
