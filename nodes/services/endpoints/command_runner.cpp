// A command's idempotency key is made of the record, the command's identity (its step) and the
// number of refusals journaled for that step. So a repeat replays, and a retry is decided afresh.
#include "nodes/services/endpoints/command_runner.hpp"

#include <algorithm>

#include "cluster/base/sha256.hpp"
#include "nodes/adapters/kit/stops.hpp"
#include "nodes/ingress/auth.hpp"
#include "schemas/api/kind_rights.hpp"
#include "schemas/errors.hpp"
#include "schemas/json.hpp"
#include "schemas/text.hpp"

namespace millrace::endpoints {
namespace {

using connectors::input_command;
using endpoint_input::Status;

constexpr std::uint32_t command_wait_ms = 5'000;
/// For each record of a group, once a command has timed out, and when probing.
constexpr std::uint32_t slow_command_wait_ms = 100;

result<request> make_request(const command_origin& origin, const input_command& command) {
  const auto& model = schema_model::built_in();
  const auto* type = model.kind(command.kind);
  const auto* table = type != nullptr ? type->command(command.command) : nullptr;
  if (table == nullptr || table->internal || api::is_runtime_command(command.kind, *table))
    return error{"command.unknown", command.kind + " has no command " + command.command};
  if (!is_actor_id(command.id))
    return error{"id.invalid", "An id is 1-80 bytes of UTF-8 in NFC without control characters."};
  request r;
  r.system = command.system == System::none ? origin.system : command.system;
  if ((origin.allowed & system_bit(r.system)) == 0)
    r.system = static_cast<System>(
        gateway::speaking_system(origin.allowed, table->owners, table->any_owner));
  if (r.system == System::none)
    return error{"command.not_owner",
                 "This record needs a token for " + system_names(table->owners) + " or ops."};
  auto body = json_to_table(model, *table, command.body.dump());
  if (!body) return body.error();
  r.to = {origin.plant, command.kind, command.id};
  r.command = table->member;
  r.body = std::move(*body);
  r.from = {"endpoint:" + origin.endpoint, system_bit(r.system), origin.sender};
  r.signature_meaning = command.signature_meaning;
  r.signature_reason = command.signature_reason;
  return r;
}

/// The plant as a whole cannot take commands now.
bool plant_unavailable(const reply& r) {
  if (r.outcome != engine::Outcome::refused) return false;
  if (r.code == "actor.quarantined" || r.code == "exceptions.full") return false;
  return http_status(r.code) == 429 || http_status(r.code) == 503 || r.code == "plant.unknown";
}

bool still_undecided(const reply& r) {
  return r.code == "command.deadline" || r.code == "request.in_flight";
}

bool may_succeed_later(const input_command& command, const std::string& code) {
  return code == "actor.unknown" || code.ends_with(".material_unknown") ||
         http_status(code) == 503 || std::ranges::count(command.wait_on, code) > 0;
}

reply local_refusal(const error& why) {
  reply out;
  out.outcome = engine::Outcome::refused;
  out.code = why.code;
  out.detail = describe_error(why);
  return out;
}

/// One entry of `record_report::commands`.
json_value command_line(const input_command& c, std::string_view outcome, const reply& r,
                        bool with_body) {
  auto line = json_value::make_object(
      {{"kind", c.kind}, {"id", c.id}, {"command", c.command}, {"outcome", outcome}});
  if (!r.code.empty()) line.set("code", r.code).set("detail", r.detail);
  if (with_body) line.set("body", c.body);
  if (!with_body && !r.correlation.empty()) line.set("correlation", r.correlation);
  return line;
}

}  // namespace

std::string describe_error(const error& e) {
  auto text = e.detail;
  for (const auto& one : e.findings) text += " [" + one.pointer + ": " + one.detail + ']';
  return text;
}

result<void> submit_command(blocking_engine& target, const command_origin& origin,
                            const input_command& command, std::string_view key) {
  auto r = make_request(origin, command);
  if (!r) return r.error();
  r->key = key;
  const auto response = target.execute(std::move(*r));
  if (!response) return response.error();
  return {};
}

struct command_runner::record_run {
  /// The record's commands, or the fallback of one of them.
  struct command_list {
    std::span<const input_command> rest;
    std::uint64_t replaced_step = 0;  // of the command that fell back
    std::size_t applied_before = 0;
  };

  command_job& job;
  bool show_bodies;
  std::size_t group_size;
  std::vector<command_list> lists = {};    // innermost last; empty once the record has ended
  const input_command* command = nullptr;  // the current one
  std::uint64_t step = 0;                  // of `command`
  std::map<std::string, unsigned> occurrences = {};

  std::uint64_t step_of(const input_command& c) {
    const auto identity = c.kind + '\n' + c.id + '\n' + c.command + '\n' + c.key_suffix + '\n';
    const auto digest = sha256(identity + std::to_string(occurrences[identity]++));
    std::uint64_t out = 0;
    for (std::size_t i = 0; i < sizeof out; ++i) out = out << 8 | digest[i];
    return out;
  }

  /// Keeps the numbering of later steps when a fallback is skipped.
  void skip(std::span<const input_command> commands) {
    for (const auto& c : commands) {
      step_of(c);
      skip(c.fallback);
    }
  }

  void note(std::string_view outcome, const reply& r = {}) const {
    job.report.commands.push(command_line(*command, outcome, r, show_bodies));
  }

  void stop(Status status, const reply& why) {
    job.report.status = status;
    job.report.code = why.code;
    job.report.reason =
        command->kind + ' ' + command->id + ", " + command->command + ": " + why.detail;
    lists.clear();
  }

  /// A malformed command rejects the record before any of it takes effect.
  void begin(const command_origin& origin) {
    if (job.commands.size() > connectors::record_commands_max) {
      job.report.status = Status::rejected;
      job.report.code = "request.too_large";
      job.report.reason = "The record makes more than 10,000 commands. Split it.";
      return;
    }
    for (const auto& one : job.commands.size() > 1 ? job.commands : job.commands.first(0))
      if (const auto r = make_request(origin, one); !r) {
        command = &one;
        note("refused", local_refusal(r.error()));
        return stop(Status::rejected, local_refusal(r.error()));
      }
    lists.push_back({job.commands});
  }

  /// Moves on to the next command. False if there is none.
  bool advance() {
    auto& applied = job.progress.applied;
    for (; !lists.empty() && lists.back().rest.empty(); lists.pop_back()) {
      if (lists.size() == 1)
        job.report.status = applied.empty() ? Status::duplicate : Status::committed;
      else if (applied.size() > lists.back().applied_before)
        applied.push_back(lists.back().replaced_step);
    }
    if (lists.empty()) return false;
    auto& rest = lists.back().rest;
    command = &rest.front();
    rest = rest.subspan(1);
    step = step_of(*command);
    return true;
  }
};

result<void> command_runner::run(const std::string& record, std::span<const input_command> commands,
                                 endpoint_input::RecordRowT& progress, record_report& report) {
  command_job job{record, commands, progress, report};
  run_together({&job, 1});
  if (job.failure) return *job.failure;
  return {};
}

void command_runner::run_together(std::span<command_job> jobs) {
  std::vector<record_run> runs;
  runs.reserve(jobs.size());
  for (auto& job : jobs) {
    runs.push_back({job, mode_ == run_mode::dry_run, jobs.size()});
    runs.back().begin(origin_);
  }
  for (;;) {
    std::vector<request> batch;
    std::vector<record_run*> senders;
    batch.reserve(runs.size());
    for (auto& current : runs)
      if (auto r = next_request(current)) {
        batch.push_back(*std::move(r));
        senders.push_back(&current);
      }
    if (batch.empty()) return;
    auto replies = engine_.submit_all(std::move(batch));
    for (std::size_t i = 0; i < senders.size(); ++i) {
      auto& current = *senders[i];
      const auto taken = replies ? on_reply(std::move((*replies)[i]), current) : replies.error();
      if (taken) continue;
      current.job.failure = taken.error();
      current.lists.clear();
    }
  }
}

std::optional<request> command_runner::next_request(record_run& current) {
  while (current.advance()) {
    if (std::ranges::count(current.job.progress.applied, current.step) > 0) {
      current.note("applied_earlier");
      current.skip(current.command->fallback);
    } else if (auto r = make_request(origin_, *current.command)) {
      address_step(*r, current);
      return *std::move(r);
    } else {
      on_refusal(local_refusal(r.error()), current);
    }
  }
  return std::nullopt;
}

void command_runner::address_step(request& r, const record_run& current) const {
  const auto refusals = std::ranges::count(current.job.progress.refused, current.step);
  const auto identity = origin_.plant + '/' + origin_.endpoint + '/' + current.job.record + '/' +
                        std::to_string(current.step) + '/' + std::to_string(refusals);
  r.key = r.correlation = "in-" + sha256_hex(identity).substr(0, 32);
  r.causation = current.job.record;
  r.dry_run = mode_ != run_mode::normal;
  r.deadline_ms = deadline_ms(saw_slow_command_ || mode_ == run_mode::probe, current);
}

std::uint32_t command_runner::deadline_ms(bool briefly, const record_run& current) const {
  const auto brief = static_cast<std::uint32_t>(slow_command_wait_ms * current.group_size);
  return briefly ? std::min(brief, command_wait_ms) : command_wait_ms;
}

result<void> command_runner::on_reply(reply first, record_run& current) {
  const auto& command = *current.command;
  const auto response = final_reply(std::move(first), current);
  if (!response) return response.error();
  if (plant_unavailable(*response)) return error{response->code, response->detail};
  if (still_undecided(*response)) {
    saw_slow_command_ = true;
    current.note("pending", *response);
    current.stop(Status::waiting, *response);
    return {};
  }
  if (depends_on_dry_run(command, *response)) {
    current.note("unchecked");
  } else if (response->outcome == engine::Outcome::refused) {
    on_refusal(*response, current);
    return {};
  } else if (response->outcome == engine::Outcome::parked) {
    current.note("parked", *response);
    current.job.report.code = response->code;
    current.job.report.reason = "Parked as an exception: " + response->detail;
  } else {
    current.note("accepted", *response);
  }
  if (mode_ == run_mode::dry_run) changed_dry_.insert(command.kind + '/' + command.id);
  current.job.progress.applied.push_back(current.step);
  current.skip(command.fallback);
  return {};
}

void command_runner::on_refusal(const reply& refusal, record_run& current) {
  const auto& command = *current.command;
  if (std::ranges::count(command.duplicate_on, refusal.code) > 0) {
    current.note("duplicate", refusal);
    return current.skip(command.fallback);
  }
  auto& progress = current.job.progress;
  if (refusal.index != 0 || refusal.replayed) progress.refused.push_back(current.step);
  if (std::ranges::count(command.fall_back_on, refusal.code) > 0)
    return current.lists.push_back({command.fallback, current.step, progress.applied.size()});
  current.note("refused", refusal);
  const bool waits = may_succeed_later(command, refusal.code);
  current.stop(waits ? Status::waiting : Status::rejected, refusal);
}

result<reply> command_runner::final_reply(reply first, record_run& current) {
  const bool passed_probe = mode_ == run_mode::probe && first.outcome != engine::Outcome::refused &&
                            !still_undecided(first);
  if (!passed_probe && first.code != "request.key_reused") return first;
  auto r = make_request(origin_, *current.command);
  if (!r) return r.error();
  address_step(*r, current);
  if (passed_probe) {
    r->dry_run = false;
    r->deadline_ms = deadline_ms(saw_slow_command_, current);
    auto response = engine_.submit(*r);
    if (!response || response->code != "request.key_reused") return response;
  }
  // An interrupted run sent this step with another body. The journal says what became of it.
  const auto applied = took_effect(r->correlation);
  if (!applied) return applied.error();
  if (*applied) return reply();
  current.job.progress.refused.push_back(current.step);
  address_step(*r, current);
  auto response = engine_.submit(*std::move(r));
  if (!response) return response;
  return final_reply(*std::move(response), current);
}

result<bool> command_runner::took_effect(const std::string& correlation) {
  const auto hops = engine_.call<std::vector<hop>>(
      [&](engine_api& api, auto cb) { api.transaction(correlation, cb); });
  if (!hops) return error{"outcome.unknown", "Transaction " + correlation + " cannot be read yet."};
  return std::ranges::any_of(*hops, [](const hop& h) {
    return h.what == "exception" || (h.what == "command" && h.code.empty());
  });
}

bool command_runner::depends_on_dry_run(const input_command& command, const reply& response) const {
  if (response.code.empty() || response.code == "command.not_owner") return false;
  return changed_dry_.contains(command.kind + '/' + command.id) ||
         (may_succeed_later(command, response.code) &&
          changed_dry_.contains("material/" + command.body.text("material")));
}

}  // namespace millrace::endpoints
