// The plant's actor: drains its inbox, lets the core end its turn, sleeps until there is work.
// What the core wants from its entities and the outside is in plant_port.cpp, what readers want in
// plant_reads.cpp.
#include "cluster/runtime/plant_shell.hpp"

#include <random>
#include <utility>

#include "cluster/base/entropy.hpp"

namespace millrace {

namespace {

constexpr std::int64_t delay_us_min = 1'000;
constexpr std::int64_t behind_said_us = 60'000'000;
constexpr int rounds_max = 16;               // of a turn, before others have theirs,
constexpr std::int64_t turn_us_max = 5'000;  // unless it takes longer than this
constexpr std::size_t patient_max = 32;      // inputs that wait for a commit to bring a turn

/// The plant whose turn it is on this thread: what it tells itself needs no wake-up.
thread_local const plant_shell* turning = nullptr;

struct turn_scope {
  explicit turn_scope(const plant_shell* of) { turning = of; }
  ~turn_scope() { turning = nullptr; }
  turn_scope(const turn_scope&) = delete;
  turn_scope& operator=(const turn_scope&) = delete;
};

void reject_all(std::vector<request>& batch, reply_sink* to, const error& why,
                std::int64_t retry_after_s) {
  std::vector<reply> replies(batch.size());
  for (std::size_t i = 0; i < batch.size(); ++i) {
    replies[i].tag = batch[i].tag;
    replies[i].outcome = engine::Outcome::refused;
    replies[i].code = why.code;
    replies[i].detail = why.detail;
    replies[i].correlation = std::move(batch[i].correlation);
    replies[i].retry_after_s = static_cast<std::uint32_t>(retry_after_s);
  }
  if (to != nullptr) to->on_replies(std::move(replies));
}

outbox::random random_source() {
  auto engine = std::make_shared<std::mt19937_64>(seeded_generator());
  return [engine] { return (*engine)(); };
}

}  // namespace

result<std::vector<log_entry>> late_journal::read(journal_index from, journal_index to,
                                                  std::size_t bytes_max) {
  const auto group = group_.load(std::memory_order_acquire);
  if (group == 0) return error{"node.not_ready", "the plant's log is not open"};
  return stored_journal(store_, group).read(from, to, bytes_max);
}

plant_shell::plant_shell(node_services services, host_options options, system_set bound,
                         supervision_limits limits)
    : services_(std::move(services)),
      options_(std::move(options)),
      world_(options_.plant, generation_, bound, services_.rules, services_.kinds, services_.io,
             services_.marks, services_.levels),
      journal_(services_.journal),
      actor_(services_.actors),
      replica_([this] { return make_core(); }, journal_, *this, actor_.runtime()),
      policy_(limits),
      way_(services_.turns),
      memory_max_(options_.resident_bytes_max) {
  world_.list_plants_with(services_.plants);
  world_.when_damaged(
      [this](const std::string& local) { post([local](plant_shell& s) { s.restore(local); }); });
}

std::unique_ptr<plant_host> plant_shell::make_core() {
  host_port& port = *this;
  return std::make_unique<plant_host>(options_, services_.kinds, port, services_.io.on(), journal_,
                                      random_source());
}

plant_shell::~plant_shell() = default;

result<journal_index> plant_shell::load() {
  if (auto done = core().load(); !done) return done.error();
  generation_.store(core().generation(), std::memory_order_relaxed);
  return core().applied();
}

void plant_shell::start() {
  if (services_.supervisor != nullptr)
    services_.supervisor->supervise(shared_from_this(), actor_);
  else
    node_supervisor(services_.actors).supervise(shared_from_this(), actor_);
}

void plant_shell::set_group(group_number group) {
  journal_.set(group);
  group_.store(group, std::memory_order_release);
}

void plant_shell::stop() {
  throttle_.finish();
  post([](plant_shell& s) { s.closing_ = true; });
  stopped_.store(true, std::memory_order_release);
}

void plant_shell::when_led(std::function<void()> cb) {
  post(
      [cb = std::move(cb)](plant_shell& s) mutable { s.leading_wanted_.push_back(std::move(cb)); });
}

void plant_shell::push(std::unique_ptr<inbox::task> t, std::size_t patient) {
  if (stopped_.load(std::memory_order_acquire)) return;
  release_gathered();  // a read must see them
  inbox_.push(std::move(t));
  if (turning == this) return;
  // The plant's turn stores `proposing_` before it looks whether the inbox is empty: one of the two
  // sees the other.
  if (patient > 0 && patient_.fetch_add(patient) + patient < patient_max && proposing_.load())
    return;
  wake();
}

void plant_shell::wake() {
  way_.woken(now());
  if (!woken_.exchange(true)) actor_.wake();
}

bool plant_shell::turn(bool timer) {
  if (timer) {
    armed_ = {};
    gathered_.close();
    release_gathered();
  }
  if (way_.steps_back()) {
    actor_.wake();
    return true;
  }
  services_.io.drop_stale_here();
  woken_.store(false);
  way_.withdraw();  // who was announced before has this turn, and no wake-up of its own
  if (failed_) discard_failed_host();
  core().limit_memory(memory_max_.load(std::memory_order_relaxed));
  const auto applied_before = core().applied();
  const bool answered = run_rounds();
  if (!core().leading() && core().applied() > applied_before) gathered_.open();
  if (closing_) {
    way_.withdraw();
    return false;
  }
  way_.turned();
  proposing_.store(core().proposing());
  if (!inbox_.empty() || answered) wake();
  if (!available()) advance_restart();
  silent_from_.store(core().silent_from().micros(), std::memory_order_release);
  ahead_until_us_.store(core().ahead_until(now()).micros(), std::memory_order_relaxed);
  leading_.store(core().leading(), std::memory_order_release);
  resident_bytes_.store(core().resident_bytes(), std::memory_order_relaxed);
  if (!leading_wanted_.empty() && (led() || quarantined()))
    for (const auto& cb : std::exchange(leading_wanted_, {})) cb();
  replica_.reads().on_applied(core().applied());
  arm(now());
  return true;
}

/// True if entities responded after the host's last end_turn.
bool plant_shell::run_rounds() {
  const turn_scope scope(this);
  const auto began = services_.time.monotonic_us();
  bool answered = false;
  for (int round = 0; round < rounds_max && !closing_; ++round) {
    patient_.store(0);
    if (!taken_) taken_ = inbox_.take();
    while (const auto task = std::move(taken_)) {
      taken_ = std::move(task->next);
      task->run(*this);
    }
    feed();
    if (replica_.active())  // it may be founded anew
      generation_.store(core().generation(), std::memory_order_relaxed);
    if (!closing_) core().end_turn(now());
    answered =
        actor_.run_entities([this](entity_report&& r) { entities().on_report(std::move(r)); });
    if ((inbox_.empty() && !answered) || actor_.entity_ended() || way_.others_wait() ||
        services_.time.monotonic_us() > began + turn_us_max)
      break;
  }
  return answered;
}

/// Here, or from another node that is known.
bool plant_shell::led() const {
  if (replica_.host().leading()) return true;
  const auto known = group();
  return known.role != group_role::leader && known.leader != 0;
}

void plant_shell::arm(timestamp at) {
  const bool restarts = policy_.restart_at().given() && !replica_.paused();
  auto next = restarts ? policy_.restart_at() : core().next_wake(at);
  if (const auto gathered_until =
          timestamp::from_micros(at.micros() + gathered_commits::wait_us_max);
      gathered_.is_open() && (!next.given() || gathered_until < next))
    next = gathered_until;
  if (!next.given()) return;
  const auto due = std::max(next.micros(), at.micros() + delay_us_min);
  if (armed_.given() && armed_.micros() <= due + delay_us_min) return;
  armed_ = timestamp::from_micros(due);
  actor_.wake_in(std::chrono::microseconds(due - at.micros()));
}

/// Holds go first, and their plant with them.
bool plant_shell::see_holds(const std::vector<request>& batch) {
  for (const auto& r : batch) {
    const auto* k = services_.kinds.find(r.to.kind);
    const auto* command = k != nullptr ? k->model().command(r.command) : nullptr;
    if (command != nullptr && command->lane == static_cast<std::uint8_t>(Lane::hold)) {
      way_.holds(now());
      return true;
    }
  }
  return false;
}

void plant_shell::submit(std::vector<request> batch, std::shared_ptr<reply_sink> out) {
  const auto patient = see_holds(batch) ? 0 : batch.size();
  post_patiently(patient, [batch = std::move(batch), out = std::move(out)](plant_shell& s) mutable {
    const auto at = s.now();
    if (!s.available()) return reject_all(batch, out.get(), s.refusal(), 1);
    if (const auto until = s.policy_.backoff_until(); at < until && s.core().leading())
      return reject_all(batch, out.get(),
                        {"node.not_ready",
                         "The plant is temporarily rejecting commands after repeated actor "
                         "failures. Retry after the time in Retry-After."},
                        (until.micros() - at.micros()) / 1'000'000 + 1);
    auto tracked = s.requests_.track(batch, std::move(out));
    s.core().submit(std::move(batch), std::move(tracked), at);
  });
}

void plant_shell::administer(std::function<void(plant_host&, timestamp, done<void>)> command,
                             done<void> cb) {
  post([command = std::move(command), cb = std::move(cb)](plant_shell& s) mutable {
    if (!s.available()) return cb(s.refusal());
    command(s.core(), s.now(), s.requests_.track(std::move(cb)));
  });
}

void plant_shell::checkpoint(std::function<void()> done) {
  post([done = std::move(done)](plant_shell& s) {
    const auto finish = s.requests_.track([done](const result<void>&) {
      if (done) done();
    });
    if (!s.replica_.active()) return finish({});  // the stored state is all there is
    s.core().checkpoint(s.now(), [finish] { finish({}); });
  });
}

group_status plant_shell::group() const {
  const std::scoped_lock lock(status_mutex_);
  return status_;
}

// ---- from the log ----

void plant_shell::on_committed(group_number group, std::span<const log_entry> entries,
                               const group_status& status) {
  {
    const std::scoped_lock lock(status_mutex_);
    status_ = status;
  }
  if (group_.load(std::memory_order_relaxed) == 0) set_group(group);
  auto permit = throttle_.acquire(commit_backlog::size_of(entries));
  if (!permit && watching_ == 0 && gathered_.add(entries, status)) return;
  commit_backlog::slice next{{entries.begin(), entries.end()}, status, std::move(permit)};
  post([next = std::move(next)](plant_shell& s) mutable {
    s.replica_.on_committed(std::move(next));
    if (s.core().leading()) s.feed();
  });
}

void plant_shell::release_gathered() {
  gathered_.release([this](commit_backlog::slice all) {
    inbox_.push(inbox::make([all = std::move(all)](plant_shell& s) mutable {
      s.replica_.on_committed(std::move(all));
      s.feed();
    }));
  });
}

void plant_shell::feed() {
  if (const auto fed = replica_.feed(now()); !fed)
    fail_stop("the journal lacks entry " + std::to_string(core().applied() + 1) + ": " +
              fed.error().detail);
}

void plant_shell::on_refused(group_number, std::span<const shared_bytes> payloads,
                             const error& why) {
  post([payloads = std::vector<shared_bytes>(payloads.begin(), payloads.end()),
        why](plant_shell& s) { s.replica_.on_refused(payloads, why, s.now()); });
}

void plant_shell::on_member_behind(group_number, node_number member, journal_index needs) {
  if (services_.behind) services_.behind(plant(), member);
  post([member, needs](plant_shell& s) {
    if (s.now().micros() - s.behind_said_.micros() < behind_said_us) return;
    s.behind_said_ = s.now();
    s.alarm("plant.behind", "node " + std::to_string(member) + " needs entry " +
                                std::to_string(needs) +
                                ", which the journal here has no more: it gets a snapshot");
  });
}

void plant_shell::on_role(group_number group, const group_status& status) {
  set_group(group);
  {
    const std::scoped_lock lock(status_mutex_);
    status_ = status;
  }
  throttle_.finish();
  leader_.store(status.leader, std::memory_order_release);
  post([status](plant_shell& s) { s.replica_.on_role(status, s.now()); });
}

}  // namespace millrace
