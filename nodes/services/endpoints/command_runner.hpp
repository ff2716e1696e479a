// Runs the commands of one record so that each takes effect at most once, across crashes, retries
// and corrections.
#pragma once

#include <map>
#include <set>

#include "nodes/services/engine/blocking_engine.hpp"
#include "schemas/platform/endpoint_input_generated.h"

namespace millrace::endpoints {

inline constexpr system_set every_system = 0xffff;

/// In whose name an endpoint's commands are sent.
struct command_origin {
  std::string plant;
  std::string endpoint;
  System system = System::none;
  std::string sender = {};            // the client that pushed the record, if any
  system_set allowed = every_system;  // the systems that its commands may speak for
};

struct record_report {
  std::uint32_t number = 0;  // of a rejected record
  std::string key, source, summary;
  endpoint_input::Status status = endpoint_input::Status::none;
  std::string code, reason;
  json_value commands = json_value::make_array();
  std::vector<std::string> unread = {};
};

enum class run_mode : std::uint8_t {
  normal,
  probe,  // each command runs dry first, so a record that still waits writes nothing
  dry_run
};

/// An error with its findings, as one line.
[[nodiscard]] std::string describe_error(const error& e);

/// Implements `endpoint_context::submit`.
[[nodiscard]] result<void> submit_command(blocking_engine& target, const command_origin& origin,
                                          const connectors::input_command& command,
                                          std::string_view key);

/// The arguments and the outcome of `command_runner::run`, for one record of a group.
struct command_job {
  const std::string& record;
  std::span<const connectors::input_command> commands;
  endpoint_input::RecordRowT& progress;
  record_report& report;
  std::optional<error> failure = {};
};

/// One thread at a time.
class command_runner {
 public:
  command_runner(blocking_engine& target, command_origin origin, run_mode mode)
      : engine_(target), origin_(std::move(origin)), mode_(mode) {}

  /// Updates `progress` and the report's status, code, reason and commands. An error is temporary:
  /// run the record again.
  [[nodiscard]] result<void> run(const std::string& record,
                                 std::span<const connectors::input_command> commands,
                                 endpoint_input::RecordRowT& progress, record_report& report);

  /// As `run` for each job. The jobs' first commands share a commit, then their second ones, and
  /// so on.
  void run_together(std::span<command_job> jobs);

  [[nodiscard]] const command_origin& origin() const { return origin_; }

 private:
  struct record_run;
  /// Skips the steps that need no request. Nothing if the record has ended.
  std::optional<request> next_request(record_run& current);
  void address_step(request& r, const record_run& current) const;
  result<void> on_reply(reply first, record_run& current);
  void on_refusal(const reply& refusal, record_run& current);
  /// The reply that counts, which can take further requests.
  result<reply> final_reply(reply first, record_run& current);
  [[nodiscard]] std::uint32_t deadline_ms(bool briefly, const record_run& current) const;
  result<bool> took_effect(const std::string& correlation);
  [[nodiscard]] bool depends_on_dry_run(const connectors::input_command& command,
                                        const reply& response) const;

  blocking_engine& engine_;
  command_origin origin_;
  run_mode mode_;
  bool saw_slow_command_ = false;
  std::set<std::string> changed_dry_;  // "kind/id" that a real run would have changed
};

}  // namespace millrace::endpoints
