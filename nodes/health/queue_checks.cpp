// Attempts and breakers are not journaled. A new leader therefore shows a closed breaker until its
// own attempts have failed, and a leader that does not respond shows no queue at all.
#include <algorithm>

#include "nodes/health/cluster_json.hpp"
#include "nodes/health/doctor.hpp"

namespace millrace::health {
namespace {

bool has_failed_last(const json_value& queue) {
  const auto failure = timestamp::parse(queue.text("last_failure"));
  const auto success = timestamp::parse(queue.text("last_success"));
  return failure && (!success || *failure > *success);
}

diagnosis unknown_queue(const std::string& name, const std::string& system,
                        const std::string& why) {
  return diagnose("unchecked", name,
                  name + ", " + system + ": it is not known yet whether deliveries arrive (" + why +
                      "). Wait, and check again",
                  "millrace cluster doctor");
}

}  // namespace

diagnosis failing_queue(const json_value& queue) {
  return diagnose("deliveries_failing", queue.text("plant"),
                  queue.text("plant") + ", " + queue.text("system") + ": deliveries fail (" +
                      queue.text("last_error") + "); waiting: " + queue.text("waiting") +
                      ", breaker " + queue.text("breaker") +
                      ". Restore the system or its endpoint, and check again",
                  "millrace cluster doctor");
}

std::vector<diagnosis> check_unproven_queues(const json_value& queues,
                                             const std::set<queue_name>& expected) {
  std::vector<diagnosis> out;
  auto missing = expected;
  for (const auto& q : items(queues, "items")) {
    missing.erase({q.text("plant"), q.text("system")});
    if (integer(q, "waiting") == integer(q, "accepted") || truth(q, "paused")) continue;
    if (has_failed_last(q))
      out.push_back(failing_queue(q));
    else if (integer(q, "attempts") > 0 && q.text("last_success").empty())  // else none is due
      out.push_back(unknown_queue(q.text("plant"), q.text("system"),
                                  "the leader has had no response; waiting: " + q.text("waiting")));
  }
  for (const auto& [name, system] : missing)
    out.push_back(unknown_queue(name, system, "no leader has reported the queue"));
  return out;
}

}  // namespace millrace::health
