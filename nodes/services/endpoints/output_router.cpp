// Outputs are opened on first use. Each attempt holds a reference to its output, so an update
// never cuts off a request under way.
#include "nodes/services/endpoints/output_router.hpp"

#include <spdlog/spdlog.h>

#include "nodes/services/endpoints/command_runner.hpp"

namespace millrace::endpoints {
namespace {

using outcome_handler = std::function<void(attempt_result)>;

/// Connectors do not log outcomes themselves, because only here are they redacted.
outcome_handler with_delivery_log(const attempt& a, outcome_handler next) {
  return [plant = a.plant, system = EnumNameSystem(a.system), id = a.id, number = a.attempt,
          correlation = a.correlation, finish = std::move(next)](attempt_result outcome) {
    using verdict = attempt_result::verdict;
    if (outcome.what == verdict::acknowledged || outcome.what == verdict::accepted)
      spdlog::debug("delivery plant={} system={} id={} attempt={} verdict={} correlation={}", plant,
                    system, id, number,
                    outcome.what == verdict::accepted ? "accepted" : "acknowledged", correlation);
    else
      spdlog::warn(
          "delivery plant={} system={} id={} attempt={} verdict={} correlation={} detail=\"{}\"",
          plant, system, id, number,
          outcome.what == verdict::retry  ? "retry"
          : outcome.what == verdict::dead ? "dead"
                                          : "gone",
          correlation, outcome.detail);
    finish(std::move(outcome));
  };
}

}  // namespace

result<output_router::output_ptr> output_router::route(std::string_view plant,
                                                       System system) const {
  const auto* here = node_.load();
  if (here == nullptr) return error{"node.not_ready", "The node is starting or stopping."};
  const auto set = here->set_of(plant);
  if (!set) return set.error();
  const auto* wanted = *set ? bindings::output_for(**set, system) : nullptr;
  if (wanted == nullptr) {
    if (!from_file_.bound(plant, system))
      return error{"endpoint.unknown", "node " + std::to_string(here->number) +
                                           " has no endpoint for " + EnumNameSystem(system) +
                                           " of " + std::string(plant)};
    if (!(*set && bindings::bound_by_file(**set, system)) && here->enabled()) unreported_();
    return output_ptr();
  }
  const std::pair key(std::string(plant), system);
  const std::lock_guard lock(mutex_);
  if (const auto found = open_.find(key); found != open_.end()) {
    if (found->second->endpoint.revision == wanted->revision) return found->second;
    closing_.push_back(found->second);
    open_.erase(found);
  }
  auto resolved = factory_.resolve(key.first, *wanted->definition);
  if (!resolved) return resolved.error();
  auto opened = resolved->open_output();
  if (!opened) return opened.error();
  auto secrets = std::make_shared<const std::vector<std::string>>(resolved->secrets);
  return open_[key] = std::make_shared<open_output>(
             open_output{*wanted, std::move(*resolved), std::move(*opened), std::move(secrets)});
}

void output_router::set_file_secrets(std::vector<std::string> secrets) {
  const std::lock_guard lock(mutex_);
  file_secrets_ = std::make_shared<const std::vector<std::string>>(std::move(secrets));
}

outcome_handler output_router::with_message_log(const attempt& a, const result<output_ptr>& through,
                                                outcome_handler next) const {
  if (log_ == nullptr || (!through && through.error().code == "node.not_ready")) return next;
  if (through && *through)
    return messages::logging_callback(*log_, a, (*through)->resolved.context.name,
                                      (*through)->secrets, std::move(next));
  std::unique_lock lock(mutex_);
  auto secrets = file_secrets_;
  lock.unlock();
  auto name = through ? std::string(file_endpoint_prefix) + EnumNameSystem(a.system) : "";
  return messages::logging_callback(*log_, a, std::move(name), std::move(secrets), std::move(next));
}

bool output_router::is_abandoned(const attempt& a) const {
  const auto* here = node_.load();
  if (here == nullptr) return false;
  const auto set = here->set_of(a.plant);
  return set && *set && std::ranges::count((*set)->abandoned, a.system) > 0;
}

void output_router::attempt_delivery(attempt a, std::function<void(attempt_result)> cb) {
  const auto through = route(a.plant, a.system);
  // The endpoint has changed since the outbox read its limits, and would send the message again.
  if (a.accepted && !limits(a.plant, a.system).asks_results) {
    attempt_result open;
    open.detail = "the endpoint cannot ask for results";
    return cb(std::move(open));
  }
  cb = with_message_log(a, through, std::move(cb));
  if (!through && is_abandoned(a)) {
    attempt_result given_up;
    given_up.what = attempt_result::verdict::dead;
    given_up.detail = "endpoint.unknown: an operator abandoned the deliveries to this system";
    given_up.unknown = a.may_repeat;
    return cb(std::move(given_up));
  }
  if (!through) {
    attempt_result queued;
    queued.detail = through.error().code + ": " + describe_error(through.error());
    queued.tried = through.error().code != "node.not_ready";
    return cb(std::move(queued));
  }
  cb = with_delivery_log(a, std::move(cb));
  if (!*through) return from_file_.attempt_delivery(std::move(a), std::move(cb));
  (*through)->out->attempt_delivery(
      std::move(a), [held = *through, finish = std::move(cb)](attempt_result outcome) {
        redact_outcome(outcome, held->resolved.secrets);
        finish(std::move(outcome));
      });
}

delivery_limits output_router::limits(std::string_view plant, System system) const {
  const auto through = route(plant, system);
  if (!through) return {};
  return *through ? (*through)->out->limits(plant, system) : from_file_.limits(plant, system);
}

result<mapped_request> output_router::preview(const attempt& a) const {
  const auto through = route(a.plant, a.system);
  if (!through) return through.error();
  return *through ? (*through)->out->preview(a) : from_file_.preview(a);
}

bool output_router::is_outdated(const open_output& one) const {
  const auto& at = one.resolved.context;
  const auto& here = *node_.load();
  const auto set = here.set_of(at.plant);
  const auto* wanted = set && *set ? bindings::output_for(**set, at.system) : nullptr;
  if (!here.leads(at.plant) || wanted == nullptr || wanted->revision != one.endpoint.revision)
    return true;
  if (one.resolved.secrets.empty()) return false;
  const auto now = factory_.resolve(at.plant, *wanted->definition);
  return !now || now->secrets != one.resolved.secrets;
}

void output_router::close_outdated() {
  std::vector<output_ptr> idle;  // destroyed after the lock is released
  std::unique_lock lock(mutex_);
  auto outdated = open_;
  lock.unlock();
  std::erase_if(outdated, [this](const auto& entry) { return !is_outdated(*entry.second); });
  lock.lock();
  for (const auto& [key, one] : outdated)
    if (const auto found = open_.find(key); found != open_.end() && found->second == one) {
      closing_.push_back(one);
      open_.erase(found);
    }
  for (auto& one : closing_)
    if (one.use_count() == 1) idle.push_back(std::move(one));
  std::erase(closing_, nullptr);
}

void output_router::close_all() {
  node_ = nullptr;
  std::unique_lock lock(mutex_);
  auto all = std::exchange(closing_, {});
  for (auto& entry : std::exchange(open_, {})) all.push_back(entry.second);
  lock.unlock();
  for (const auto& one : all) one->out.reset();
}

}  // namespace millrace::endpoints
