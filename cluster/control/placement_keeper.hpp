// The thread around the placement controller. It reads the system group after each change and every
// two seconds, registers this node and its version there, and places new plants.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "cluster/api/cluster_api.hpp"
#include "cluster/api/placement.hpp"
#include "cluster/control/peer_introductions.hpp"
#include "cluster/control/placement_controller.hpp"
#include "cluster/runtime/local_node.hpp"

namespace millrace {

class placement_keeper {
 public:
  struct seams {
    /// The cluster's engine: reaches the system group's leader wherever it is.
    engine_api& cluster;
    /// Numbers of the nodes that are up.
    std::function<std::vector<node_number>()> up;
    /// The feature level rises by itself once all nodes reach the next.
    bool finishes_upgrades = false;
    /// Asks every node that is up.
    std::function<void(done<cluster_view>)> look;
    /// Whether the plant may get members among whom it needs a lease.
    std::function<bool(const std::string& plant)> leased;
    /// Whether a change of leader would lose input. Load balancing leaves such a plant alone.
    std::function<bool(const std::string& plant)> keeps_leader = {};
  };
  /// Both engines outlive it. `nodes`: what the configuration says, this one among them.
  placement_keeper(local_node& local, seams around, std::vector<placed_node> nodes,
                   std::vector<node_number> founders);
  ~placement_keeper();
  void start();
  void stop();

  /// Places the plant unless it is placed; `cb` when it is. Errors: node.not_ready (all are
  /// drained) and those of a command to the system group.
  void place(std::string plant, std::string region, done<void> cb);
  /// The plant has had a leader.
  void confirm(const std::string& plant);

  [[nodiscard]] bool knows(std::string_view plant) const;
  [[nodiscard]] std::vector<node_number> voters(std::string_view plant) const;
  [[nodiscard]] std::vector<placed_node> nodes() const;
  [[nodiscard]] placed_plants plants() const;
  [[nodiscard]] cluster_programs programs() const;
  /// Rejects, and removes from the batch, commands to custom kinds that are not enabled.
  void reject_disabled_kinds(std::vector<request>& batch, reply_sink& sink) const;
  /// It has looked at the system group at least once, hosts what it saw, and was not removed since.
  [[nodiscard]] bool settled() const;

  /// What keeps this node out of its cluster, as far as it can know.
  struct exclusion {
    enum class kind : std::uint8_t {
      none,
      unheard,  // nobody says anything to it; it may still lead plants that it carries alone
      refused,  // nobody takes anything of it
      removed
    } is = kind::none;
    std::string why;  // for people, with what to do
  };
  [[nodiscard]] exclusion excluded() const;

 private:
  void run();
  /// False if the system group could not be read.
  bool look();
  void share_nodes(bool has_read);
  [[nodiscard]] std::vector<peer_entry> known_peers() const;
  /// The system group is read from whoever leads it: there is no copy here, or the group has left
  /// this node, which hears nothing of that from the group itself.
  [[nodiscard]] bool reads_afar();
  void know_nodes();
  void tell_self();

  // placement_founding.cpp: the system group at the start, and what was there before it
  void enter_system();
  [[nodiscard]] bool may_found();
  void place_system();
  void place_own();
  void mind_exclusion();
  [[nodiscard]] exclusion find_exclusion(bool silent, bool reached) const;  // under the mutex

  // placement_programs.cpp: which program runs where
  struct cluster_kinds {
    std::vector<std::string> enabled;
    std::map<node_number, std::vector<std::string>> of_node;
  };
  [[nodiscard]] bool list_programs(cluster_programs& to, cluster_kinds& kinds);
  [[nodiscard]] bool upgrade_is_ready() const;
  void tell_program();
  void finish_upgrade();

  // placement_seams.cpp
  [[nodiscard]] placement_controller::local_seams engine_seams();
  [[nodiscard]] placement_controller::system_seams command_seams();

  template <class CommandT>
  void send(address to, std::uint8_t command, const CommandT& table, std::function<void(reply)> cb);
  /// All actors of a kind of the system group, from the own copy where there is one.
  template <class State>
  bool list(const char* kind, const std::function<void(const std::string&, const State&)>& each);

  local_node& local_;
  seams around_;
  std::vector<node_number> founders_;
  node_number self_;
  mutable std::mutex mutex_;
  std::condition_variable cv_;
  std::map<node_number, placed_node> configured_, known_;
  std::set<node_number> removed_;
  placement_controller controller_;  // the thread's own,
  std::chrono::steady_clock::time_point member_at_, minded_at_, heard_at_, told_at_,
      begun_at_ = std::chrono::steady_clock::now();  // these too
  std::set<std::string> brought_;  // plants from before the cluster that were logged; likewise
  placed_plants plants_;
  cluster_programs programs_;
  cluster_kinds kinds_;
  std::string refused_;  // the role that others give this node; empty: they take what it says
  exclusion excluded_;
  bool reporting_ = false, reported_ = false;  // this program, to the system group
  bool wanted_ = true, settled_ = false, stopping_ = false, telling_ = false;
  /// How often the system group's leader has said that this node votes there, and that nobody
  /// moves.
  int member_for_ = 1 << 20;  // a start knows no better
  bool afar_ = false;         // the thread's own: as of this look
  peer_introductions introductions_{local_};
  std::shared_ptr<void> watch_;
  std::thread thread_;
};

}  // namespace millrace
