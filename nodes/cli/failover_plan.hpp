// Which plants have lost their majority with some nodes, and who of the rest takes each over. Pure.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "nodes/common/json_value.hpp"

namespace millrace::cli {

/// What a surviving node has of a plant's log.
struct surviving_log {
  std::string url;
  std::uint64_t node = 0;
  std::string plant;
  std::uint64_t generation = 1, term = 0, last = 0, committed = 0;
  std::string time;                // of the last command
  bool led = false;                // it knows a leader
  std::set<std::uint64_t> voters;  // of the group, as this log has it
  bool partial = false;            // it ends before the entry that made this node a member
};

/// The logs in a node's answer to GET /v1/cluster/logs.
[[nodiscard]] std::vector<surviving_log> logs_of(const std::string& url, const json_value& answer);
/// A partial copy has the voters of some earlier time. Gives it those of `cluster`, the answer to
/// GET /v1/cluster.
void use_placed_voters(std::vector<surviving_log>& logs, const json_value& cluster);

/// Each node of `cluster` must be either down and in `lost`, or up and in `asked`, because a node
/// that is left out may have the longest log. Error: config.invalid.
[[nodiscard]] result<void> check_lost_nodes(const json_value& cluster,
                                            const std::set<std::uint64_t>& lost,
                                            const std::set<std::uint64_t>& asked);

struct takeover {
  surviving_log by;                   // who has most: a later term counts before a longer log
  std::vector<surviving_log> others;  // who else has some of it
  std::uint64_t generation = 0;       // that the plant will be in
};

/// Plants whose voters outside `lost` are no majority; the system group first, since it says where
/// all others are. A plant with only partial copies needs `accept_partial`. The system group needs
/// a complete one, because an older state lacks nodes and plants.
[[nodiscard]] std::vector<takeover> plan_failover(const std::vector<surviving_log>& logs,
                                                  const std::set<std::uint64_t>& lost,
                                                  bool accept_partial = false);
/// Plants without a leader of which no surviving node has more than a partial copy.
/// `cluster`: the answer to GET /v1/cluster.
[[nodiscard]] std::set<std::string> stranded_plants(const std::vector<surviving_log>& logs,
                                                    const json_value& cluster,
                                                    const std::set<std::uint64_t>& lost);
/// For people: why a plant of `stranded_plants` stays down, and what to do.
[[nodiscard]] std::string describe_stranded(const std::string& plant,
                                            const std::vector<surviving_log>& logs);

/// Someone who survives knows a leader: from before the loss, or because not all of that is lost.
[[nodiscard]] bool led(const takeover& t);
/// Plants that nobody keeps from being led where they were, unless that site is stopped. `cluster`:
/// the answer to GET /v1/cluster. All of them when the system group is among the lost.
[[nodiscard]] std::vector<std::string> without_leases(const std::vector<takeover>& plan,
                                                      const json_value& cluster);
/// Another takeover of the plant was declared before: the node of that one goes on with it, or,
/// when it is among the lost, `t` in the generation after. `events`: the answer to GET /v1/events.
/// False: it stays as it was.
[[nodiscard]] bool follow(takeover& t, const json_value& events,
                          const std::set<std::uint64_t>& lost);
/// For people: who has what, and what may be missing.
[[nodiscard]] std::string describe(const takeover& t);

}  // namespace millrace::cli
