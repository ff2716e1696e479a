// The CAF actors of the node and of a plant. The strategy is one-for-one.
#include "cluster/runtime/node_supervisor.hpp"

#include <map>
#include <mutex>

#include <caf/actor_system.hpp>
#include <caf/atom.hpp>
#include <caf/send.hpp>

#include "cluster/base/hand_over.hpp"
#include "cluster/runtime/crew.hpp"
#include "cluster/runtime/entity.hpp"

namespace millrace {

struct plant_actor_ref::state {
  explicit state(caf::actor_system& actors) : entities(actors) {}
  crew entities;
  caf::event_based_actor* self = nullptr;  // for use within a turn
  std::mutex mutex;
  caf::actor current;  // null between two actors; the next one starts with a turn
};

/// All that the supervisor needs to spawn a plant's actor.
struct plant_child_spec {
  std::shared_ptr<supervised_plant> plant;
  std::shared_ptr<plant_actor_ref::state> ref;
};

}  // namespace millrace

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(millrace::plant_child_spec)

namespace millrace {

namespace {

using wake_atom = caf::atom_constant<caf::atom("wake")>;
using tick_atom = caf::atom_constant<caf::atom("tick")>;
using stop_atom = caf::atom_constant<caf::atom("stop")>;

class plant_actor final : public caf::event_based_actor {
 public:
  plant_actor(caf::actor_config& config, const plant_child_spec& spec)
      : caf::event_based_actor(config), plant_(*spec.plant), ref_(*spec.ref) {}
  const char* name() const override { return "plant"; }

  void on_exit() override {
    if (getf(is_cleaned_up_flag)) return;  // the next actor may own the plant by now
    const hand_over between_workers(&ref_);
    ref_.entities.close();
    const std::scoped_lock lock(ref_.mutex);
    ref_.current = nullptr;
  }

 protected:
  caf::behavior make_behavior() override {
    const hand_over between_workers(&ref_);
    set_exception_handler(exception_handler(exit_reason_of));
    set_down_handler([this](caf::down_msg& down) { on_down(down); });
    ref_.self = this;
    ref_.entities.open(*this);
    const std::scoped_lock lock(ref_.mutex);
    ref_.current = caf::actor_cast<caf::actor>(this);
    caf::anon_send(ref_.current, wake_atom::value);
    return {[this](wake_atom) { turn(false); }, [this](tick_atom) { turn(true); }};
  }

 private:
  void turn(bool timer) {
    const hand_over between_workers(&ref_);
    if (!plant_.turn(timer)) quit();
  }

  void on_down(const caf::down_msg& down) {
    const hand_over between_workers(&ref_);
    if (const auto failed = ref_.entities.identify(down))
      plant_.on_entity_down(failed->slot, failed->epoch, failed->local, failed->cause);
    caf::anon_send(caf::actor_cast<caf::actor>(this), wake_atom::value);
  }

  supervised_plant& plant_;  // the supervisor keeps both until this actor is down
  plant_actor_ref::state& ref_;
};

class node_actor final : public caf::event_based_actor {
 public:
  explicit node_actor(caf::actor_config& config) : caf::event_based_actor(config) {}
  const char* name() const override { return "node"; }
  void on_exit() override { keep_alive_ = nullptr; }

 protected:
  caf::behavior make_behavior() override {
    // Without its root, no failure in the tree would be noticed any more.
    set_exception_handler([](std::exception_ptr&) -> caf::error { std::terminate(); });
    set_down_handler([this](caf::down_msg& down) { on_down(down); });
    keep_alive_ = caf::actor_cast<caf::actor>(this);  // monitors are weak references
    return {[this](const plant_child_spec& spec) { start(spec); },
            [this](stop_atom) {
              const hand_over between_workers(this);
              stopping_ = true;
              if (children_.empty()) quit();
            }};
  }

 private:
  void start(const plant_child_spec& spec) {
    const hand_over between_workers(this);
    { const hand_over from_sender(spec.ref.get()); }
    const auto child = system().spawn<plant_actor>(spec);
    children_.emplace(child.id(), spec);
    monitor(child);
  }

  void on_down(const caf::down_msg& down) {
    const hand_over between_workers(this);
    const auto spec = std::move(children_.extract(down.source.id()).mapped());
    if (const hand_over from_plant(spec.ref.get()); down.reason)
      spec.plant->on_failure(exit_cause(down.reason));
    else
      spec.plant->on_stopped();
    if (down.reason) start(spec);
    if (stopping_ && children_.empty()) quit();
  }

  std::map<caf::actor_id, plant_child_spec> children_;
  caf::actor keep_alive_;
  bool stopping_ = false;
};

}  // namespace

plant_actor_ref::plant_actor_ref(caf::actor_system& actors)
    : state_(std::make_shared<state>(actors)) {}

void plant_actor_ref::wake() {
  std::unique_lock lock(state_->mutex);
  const auto to = state_->current;
  lock.unlock();
  if (to) caf::anon_send(to, wake_atom::value);
}

void plant_actor_ref::wake_in(std::chrono::microseconds delay) {
  state_->self->delayed_send(state_->self, delay, tick_atom::value);
}

entity_runtime& plant_actor_ref::runtime() { return state_->entities; }

bool plant_actor_ref::run_entities(const std::function<void(entity_report&&)>& deliver) {
  return state_->entities.work(deliver);
}

bool plant_actor_ref::entity_ended() const { return state_->entities.entity_ended(); }

struct node_supervisor::handle {
  caf::actor actor;
};

node_supervisor::node_supervisor(caf::actor_system& actors)
    : actor_(std::make_unique<handle>(handle{actors.spawn<node_actor>()})) {}

node_supervisor::~node_supervisor() { stop(); }

void node_supervisor::supervise(std::shared_ptr<supervised_plant> plant,
                                const plant_actor_ref& ref) {
  { const hand_over to_worker(ref.state_.get()); }
  caf::anon_send(actor_->actor, plant_child_spec{std::move(plant), ref.state_});
}

void node_supervisor::stop() { caf::anon_send(actor_->actor, stop_atom::value); }

}  // namespace millrace
