// A recall knows only what the inputs have read. This lets them catch up first, and names each one
// that may still hold back a movement.
#pragma once

#include <map>

#include "nodes/gateway/domain/read_systems.hpp"

namespace millrace::gateway {

struct input_reading {
  std::string plant, endpoint;
  std::string read_until = {};  // empty = unknown
  bool current = false;         // it has read all that its source had when the request arrived
  std::string may_miss = {};    // see connector::may_miss
};

/// Belongs to one request, and runs on its thread.
class input_freshness : public std::enable_shared_from_this<input_freshness> {
 public:
  enum class concern : std::uint8_t { receipts, all_movements };

  input_freshness(core& g, call_ptr c, const std::vector<plant_status>& plants);

  /// Reports the inputs as they are. One that has read its source in the last minute is current.
  void do_not_wait() { waits_ = false; }

  /// Checks each input of these plants once. `reads` must be idle. Read the plants' actors in
  /// `then`, so that they show what the inputs have just read.
  void check(const std::shared_ptr<read_group>& reads, const std::set<std::string>& plants,
             concern what, std::function<void()> then);

  [[nodiscard]] actors::doubts::reasons reasons() const;
  /// The texts of the reasons.
  [[nodiscard]] const std::set<std::string>& gaps() const { return gaps_; }
  [[nodiscard]] std::map<std::string, actors::doubts::history_start> history_starts() const;
  [[nodiscard]] std::vector<input_reading> readings() const;

 private:
  struct round;
  void ask_leaders(const std::shared_ptr<round>& r);
  void take_answer(const std::string& site, const json_value& names,
                   const result<json_value>& answer);
  void read_ledgers(const std::shared_ptr<round>& r);

  core& g_;
  call_ptr call_;
  std::map<std::string, std::uint64_t> leaders_;
  std::map<std::string, input_reading> readings_;  // by "plant/endpoint"
  /// By plant: what its last check has read, and asked.
  std::map<std::string, std::pair<actors::doubts::plant_systems, actors::doubts::question>> seen_;
  std::set<std::string> gaps_;
  bool waits_ = true;
};

/// Lets the inputs of these plants catch up. `then` gets the reasons of those that are still
/// reading, and the state of each input.
void await_inputs(
    core& g, const call_ptr& c, std::set<std::string> plants,
    std::function<void(const actors::doubts::reasons&, const std::vector<input_reading>&)> then);

}  // namespace millrace::gateway
