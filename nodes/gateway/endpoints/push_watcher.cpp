// HTTP threads only queue a refusal. One job at a time records them, so a flood occupies one
// thread.
#include "nodes/gateway/endpoints/push_watcher.hpp"

#include <spdlog/spdlog.h>

#include <map>

#include "nodes/adapters/format/format.hpp"
#include "nodes/adapters/kit/transcript.hpp"
#include "nodes/common/wall_clock.hpp"
#include "nodes/gateway/endpoint_state/refusal_note.hpp"
#include "nodes/http/refusal_observer.hpp"
#include "nodes/services/endpoints/inbound_extras.hpp"
#include "schemas/errors.hpp"

namespace millrace::gateway {
namespace {

constexpr std::size_t queued_refusals_max = 1'000, refused_body_bytes_max = 16 << 10;
constexpr std::size_t refusal_overhead_bytes = 500, refusal_detail_bytes_max = 300;
// Parts of the log's size for each hour. With the defaults, 14 days of anonymous pushes take 8 %.
constexpr std::uint64_t anonymous_log_share = 4'096, client_log_share = 512;
constexpr std::int64_t refusal_budget_ms = 3'600'000, refusal_marker_ms = 600'000;

struct push_address {
  std::string plant, name;
  auto operator<=>(const push_address&) const = default;
};

/// Nothing for a dry run, or for a request that is not a push.
std::optional<push_address> push_address_of(const http::request& r) {
  const auto path = std::string_view(r.target).substr(0, r.target.find('?'));
  if ((r.method != "POST" && r.method != "PUT") ||
      (!path.ends_with("/records") && !path.ends_with("/documents")))
    return std::nullopt;
  const auto parsed = parse_target(r.target);
  if (!parsed || parsed->get("dry_run") == "true") return std::nullopt;
  const auto& steps = parsed->segments;
  if (steps.size() < 4 || steps[0] != "v1" || steps[1] != "plants") return std::nullopt;
  const bool is_named = steps.size() == 6 && steps[3] == "endpoints" && steps[5] == "records";
  if (!is_named && (steps.size() != 4 || steps[3] != endpoints::documents_endpoint))
    return std::nullopt;
  push_address out{steps[2], steps[is_named ? 4 : 3]};
  if (!is_plant_name(out.plant) || !is_plant_name(out.name)) return std::nullopt;
  return out;
}

/// A sender repeats a push after 408, 429 and 5xx, so those lose nothing.
bool is_final_refusal(int status) {
  return status >= 400 && status < 500 && status != 408 && status != 429;
}

/// Nothing for the report of a message that was taken. A SOAP fault's reason starts with the code.
std::optional<error> refusal_in(const http::response& r) {
  if (const auto problem = json_value::parse(r.body)) {
    if (!problem->has("code")) return std::nullopt;
    return error{problem->text("code"), problem->text("detail")};
  }
  const auto soap = *formats::format_of("soap");
  const auto tree = soap->decode(r.body);
  const auto fault = tree ? soap->fault_in(*tree) : std::nullopt;
  const auto colon = fault ? fault->reason.find(": ") : std::string::npos;
  if (!fault || colon == std::string::npos) return std::nullopt;
  return error{fault->reason.substr(0, colon), fault->reason.substr(colon + 2)};
}

struct refused_push {
  push_address to;
  timestamp at;
  bool is_client = false;  // the sender has a token for the plant
  std::string sender = {}, detail = {}, body = {};
  bool is_cut = false;
};

/// Writes refusals to the message log and the journal. One thread at a time; blocks.
class refusal_recorder {
 public:
  refusal_recorder(core& g, std::uint64_t log_bytes) : g_(g), log_bytes_(log_bytes) {}

  void record(const push_address& to, const std::vector<refused_push>& pushes) {
    if (!g_.engine.has_plant(to.plant) || !g_.endpoint_runtime->enabled()) return;
    auto& inputs = g_.endpoint_runtime->inputs();
    const auto stored = endpoint_call{g_, nullptr, to.plant, to.name, {}}.read_endpoint();
    auto secrets = std::make_shared<std::vector<std::string>>();
    if (stored)
      if (const auto resolved = inputs.factory.resolve(to.plant, *stored->definition))
        *secrets = resolved->secrets;
    for (const auto& one : pushes) {
      // Only a client's push to an unknown name is logged, since it may be a misspelt address.
      if (inputs.log == nullptr || (!stored && !one.is_client)) continue;
      if (auto entry = entry_for(one, stored.has_value())) {
        if (stored) entry->system = stored->definition->system;
        messages::log_extra(*inputs.log, *std::move(entry), secrets);
      }
    }
    if (!stored || !stored->definition->input) return;
    const auto& last = pushes.back();
    const auto detail = endpoints::display_text(last.sender + "; " + last.detail);
    if (const auto saved = save_refusal(inputs.engine, to.plant, to.name, last.at, detail); !saved)
      spdlog::debug("plant={} a refused push to {} was not noted: {}", to.plant, to.name,
                    saved.error().detail);
  }

 private:
  struct log_budget {
    timestamp until;
    std::uint64_t used = 0;
  };

  /// Beyond the budget, an occasional entry without a body stands for the others. It counts as cut,
  /// so that a search by number is not complete.
  std::optional<messages::inbound_extra> entry_for(const refused_push& one, bool has_endpoint) {
    auto& budget = one.is_client ? clients_ : anonymous_;
    if (budget.until < one.at) budget = {one.at.plus_ms(refusal_budget_ms)};
    messages::inbound_extra entry{messages::refused_outcome, one.to.plant, one.to.name};
    entry.source = one.sender;
    entry.detail = one.detail;
    const auto bytes = refusal_overhead_bytes + one.body.size();
    if (budget.used + bytes <=
        log_bytes_ / (one.is_client ? client_log_share : anonymous_log_share)) {
      budget.used += bytes;
      entry.content = one.body;
      entry.is_cut = one.is_cut;
      return entry;
    }
    if (!has_endpoint) return std::nullopt;
    auto& quiet_until = markers_[one.to];
    if (one.at < quiet_until) return std::nullopt;
    quiet_until = one.at.plus_ms(refusal_marker_ms);
    entry.detail +=
        " Too many pushes were refused to log them all. This entry stands for those "
        "of the next 10 minutes.";
    entry.is_cut = true;
    return entry;
  }

  core& g_;
  const std::uint64_t log_bytes_;
  log_budget anonymous_, clients_;
  std::map<push_address, timestamp> markers_;  // only of endpoints that exist
};

class push_watcher final : public http::handler,
                           public http::refusal_observer,
                           public std::enable_shared_from_this<push_watcher> {
 public:
  push_watcher(std::shared_ptr<http::handler> next, core& g, std::uint64_t log_bytes)
      : next_(std::move(next)), g_(g), recorder_(g, log_bytes) {}

  void handle(std::shared_ptr<http::exchange> e) override {
    if (push_address_of(e->request()))
      e = std::make_shared<watched_exchange>(std::move(e), weak_from_this());
    next_->handle(std::move(e));
  }

  result<http::body_sender> admit_large_body(const http::request& head,
                                             const std::function<void()>& retry) override {
    return next_->admit_large_body(head, retry);
  }

  void body_refused(const http::request& head, const error& why) override {
    note(head, http_status(why.code), why, true);
  }

 private:
  class watched_exchange final : public http::exchange {
   public:
    watched_exchange(std::shared_ptr<http::exchange> inner, std::weak_ptr<push_watcher> watcher)
        : exchange(std::move(inner->request())),
          inner_(std::move(inner)),
          watcher_(std::move(watcher)) {}

    void answer(http::response r) override {
      if (const auto watcher = watcher_.lock(); watcher && is_final_refusal(r.status))
        if (const auto why = refusal_in(r)) watcher->note(request(), r.status, *why, false);
      inner_->answer(std::move(r));
    }
    std::shared_ptr<http::stream> open(http::response head) override {
      return inner_->open(std::move(head));
    }
    void drop() override { inner_->drop(); }
    void post(std::function<void()> task) override { inner_->post(std::move(task)); }
    std::size_t thread() const override { return inner_->thread(); }
    bool abandoned() const override { return inner_->abandoned(); }

   private:
    std::shared_ptr<http::exchange> inner_;
    std::weak_ptr<push_watcher> watcher_;
  };

  void note(const http::request& r, int status, const error& why, bool lacks_body) {
    const auto to = push_address_of(r);
    if (!to || !is_final_refusal(status) || g_.endpoint_runtime == nullptr) return;
    refused_push one{*to, wall_clock()};
    const auto who = g_.auth.header(r.get("Authorization"));
    one.is_client = who && who->may_access(to->plant);
    one.sender = who ? "client " + who->who.name : "no valid token";
    bool is_shortened = false;
    one.detail = "HTTP " + std::to_string(status) + ' ' + why.code + ": " +
                 connectors::kept_part(why.detail, refusal_detail_bytes_max, is_shortened);
    one.is_cut = lacks_body;
    one.body = connectors::kept_part(r.body, refused_body_bytes_max, one.is_cut);
    const std::lock_guard lock(mutex_);
    if (queued_ == queued_refusals_max) return;
    ++queued_;
    queue_[*to].push_back(std::move(one));
    if (is_recording_) return;
    is_recording_ = g_.endpoint_runtime
                        ->run(endpoints::job_class::operations,
                              [self = shared_from_this()] { self->record_queued(); })
                        .has_value();
  }

  void record_queued() {
    std::unique_lock lock(mutex_);
    while (!queue_.empty()) {
      const auto taken = std::exchange(queue_, {});
      queued_ = 0;
      lock.unlock();
      for (const auto& [to, pushes] : taken) recorder_.record(to, pushes);
      lock.lock();
    }
    is_recording_ = false;
  }

  const std::shared_ptr<http::handler> next_;
  core& g_;
  refusal_recorder recorder_;
  std::mutex mutex_;  // guards the members below
  std::map<push_address, std::vector<refused_push>> queue_;
  std::size_t queued_ = 0;
  bool is_recording_ = false;
};

}  // namespace

std::shared_ptr<http::handler> watch_pushes(std::shared_ptr<http::handler> next, core& g,
                                            std::uint64_t log_bytes) {
  return std::make_shared<push_watcher>(std::move(next), g, log_bytes);
}

}  // namespace millrace::gateway
