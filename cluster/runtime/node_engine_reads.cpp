// Requests and reads of a node: find the plant, hand over, join what comes from several plants.
// What the node itself must refuse is answered here, at once.
#include <algorithm>

#include "cluster/api/bindings.hpp"
#include "cluster/replication/clock_vote.hpp"
#include "cluster/runtime/node_engine.hpp"
#include "cluster/runtime/node_engine_gather.hpp"
#include "cluster/runtime/plant_shell.hpp"
#include "cluster/runtime/replica_repair.hpp"

namespace millrace {

namespace {

constexpr std::size_t quarantined_max = 100;  // actors that a plant names

reply refused(request& r, std::string code, std::string detail, std::uint32_t retry_after_s) {
  reply out;
  out.tag = r.tag;
  out.outcome = engine::Outcome::refused;
  out.code = std::move(code);
  out.detail = std::move(detail);
  out.correlation = std::move(r.correlation);
  out.retry_after_s = retry_after_s;
  return out;
}

/// Older nodes do not know these kinds, so not even a refusal may reach the journal.
void refuse_endpoint_commands(std::vector<request>& batch, reply_sink& to) {
  std::vector<reply> out;
  const auto too_new = [](const request& r) {
    return r.to.kind == bindings::set_kind || r.to.kind == bindings::input_kind;
  };
  for (auto& r : batch)
    if (too_new(r))
      out.push_back(refused(r, "endpoint_set.upgrade_needed", bindings::upgrade_advice, 0));
  if (std::erase_if(batch, too_new) > 0) to.on_replies(std::move(out));
}

error unknown_plant(std::string_view plant) {
  return {"plant.unknown", "There is no plant " + std::string(plant)};
}

/// Others may have taken over what this node still leads.
bool fenced(const plant_shell& s) { return s.leading() && s.silent(); }

error no_lease() {
  return {"plant.fenced", "The leader's lease has expired. Retry at another node."};
}

}  // namespace

void node_engine::submit(std::vector<request> batch, std::shared_ptr<reply_sink> sink) {
  if (levels_->in_force() < static_cast<level_number>(feature::connectors))
    refuse_endpoint_commands(batch, *sink);
  if (batch.empty()) return;
  if (stopping_) {
    std::vector<reply> out;
    for (auto& r : batch) out.push_back(refused(r, "node.not_ready", "The node is stopping", 1));
    return sink->on_replies(std::move(out));
  }
  const auto one = std::all_of(batch.begin(), batch.end(),
                               [&](const auto& r) { return r.to.plant == batch[0].to.plant; });
  if (one) {
    if (const auto shell = find(batch[0].to.plant))
      return shell->submit(std::move(batch), std::move(sink));
  }
  std::map<std::string, std::vector<request>> by_plant;
  for (auto& r : batch) {
    auto& part = by_plant[r.to.plant];
    part.push_back(std::move(r));
  }
  std::vector<reply> unknown;
  for (auto& [plant, part] : by_plant) {
    if (const auto shell = find(plant)) {
      shell->submit(std::move(part), sink);
      continue;
    }
    for (auto& r : part)
      unknown.push_back(refused(r, "plant.unknown", "There is no plant " + plant, 0));
  }
  if (!unknown.empty()) sink->on_replies(std::move(unknown));
}

void node_engine::read(address where, consistency how, done<actor_view> cb) {
  const auto shell = find(where.plant);
  if (!shell) return cb(unknown_plant(where.plant));
  if (!shell->available()) return cb(shell->refusal());
  // The only voter of its group is always up to date: all three kinds of reads are one.
  if (how == consistency::local || shell->group().voters == 1)
    return shell->read(where.local(), std::move(cb));
  if (fenced(*shell)) return cb(no_lease());
  if (how == consistency::leader) {
    if (shell->leading()) return shell->read(where.local(), std::move(cb));
    return cb(error{"plant.not_leader", "node " + std::to_string(shell->leader()) + " leads it"});
  }
  shell->linearize([shell, local = where.local(), cb = std::move(cb)](result<void> r) mutable {
    if (!r) return cb(r.error());
    if (fenced(*shell)) return cb(no_lease());  // it has taken a while
    shell->read(std::move(local), std::move(cb));
  });
}

bool node_engine::leads_confirmed(std::string_view plant) const {
  const auto shell = find(plant);
  return shell && shell->leading() && shell->confirmed();
}

void node_engine::confirm_leadership(std::string_view plant, done<void> cb) {
  const auto shell = find(plant);
  if (!shell) return cb(unknown_plant(plant));
  if (fenced(*shell)) return cb(no_lease());
  shell->confirm(std::move(cb));
}

void node_engine::list(list_query q, done<list_page> cb) {
  const auto shell = find(q.plant);
  if (!shell) return cb(unknown_plant(q.plant));
  if (fenced(*shell)) return cb(no_lease());
  shell->list(std::move(q), std::move(cb));
}

void node_engine::rows(address where, std::string table, std::string after, std::uint32_t limit,
                       done<std::vector<row_view>> cb) {
  const auto shell = find(where.plant);
  if (!shell) return cb(unknown_plant(where.plant));
  if (fenced(*shell)) return cb(no_lease());
  shell->rows(where.local(), std::move(table), std::move(after), limit, std::move(cb));
}

void node_engine::events(event_query q, done<event_page> cb) {
  const auto shell = find(q.plant);
  if (!shell) return cb(unknown_plant(q.plant));
  shell->events(std::move(q), std::move(cb));
}

std::shared_ptr<void> node_engine::watch(std::string plant, std::function<void()> wake) {
  const auto shell = find(plant);
  return shell ? shell->watch(std::move(wake)) : nullptr;
}

void node_engine::transaction(std::string correlation, done<std::vector<hop>> cb) {
  queries_.transaction(correlation, std::move(cb));
}

void node_engine::exceptions(std::string plant, std::string code, std::string after,
                             std::uint32_t limit, done<std::vector<exception_view>> cb) {
  queries_.exceptions(plant, code, after, limit, std::move(cb));
}

void node_engine::deadletters(std::string plant, std::string after, std::uint32_t limit,
                              done<std::vector<delivery_view>> cb) {
  queries_.deadletters(plant, after, limit, std::move(cb));
}

void node_engine::queued_deliveries(const std::string& plant, const std::string& key,
                                    std::uint32_t limit, done<std::vector<delivery_view>> cb) {
  queries_.queued_deliveries(plant, key, limit, std::move(cb));
}

void node_engine::deadletter(std::string id, deadletter_op op, bytes edited, principal by,
                             done<void> cb) {
  std::string_view plant;
  std::uint64_t number = 0;
  const auto shell = split_delivery(id, plant, number) ? find(plant) : nullptr;
  if (!shell) return cb(error{"deadletter.unknown", id});
  shell->administer(
      [number, op, edited = std::move(edited), by = std::move(by.name)](
          plant_host& host, timestamp now, done<void> answer) mutable {
        host.deadletter(number, op, std::move(edited), std::move(by), now, std::move(answer));
      },
      std::move(cb));
}

void node_engine::settle_delivery(const std::string& plant, System system,
                                  const late_result& reported, const principal& by, bool dry_run,
                                  done<void> cb) {
  const auto shell = find(plant);
  if (!shell) return cb(unknown_plant(plant));
  shell->administer(
      [system, reported, name = by.name, dry_run](plant_host& host, timestamp now,
                                                  done<void> answer) {
        host.settle_delivery(system, reported, name, dry_run, now, std::move(answer));
      },
      std::move(cb));
}

result<endpoint_set_ptr> node_engine::endpoints_in_memory(std::string_view plant) const {
  const auto shell = find(plant);
  if (!shell) return error{"node.not_ready", "The plant has no replica on this node."};
  return shell->world().endpoints_in_memory();
}

void node_engine::endpoints(done<std::vector<endpoint_view>> cb) {
  queries_.endpoints(std::move(cb));
}

void node_engine::resume_replica(std::string plant, std::uint64_t node, done<void> cb) {
  const auto shell = node == self() ? find(plant) : nullptr;
  if (!shell) return cb(unknown_plant(plant));
  shell->resume(std::move(cb));
}

void node_engine::pause_endpoint(std::string plant, System system, timestamp until,
                                 std::uint32_t drain_per_s, std::string reason, principal by,
                                 done<void> cb) {
  const auto shell = find(plant);
  if (!shell) return cb(unknown_plant(plant));
  shell->administer(
      [system, until, drain_per_s, reason = std::move(reason), by = std::move(by.name)](
          plant_host& host, timestamp now, done<void> answer) mutable {
        host.pause_endpoint(system, {until, std::move(reason), drain_per_s}, std::move(by), now,
                            std::move(answer));
      },
      std::move(cb));
}

void node_engine::plants(done<std::vector<plant_status>> cb) {
  gather<plant_status>(
      all(),
      [this](plant_shell& s) -> result<std::vector<plant_status>> {
        const auto h = s.core().status();
        const auto g = s.group();
        plant_status out;
        out.plant = s.plant();
        out.generation = s.generation();
        out.term = g.term;
        out.commit = g.committed;
        out.applied = h.applied;
        out.checkpoint = h.checkpoint;
        out.resident = h.resident;
        out.in_flight = h.in_flight;
        out.parked = h.exceptions;
        out.timers = h.timers;
        out.quarantined = h.quarantined;
        for (auto& q : s.core().quarantined(quarantined_max))
          out.quarantined_actors.emplace_back(std::move(q.actor), std::move(q.why));
        out.chain_head = chain_head(s, h.applied);
        out.silent = h.leading && s.silent();
        out.branches = branches().of(s.plant());
        out.supervision = s.supervision();
        const auto unfit = fitness_.own(s.plant());
        out.unfit = unfit.code();
        out.unfit_detail = unfit.detail();
        return std::vector<plant_status>{std::move(out)};
      },
      [this, cb = std::move(cb)](result<std::vector<plant_status>> r) {
        if (!r || stopping_) return cb(std::move(r));
        loop_->call([this, cb, all = std::move(*r)](loop_core& core) mutable {
          add_members(all, core);
          repair_->findings().report(all);
          cb(std::move(all));
        });
      });
}

void node_engine::statistics(done<std::vector<std::pair<std::string, host_status>>> cb) {
  using named = std::pair<std::string, host_status>;
  gather<named>(
      all(),
      [](plant_shell& s) -> result<std::vector<named>> {
        return std::vector<named>{{s.plant(), s.core().status()}};
      },
      std::move(cb));
}

void node_engine::loop_statistics(std::function<void(loop_status)> cb) {
  loop_->call([this, cb = std::move(cb)](loop_core& core) {
    auto status = core.status();
    status.clock_ahead_us = -clocks_->correction_us();
    status.clock_stepped_us = clock_.stepped_us();
    status.clock_disputed = clocks_->is_disputed();
    // A new leader's clock may be behind the last one's by the tolerance in both directions.
    for (const auto& shell : all())
      if (const auto us = shell->time_ahead_us();
          shell->leading() && us > 2 * clock_vote::tolerance_us)
        status.plants_ahead_us[shell->plant()] = us;
    cb(std::move(status));
  });
}

}  // namespace millrace
