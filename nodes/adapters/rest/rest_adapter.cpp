// All transfers on one thread: what waits for a host, and what goes next.
#include "nodes/adapters/rest/rest_adapter.hpp"

#include <algorithm>
#include <chrono>
#include <deque>
#include <list>
#include <map>
#include <mutex>
#include <thread>
#include <unordered_map>

#include "cluster/state/endpoint_gate.hpp"
#include "nodes/adapters/exchange/delivery_run.hpp"
#include "nodes/adapters/kit/outcomes.hpp"
#include "nodes/adapters/mapping/request_members.hpp"
#include "nodes/adapters/rest/rest_transfer.hpp"
#include "nodes/http/curl_loop.hpp"
#include "schemas/time_zone.hpp"

namespace millrace {
namespace {

constexpr std::chrono::milliseconds wait_max{1'000};
constexpr std::size_t batch_bytes_max = 1 << 19;  // the message that goes beyond it is the last
constexpr std::chrono::milliseconds lookups_wait_max{250};  // of a batch, for further lookups
constexpr std::chrono::seconds time_zone_lifetime{10};

using clock = std::chrono::steady_clock;

error no_endpoint(const attempt& a) {
  return {"endpoint.unknown",
          "no endpoint for " + std::string(EnumNameSystem(a.system)) + " of " + a.plant};
}

std::string text_of(const error& e) { return e.code + ": " + e.detail; }

attempt_result to_try_again(std::string why, bool tried = true) {
  return {attempt_result::verdict::retry, {}, std::move(why), 0, false, tried};
}

class curl_rest_adapter final : public rest_adapter {
 public:
  curl_rest_adapter(const schema_model& model, std::vector<checked_endpoint> endpoints,
                    rest_options options)
      : model_(model),
        endpoints_(std::move(endpoints)),
        options_(std::move(options)),
        hosts_(endpoints_.size()),
        loop_(options_.connections_max, [this](CURL* easy, CURLcode how) { end(easy, how); }) {
    if (!options_.unix_seconds)
      options_.unix_seconds = [] {
        return std::chrono::duration_cast<std::chrono::seconds>(
                   std::chrono::system_clock::now().time_since_epoch())
            .count();
      };
    for (const auto& e : endpoints_) together_.emplace(&e, e.settings.batch);
    thread_ = std::thread([this] { run(); });
  }
  ~curl_rest_adapter() override { stop(); }

  void attempt_delivery(attempt a, std::function<void(attempt_result)> cb) override {
    const auto* at = find(a.plant, a.system);
    const bool batched = at != nullptr && at->settings.batch > 1 && a.lane != Lane::hold;
    std::unique_lock lock(mutex_);
    if (stopping_) {
      lock.unlock();
      return cb(to_try_again("the node is stopping"));
    }
    arrived_.push_back({std::move(a), std::move(cb), clock::now()});
    const bool wakes = (!batched || arrived_.size() >= missing_) && !std::exchange(woken_, true);
    lock.unlock();
    if (wakes) loop_.wake();
  }

  bool bound(std::string_view plant, System system) const override {
    return find(plant, system) != nullptr;
  }

  result<mapped_request> preview(const attempt& a) const override {
    const auto* at = find(a.plant, a.system);
    if (at == nullptr) return no_endpoint(a);
    outgoing m{a, {}, {}, at};
    return map_message(m);
  }

  delivery_limits limits(std::string_view plant, System system) const override {
    const auto* at = find(plant, system);
    if (at == nullptr) return {};
    auto out = at->settings.limits;
    out.asks_results = true;
    // Otherwise one plant could never fill a batch.
    if (out.concurrency == 0 && at->settings.batch > endpoint_limits().under_way_max)
      out.concurrency = static_cast<std::uint32_t>(at->settings.batch);
    return out;
  }

  void stop() override {
    {
      const std::lock_guard lock(mutex_);
      stopping_ = true;
      loop_.wake();
    }
    if (thread_.joinable()) thread_.join();
  }

 private:
  /// Endpoints of many plants may lead to one host: what it cannot take yet waits here, holds apart
  /// from the rest.
  struct host {
    long under_way = 0;  // requests
    std::deque<outgoing> holds, others;
    // After a restore, a posting is looked up alone, and joins a batch if the system lacks it.
    std::list<std::shared_ptr<rest_transfer>> lookups;
    std::deque<outgoing> unbooked;
    clock::time_point unbooked_due;  // they wait no longer for `lookups`
  };

  /// Messages wait here while their plant's time zone is read.
  struct time_zone_request {
    clock::time_point valid_until;
    std::vector<outgoing> waiting;
  };

  /// Runs `work` on a thread of its own, then `then` with its result on the adapter's thread. The
  /// number of threads is bounded by the connections per host and the number of plants.
  void offload(auto work, auto then) {
    const auto slot = blocked_.emplace(blocked_.end());
    *slot = std::jthread([this, slot, work, then] {
      const auto outcome = work();
      const std::lock_guard lock(mutex_);
      completions_.emplace_back([this, slot, then, outcome] {
        blocked_.erase(slot);
        then(outcome);
      });
      loop_.wake();
    });
  }

  std::string time_zone_of(const std::string& plant) const {
    const std::lock_guard lock(mutex_);
    const auto found = time_zones_.find(plant);
    return found != time_zones_.end() ? found->second : std::string();
  }

  void take_time_zone(const std::string& plant, const result<std::string>& zone) {
    auto& asked = time_zone_requests_[plant];
    if (zone) {
      asked.valid_until = clock::now() + time_zone_lifetime;
      const std::lock_guard lock(mutex_);
      time_zones_[plant] = is_time_zone(*zone) ? *zone : "UTC";
    }
    for (auto& m : std::exchange(asked.waiting, {}))
      zone ? take(std::move(m)) : m.end(to_try_again(text_of(zone.error()), false));
  }

  const checked_endpoint* find(std::string_view plant, System system) const {
    const checked_endpoint* any = nullptr;
    for (const auto& e : endpoints_) {
      if (e.settings.system != system) continue;
      if (e.settings.plant == plant) return &e;
      if (e.settings.plant == "*") any = &e;
    }
    return any;
  }

  void run() {
    for (;;) {
      std::deque<outgoing> fresh;
      std::vector<std::function<void()>> completed;
      bool stopping = false;
      {
        const std::lock_guard lock(mutex_);
        fresh.swap(arrived_);
        completed.swap(completions_);
        stopping = stopping_;
        woken_ = false;
      }
      for (const auto& then : completed) then();
      for (auto& a : fresh) take(std::move(a));
      if (stopping) return end_all();
      auto wait = wait_max;
      for (auto& h : hosts_) wait = std::min(wait, begin_some(h));
      loop_.turn(may_sleep(wait) ? wait : std::chrono::milliseconds(0));
    }
  }

  /// Tells attempt_delivery when to wake the thread. False if that is already the case.
  bool may_sleep(std::chrono::milliseconds wait) {
    std::size_t missing = SIZE_MAX;
    for (const auto& h : hosts_)
      if (const auto full = h.others.empty() ? 0 : company_of(h.others.front());
          h.others.size() < full)
        missing = std::min(missing, full - h.others.size());
    const std::lock_guard lock(mutex_);
    missing_ = missing == SIZE_MAX || wait > options_.batch_quiet ? 0 : missing;
    return arrived_.empty() || arrived_.size() < missing_;
  }

  void take(outgoing m) {
    m.at = find(m.what.plant, m.what.system);
    if (m.at == nullptr) return m.end(to_try_again(text_of(no_endpoint(m.what))));
    if (m.at->map->needs_time_zone() && options_.time_zone) {
      const auto plant = m.what.plant;
      if (auto& asked = time_zone_requests_[plant]; clock::now() >= asked.valid_until) {
        asked.waiting.push_back(std::move(m));
        if (asked.waiting.size() > 1) return;
        return offload([this, plant] { return options_.time_zone(plant); },
                       [this, plant](const auto& zone) { take_time_zone(plant, zone); });
      }
    }
    auto& h = hosts_[m.at->host];
    (m.what.lane == Lane::hold ? h.holds : h.others).push_back(std::move(m));
  }

  /// The time after which it wants to be asked again, at the latest.
  std::chrono::milliseconds begin_some(host& h) {
    const auto most = options_.connections_per_host_max;
    while (!h.holds.empty() && h.under_way < most + options_.connections_for_holds)
      begin(next_of(h.holds), h);
    auto wait = wait_max;
    while (h.under_way < most) {
      const auto for_lookups = time_for_lookups(h);
      if (for_lookups.count() == 0) {
        begin(next_of(h.unbooked), h);
        continue;
      }
      wait = for_lookups;
      if (h.others.empty()) break;
      if (const auto for_company = time_for_company(h.others); for_company.count() > 0)
        return std::min(wait, for_company);
      auto next = next_of(h.others);
      if (next.size() == 1 && joins_batch_after_lookup(next.front()))
        begin_lookup(std::move(next), h);
      else
        begin(std::move(next), h);
    }
    return wait;
  }

  [[nodiscard]] bool joins_batch_after_lookup(const outgoing& m) const {
    return !m.what.accepted && m.what.after_restore && m.at->has_lookups && m.what.attempt <= 1 &&
           !m.what.may_repeat && !m.freed && together_.at(m.at).at(clock::now()) > 1;
  }

  /// How long the unbooked messages still wait for others. Zero only if there are some.
  [[nodiscard]] std::chrono::milliseconds time_for_lookups(const host& h) const {
    if (h.unbooked.empty()) return wait_max;
    if ((h.lookups.empty() && h.others.empty()) ||
        h.unbooked.size() >= company_of(h.unbooked.front()))
      return {};
    return std::chrono::ceil<std::chrono::milliseconds>(
        std::max(h.unbooked_due - clock::now(), {}));
  }

  void begin_lookup(std::vector<outgoing> single, host& h) {
    if (single.front().request.lookup.method.empty())
      return await_batch(std::move(single.front()), h);
    ++h.under_way;
    const auto t = h.lookups.emplace_back(std::make_shared<rest_transfer>(std::move(single)));
    offload([t] { return t->look_up(); },
            [this, t](const std::optional<attempt_result>& known) { end_lookup(t, known); });
  }

  void end_lookup(const std::shared_ptr<rest_transfer>& t,
                  const std::optional<attempt_result>& known) {
    auto& h = hosts_[t->at().host];
    h.lookups.remove(t);
    const auto& m = t->messages().front();
    if (!known && clock::now() >= last_time_to_batch(m)) return finish_blocking(t);
    --h.under_way;
    known ? t->end_unsent(*known) : await_batch(m, h);
  }

  /// Well before make_request gives the message back.
  [[nodiscard]] static clock::time_point last_time_to_batch(const outgoing& m) {
    return m.since + std::chrono::milliseconds(m.what.timeout_ms) / 4;
  }

  static void await_batch(outgoing m, host& h) {
    if (h.unbooked.empty()) h.unbooked_due = clock::now() + lookups_wait_max;
    h.unbooked_due = std::min(h.unbooked_due, last_time_to_batch(m));
    m.needs_no_lookup = true;
    h.unbooked.push_back(std::move(m));
  }

  /// What has failed in company does, and a hold waits for nobody.
  [[nodiscard]] static bool goes_alone(const outgoing& m) {
    return m.what.attempt > 1 || m.what.lane == Lane::hold || m.what.accepted ||
           ((m.what.may_repeat || m.what.after_restore) && m.at->has_lookups && !m.needs_no_lookup);
  }

  /// How many may go in its request.
  [[nodiscard]] std::size_t company_of(const outgoing& m) const {
    return goes_alone(m) ? 1 : together_.at(m.at).at(clock::now());
  }

  /// How long the first of them waits yet for others to go with it.
  [[nodiscard]] std::chrono::milliseconds time_for_company(
      const std::deque<outgoing>& waiting) const {
    const auto& first = waiting.front();
    if (waiting.size() >= company_of(first)) return {};
    const auto until =
        std::min(first.since + options_.batch_wait, waiting.back().since + options_.batch_quiet);
    return std::chrono::ceil<std::chrono::milliseconds>(std::max(until - clock::now(), {}));
  }

  /// The first message that waits, with those that may go in the same request; none when there was
  /// nothing to send.
  std::vector<outgoing> next_of(std::deque<outgoing>& waiting) {
    std::vector<outgoing> out;
    const auto* at = waiting.front().at;
    const auto most = company_of(waiting.front());
    std::size_t bytes = 0;
    for (auto m = waiting.begin(); m != waiting.end() && out.size() < most;) {
      if (m->at != at || (most > 1 && goes_alone(*m))) {
        ++m;
        continue;
      }
      auto next = std::move(*m);
      m = waiting.erase(m);
      if (!make_request(next)) continue;
      bytes += next.request.body.size();
      out.push_back(std::move(next));
      if (bytes >= batch_bytes_max) break;
    }
    return out;
  }

  /// The first request. If the message's rule has several, the message gets their list.
  result<mapped_request> map_message(outgoing& m) const {
    auto plan = exchange::plan_delivery(model_, *m.at->map, m.what, time_zone_of(m.what.plant),
                                        m.at->has_request_lists, m.at->reader != nullptr);
    if (!plan) return std::move(plan).error();
    m.list = std::move(plan->list);
    m.freed = std::move(plan->freed);
    return std::move(plan->request);
  }

  /// False: it has its verdict already.
  bool make_request(outgoing& m) const {
    // With its own time it ends before the outbox gives it up.
    if (clock::now() > m.since + std::chrono::milliseconds(m.what.timeout_ms) / 2) {
      m.end(to_try_again("all connections to the system are busy", false));
      return false;
    }
    attempt_result stopped;
    stopped.what = attempt_result::verdict::dead;
    stopped.unknown = m.what.may_repeat;
    if (auto request = map_message(m)) {
      m.request = *std::move(request);
      const bool retried_by_operator = m.what.repeat_age_ms == UINT32_MAX;
      if (!m.what.may_repeat || retried_by_operator || !m.stops_when_unknown()) return true;
      stopped.detail = "it may have been sent before, and on_unknown is stop";
    } else if (m.what.accepted) {
      stopped = exchange::unasked_result(request.error());
    } else if (request.error().code == "mapping.ignored") {
      stopped = connectors::attempt_unmapped(request.error(), m.what);
    } else {
      // A message that cannot be said in the system's form stays so.
      stopped.detail = text_of(request.error());
    }
    m.end(std::move(stopped));
    return false;
  }

  void begin(std::vector<outgoing> messages, host& h) {
    if (messages.empty()) return;
    auto t = std::make_unique<rest_transfer>(std::move(messages));
    if (t->needs_blocking()) {
      ++h.under_way;
      return finish_blocking(std::move(t));
    }
    curl_easy easy = take_handle();
    t->prepare(easy.get(), options_);
    CURL* const raw = easy.get();
    if (!loop_.add(raw)) {
      for (const auto& m : t->messages()) m.end(to_try_again("the transfer could not be started"));
      return;
    }
    ++h.under_way;
    under_way_.emplace(raw, running_transfer{std::move(easy), std::move(t)});
  }

  curl_easy take_handle() {
    if (free_.empty()) return curl_easy(curl_easy_init());
    curl_easy out = std::move(free_.back());
    free_.pop_back();
    return out;
  }

  void end(CURL* easy, CURLcode how) {
    auto node = under_way_.extract(easy);
    auto& t = node.mapped().what;
    const auto outcome = t->end(easy, how);
    curl_easy_reset(easy);
    free_.push_back(std::move(node.mapped().handle));
    outcome == batch_end::unfinished ? finish_blocking(std::move(t)) : release(*t, outcome);
  }

  void finish_blocking(std::shared_ptr<rest_transfer> t) {
    offload([this, t] { return t->run_blocking(options_); },
            [this, t](batch_end how) { release(*t, how); });
  }

  void release(const rest_transfer& t, batch_end how) {
    --hosts_[t.at().host].under_way;
    together_.at(&t.at()).learn(t.messages().size(), how, clock::now());
  }

  void end_all() {
    const auto give_back = [](const outgoing& m) { m.done(to_try_again("the node is stopping")); };
    for (const auto& e : endpoints_) e.client->cancel();
    blocked_.clear();
    for (const auto& [plant, asked] : time_zone_requests_)
      std::ranges::for_each(asked.waiting, give_back);
    auto interrupted = to_try_again("the node is stopping");
    interrupted.unknown = true;
    for (auto& [easy, running] : under_way_) {
      loop_.remove(easy);
      for (const auto& m : running.what->messages()) m.done(interrupted);
    }
    under_way_.clear();
    for (const auto& h : hosts_)
      for (const auto& t : h.lookups) give_back(t->messages().front());
    for (auto& h : hosts_)
      for (auto* waiting : {&h.holds, &h.others, &h.unbooked}) {
        std::ranges::for_each(*waiting, give_back);
        waiting->clear();
      }
  }

  struct running_transfer {
    curl_easy handle;
    std::unique_ptr<rest_transfer> what;
  };

  const schema_model& model_;
  const std::vector<checked_endpoint> endpoints_;
  rest_options options_;
  mutable std::mutex mutex_;  // guards the next six
  std::vector<std::function<void()>> completions_;
  std::map<std::string, std::string> time_zones_;
  std::deque<outgoing> arrived_;
  bool stopping_ = false;
  bool woken_ = false;  // since the thread last took what had arrived
  /// What a batch lacks, while the thread waits for more. It looks again within batch_quiet.
  std::size_t missing_ = 0;
  std::vector<host> hosts_;  // by endpoint::host; the thread's own, as is what follows
  std::unordered_map<const checked_endpoint*, batch_size> together_;
  std::unordered_map<CURL*, running_transfer> under_way_;
  std::vector<curl_easy> free_;
  std::map<std::string, time_zone_request> time_zone_requests_;
  std::list<std::jthread> blocked_;
  curl_loop loop_;
  std::thread thread_;
};

}  // namespace

std::unique_ptr<rest_adapter> start_rest_adapter(const schema_model& model,
                                                 std::vector<checked_endpoint> endpoints,
                                                 rest_options options) {
  curl_begin();
  return std::make_unique<curl_rest_adapter>(model, std::move(endpoints), std::move(options));
}

result<std::unique_ptr<rest_adapter>> rest_adapter::start(const schema_model& model,
                                                          std::vector<rest_endpoint> endpoints,
                                                          rest_options options) {
  curl_begin();
  auto checked = check_endpoints(std::move(endpoints), options.allow_loopback);
  if (!checked) return std::move(checked).error();
  for (const auto& one : *checked)
    if (one.map->file().has("login") || !secrets_read_by(one.map->file()).empty())
      return error{"config.invalid",
                   "A mapping with \"login\" or \"$secret\" needs the setting mapping_secrets. Add "
                   "its endpoint with `millrace endpoint add`."};
  return start_rest_adapter(model, *std::move(checked), std::move(options));
}

}  // namespace millrace
