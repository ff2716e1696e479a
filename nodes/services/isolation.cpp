// What a plant knows is read back before it is told anything, so that a lost step is made up for.
#include "nodes/services/isolation.hpp"

#include <algorithm>

#include "cluster/api/each_reply.hpp"
#include "cluster/api/led_here.hpp"
#include "nodes/common/correlation.hpp"
#include "schemas/errors.hpp"
#include "schemas/platform/plant_kind.hpp"

namespace millrace::gateway {
namespace {

constexpr unsigned ticks_between_looks = 5;

template <class CommandT>
request order_to(const std::string& plant, const CommandT& command) {
  using schema = millrace::plant::schema;
  request r;
  r.to = {plant, "plant", plant};
  r.command = static_cast<std::uint8_t>(schema::command_member<CommandT>());
  r.body = pack_table(command);
  r.from.name = isolation_keeper::its_name;
  r.from.systems = static_cast<system_set>(1u << static_cast<unsigned>(System::ops));
  r.system = System::ops;
  r.correlation = make_correlation();
  return r;
}

}  // namespace

bool isolation::take(const cluster_surroundings& around, std::int64_t now_us) {
  const auto own = std::ranges::find(around.nodes, around.self, &placed_node::node);
  const auto region = own == around.nodes.end() ? std::string() : own->region;
  const auto outside = [&](const placed_node& n) { return n.region != region; };
  const auto heard = [&](const placed_node& n) {
    return n.up && (outside(n) || n.node == around.leader);
  };
  const bool alone =
      std::ranges::any_of(around.nodes, outside) && std::ranges::none_of(around.nodes, heard);
  if (!alone || heard_us_ < 0) heard_us_ = now_us;
  return now_us - heard_us_ >= silent_us_max;
}

void isolation_keeper::tick(const cluster_surroundings& around, std::int64_t now_us) {
  bool alone = false;
  {
    const std::lock_guard lock(mutex_);
    alone = state_.take(around, now_us);
    settled_ = settled_ && alone == alone_;
    alone_ = alone;
    // While it is cut off it looks again: plants get other leaders.
    if (++ticks_ % ticks_between_looks != 0 || (settled_ && !alone)) return;
    settled_ = true;
  }
  engine_.plants([self = shared_from_this(), alone](result<std::vector<plant_status>> plants) {
    if (!plants) return;
    for (const auto& p : *plants)
      if (led_here(p)) self->look_at(p.plant, alone);
  });
}

void isolation_keeper::look_at(std::string plant, bool alone) {
  address site{plant, "plant", plant};
  engine_.read(
      std::move(site), consistency::leader,
      [self = shared_from_this(), plant = std::move(plant), alone](result<actor_view> view) {
        if (!view && http_status(view.error().code) >= 500) return self->look_again();
        if (!view || view->state.empty()) return;
        millrace::plant::StateT known;
        flatbuffers::GetRoot<millrace::plant::State>(view->state.data())->UnPackTo(&known);
        const bool told = known.cut_off_since.given();
        std::vector<request> batch;
        if (alone && !told) {
          millrace::plant::ReportCutOffT c;
          c.reason = "no contact with another region for 30 s";
          batch.push_back(order_to(plant, c));
        } else if (!alone && told && known.cut_off_by == its_name) {
          batch.push_back(order_to(plant, millrace::plant::ReportReconnectedT()));
        }
        if (batch.empty()) return;
        self->engine_.submit(std::move(batch), std::make_shared<each_reply>([self](const reply& r) {
                               if (r.outcome != engine::Outcome::accepted) self->look_again();
                             }));
      });
}

void isolation_keeper::look_again() {
  const std::lock_guard lock(mutex_);
  settled_ = false;
}

}  // namespace millrace::gateway
