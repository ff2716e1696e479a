// What routing and the cluster's controllers need of the engine on their own node.
#pragma once

#include <set>

#include "cluster/api/engine.hpp"
#include "cluster/api/level_gate.hpp"
#include "cluster/base/clock.hpp"
#include "cluster/journal/sealed_branches.hpp"
#include "cluster/replication/leader_fitness.hpp"
#include "cluster/replication/loop_core.hpp"
#include "cluster/runtime/plant_cut.hpp"
#include "cluster/transport/peer_bulk.hpp"
#include "cluster/transport/peer_link.hpp"

namespace millrace {

/// Thread-safe. Implemented by node_engine.
class local_node : public engine_api {
 public:
  [[nodiscard]] virtual node_number self() const = 0;
  /// Opens the plant's group here as one of its members; `cb` when it is open. Does nothing when it
  /// is open already (its founders are what the journal says then). All founders have to be told
  /// the same; a node that is none of them joins and waits for the log. Errors: id.invalid,
  /// config.invalid (no founders), node.not_ready, and those of node_engine::start().
  virtual void host_plant(std::string plant, membership founders, done<void> cb) = 0;
  /// Others carry the plant, and have all up to that entry: it ends here, and gives its room back.
  /// What comes for it still is told to ask `leader`. Blocks. Error: node.not_ready (the log goes
  /// further, or the state is just being changed: ask again later).
  [[nodiscard]] virtual result<void> leave_plant(const std::string& plant, log_position until,
                                                 node_number leader) = 0;
  /// It was carried here once, and others do now.
  [[nodiscard]] virtual bool has_left(std::string_view plant) = 0;
  /// Takes the next step towards those members when the plant is led from here. Blocks.
  [[nodiscard]] virtual regroup_report regroup(std::string_view plant, const wanted_members& to,
                                               std::uint64_t move) = 0;
  /// Nodes that the configuration does not know, and those that were struck off: the link takes
  /// them up, and lets them go, while it runs.
  virtual void know_peers(const std::vector<peer_entry>& more,
                          const std::set<node_number>& gone) = 0;
  /// Removed nodes, which are told to stop if they return. `is_leaving`: this node knows of its own
  /// removal, so it hands its plants over and needs no such notice.
  virtual void know_removed(std::vector<peer_entry> /*nodes*/, bool /*is_leaving*/) {}
  /// Who leads a plant that is here, in which term; 0 and 0 when it is not here.
  [[nodiscard]] virtual std::pair<node_number, term_number> leadership(
      std::string_view plant) const = 0;
  /// Of the plants that are here, in order.
  [[nodiscard]] virtual std::vector<std::string> plant_names() const = 0;
  /// How decisions learn of plants on other nodes. Called on any thread; empty removes it.
  virtual void list_placed_plants_with(std::function<std::vector<std::string>()> list) = 0;
  /// Somebody knows better who leads a plant that is not here.
  virtual void learn_leader(std::string_view plant, node_number node) = 0;
  /// Whether requests for the plant can be decided here now.
  [[nodiscard]] virtual bool leads(std::string_view plant) const = 0;
  /// leads(), and a majority has responded so recently that no other leader can have been elected.
  [[nodiscard]] virtual bool leads_confirmed(std::string_view plant) const = 0;
  /// Calls `cb` once a majority has confirmed this leader. Errors: plant.not_leader, plant.fenced,
  /// plant.unknown, node.not_ready.
  virtual void confirm_leadership(std::string_view plant, done<void> cb) = 0;
  /// Hands leadership of the plant to that voter (0 or one that cannot lead: to the fittest);
  /// nothing when it is not led from here.
  virtual void transfer(std::string_view plant, node_number to = 0) = 0;
  /// Bulk envelopes to and from other nodes. Without peers nothing comes and goes.
  [[nodiscard]] virtual peer_bulk& bulk() = 0;
  /// Empty without peers.
  [[nodiscard]] virtual std::vector<peer_status> peers() const = 0;
  /// False while this node's replica of the plant differs from most: who can ask another, does.
  [[nodiscard]] virtual bool trusted(std::string_view plant) const = 0;
  /// The plant's group goes on in a new generation from what this node has of its log, whoever else
  /// had more; its other members hear of it. Answers the generation. Errors: plant.unknown,
  /// config.invalid, journal.damaged, disk.failed.
  virtual void found_anew(std::string plant, founding how, done<std::uint32_t> cb) = 0;
  /// Plants here that are led only with a lease, and the generations that their logs are in.
  [[nodiscard]] virtual std::vector<std::pair<std::string, std::uint32_t>> fenced_plants()
      const = 0;
  /// The plant may be led from here until then.
  virtual void lease(const std::string& plant, std::uint32_t generation, timestamp until) = 0;
  /// Plants that went on without this node, from before the end of its log: what is behind is
  /// sealed, and the plant ends here, so that the node can be one of its members again. Blocks.
  virtual void put_superseded_aside() = 0;
  [[nodiscard]] virtual sealed_branches& branches() = 0;
  /// Of a plant that is here, else 0.
  [[nodiscard]] virtual std::uint32_t generation_of(std::string_view plant) const = 0;
  /// One round of a cut, with the plants that are led from here.
  virtual void cut_round_here(cut_round round, std::uint64_t token,
                              done<std::vector<plant_status>> cb) = 0;
  [[nodiscard]] virtual const clock& time() const = 0;
  /// The feature level that is in force, as far as it is known here.
  [[nodiscard]] virtual level_gate& levels() = 0;
  /// Which start of its directory this is.
  [[nodiscard]] virtual std::uint64_t boots() const = 0;
  /// False while the local replica is restarting or quarantined.
  [[nodiscard]] virtual bool available(std::string_view plant) const = 0;
  /// Why this node does not answer as the plant's leader.
  [[nodiscard]] virtual error not_leading(std::string_view plant) const = 0;
  /// How unfit that node's replica is known to be for leadership; 0 = fit.
  [[nodiscard]] virtual unfit_rank unfitness_of(std::string_view plant, node_number node) const = 0;
  /// Whether another node leads the plant while this one is short of disk space. The local replica
  /// then stores no entries and falls behind.
  [[nodiscard]] virtual bool falls_behind(std::string_view plant) const = 0;
};

}  // namespace millrace
