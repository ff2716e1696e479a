// The keeper's thread: read, host, tell; and placing, which is a command to the system group.
// What follows from the placements is in placement_controller.cpp.
#include "cluster/control/placement_keeper.hpp"

#include <algorithm>
#include <future>

#include <spdlog/spdlog.h>

#include "cluster/api/custom_kinds.hpp"
#include "cluster/control/placed_plant_of.hpp"
#include "cluster/control/placement_commands.hpp"
#include "cluster/control/system_replica.hpp"
#include "schemas/fields.hpp"
#include "schemas/system/upgrade_kind.hpp"

namespace millrace {

namespace {

constexpr auto look_afar = std::chrono::milliseconds(500);  // nobody tells of changes
constexpr auto member_every = std::chrono::seconds(3);
constexpr int member_for_least = 2;
constexpr auto answer_most = std::chrono::seconds(5);
constexpr std::uint32_t page = 1000;

peer_entry peer_entry_of(const node::State& s) {
  return {s.number(),
          {std::string(text(s.public_key()))},
          std::string(text(s.consensus())),
          std::string(text(s.bulk()))};
}

}  // namespace

placement_keeper::placement_keeper(local_node& local, seams around, std::vector<placed_node> nodes,
                                   std::vector<node_number> founders)
    : local_(local),
      around_(std::move(around)),
      founders_(std::move(founders)),
      self_(local.self()),
      controller_(self_, engine_seams(), command_seams()) {
  for (auto& n : nodes) configured_[n.node] = std::move(n);
}

placement_keeper::~placement_keeper() { stop(); }

void placement_keeper::start() {
  thread_ = std::thread([this] { run(); });
}

void placement_keeper::stop() {
  {
    const std::scoped_lock lock(mutex_);
    stopping_ = true;
  }
  cv_.notify_all();
  if (thread_.joinable()) thread_.join();
}

void placement_keeper::run() {
  enter_system();
  local_.bulk().take(bulk_tag::introductions, [this](node_number from, bytes_view frame) {
    introductions_.receive(from, frame);
  });
  watch_ = local_.watch(std::string(system_plant), [this] {
    const std::scoped_lock lock(mutex_);
    wanted_ = true;
    cv_.notify_all();
  });
  std::unique_lock lock(mutex_);
  auto next_look = std::chrono::steady_clock::now();
  while (!stopping_) {
    const bool looks = wanted_ || std::chrono::steady_clock::now() >= next_look;
    wanted_ = false;
    lock.unlock();
    if (looks) {
      share_nodes(look());
      next_look =
          std::chrono::steady_clock::now() + (afar_ ? look_afar : placement_controller::view_every);
    }
    const auto soon = controller_.regroup(looks, std::chrono::steady_clock::now());
    lock.lock();
    cv_.wait_until(lock, soon.count() > 0 ? std::chrono::steady_clock::now() + soon : next_look,
                   [this] { return stopping_ || wanted_; });
  }
  lock.unlock();
  watch_.reset();
  local_.bulk().take(bulk_tag::introductions, {});
}

template <class State>
bool placement_keeper::list(const char* kind,
                            const std::function<void(const std::string&, const State&)>& each) {
  engine_api& from = afar_ ? around_.cluster : static_cast<engine_api&>(local_);
  list_query q;
  q.plant = std::string(system_plant);
  q.kind = kind;
  q.limit = page;
  while (true) {
    auto answered = std::make_shared<std::promise<result<list_page>>>();
    auto answer = answered->get_future();
    from.list(q, [answered](result<list_page> r) { answered->set_value(std::move(r)); });
    if (answer.wait_for(answer_most) != std::future_status::ready) return false;
    const auto got = answer.get();
    if (!got) return false;
    for (const auto& item : got->items)
      if (!item.state.empty()) each(item.where.id, *flatbuffers::GetRoot<State>(item.state.data()));
    if (got->next.empty()) return true;
    q.after = got->next;
  }
}

template bool placement_keeper::list(  // placement_programs.cpp reads them
    const char*, const std::function<void(const std::string&, const upgrade::State&)>&);

bool placement_keeper::reads_afar() {
  if (!local_.has_plant(system_plant)) {
    const std::scoped_lock lock(mutex_);
    member_for_ = 0;  // what comes first of a copy is old
    return true;
  }
  const auto now = std::chrono::steady_clock::now();
  if (!local_.leads(system_plant) && now - member_at_ > member_every) {
    member_at_ = now;
    const std::string system(system_plant);
    around_.cluster.read(
        {system, "placement", system}, consistency::leader, [this](const result<actor_view>& r) {
          if (!r || r->state.empty()) return;
          const auto& s = *flatbuffers::GetRoot<placement::State>(r->state.data());
          const bool votes =
              s.life() != placement::Life::moving && s.voters() != nullptr &&
              std::find(s.voters()->begin(), s.voters()->end(), self_) != s.voters()->end();
          const std::scoped_lock lock(mutex_);
          member_for_ = votes ? member_for_ + 1 : 0;
        });
  }
  const std::scoped_lock lock(mutex_);
  return member_for_ < member_for_least && !local_.leads(system_plant);
}

bool placement_keeper::look() {
  mind_exclusion();
  const auto list_placements = [this](placed_plants& to) {
    return list<placement::State>("placement",
                                  [&to](const std::string& plant, const placement::State& s) {
                                    to[plant] = placed_plant_of(s);
                                  });
  };
  afar_ = reads_afar() || local_.falls_behind(system_plant);
  placed_plants plants;
  bool has_placements = false;
  if (!afar_ && !local_.leads(system_plant)) {
    if (!list_placements(plants)) return false;
    afar_ = is_catching_up(self_, founders_, plants, this->plants());
    has_placements = !afar_;
    if (afar_) plants.clear();
  }
  std::set<node_number> removed;
  std::vector<peer_entry> removed_peers;
  std::map<node_number, placed_node> nodes;
  cluster_programs programs;
  cluster_kinds kinds;
  bool auto_replicate = false;
  const bool seen = list<node::State>("node",
                                      [&](const std::string&, const node::State& s) {
                                        if (s.life() == node::Life::removed) {
                                          removed.insert(s.number());
                                          removed_peers.push_back(peer_entry_of(s));
                                          return;
                                        }
                                        if (s.life() == node::Life::invited) return;
                                        auto_replicate = auto_replicate || s.auto_replicate();
                                        auto& n = nodes[s.number()];
                                        n.node = s.number();
                                        n.region = text(s.region());
                                        n.consensus = text(s.consensus());
                                        n.bulk = text(s.bulk());
                                        n.public_key = text(s.public_key());
                                        n.reason = text(s.reason());
                                        n.drained = s.life() != node::Life::active;
                                        n.leaving = s.life() == node::Life::leaving;
                                      }) &&
                    (has_placements || list_placements(plants)) && list_programs(programs, kinds);
  if (!seen || !local_.levels().learn(programs.level)) return false;
  if (const auto missing = missing_kinds(kinds.enabled, custom_kind_names()); !missing.empty()) {
    local_.levels().refuse(missing_kinds_message("the cluster", missing));
    return false;
  }
  {
    const std::scoped_lock lock(mutex_);
    known_ = std::move(nodes);
    plants_ = std::move(plants);
    programs_ = std::move(programs);
    kinds_ = std::move(kinds);
    removed_ = std::move(removed);
  }
  know_nodes();
  local_.know_removed(
      std::move(removed_peers),
      removed_.contains(self_) || (known_.contains(self_) && known_.at(self_).leaving));
  controller_.on_view({this->nodes(), this->plants(), auto_replicate},
                      std::chrono::steady_clock::now());
  tell_self();
  tell_program();
  place_system();
  place_own();
  finish_upgrade();
  const std::scoped_lock lock(mutex_);
  settled_ = true;
  return true;
}

/// On the keeper's thread, which is the only writer of known_ and removed_.
std::vector<peer_entry> placement_keeper::known_peers() const {
  std::vector<peer_entry> all;
  all.reserve(known_.size());
  for (const auto& [number, n] : known_)
    all.push_back({number, {n.public_key}, n.consensus, n.bulk});
  return all;
}

void placement_keeper::know_nodes() { local_.know_peers(known_peers(), removed_); }

void placement_keeper::share_nodes(bool has_read) {
  if (has_read && (afar_ || local_.leadership(system_plant).first != 0))
    introductions_.offer(known_peers());
  else
    introductions_.ask(removed_);
}

/// Tells the group who this node is, unless it says so already.
void placement_keeper::tell_self() {
  node::JoinT join;
  {
    const std::scoped_lock lock(mutex_);
    const auto mine = configured_.find(self_);
    if (telling_ || stopping_ || mine == configured_.end() || removed_.contains(self_)) return;
    const auto& c = mine->second;
    if (const auto k = known_.find(self_);
        k != known_.end() && k->second.region == c.region && k->second.consensus == c.consensus &&
        k->second.bulk == c.bulk && k->second.public_key == c.public_key)
      return;
    telling_ = true;
    join.number = self_;
    join.region = c.region;
    join.consensus = c.consensus;
    join.bulk = c.bulk;
    join.public_key = c.public_key;
  }
  send({std::string(system_plant), "node", std::to_string(self_)},
       static_cast<std::uint8_t>(node::schema::command_member<node::JoinT>()), join,
       [this](const reply& r) {
         if (!r.code.empty()) spdlog::warn("joining the system group: {} {}", r.code, r.detail);
         const std::scoped_lock lock(mutex_);
         telling_ = false;
       });
}

void placement_keeper::place(std::string plant, std::string region, done<void> cb) {
  placement::PlaceT place;
  place.voters = choose_voters(nodes(), plants(), plant, region);
  if (place.voters.empty())
    return cb(error{"node.not_ready", "no node takes plants: all are drained"});
  place.region = std::move(region);
  send({std::string(system_plant), "placement", std::move(plant)},
       static_cast<std::uint8_t>(placement::schema::command_member<placement::PlaceT>()), place,
       [cb = std::move(cb)](const reply& r) {
         // Whoever was first has placed it: that is as good.
         if (r.code.empty() || r.code == "placement.exists") return cb({});
         cb(error{r.code, r.detail});
       });
}

void placement_keeper::confirm(const std::string& plant) {
  {
    const std::scoped_lock lock(mutex_);
    const auto p = plants_.find(plant);
    if (p == plants_.end() || p->second.serving) return;
  }
  send({std::string(system_plant), "placement", plant},
       static_cast<std::uint8_t>(placement::schema::command_member<placement::ConfirmT>()),
       placement::ConfirmT(), [](const reply&) {});
}

bool placement_keeper::knows(std::string_view plant) const {
  const std::scoped_lock lock(mutex_);
  return plants_.find(plant) != plants_.end();
}

std::vector<node_number> placement_keeper::voters(std::string_view plant) const {
  const std::scoped_lock lock(mutex_);
  const auto p = plants_.find(plant);
  if (p == plants_.end()) return plant == system_plant ? founders_ : std::vector<node_number>();
  // During a move, a former member may still lead, or have the only copy of the history.
  auto all = p->second.voters;
  all.insert(all.end(), p->second.leaving.begin(), p->second.leaving.end());
  return all;
}

std::vector<placed_node> placement_keeper::nodes() const {
  const auto up = around_.up();
  const std::scoped_lock lock(mutex_);
  auto all = known_;
  for (const auto& [number, n] : configured_)
    if (!removed_.contains(number)) all.emplace(number, n);
  std::vector<placed_node> out;
  for (auto& [number, n] : all) {
    n.up = number == self_ || std::find(up.begin(), up.end(), number) != up.end();
    out.push_back(std::move(n));
  }
  return out;
}

placed_plants placement_keeper::plants() const {
  const std::scoped_lock lock(mutex_);
  return plants_;
}

bool placement_keeper::settled() const {
  const std::scoped_lock lock(mutex_);
  return settled_ && excluded_.is != exclusion::kind::removed;
}

placement_keeper::exclusion placement_keeper::excluded() const {
  const std::scoped_lock lock(mutex_);
  return excluded_;
}

}  // namespace millrace
