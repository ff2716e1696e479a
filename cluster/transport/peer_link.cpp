// The link's thread, and the table of ways out that senders share with it.
#include "cluster/transport/peer_link.hpp"

#include <poll.h>
#include <pthread.h>
#include <spdlog/spdlog.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cctype>
#include <cstring>
#include <future>
#include <shared_mutex>
#include <thread>
#include <utility>

#include "cluster/base/check.hpp"
#include "cluster/base/entropy.hpp"
#include "cluster/base/row.hpp"
#include "cluster/transport/host_names.hpp"
#include "cluster/transport/peer_inlet.hpp"
#include "cluster/transport/peer_presence.hpp"
#include "cluster/transport/removal_notices.hpp"
#include "cluster/transport/zap.hpp"

namespace millrace {
namespace {

constexpr const char* zap_domain = "millrace-peers";
constexpr std::size_t consensus_frames_per_turn = 256;
constexpr std::size_t bulk_frames_per_turn = 16;  // consensus waits for no more than these
constexpr std::int64_t refusal_log_us = 10'000'000;
constexpr std::int64_t announce_addresses_us = 1'000'000;
constexpr int io_threads = 2;  // one for each class, so that encrypting bulk delays no heartbeat

/// The ways to one peer.
struct remote {
  remote(zmq::context_t& context, const peer_limits& limits, frame_head head)
      : consensus(context, limits, head),
        bulk(context, limits, {head.kind, true, head.cluster, head.session}) {}
  peer_outlet consensus, bulk;
  peer_address consensus_at, bulk_at;
  std::string new_consensus, new_bulk;  // as announced; empty if it has registered the same
  [[nodiscard]] bool reached() const { return consensus.connected() && bulk.connected(); }
};

/// A node may listen on a wildcard, but its peers cannot connect to one.
bool is_connectable(std::string_view at) {
  constexpr std::string_view scheme = "tcp://";
  if (!at.starts_with(scheme)) return false;
  at.remove_prefix(scheme.size());
  const auto colon = at.find(':');
  const auto in_host = [](unsigned char c) { return std::isalnum(c) != 0 || c == '.' || c == '-'; };
  if (colon == std::string_view::npos || std::isalnum(static_cast<unsigned char>(at.front())) == 0)
    return false;
  const auto host = at.substr(0, colon), port = at.substr(colon + 1);
  return host != "0.0.0.0" && std::ranges::all_of(host, in_host) && !port.empty() && port != "0" &&
         port.find_first_not_of("0123456789") == std::string_view::npos;
}

void aim_when_resolved(peer_outlet& outlet, const peer_address& at, const curve_key& own,
                       const peer_entry& peer) {
  if (at.resolved().empty()) return outlet.close(0);
  outlet.aim(own, {at.resolved(), peer.keys});
}

class zmq_link final : public peer_link {
 public:
  zmq_link(peer_link_options options, peer_listener listener, const clock& time)
      : options_(std::move(options)),
        listener_(std::move(listener)),
        clock_(time),
        wake_fd_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
        presence_(options_.limits.silence_us_max) {
    check(wake_fd_ >= 0);
    head_.cluster = cluster_fingerprint(options_.cluster);
    head_.session = random_u64();
  }
  ~zmq_link() override {
    stop();
    ::close(wake_fd_);
  }

  result<void> open() {
    auto book = peer_book::of(options_.peers, options_.self, options_.key.public_key);
    if (!book) return book.error();
    try {
      zap_.emplace(context_, zap_domain, [this](std::string_view key) {
        if (book_.owner(std::string(key)) != 0) return std::string(key);
        removals_.on_refused(key, options_.key, clock_.monotonic_us());
        return std::string();
      });
      for (auto* inlet : {&consensus_, &bulk_})
        if (auto ok = inlet->bind(options_.key, zap_domain, options_.limits); !ok) return ok;
      take_book(std::move(*book));
    } catch (const zmq::error_t& failure) {
      return error{"port.unavailable", failure.what()};
    }
    thread_ = std::thread([this] { run(); });
    pthread_setname_np(thread_.native_handle(), "peer-link");
    return {};
  }

  void send(node_number to, shared_bytes envelope, bool bulk) override {
    const auto way = find(to);
    if (!way) return;
    (void)(bulk ? way->bulk : way->consensus).send(frame_kind::envelope, *envelope);
  }

  std::vector<peer_status> peers() const override {
    std::vector<peer_status> out;
    const std::shared_lock ways(remotes_mutex_);
    const std::lock_guard heard(presence_mutex_);
    for (const auto& [node, way] : remotes_) {
      auto s = presence_.status(node);
      s.reached = way->reached();
      if (s.up && !s.reached) {
        s.new_consensus = way->new_consensus;
        s.new_bulk = way->new_bulk;
      }
      s.sent = way->consensus.sent() + way->bulk.sent();
      s.dropped = way->consensus.dropped() + way->bulk.dropped();
      out.push_back(s);
    }
    return out;
  }

  result<void> reload(curve_key own, std::vector<peer_entry> peers) override {
    auto book = peer_book::of(std::move(peers), options_.self, own.public_key);
    if (!book) return book.error();
    std::promise<void> done;
    {
      const std::lock_guard lock(reload_mutex_);
      if (stopping_) return error{"node.not_ready", "the link has stopped"};
      reloads_.push_back({std::move(own), std::move(*book), &done});
    }
    wake();
    done.get_future().wait();
    return {};
  }

  void set_removed(std::vector<peer_entry> nodes, std::uint32_t system_generation) override {
    removals_.set(std::move(nodes), system_generation);
  }

  std::string consensus_address() const override { return consensus_.address(); }
  std::string bulk_address() const override { return bulk_.address(); }
  peer_refusals refusals() const override { return {handshakes_refused_, frames_refused_}; }

  void stop() override {
    {
      const std::lock_guard lock(reload_mutex_);
      stopping_ = true;
    }
    wake();
    if (thread_.joinable()) thread_.join();
  }

 private:
  struct reload_order {
    curve_key own;
    peer_book book;
    std::promise<void>* done;
  };

  void wake() const {
    const std::uint64_t one = 1;
    [[maybe_unused]] const auto written = ::write(wake_fd_, &one, sizeof one);
  }

  std::shared_ptr<remote> find(node_number node) const {
    const std::shared_lock lock(remotes_mutex_);
    const auto found = remotes_.find(node);
    return found == remotes_.end() ? nullptr : found->second;
  }

  // ---- the thread ----

  void run() {
    while (true) {
      try {
        if (!turn()) break;
      } catch (const zmq::error_t& failure) {
        // A socket that cannot go on takes the link down; the peers see silence, nobody gets in.
        spdlog::critical("peer link: {}; stopping", failure.what());
        break;
      }
    }
    close();
  }

  bool turn() {
    wait();
    if (ready(0)) take_orders();
    if (stopping_) return false;
    const bool all = std::exchange(look_at_all_, false);
    if (all || ready(1))
      while (const auto let_in = zap_->answer())
        if (!*let_in) refused_handshake();
    std::size_t place = 4;
    for (auto& [node, way] : remotes_)
      for (auto* outlet : {&way->consensus, &way->bulk})
        if (all || ready(place++)) outlet->look();
    if (all || ready(2))
      look_at_all_ |= consensus_.take(consensus_frames_per_turn,
                                      [this](auto& key, auto frame) { arrive(key, frame, false); });
    if (all || ready(3))
      look_at_all_ |= bulk_.take(bulk_frames_per_turn,
                                 [this](auto& key, auto frame) { arrive(key, frame, true); });
    const auto now = clock_.monotonic_us();
    if (now >= next_beacon_us_) beacon(now);
    return true;
  }

  [[nodiscard]] bool ready(std::size_t place) const { return items_[place].revents != 0; }

  /// Waits for the descriptors of the sockets, which tell of news only: each socket is read until
  /// it has nothing, or looked at again. zmq::poll asks every socket twice, with a system call
  /// each.
  void wait() {
    items_.clear();
    items_.push_back({wake_fd_, POLLIN, 0});
    const auto add = [this](void* socket) {
      int fd = -1;
      std::size_t size = sizeof fd;
      (void)zmq_getsockopt(socket, ZMQ_FD, &fd, &size);
      items_.push_back({fd, POLLIN, 0});
    };
    add(zap_->handle());
    add(consensus_.handle());
    add(bulk_.handle());
    for (auto& [node, way] : remotes_) {
      add(way->consensus.events());
      add(way->bulk.events());
    }
    const auto left_us = next_beacon_us_ - clock_.monotonic_us();
    ::poll(items_.data(), items_.size(),
           look_at_all_ || left_us <= 0 ? 0 : static_cast<int>(left_us / 1000 + 1));
    std::uint64_t count = 0;
    [[maybe_unused]] const auto read = ready(0) ? ::read(wake_fd_, &count, sizeof count) : 0;
  }

  void arrive(const std::string& key, bytes_view frame, bool bulk) {
    const auto from = book_.owner(key);
    if (from == 0) {  // its key was struck off while the connection stands
      ++frames_refused_;
      return removals_.on_refused(key, options_.key, clock_.monotonic_us());
    }
    const auto head = read_head(frame);
    if (head && head->kind == frame_kind::removed && head->cluster == head_.cluster)
      return on_removal_notice(from, frame.subspan(frame_head_bytes));
    auto verdict = peer_presence::verdict::stranger;
    {
      const std::lock_guard lock(presence_mutex_);
      if (!head || head->bulk != bulk || head->cluster != head_.cluster)
        return presence_.refused(from);
      if (head->kind == frame_kind::farewell) {
        if (!presence_.farewell(from, head->session)) return;
      } else {
        verdict = presence_.heard(from, head->session, clock_.monotonic_us());
        if (verdict == peer_presence::verdict::stranger) return;
        if (head->kind == frame_kind::envelope) presence_.received(from);
      }
    }
    if (head->kind == frame_kind::farewell) return changed(from, false);
    if (verdict == peer_presence::verdict::came) {
      set_new_addresses(from, {}, {});  // it may be back, and a wildcard is never announced
      changed(from, true);
    }
    if (head->kind == frame_kind::addresses)
      on_addresses(from, std::string(frame.begin() + frame_head_bytes, frame.end()));
    if (head->kind != frame_kind::envelope) return;
    const auto& take = bulk ? listener_.bulk : listener_.consensus;
    if (take) take(from, frame.subspan(frame_head_bytes));
  }

  /// A new node may have the address and the key of a removed one, but never its number.
  void on_removal_notice(node_number from, bytes_view body) const {
    auto row = row_reader::open(body, "a notice of removal");
    if (!row || row->u64() != options_.self) return;
    const auto generation = row->u32();
    if (row->ok() && listener_.removed) listener_.removed(from, generation);
  }

  /// A node with a new address still reaches its peers, but gets no response, so it cannot register
  /// that address in the system group. Connections that work are never given up for this.
  /// A clone is not followed, because other nodes may still count the original as that voter.
  void on_addresses(node_number from, std::string_view both) {
    const auto& peer = book_.peers().at(from);
    const auto& old_consensus = peer.may_move ? peer.consensus : peer.registered_consensus;
    const auto& old_bulk = peer.may_move ? peer.bulk : peer.registered_bulk;
    const auto space = both.find(' ');
    if (space == std::string_view::npos || old_consensus.empty()) return;
    const auto consensus = both.substr(0, space), bulk = both.substr(space + 1);
    if ((consensus == old_consensus && bulk == old_bulk) ||
        (consensus == peer.consensus && bulk == peer.bulk))
      return;
    if (remotes_.at(from)->reached() || presence_.is_clone(from)) return;
    if (is_connectable(consensus) && is_connectable(bulk)) set_new_addresses(from, consensus, bulk);
  }

  /// Empty: the peer is at its registered addresses.
  void set_new_addresses(node_number from, std::string_view consensus, std::string_view bulk) {
    auto& way = *remotes_.at(from);
    const auto& peer = book_.peers().at(from);
    if (consensus == way.new_consensus && bulk == way.new_bulk) return;
    if (!consensus.empty())
      spdlog::warn("node {} listens on {} and {}, not on {} and {}. {}", from, consensus, bulk,
                   peer.consensus, peer.bulk,
                   peer.may_move ? "Connecting to its new address"
                                 : "If it stays unreachable, correct [[cluster.peers]] in this "
                                   "node's configuration and restart this node");
    const std::unique_lock lock(remotes_mutex_);
    way.new_consensus = consensus;
    way.new_bulk = bulk;
    if (peer.may_move) aim(way, peer);
  }

  void announce_addresses(std::int64_t now) {
    if (now < next_addresses_us_) return;
    next_addresses_us_ = now + announce_addresses_us;
    if (!is_connectable(options_.consensus) || !is_connectable(options_.bulk)) return;
    const auto both = options_.consensus + ' ' + options_.bulk;
    const bytes body(both.begin(), both.end());
    for (auto& [node, way] : remotes_) (void)way->consensus.send(frame_kind::addresses, body);
  }

  void aim(remote& way, const peer_entry& peer) {
    const bool moved = peer.may_move && !way.new_consensus.empty();
    way.consensus_at.assign(moved ? way.new_consensus : peer.consensus);
    way.bulk_at.assign(moved ? way.new_bulk : peer.bulk);
    aim_when_resolved(way.consensus, way.consensus_at, options_.key, peer);
    aim_when_resolved(way.bulk, way.bulk_at, options_.key, peer);
    look_at_all_ = true;
  }

  void changed(node_number peer, bool up) {
    spdlog::info("peer={} {}", peer, up ? "up" : "down");
    if (listener_.changed) listener_.changed(peer, up);
  }

  void refused_handshake() {
    ++handshakes_refused_;
    const auto now = clock_.monotonic_us();
    if (now < next_refusal_log_us_) return;
    next_refusal_log_us_ = now + refusal_log_us;
    spdlog::warn("a node link with a key that is not listed was refused ({} so far)",
                 handshakes_refused_.load());
  }

  void beacon(std::int64_t now) {
    next_beacon_us_ = now + options_.limits.beacon_us;
    look_at_all_ = true;  // what is done to a socket here may take its news
    announce_addresses(now);
    removals_.send(options_.key, now);
    for (auto& [node, way] : remotes_) {
      const auto& peer = book_.peers().at(node);
      if (!way->consensus.connected() && way->consensus_at.refresh())
        aim_when_resolved(way->consensus, way->consensus_at, options_.key, peer);
      if (!way->bulk.connected() && way->bulk_at.refresh())
        aim_when_resolved(way->bulk, way->bulk_at, options_.key, peer);
      way->consensus.retry();
      way->bulk.retry();
      if (way->consensus.idle() && way->consensus.connected())
        (void)way->consensus.send(frame_kind::beacon, {});
    }
    for (auto* inlet : {&consensus_, &bulk_}) inlet->listen_again();
    std::vector<node_number> silent;
    std::vector<node_number> doubled;
    {
      const std::lock_guard lock(presence_mutex_);
      silent = presence_.fallen_silent(now);
      doubled = presence_.doubled();
    }
    for (const auto node : silent) changed(node, false);
    for (const auto node : doubled)
      spdlog::error("two processes run as node {}: the later one is refused", node);
  }

  void take_orders() {
    std::vector<reload_order> orders;
    {
      const std::lock_guard lock(reload_mutex_);
      orders.swap(reloads_);
    }
    look_at_all_ = true;
    for (auto& order : orders) {
      if (order.own != options_.key) {
        options_.key = order.own;
        for (auto* inlet : {&consensus_, &bulk_}) inlet->change_key(order.own);
      }
      take_book(std::move(order.book));
      order.done->set_value();
    }
  }

  void take_book(peer_book book) {
    const std::unique_lock lock(remotes_mutex_);
    std::erase_if(remotes_, [&](const auto& r) { return !book.peers().contains(r.first); });
    for (const auto& [node, peer] : book.peers()) {
      auto& way = remotes_[node];
      if (!way) way = std::make_shared<remote>(context_, options_.limits, head_);
      if (const auto old = book_.peers().find(node);
          old != book_.peers().end() && old->second != peer) {
        way->new_consensus.clear();
        way->new_bulk.clear();
      }
      aim(*way, peer);
    }
    {
      const std::lock_guard heard(presence_mutex_);
      for (const auto& [node, peer] : book_.peers())
        if (!book.peers().contains(node)) presence_.forget(node);
    }
    book_ = std::move(book);
  }

  void close() {
    {
      const std::lock_guard lock(reload_mutex_);
      stopping_ = true;
      for (auto& order : reloads_) order.done->set_value();
      reloads_.clear();
    }
    for (auto& [node, way] : remotes_) {
      if (way->consensus.connected()) (void)way->consensus.send(frame_kind::farewell, {});
      way->consensus.close(static_cast<int>(options_.limits.farewell_ms_max));
      way->bulk.close(0);
    }
    consensus_.close();
    bulk_.close();
    removals_.close();
    zap_.reset();
  }

  peer_link_options options_;
  peer_listener listener_;
  const clock& clock_;
  int wake_fd_;
  frame_head head_;
  zmq::context_t context_{io_threads};
  std::optional<zap_handler> zap_;
  peer_inlet consensus_{context_, options_.consensus, false};
  peer_inlet bulk_{context_, options_.bulk, true};
  removal_notices removals_{context_, options_.limits, head_};
  peer_book book_;  // the thread's own
  std::vector<pollfd> items_;
  bool look_at_all_ = true;  // sockets, whatever their descriptors say
  std::int64_t next_beacon_us_ = 0;
  std::int64_t next_addresses_us_ = 0;
  std::int64_t next_refusal_log_us_ = 0;
  std::atomic<std::uint64_t> handshakes_refused_{0}, frames_refused_{0};
  mutable std::shared_mutex remotes_mutex_;  // written by the thread only
  std::map<node_number, std::shared_ptr<remote>> remotes_;
  mutable std::mutex presence_mutex_;  // likewise
  peer_presence presence_;
  std::mutex reload_mutex_;
  std::vector<reload_order> reloads_;
  std::atomic<bool> stopping_{false};
  std::thread thread_;
};

}  // namespace

result<std::unique_ptr<peer_link>> peer_link::start(peer_link_options options,
                                                    peer_listener listener, const clock& time) {
  auto made = std::make_unique<zmq_link>(std::move(options), std::move(listener), time);
  if (auto ok = made->open(); !ok) return ok.error();
  return std::unique_ptr<peer_link>(std::move(made));
}

}  // namespace millrace
