// A plant begins anew from a snapshot: its host and its actors end, the rows are changed on the
// writer's thread, another host is loaded from them, and the log goes on behind. Meanwhile a host
// without any state answers that the plant is not led from here.
#include <algorithm>
#include <cstdlib>
#include <utility>

#include <spdlog/spdlog.h>

#include "cluster/runtime/plant_shell.hpp"

namespace millrace {

void plant_shell::install(node_number from, snapshot_head head,
                          std::function<result<void>(store&)> change,
                          std::function<void(bool)> done, bool anyway) {
  post([from, head = std::move(head), change = std::move(change), done = std::move(done),
        anyway](plant_shell& s) mutable {
    s.begin_anew(from, std::move(head), std::move(change), std::move(done), anyway);
  });
}

/// A state that is older than the one here needs the entries behind it.
bool plant_shell::may_begin_at(journal_index index, bool anyway) {
  if (core_->applied() < index) return true;
  return anyway && (core_->applied() == index || journal_.read(index + 1, index + 1, 0));
}

void plant_shell::begin_anew(node_number from, snapshot_head head,
                             std::function<result<void>(store&)> change,
                             std::function<void(bool)> done, bool anyway) {
  const auto role = group().role;
  if (swapping_ || role == group_role::leader || !may_begin_at(head.of.index, anyway))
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
  swapping_ = true;
  core_->retire();
  for (auto& r : residents_) {
    if (r.handle) crew_.give(r.handle, {entity_order::leave, 0, 0, {}, {}});
    r = resident();
  }
  world_.clear();
  core_ = make_core();
  {
    const std::scoped_lock lock(backlog_mutex_);
    dropping_ = true;
  }
  drop_slices();
}

void plant_shell::hold_state(std::function<void(bool)> cb) {
  post([cb = std::move(cb)](plant_shell& s) { cb(!std::exchange(s.swapping_, true)); });
}

void plant_shell::go_on_as_it_is() {
  post([](plant_shell& s) {
    s.swapping_ = false;
    s.core_->on_role(s.group(), s.now());
  });
}

void plant_shell::forget(node_number leader, std::function<void()> done) {
  post([leader, done = std::move(done)](plant_shell& s) mutable {
    s.end_host();
    group_status elsewhere;
    elsewhere.leader = leader;
    elsewhere.voters = 2;  // not alone
    s.core_->on_role(elsewhere, s.now());
    s.services_.io.change(
        [plant = s.plant()](store& state) {
          write_batch wipe;
          wipe_plant(wipe, plant);
          return state.commit(wipe.writes());
        },
        [done = std::move(done)](const result<void>&) { done(); });
  });
}

/// They are in the journal, and read back from there as far as they are needed.
void plant_shell::drop_slices() {
  {
    const std::scoped_lock lock(backlog_mutex_);
    for (const auto& s : slices_) {
      backlog_bytes_ -= s.size;
      if (const auto last = s.entries.back().index; last > core_->applied())
        behind_to_ = std::max(behind_to_, last);
    }
  }
  backlog_cv_.notify_all();
  slices_.clear();
}

void plant_shell::go_on(const result<void>& changed, node_number from, snapshot_head head,
                        std::function<void(bool)> done) {
  if (!changed) alarm(changed.error().code, changed.error().detail);
  if (const auto loaded = core_->load(); !loaded) {
    spdlog::critical("plant={}: its state cannot be loaded: {}; exiting", plant(),
                     loaded.error().detail);
    spdlog::shutdown();
    std::_Exit(replication_loop::exit_code);
  }
  generation_.store(core_->generation(), std::memory_order_relaxed);
  const bool anew = changed.has_value();
  const auto index = anew ? head.of.index : core_->applied();  // of its checkpoint
  auto then = [self = shared_from_this(), anew, index,
               done = std::move(done)](const group_status& status) mutable {
    {
      const std::scoped_lock lock(self->backlog_mutex_);
      self->dropping_ = false;
      self->behind_to_ = status.delivered > index ? status.delivered : 0;
    }
    self->post([anew, status, done = std::move(done)](plant_shell& s) {
      s.drop_slices();  // those that were on their way
      s.swapping_ = false;
      s.core_->on_role(status, s.now());
      done(anew);
    });
  };
  if (anew) return services_.log.install(group_id(), from, std::move(head), std::move(then));
  services_.log.call([then = std::move(then), number = group_id()](loop_core& core) mutable {
    if (const auto status = core.status(number)) then(*status);
  });
}

}  // namespace millrace
