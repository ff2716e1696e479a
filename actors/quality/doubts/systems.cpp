// A plant that never had a system lacks no evidence: its users report to Millrace directly.
#include "actors/quality/doubts/systems.hpp"

#include <algorithm>

namespace millrace::actors::doubts {

bool plant_systems::has(System system) const {
  return std::ranges::count(declared, system) != 0 ||
         std::ranges::count(connections, system, &connection::system) != 0;
}

bool plant_systems::may_have(System system) const {
  return has(system) || (declared.empty() && !has_only_files);
}

bool concerns(System system, question asked) {
  if (system == System::none || system == System::erp || system == System::wms) return true;
  if (asked == question::receipts) return false;
  return system == System::mes || system == (asked == question::blocks ? System::qms : System::tms);
}

reasons uncovered(const plant_systems& seen, question asked) {
  reasons out;
  if (seen.has_late_conflicts && asked != question::blocks) {
    out.push_back({.why = "lost_time", .plant = seen.plant});
    out.back().words["remedy"] =
        "resolve the open conflicts with `millrace plant conflicts " + seen.plant + '`';
  }
  // A gap does not concern the blocks of known holds, because a new generation sends them again.
  if (asked != question::blocks)
    for (const auto& [generation, when] : seen.open_gaps) {
      out.push_back({.why = "lost_time",
                     .plant = seen.plant,
                     .subject = std::to_string(generation),
                     .when = when});
      if (when.from.given()) out.back().words["from"] = when.from.to_string();
      if (when.to.given()) out.back().words["until"] = when.to.to_string();
    }
  for (const auto& one : seen.connections) {
    if (!concerns(one.system, asked)) continue;
    const auto add = [&](cause why, timestamp since = {}) -> reason& {
      out.push_back(
          {.why = why, .plant = seen.plant, .subject = one.endpoint, .when = {since, {}}});
      if (since.given()) out.back().words["time"] = since.to_string();
      return out.back();
    };
    if (one.missing_since.given()) {
      auto& missing = add("system_missing", one.missing_since);
      missing.order = missing.words["system"] = EnumNameSystem(one.system);  // part of the id
      missing.words["direction"] = one.output ? "output to" : "input from";
    }
    if (asked == question::blocks) {
      if (one.blocks_overdue_since.given()) add("blocks_unread", one.blocks_overdue_since);
      continue;
    }
    if (one.failing_since.given()) add("input_failing", one.failing_since);
    if (one.push_refused_at.given()) add("push_refused", one.push_refused_at);
    if (one.kept_records != 0)
      add("records_kept").quantity =
          decimal::from_units(static_cast<std::int64_t>(one.kept_records));
    if (one.current.value_or(true)) continue;
    add(one.read_until.empty() ? cause("input_starting") : cause("input_behind")).words["time"] =
        one.read_until;
  }
  return out;
}

}  // namespace millrace::actors::doubts
