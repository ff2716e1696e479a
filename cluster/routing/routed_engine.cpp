// The routed engine's life, its way in and out, and its thread. Reads are in routed_reads.cpp, what
// is done for peers in routed_serving.cpp.
#include "cluster/routing/routed_engine.hpp"

#include <algorithm>

#include <spdlog/spdlog.h>

#include "cluster/base/entropy.hpp"
#include "cluster/control/failover_keeper.hpp"
#include "cluster/control/placement_keeper.hpp"

namespace millrace {

namespace {

constexpr std::size_t inbox_bytes_max = 64 * 1024 * 1024;  // of frames that wait; more are lost
constexpr auto busy_tick = std::chrono::milliseconds(10);
constexpr auto idle_tick = std::chrono::milliseconds(100);
constexpr std::int64_t wake_us = 250'000;  // watchers of plants that are not here

}  // namespace

routed_engine::routed_engine(local_node& local, routed_options options)
    : local_(local),
      options_(std::move(options)),
      self_(local.self()),
      exchange_(self_, random_u64() | 1u, local_seams(), options_.limits, options_.model) {
  failovers_ = std::make_unique<failover_keeper>(local_, *this);
  keeper_ = std::make_unique<placement_keeper>(
      local_,
      placement_keeper::seams{
          *this,
          [this] {
            std::vector<node_number> up;
            for (const auto& p : local_.peers())
              if (p.up) up.push_back(p.node);
            return up;
          },
          options_.finishes_upgrades, [this](done<cluster_view> cb) { look(std::move(cb)); },
          [this](const std::string& p) { return failovers_->leased(p); }, options_.keeps_leader},
      options_.nodes, options_.founders);
  const auto arrived = [this](node_number from, bytes_view frame) {
    const std::scoped_lock lock(inbox_mutex_);
    if (inbox_bytes_ + frame.size() > inbox_bytes_max) return;
    inbox_bytes_ += frame.size();
    inbox_.push_back({from, bytes(frame.begin(), frame.end())});
    inbox_cv_.notify_one();
  };
  local_.bulk().take(bulk_tag::requests, arrived);
  local_.bulk().take(bulk_tag::replies, arrived);
  thread_ = std::thread([this] { run(); });
  local_.list_placed_plants_with([this] {
    std::vector<std::string> names;
    for (const auto& [plant, place] : keeper_->plants()) names.push_back(plant);
    return names;
  });
  keeper_->start();
  failovers_->start();
}

route_exchange::seams routed_engine::local_seams() {
  route_exchange::seams out;
  out.now_us = [this] { return now_us(); };
  out.new_key = options_.new_key;
  out.send = [this](node_number to, bulk_tag tag, bytes_view frame) {
    local_.bulk().send(to, tag, frame);
  };
  out.plants = [this] { return local_.plant_names(); };
  out.leadership = [this](std::string_view plant) {
    const auto [node, term] = local_.leadership(plant);
    return route_lead_at{node, term};
  };
  out.submit = [this](std::vector<request> batch, std::shared_ptr<reply_sink> sink) {
    local_.submit(std::move(batch), std::move(sink));
  };
  out.answer = [this](route_ask a, bool only_led, router::ask_done cb) {
    answer_here(std::move(a), only_led, std::move(cb));
  };
  out.announced = [this](const std::string& plant, node_number node) {
    if (node == self_)
      keeper_->confirm(plant);
    else if (!here(plant))
      local_.learn_leader(plant, node);
  };
  return out;
}

routed_engine::~routed_engine() { stop(); }

void routed_engine::stop() {
  if (stopping_.exchange(true)) return;
  exchange_.end();
  local_.list_placed_plants_with({});
  keeper_->stop();
  failovers_->stop();
  local_.bulk().take(bulk_tag::requests, {});
  local_.bulk().take(bulk_tag::replies, {});
  inbox_cv_.notify_all();
  if (thread_.joinable()) thread_.join();
}

bool routed_engine::open() const { return !stopping_ && keeper_->settled(); }

/// A copy that differs from most answers nothing that another can answer, and neither does one
/// that stores no more entries.
bool routed_engine::here(std::string_view plant) const {
  return local_.has_plant(plant) && local_.trusted(plant) && !local_.falls_behind(plant);
}

bool routed_engine::has_plant(std::string_view plant) const {
  if (local_.has_plant(plant) || keeper_->knows(plant)) return true;
  return leader(plant).node != 0;
}

void routed_engine::submit(std::vector<request> batch, std::shared_ptr<reply_sink> sink) {
  keeper_->reject_disabled_kinds(batch, *sink);
  if (batch.empty()) return;
  std::set<std::string> plants;
  for (const auto& r : batch) plants.insert(r.to.plant);
  std::vector<reply> unknown;
  for (const auto& plant : plants)
    if (!has_plant(plant))
      for (auto& r : batch)
        if (r.to.plant == plant) {
          auto& no = unknown.emplace_back();
          no.tag = r.tag;
          no.outcome = engine::Outcome::refused;
          no.code = "plant.unknown";
          no.detail = "There is no plant " + plant;
          no.correlation = r.correlation;
        }
  if (!unknown.empty()) {
    std::erase_if(batch, [&](const auto& r) { return !has_plant(r.to.plant); });
    sink->on_replies(std::move(unknown));
  }
  exchange_.submit(std::move(batch), sink);
}

void routed_engine::run() {
  std::unique_lock lock(inbox_mutex_);
  auto next = std::chrono::steady_clock::now();
  while (!stopping_) {
    inbox_cv_.wait_until(lock, next, [this] { return stopping_ || !inbox_.empty(); });
    auto arrived = std::exchange(inbox_, {});
    inbox_bytes_ = 0;
    lock.unlock();
    for (auto& a : arrived) {
      auto frame = decode_route(a.frame);
      if (frame)
        exchange_.take(a.from, std::move(*frame));
      else
        spdlog::warn("node={} sent a frame that is not one of a router", a.from);
    }
    if (const auto now = std::chrono::steady_clock::now(); now >= next) {
      on_time();
      next = now + (exchange_.busy() ? busy_tick : idle_tick);
    }
    lock.lock();
  }
}

void routed_engine::on_time() {
  std::set<node_number> up;
  for (const auto& p : local_.peers())
    if (p.up) up.insert(p.node);
  exchange_.on_time(std::move(up));
  if (now_us() - woken_us_ < wake_us) return;
  woken_us_ = now_us();
  watchers_.poll([this](const std::string& plant) { return here(plant); });
}

std::vector<node_number> routed_engine::voters(std::string_view plant) const {
  return keeper_->voters(plant);
}

void routed_engine::create_plant(std::string plant, done<void> cb) {
  create_plant_in(std::move(plant), {}, std::move(cb));
}

void routed_engine::create_plant_in(std::string plant, std::string region, done<void> cb) {
  if (stopping_) return cb(error{"node.not_ready", "the node is stopping"});
  // A question to the plant's leader waits until there is one; its answer matters little.
  const auto wait = [this, plant, cb](const result<void>& placed) {
    if (!placed) return cb(placed.error());
    route_ask any;
    any.what = asked::read;
    any.where = {plant, "plant", plant};
    exchange_.ask(std::move(any), options_.create_us_max, false, [cb](result<route_content> r) {
      if (!r && r.error().code == "plant.not_leader")
        return cb(error{"plant.not_leader", "the new plant has no leader yet"});
      cb({});
    });
  };
  if (has_plant(plant)) return wait({});
  keeper_->place(std::move(plant), std::move(region), wait);
}

void routed_engine::cut(done<std::vector<plant_status>> cb) {
  std::vector<std::string> plants{std::string(system_plant)};
  for (const auto& [plant, p] : keeper_->plants())
    if (p.serving) plants.push_back(plant);
  const auto ask = [this](cut_round round, std::uint64_t token, auto answer) {
    route_ask a;
    a.what = round == cut_round::hold ? asked::hold_streams : asked::cut;
    a.index = token;
    ask_all(std::move(a),
            [answer = std::move(answer)](route_content c) { answer(std::move(c.plants)); });
  };
  cut_through(ask, std::move(plants), std::move(cb));
}

cluster_surroundings routed_engine::around() const {
  return {keeper_->nodes(), self_, leader(system_plant).node};
}

void routed_engine::look(done<cluster_view> cb) {
  auto view = std::make_shared<cluster_view>();
  view->plants = keeper_->plants();
  view->programs = keeper_->programs();
  const auto links = local_.peers();
  const auto own = std::ranges::find(options_.nodes, self_, &placed_node::node);
  for (auto& n : keeper_->nodes()) {
    auto& one = view->nodes.emplace_back();
    one.self = n.node == self_;
    if (const auto link = std::ranges::find(links, n.node, &peer_status::node);
        link != links.end()) {
      one.new_consensus = link->new_consensus;
      one.new_bulk = link->new_bulk;
    } else if (one.self && own != options_.nodes.end() &&
               (own->consensus != n.consensus || own->bulk != n.bulk)) {
      one.new_consensus = own->consensus;
      one.new_bulk = own->bulk;
    }
    one.node = std::move(n);
  }
  struct joining {
    std::mutex mutex;
    std::size_t left;
  };
  auto all = std::make_shared<joining>();
  // The last reply takes the view, and may arrive on another thread before this loop has ended.
  const auto count = view->nodes.size();
  all->left = count;
  for (std::size_t i = 0; i < count; ++i) {
    route_ask a;
    a.what = asked::plants;
    ask_node(view->nodes[i].node.node, std::move(a), [view, all, i, cb](result<route_content> r) {
      bool last = false;
      {
        const std::scoped_lock lock(all->mutex);
        if (r)
          view->nodes[i].replicas = std::move(r->plants);
        else
          view->nodes[i].failure = r.error().detail;
        last = --all->left == 0;
      }
      if (last) cb(std::move(*view));
    });
  }
}

}  // namespace millrace
