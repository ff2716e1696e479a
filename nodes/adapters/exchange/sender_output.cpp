// Each worker takes a sender for one attempt, so a transport needs no threads of its own.
#include "nodes/adapters/exchange/sender_output.hpp"

#include <algorithm>
#include <mutex>

#include "nodes/adapters/exchange/delivery_run.hpp"
#include "nodes/adapters/kit/outcomes.hpp"
#include "nodes/adapters/mapping/request_members.hpp"

namespace millrace::exchange {
namespace {

using connectors::endpoint_context;

/// The outbox lets holds exceed the concurrency, and they must not wait for a worker.
constexpr std::size_t workers_for_holds = 2;

result<std::shared_ptr<const mapping>> outbound_mapping_of(const endpoint_context& endpoint,
                                                           const output_preset& preset) {
  auto file = json_value::make_object({{"mapping", "default"}, {"version", 1}});
  if (endpoint.settings.has("mapping") && !preset.render) {
    const auto given = mapping::load(endpoint.settings.text("mapping"));
    if (!given) return given;
    if ((*given)->file().has("deliveries")) file = (*given)->file();
  }
  if (!file.has("deliveries")) {
    const auto envelope =
        json_value::make_object({{"path", ""}, {"body", json_value::make_object({{"$from", ""}})}});
    file.set("deliveries",
             json_value::make_object(
                 {{"*", preset.default_rule.is_null() ? envelope : preset.default_rule}}));
  }
  auto defaults = file.has("defaults") ? *file.find("defaults") : json_value::make_object();
  for (const auto& [name, value] : preset.defaults.members())
    if (!defaults.has(name)) defaults.set(name, value);
  return mapping::load(file.set("defaults", std::move(defaults)).dump());
}

class sender_output final : public connectors::blocking_output {
 public:
  sender_output(transports::transport over, endpoint_context endpoint, output_preset preset,
                std::shared_ptr<session> with, std::shared_ptr<transports::sender> first)
      : over_(std::move(over)),
        endpoint_(std::move(endpoint)),
        preset_(std::move(preset)),
        session_(std::move(with)),
        has_lists_(has_request_lists(session_->map().file())),
        idle_{std::move(first)} {}

  attempt_result deliver(const attempt& a) override {
    const auto since = std::chrono::steady_clock::now();
    if (const auto known = read_time_zone(); !known)
      return connectors::attempt_deferred(known.error().detail);
    const auto plan = plan_of(a, endpoint_.reader != nullptr);
    if (!plan)
      return a.accepted ? unasked_result(plan.error())
                        : connectors::attempt_unmapped(plan.error(), a);
    const bool stops = stops_when_unknown(*plan, a);
    if (stops && a.may_repeat &&
        a.repeat_age_ms != UINT32_MAX) {  // else an operator has retried it
      auto out =
          connectors::attempt_failed("it may have been sent before, and on_unknown is stop", true);
      out.what = attempt_result::verdict::dead;
      return out;
    }
    const auto through = take_sender();
    if (!through) return connectors::attempt_failed(through.error().detail);
    auto out = run_delivery({*session_, **through, endpoint_.reader.get(),
                             over_.answers ? whole("settle_ms") : 0, &over_, &preset_},
                            *plan, a, since);
    give_back(*through);
    if (out.unknown && stops) out.what = attempt_result::verdict::dead;
    return out;
  }

  [[nodiscard]] result<mapped_request> preview(const attempt& a) const override {
    auto plan = plan_of(a, false);
    if (!plan) return std::move(plan).error();
    return std::move(plan->request);
  }

  [[nodiscard]] delivery_limits limits() const override {
    return {whole("timeout_ms"), 0, static_cast<std::uint32_t>(over_.senders), over_.answers};
  }

 private:
  [[nodiscard]] std::uint32_t whole(std::string_view name) const {
    return static_cast<std::uint32_t>(endpoint_.settings.integer(name));
  }

  [[nodiscard]] result<delivery_plan> plan_of(const attempt& a, bool guards_lifts) const {
    result<delivery_plan> out = delivery_plan();
    if (preset_.render) {
      auto own = preset_.render(a);
      if (!own) return std::move(own).error();
      out->request = *std::move(own);
    } else {
      std::unique_lock lock(mutex_);
      const auto zone = zone_;
      lock.unlock();
      out = plan_delivery(schema_model::built_in(), session_->map(), a, zone, has_lists_,
                          guards_lifts);
    }
    if (!out) return out;
    if (const auto fits = adapt(out->request, over_, preset_); !fits) return fits.error();
    return out;
  }

  /// A table cannot recognise a repeat, so a statement is resent only if the endpoint says so.
  [[nodiscard]] bool stops_when_unknown(const delivery_plan& plan, const attempt& a) const {
    const auto& given = endpoint_.settings;
    const bool stops = given.has("on_unknown") ? given.text("on_unknown") == "stop"
                                               : plan.request.method == statement_method;
    return stops && !a.sets_state && !a.accepted && !over_.recognizes_repeats &&
           lacks_repeat_guard(session_->map().file(), plan.request, plan.list.get());
  }

  /// The zone is kept briefly, because reading it costs more than mapping a message.
  result<void> read_time_zone() {
    const auto now = std::chrono::steady_clock::now();
    if (!session_->map().needs_time_zone() || !endpoint_.reader) return {};
    if (const std::lock_guard lock(mutex_); now < zone_expires_) return {};
    auto read = endpoint_.reader->time_zone();
    if (!read) return read.error();
    const std::lock_guard lock(mutex_);
    zone_expires_ = now + std::chrono::seconds(1);
    zone_ = *std::move(read);
    return {};
  }

  result<std::shared_ptr<transports::sender>> take_sender() {
    if (const std::lock_guard lock(mutex_); !idle_.empty()) {
      auto out = idle_.back();
      if (!over_.shares_sender) idle_.pop_back();
      return out;
    }
    auto opened = over_.open_sender(endpoint_);
    if (!opened) return opened.error();
    return std::shared_ptr<transports::sender>(*std::move(opened));
  }

  void give_back(std::shared_ptr<transports::sender> used) {
    const std::lock_guard lock(mutex_);
    if (!over_.shares_sender) idle_.push_back(std::move(used));
  }

  const transports::transport over_;
  const endpoint_context endpoint_;
  const output_preset preset_;
  const std::shared_ptr<session> session_;
  const bool has_lists_;
  mutable std::mutex mutex_;  // guards the members below
  std::vector<std::shared_ptr<transports::sender>> idle_;
  std::string zone_;
  std::chrono::steady_clock::time_point zone_expires_;
};

result<std::shared_ptr<session>> session_over(const transports::transport& over,
                                              const endpoint_context& endpoint,
                                              const output_preset& preset) {
  const auto map = outbound_mapping_of(endpoint, preset);
  if (!map) return map.error();
  if (const auto fits = check_transport_fits(over, (*map)->file()); !fits) return fits.error();
  return session::open(endpoint, *map, over.open_sender);
}

}  // namespace

result<void> check_transport_fits(const transports::transport& over, const json_value& file) {
  const auto refusal = [&](const std::string& at, const std::string& why) {
    return error{"config.invalid", "The mapping has " + at + ", but " + why + '.', {{at, why}}};
  };
  if (file.has("read_blocks"))
    return refusal("/read_blocks", "only the rest connector can read blocks back");
  if (const auto at = find_request_member(file, {"sql"}); !at.empty() && !over.has_transactions)
    return refusal(at, "only the sql connector runs statements");
  if (over.answers) return {};
  const auto why = over.name + " cannot ask the system a question";
  if (file.has("login")) return refusal("/login", why);
  if (const auto at = find_request_member(file, {"result"}); !at.empty())
    return refusal(at, why + "; let an inbound rule `settle` the delivery");
  if (const auto at = find_listed_question(file); !at.empty())
    return refusal(at, why + ". Only the rest connector and sql can search");
  return {};
}

std::vector<connectors::setting> output_settings(const transports::transport& over) {
  if (over.recognizes_repeats) return {};
  std::vector<connectors::setting> out{
      {.name = "on_unknown",
       .help = over.has_transactions
                   ? "What follows an unknown outcome without a lookup; stop for a rule with sql, "
                     "else resend"
                   : "What follows an unknown outcome; resend if not set",
       .choices = {"resend", "stop"},
       .level = 7}};
  if (over.answers)
    out.push_back({.name = "settle_ms",
                   .type = connectors::setting_type::integer,
                   .help = "How long an unanswered request may still be booked; default "
                           "timeout_ms, and at most 5 s for a hold",
                   .min = 1,
                   .max = 3'600'000,
                   .level = 7});
  return out;
}

result<std::unique_ptr<connectors::output>> open_output(const transports::transport& over,
                                                        const endpoint_context& endpoint,
                                                        output_preset preset) {
  auto first = over.open_sender(endpoint);
  if (!first) return first.error();
  auto with = session_over(over, endpoint, preset);
  if (!with) return with.error();
  return connectors::run_on_workers(
      std::make_unique<sender_output>(over, endpoint, std::move(preset), *std::move(with),
                                      *std::move(first)),
      over.senders + (over.senders > 1 ? workers_for_holds : 0));
}

std::vector<connectors::check_result> check_output(const transports::transport& over,
                                                   const endpoint_context& endpoint) {
  const auto with = session_over(over, endpoint, {});
  if (!with) return {{"mapping", connectors::check_result::verdict::failed, with.error().detail}};
  const auto logon = (*with)->check_logon(endpoint.settings.integer("timeout_ms"));
  return logon ? std::vector{*logon} : std::vector<connectors::check_result>();
}

}  // namespace millrace::exchange
