// A plant begins anew from a snapshot: its host and its actors end, the rows are changed on the
// writer's thread, the log goes on behind, and another host is loaded from both. Meanwhile a host
// without any state answers that the plant is not led from here.
#include <utility>

#include "cluster/runtime/plant_shell.hpp"

namespace millrace {

void plant_shell::install(node_number from, snapshot_head head,
                          std::function<result<void>(store&)> change,
                          std::function<void(bool)> done, bool anyway) {
  services_.log.call([self = shared_from_this(), from, head = std::move(head),
                      change = std::move(change), done = std::move(done), anyway](loop_core& loop) {
    if (!loop.begin_install(self->group_id(), head)) return done(false);
    const auto finish = [&log = self->services_.log, number = self->group_id(), done](bool ok) {
      log.call([number](loop_core& later) { later.end_install(number); });
      done(ok);
    };
    self->post([=](plant_shell& s) { s.begin_anew(from, head, change, finish, anyway); });
  });
}

/// A state that is older than the one here needs the entries behind it.
bool plant_shell::may_begin_at(journal_index index, bool anyway) {
  if (core().applied() < index) return true;
  return anyway && (core().applied() == index || journal_.read(index + 1, index + 1, 0));
}

void plant_shell::begin_anew(node_number from, snapshot_head head,
                             std::function<result<void>(store&)> change,
                             std::function<void(bool)> done, bool anyway) {
  const auto role = group().role;
  if (replica_.paused() || !available() || role == group_role::leader ||
      !may_begin_at(head.of.index, anyway))
    return done(false);
  end_host();
  services_.io.change(std::move(change), [self = weak_from_this(), from, head = std::move(head),
                                          done = std::move(done)](const result<void>& r) mutable {
    const auto shell = self.lock();
    if (!shell) return;
    shell->post([r, from, head = std::move(head), done = std::move(done)](plant_shell& s) mutable {
      s.go_on(r, from, std::move(head), std::move(done));
    });
  });
}

/// What comes from now on meets a host without any state.
void plant_shell::end_host() {
  replica_.pause();
  core().retire();
  replica_.replace_host();
  world_.clear();
}

void plant_shell::hold_state(std::function<void(bool)> cb) {
  post([cb = std::move(cb)](plant_shell& s) {
    const bool held = !s.replica_.paused();
    s.replica_.pause();
    cb(held);
  });
}

void plant_shell::go_on_as_it_is() {
  post([](plant_shell& s) { s.replica_.resume(s.now()); });
}

void plant_shell::forget(node_number leader, std::function<void()> done) {
  post([leader, done = std::move(done)](plant_shell& s) mutable {
    s.end_host();
    group_status elsewhere;
    elsewhere.leader = leader;
    elsewhere.voters = 2;  // not alone
    s.core().on_role(elsewhere, s.now());
    s.services_.io.change(
        [plant = s.plant()](store& state) {
          write_batch wipe;
          wipe_plant(wipe, plant);
          return state.commit(wipe.writes());
        },
        [done = std::move(done)](const result<void>&) { done(); });
  });
}

void plant_shell::go_on(const result<void>& changed, node_number from, snapshot_head head,
                        std::function<void(bool)> done) {
  if (!changed) alarm(changed.error().code, changed.error().detail);
  const bool anew = changed.has_value();
  auto then = [self = shared_from_this(), anew,
               done = std::move(done)](const group_status& status) mutable {
    self->post([anew, status, done = std::move(done)](plant_shell& s) {
      // A query may have cached the old rows while they were being replaced. A plant that still saw
      // no endpoints, for example, would call a hold enforced without sending it to the ERP.
      s.world_.clear();
      // Loading replays the actors whose rows are behind. It must follow the change of the log,
      // because the old log may have entries that were never committed.
      if (const auto loaded = s.core().load(); !loaded)
        s.fail_stop("its state cannot be loaded: " + loaded.error().detail);
      s.generation_.store(s.core().generation(), std::memory_order_relaxed);
      s.replica_.resume(status, s.now());
      done(anew);
    });
  };
  if (anew) return services_.log.install(group_id(), from, std::move(head), std::move(then));
  services_.log.call([then = std::move(then), number = group_id()](loop_core& core) mutable {
    if (const auto status = core.status(number)) then(*status);
  });
}

}  // namespace millrace
