// The checks behind `millrace cluster doctor` and GET /v1/cluster/doctor. They are pure functions
// of ordinary API responses, so the command also works against older nodes during an upgrade.
#pragma once

#include <chrono>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "nodes/common/json_value.hpp"
#include "nodes/health/finding_table.hpp"

namespace millrace::health {

struct diagnosis {
  finding_code type;
  std::string plant;  // empty if it concerns no single plant
  std::string detail;
  std::string command;  // what to run next
  std::string node;     // its number; empty if it concerns no single node
};

/// Without `command`, takes the first one that `detail` quotes.
[[nodiscard]] diagnosis diagnose(finding_code type, std::string name, std::string detail,
                                 std::string command = {}, std::string node = {});
/// Quoted if a shell would not take it as one word.
[[nodiscard]] std::string shell_word(const std::string& word);

/// `cluster`, here and below, is the response of GET /v1/cluster.
[[nodiscard]] std::vector<diagnosis> check_cluster(const json_value& cluster);
[[nodiscard]] std::vector<std::string> check_upgrade(const json_value& cluster);
/// Replicas that in `latest` lack what was committed in `first`, and unfinished moves.
[[nodiscard]] std::vector<diagnosis> check_progress(const json_value& first,
                                                    const json_value& latest);
/// `report` is the response of GET /v1/cluster/health.
[[nodiscard]] std::vector<diagnosis> check_nodes(const json_value& report,
                                                 const json_value& cluster);

using queue_name = std::pair<std::string, std::string>;  // plant and system
/// `queues` is the response of GET /v1/endpoints. Finds the `expected` queues that it lacks, and
/// those with waiting deliveries that are not known to arrive. A healthy queue is so for a moment.
[[nodiscard]] std::vector<diagnosis> check_unproven_queues(const json_value& queues,
                                                           const std::set<queue_name>& expected);
[[nodiscard]] diagnosis failing_queue(const json_value& queue);

/// All checks. Until done(), wait for pause(), GET next_path() and pass the response to take().
class examination {
 public:
  examination();

  [[nodiscard]] bool done() const { return next_ == probes_.size(); }
  [[nodiscard]] const std::string& next_path() const { return probes_[next_].path; }
  [[nodiscard]] std::chrono::milliseconds pause() const { return probes_[next_].pause; }
  /// Status 0 means no response.
  void take(long status, std::string_view body);

  /// Faults and warnings.
  [[nodiscard]] const std::vector<diagnosis>& findings() const { return found_; }
  /// There is no fault.
  [[nodiscard]] bool healthy() const;
  /// The response of GET /v1/cluster/health; null if the node has none.
  [[nodiscard]] const json_value& report() const { return report_; }
  /// The endpoints that are event feeds, as GET /v1/cluster/endpoints lists them.
  [[nodiscard]] const json_value::array& feeds() const { return feeds_; }
  [[nodiscard]] json_value to_json() const;

 private:
  using reader = void (examination::*)(const std::string& name, const json_value& response);
  struct probe {
    std::string path, plant;
    reader read;
    std::chrono::milliseconds pause{0};
  };

  void read_cluster(const std::string&, const json_value& response);
  void read_health(const std::string&, const json_value& response);
  void read_endpoints(const std::string&, const json_value& response);
  void read_queues(const std::string&, const json_value& response);
  void await_deliveries(const std::string&, const json_value& response);
  void read_plants(const std::string&, const json_value& response);
  void read_time_zone(const std::string& name, const json_value& response);
  void read_guessed_places(const std::string& name, const json_value& response);
  void read_holds(const std::string& name, const json_value& response);
  void read_spreading_holds(const std::string& name, const json_value& response);
  void read_releases(const std::string& name, const json_value& response);
  void read_open_holds(const std::string&, const json_value& response);
  void read_gaps(const std::string& name, const json_value& response);
  void read_branches(const std::string& name, const json_value& response);
  void read_lost_access_changes(const std::string& name, const json_value& response);

  std::vector<probe> probes_;
  std::size_t next_ = 0, queue_looks_ = 0;
  json_value first_cluster_, cluster_, report_;
  json_value::array feeds_;
  std::vector<diagnosis> found_;
  std::set<queue_name> outputs_;  // the queues that read_endpoints has covered
};

}  // namespace millrace::health
