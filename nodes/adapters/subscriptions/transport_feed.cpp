// An event has no late result, so a message that a folder or a broker has taken is done.
#include "nodes/adapters/subscriptions/transport_feed.hpp"

#include <algorithm>

#include "cluster/api/repeat_rule.hpp"
#include "nodes/adapters/exchange/response_judge.hpp"
#include "nodes/adapters/exchange/sender_output.hpp"
#include "nodes/adapters/exchange/session.hpp"
#include "nodes/adapters/kit/outcomes.hpp"
#include "nodes/adapters/mapping/request_members.hpp"

namespace millrace::connectors::subscriptions {
namespace {

constexpr std::size_t list_bytes_wanted = 1 << 20;

/// A signed text joins id, time and body with full stops, and a file's name has no slash.
std::string id_of_group(std::span<const message> group) {
  auto id = group.front().event->id;
  if (group.size() > 1) id += '-' + group.back().event->id.substr(id.rfind('/') + 1);
  std::ranges::replace_if(
      id, [](char c) { return c == '.' || c == '/'; }, '_');
  return id;
}

class transport_feed final : public transport {
 public:
  transport_feed(transports::transport over, endpoint_context context, feed_preset preset,
                 bool is_mapped, std::shared_ptr<exchange::session> with,
                 std::unique_ptr<transports::sender> through)
      : over_(std::move(over)),
        context_(std::move(context)),
        preset_(std::move(preset)),
        is_mapped_(is_mapped),
        timeout_ms_(context_.settings.integer("timeout_ms")),
        session_(std::move(with)),
        sender_(std::move(through)) {}

  result<void> probe() override { return preset_.probe ? preset_.probe() : result<void>(); }

  result<void> test() override {
    auto checks = preset_.test  ? std::vector{checked({}, preset_.test())}
                  : over_.check ? over_.check(context_)
                                : std::vector<check_result>();
    const auto has_failed = [](const check_result& one) {
      return one.what == check_result::verdict::failed;
    };
    if (std::ranges::none_of(checks, has_failed))
      if (auto logon = session_->check_logon(timeout_ms_)) checks.push_back(*std::move(logon));
    const auto failure = std::ranges::find_if(checks, has_failed);
    if (failure == checks.end()) return {};
    return error{"client.connection", failure->detail};
  }

  result<bool> keep_connected() override { return sender_->keep_connected(); }
  [[nodiscard]] bool outlives_errors() const override { return true; }
  [[nodiscard]] bool names_groups() const override { return preset_.list_size > 0; }
  [[nodiscard]] std::size_t group_size_max() const override {
    return preset_.list_size > 0 ? preset_.list_size : over_.group_size_max;
  }
  [[nodiscard]] std::chrono::milliseconds attempt_time_max() const override {
    return std::chrono::milliseconds(attempt_ms_of(timeout_ms_));
  }

  /// One response decides for a list, and a lookup finds one message.
  [[nodiscard]] std::size_t group_size(std::span<const message> waiting) const override {
    const auto most = std::min(group_size_max(), waiting.size());
    if (has_lookup(waiting[0])) return 1;
    if (preset_.list_size == 0) return most;
    const auto form = [](const message& m) {
      const auto& details = details_of(m.exchange);
      return std::tie(m.method, m.path, m.exchange.document_pointer,
                      m.exchange.response.error_pointer, m.exchange.lookup.method, details.booked,
                      details.rejected);
    };
    std::size_t count = 1, bytes = waiting[0].body.size();
    while (count < most && form(waiting[count]) == form(waiting[0]) &&
           (bytes += waiting[count].body.size()) <= list_bytes_wanted)
      ++count;
    return count;
  }

  send_result attempt_send(std::span<const message> group, const send_options& options) override {
    attempt facts;
    facts.may_repeat = options.repeat_age.has_value();
    if (has_lookup(group[0]) && (options.is_retry || facts.may_repeat)) {
      if (auto known = look_up(group[0].exchange, options)) return {as_final(*std::move(known))};
      facts.may_repeat = false;
    }
    if (preset_.list_size == 0 && group.size() > 1) return {send_each(group, facts)};
    const auto request = request_of(group);
    if (!request) return {attempt_refused(request.error().detail)};
    auto envelope =
        envelope_of(group, facts.may_repeat || (options.is_retry && over_.recognizes_repeats));
    auto response = session_->send(*sender_, *request, envelope);
    if (response.stays_unknown) {  // a subscription delivers at least once
      envelope.may_repeat = false;
      response = session_->send(*sender_, *request, envelope);
    }
    return {verdict_on(response, *request, group[0], facts)};
  }

 private:
  [[nodiscard]] bool has_lookup(const message& one) const {
    return over_.answers && !one.exchange.lookup.method.empty();
  }

  static attempt_result as_final(attempt_result verdict) {
    if (verdict.what == attempt_result::verdict::accepted)
      verdict.what = attempt_result::verdict::acknowledged;
    return verdict;
  }

  /// Without a mapping of the endpoint's own, nothing says that a page is an acknowledgement.
  [[nodiscard]] attempt_result verdict_on(const transports::response& response,
                                          const mapped_request& request, const message& one,
                                          const attempt& facts) const {
    const auto& map = context_.settings.has("mapping") ? session_->map() : *mapping::canonical();
    return as_final(exchange::judge(exchange::read_response(response, request), map, request, facts,
                                    one.knows_errors));
  }

  /// A result if the message must not be sent now.
  std::optional<attempt_result> look_up(const mapped_request& request,
                                        const send_options& options) {
    const auto asked = exchange::lookup_of(request);
    const auto response =
        session_->send(*sender_, asked, {.timeout_ms = timeout_ms_, .is_query = true});
    if (auto known = exchange::judge_presence(exchange::read_response(response, asked),
                                              session_->map().file(), asked))
      return known;
    const auto& given = context_.settings;
    const std::chrono::milliseconds settle(given.has("settle_ms") ? given.integer("settle_ms")
                                                                  : timeout_ms_);
    if (!options.repeat_age || *options.repeat_age >= settle) return std::nullopt;
    auto out = attempt_failed(unsettled_attempt().detail);
    out.retry_after_ms = static_cast<std::uint32_t>((settle - *options.repeat_age).count());
    return out;
  }

  /// The verdict is that on the first message that has failed.
  attempt_result send_each(std::span<const message> group, const attempt& facts) {
    const auto secrets = session_->current();  // such a transport has no logon
    std::vector<mapped_request> requests;
    std::vector<transports::request> wire;
    for (const auto& one : group) {
      auto request = request_of({&one, 1});
      auto sent =
          request ? session_->on_wire(*request, envelope_of({&one, 1}, facts.may_repeat), *secrets)
                  : request.error();
      if (!sent) return attempt_refused(sent.error().detail);
      requests.push_back(*std::move(request));
      wire.push_back(*std::move(sent));
    }
    auto responses = sender_->send_all(wire);
    responses.resize(group.size());
    auto out = attempt_booked({});
    for (std::size_t i = 0; i < group.size(); ++i) {
      session_->take(responses[i], requests[i], secrets);
      if (out.what == attempt_result::verdict::acknowledged)
        out = verdict_on(responses[i], requests[i], group[i], facts);
      exchange::note_exchange(std::move(requests[i]), std::move(responses[i]));
    }
    return out;
  }

  [[nodiscard]] result<mapped_request> request_of(std::span<const message> group) const {
    const auto& first = group.front();
    auto target = preset_.target ? preset_.target(first, is_mapped_) : first.path;
    if (!target) return std::move(target).error();
    auto out = first.exchange;
    out.method = over_.method.empty() ? first.method : over_.method;
    out.path = *std::move(target);
    if (preset_.list_size <= 1) {
      out.body = first.body;
      return out;
    }
    for (const auto& one : group)
      out.body.append(out.body.empty() ? "[" : ",").append(one.body.empty() ? "null" : one.body);
    out.body += ']';
    return out;
  }

  [[nodiscard]] transports::request envelope_of(std::span<const message> group,
                                                bool may_repeat) const {
    const auto& event = group.front().event->meta;
    return {.media_type = is_mapped_              ? "application/json"
                          : preset_.list_size > 1 ? "application/cloudevents-batch+json"
                                                  : "application/cloudevents+json",
            .id = id_of_group(group),
            .key = context_.plant + '/' + event.kind + '/' + event.id,
            .may_repeat = may_repeat,
            .timeout_ms = timeout_ms_,
            .is_latest = group.front().is_latest,
            .created_at = event.stamp,
            .number = event.index};
  }

  const transports::transport over_;
  const endpoint_context context_;
  const feed_preset preset_;
  const bool is_mapped_;
  const long timeout_ms_;
  const std::shared_ptr<exchange::session> session_;
  const std::unique_ptr<transports::sender> sender_;
};

transport_opener opener_over(const transports::transport& over) {
  return [over](const endpoint_context& context, const event_rules& rules) {
    return open_over(over, context, rules);
  };
}

}  // namespace

result<std::unique_ptr<transport>> open_over(const transports::transport& over,
                                             const endpoint_context& context,
                                             const event_rules& rules, feed_preset preset) {
  auto through = over.open_sender(context);
  if (!through) return through.error();
  auto map = rules.request_source();
  if (!map) return map.error();
  const auto& file = (*map)->file();
  if (const auto fits = exchange::check_transport_fits(over, file); !fits) return fits.error();
  if (const auto at = member_against_batches(file); !at.empty() && preset.list_size > 1)
    return error{"config.invalid", "batch must be 1, because the mapping has " + at + '.'};
  auto with = exchange::session::open(context, *std::move(map), over.open_sender);
  if (!with) return with.error();
  return std::unique_ptr<transport>(
      std::make_unique<transport_feed>(over, context, std::move(preset), rules.source() != nullptr,
                                       *std::move(with), *std::move(through)));
}

connector describe_over(const transports::transport& over, std::string name) {
  auto own = over.settings;
  own.insert(own.end(), over.sender_settings.begin(), over.sender_settings.end());
  if (std::ranges::count(own, "timeout_ms", &setting::name) == 0)
    own.push_back({.name = "timeout_ms",
                   .type = setting_type::integer,
                   .default_value = "15000",
                   .help = "Time limit for one message",
                   .min = 100,
                   .max = 600'000});
  own.push_back(exchange::mapping_secrets_setting());
  for (auto& one : own) one.names_target = false;  // a feed sends no holds
  return describe(std::move(name), "Sends the plant's events over " + over.name + '.',
                  std::move(own), opener_over(over));
}

feed_connector feed_over_transport(const transports::transport& over) {
  return feed_over(opener_over(over));
}

}  // namespace millrace::connectors::subscriptions
