// Runs one version of one input on the plant's leader: polls it and retries its waiting records.
// The cursor moves only after every record of a page is settled.
#pragma once

#include "nodes/services/endpoints/record_processor.hpp"
#include "nodes/services/endpoints/repeating_task.hpp"

namespace millrace::endpoints {

class input_poller {
 public:
  /// Starts at once. It pauses whenever `leading` returns false.
  input_poller(input_environment& shared, std::string plant, endpoint_set::EndpointT endpoint,
               std::function<bool()> leading);

  [[nodiscard]] std::uint32_t revision() const { return endpoint_.revision; }
  [[nodiscard]] repeating_task& task() { return task_; }

 private:
  using steady = std::chrono::steady_clock;
  std::chrono::milliseconds step();
  [[nodiscard]] bool is_current();
  result<void> reopen_if_needed();
  /// True if the next poll should follow at once.
  result<bool> poll(const endpoint_input::StateT& state);
  void after_poll(const result<bool>& polled, const std::string& reported_failure);
  void retry_waiting();

  input_environment& shared_;
  std::string plant_;
  endpoint_set::EndpointT endpoint_;
  std::function<bool()> leading_;
  input_ledger ledger_;
  std::unique_ptr<record_processor> processor_;
  std::string last_page_;  // digest
  std::vector<connectors::record_outcome> last_outcomes_;
  steady::time_point next_poll_, next_retry_, next_failure_report_;
  steady::duration retry_time_{};  // spent in the current pass over the waiting records
  std::uint32_t retry_after_ = 0;
  unsigned failures_ = 0;
  repeating_task task_;
};

}  // namespace millrace::endpoints
