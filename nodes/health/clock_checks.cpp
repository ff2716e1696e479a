// A running node does not follow a step of its machine's clock, so the remedy includes a restart.
#include "nodes/health/clock_checks.hpp"

#include <cstdlib>

#include "nodes/health/cluster_json.hpp"

namespace millrace::health {
namespace {

std::string rounded_span(std::int64_t span_s) {
  const auto in = [&](std::int64_t unit_s) {
    return std::to_string((span_s + unit_s / 2) / unit_s);
  };
  if (span_s < 90) return in(1) + " seconds";
  if (span_s < 5'400) return in(60) + " minutes";
  return span_s < 172'800 ? in(3'600) + " hours" : in(86'400) + " days";
}

std::string ahead_or_behind(std::int64_t ahead_s) {
  return rounded_span(std::abs(ahead_s)) + (ahead_s > 0 ? " ahead of " : " behind ");
}

/// Empty if the clock is in order.
std::string clock_problem(const json_value& report) {
  if (truth(report, "disputed"))
    return "differs from that of another node, and no majority shows which is right";
  if (const auto ahead_s = integer(report, "ahead_s"); ahead_s != 0)
    return "is " + ahead_or_behind(ahead_s) + "that of most nodes";
  if (const auto stepped_s = integer(report, "stepped_s"); stepped_s != 0)
    return "is " + ahead_or_behind(-stepped_s) +
           "its machine's clock, which was set after the node had started";
  return {};
}

}  // namespace

std::vector<diagnosis> check_clock(const json_value& node) {
  std::vector<diagnosis> out;
  const auto* report = node.find("clock");
  if (report == nullptr) return out;  // an earlier release
  const auto number = node.text("node");
  const auto show_clock = "timedatectl  # on node " + number;
  if (const auto problem = clock_problem(*report); !problem.empty())
    out.push_back(
        diagnose("clock_differs", {},
                 "the time of node " + number + ' ' + problem +
                     ". Make sure that the machine's clock is right, then restart the node",
                 show_clock, number));
  for (const auto& one : items(*report, "plants_ahead")) {
    const auto ahead_s = integer(one, "ahead_s");
    out.push_back(diagnose(
        "plant_time_ahead", one.text("plant"),
        one.text("plant") + ": the plant's time is " + ahead_or_behind(ahead_s) + "that of node " +
            number +
            ". If the node's clock is wrong, lots expire late: correct it and restart the node. "
            "Otherwise set the plant's time back, or events get future times "
            "and lots expire early for another " +
            rounded_span(2 * ahead_s),
        "millrace kind plant set-time-back " + one.text("plant") + '/' + one.text("plant") +
            " now=TIME reason=TEXT",
        number));
  }
  return out;
}

std::string compare_with_own_clock(const json_value& report, timestamp own) {
  constexpr std::int64_t difference_s_max = 600;  // also covers the duration of the checks
  const auto reported = timestamp::parse(report.text("now"));
  if (!reported) return {};
  const auto ahead_s = (reported->micros() - own.micros()) / 1'000'000;
  if (std::abs(ahead_s) <= difference_s_max) return {};
  return "the node's clock is " + ahead_or_behind(ahead_s) +
         "that of this machine. Correct the one that is wrong (operations/clocks.md)";
}

}  // namespace millrace::health
