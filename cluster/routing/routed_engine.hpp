// A node of a cluster as gateways see it: the same calls as of one node, for every plant of the
// cluster. What this node leads goes to its own engine, the rest over bulk envelopes to the node
// that leads it. A thin shell around route_exchange and the controllers, with one thread for
// what comes from peers and for time.
#pragma once

#include <atomic>
#include <condition_variable>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "cluster/api/cluster_api.hpp"
#include "cluster/api/placement.hpp"
#include "cluster/routing/polled_watchers.hpp"
#include "cluster/routing/route_exchange.hpp"
#include "cluster/runtime/node_engine.hpp"

namespace millrace {

class failover_keeper;
class placement_keeper;

struct routed_options {
  std::vector<placed_node> nodes;     // all that the configuration knows, this one too
  std::vector<node_number> founders;  // of the system group
  router_limits limits;
  bool finishes_upgrades = false;           // placement_keeper::seams
  const schema_model* model = nullptr;      // what comes from peers is checked against it
  std::function<std::string()> new_key;     // a UUIDv7
  std::int64_t read_us_max = 10'000'000;    // a question to a leader
  std::int64_t node_us_max = 1'500'000;     // a question to a node, whatever it leads
  std::int64_t create_us_max = 15'000'000;  // until a new plant has a leader
  std::function<bool(const std::string& plant)> keeps_leader = {};  // placement_keeper::seams
};

class routed_engine final : public engine_api, public cluster_api {
 public:
  /// `local` outlives it. Founds or follows the system group, and hosts what it places here.
  routed_engine(local_node& local, routed_options options);
  /// Stops.
  ~routed_engine() override;
  /// What is open is answered as far as the own engine still answers; nothing new.
  void stop();

  void submit(std::vector<request> batch, std::shared_ptr<reply_sink> sink) override;
  void read(address where, consistency c, done<actor_view> cb) override;
  void list(list_query q, done<list_page> cb) override;
  void rows(address where, std::string table, std::string after, std::uint32_t limit,
            done<std::vector<row_view>> cb) override;
  void events(event_query q, done<event_page> cb) override;
  std::shared_ptr<void> watch(std::string plant, std::function<void()> wake) override;
  void transaction(std::string correlation, done<std::vector<hop>> cb) override;
  void exceptions(std::string plant, std::string code, std::string after, std::uint32_t limit,
                  done<std::vector<exception_view>> cb) override;
  void deadletters(std::string plant, std::string after, std::uint32_t limit,
                   done<std::vector<delivery_view>> cb) override;
  void queued_deliveries(const std::string& plant, const std::string& key, std::uint32_t limit,
                         done<std::vector<delivery_view>> cb) override;
  void settle_delivery(const std::string& plant, System system, const late_result& reported,
                       const principal& by, bool dry_run, done<void> cb) override;
  void deadletter(std::string id, deadletter_op op, bytes edited, principal by,
                  done<void> cb) override;
  void endpoints(done<std::vector<endpoint_view>> cb) override;
  void pause_endpoint(std::string plant, System system, timestamp until, std::uint32_t drain_per_s,
                      std::string reason, principal by, done<void> cb) override;
  void resume_replica(std::string plant, std::uint64_t node, done<void> cb) override;
  /// Every plant of the cluster once: this node's replica, else its leader's.
  void plants(done<std::vector<plant_status>> cb) override;
  [[nodiscard]] bool has_plant(std::string_view plant) const override;
  void create_plant(std::string plant, done<void> cb) override;
  void create_plant_in(std::string plant, std::string region, done<void> cb) override;
  [[nodiscard]] bool ready() const override;
  /// Why it is not ready, for people; empty when it is.
  [[nodiscard]] std::string waits_for() const;

  void look(done<cluster_view> cb) override;
  [[nodiscard]] cluster_surroundings around() const override;
  void cut(done<std::vector<plant_status>> cb) override;
  [[nodiscard]] bool open() const override;
  [[nodiscard]] node_number self() const { return self_; }
  /// Who leads, and in which term; the term is 0 while it is not known.
  [[nodiscard]] route_lead_at leader(std::string_view plant) const {
    return exchange_.leader(plant);
  }
  [[nodiscard]] std::uint64_t retries() const { return exchange_.retries(); }
  /// Nodes that may host the plant, as far as it is placed.
  [[nodiscard]] std::vector<node_number> voters(std::string_view plant) const;

 private:
  struct inbound {
    node_number from;
    bytes frame;
  };

  [[nodiscard]] std::int64_t now_us() const { return local_.time().monotonic_us(); }
  [[nodiscard]] bool here(std::string_view plant) const;
  void ask(route_ask what, bool once, router::ask_done cb);
  void ask_node(node_number node, route_ask what, router::ask_done cb);
  /// Asks every node (this one as well) and joins what the answers have, whoever is silent.
  void ask_all(route_ask what, std::function<void(route_content)> cb);
  /// Answers a question from the own engine.
  void answer_here(route_ask what, bool only_led, router::ask_done cb);
  void serve(route_ask what, bool only_led, router::ask_done cb);
  [[nodiscard]] route_exchange::seams local_seams();
  void run();
  void on_time();

  local_node& local_;
  routed_options options_;
  node_number self_;
  route_exchange exchange_;
  polled_watchers watchers_;
  std::mutex inbox_mutex_;
  std::condition_variable inbox_cv_;
  std::deque<inbound> inbox_;
  std::size_t inbox_bytes_ = 0;
  std::int64_t woken_us_ = 0;
  std::atomic<bool> stopping_{false};
  // Once the node has been ready, a new plant's first election does not make it unready.
  mutable std::atomic<bool> was_ready_{false};
  mutable std::mutex led_plants_mutex_;
  mutable std::set<std::string> led_plants_;
  std::unique_ptr<placement_keeper> keeper_;
  std::unique_ptr<failover_keeper> failovers_;
  std::thread thread_;
};

}  // namespace millrace
