// A message that cannot be made or sent stops the subscription, so none is skipped or overtaken.
#include "nodes/adapters/subscriptions/subscription.hpp"

#include <algorithm>

#include "nodes/adapters/feed/feed_settings.hpp"
#include "nodes/adapters/kit/connector_support.hpp"
#include "nodes/adapters/subscriptions/templates.hpp"

namespace millrace::connectors::subscriptions {
namespace {

using steady = std::chrono::steady_clock;
using actor_name = std::pair<std::string, std::string>;  // kind and id

constexpr std::chrono::minutes probe_interval{5};

/// Tells the operator how to pass an event that the receiver will never take.
error at_event(error why, const feed_event& event) {
  why.detail = "Event " + event.id + " (" + event.meta.type + " of " + event.meta.kind + '/' +
               event.meta.id + "): " + why.detail + (why.detail.ends_with('.') ? "" : ".");
  if (!why.code.starts_with("mapping.") && why.code != "request.invalid") return why;
  if (event.meta.type == snapshot_type)
    why.detail += " Correct that, leave it out with `when` in a mapping, or set snapshot to false.";
  else if (event.meta.index != 0)
    why.detail += " To skip it, set `after` to " + event.id.substr(event.id.rfind('/') + 1) + '.';
  return why;
}

class subscription_sink final : public feed_sink {
 public:
  subscription_sink(endpoint_context context, transport_opener opener, feed_source& source)
      : context_(std::move(context)), opener_(opener), source_(source) {}

  result<receiver_state> open(const feed_identity&, std::uint32_t) override {
    auto rules = event_rules::of(context_.settings);
    auto opened = rules ? opener_(context_, *rules) : rules.error();
    if (!opened) return opened.error();
    rules_ = *std::move(rules);
    transport_ = std::move(*opened);
    if (const auto reached = probe(); !reached) return reached.error();
    return receiver_state();
  }

  result<void> write(const feed_batch& batch) override {
    const auto events = unsent_events(batch);
    const auto states = states_for(events);
    const auto zone = states ? context_.reader->time_zone() : states.error();
    if (!zone) return zone.error();
    std::vector<message> messages;
    result<void> mapped;
    for (const auto* event : events) {
      const auto state = states->find({event->meta.kind, event->meta.id});
      auto made = rules_.render(*event, state != states->end() ? state->second : json_value(),
                                {context_.plant, *zone, event->id});
      if (!made) mapped = at_event(made.error(), *event);
      if (!made) break;
      if (*made) messages.push_back(**std::move(made));
    }
    if (auto sent = send_all(messages); !sent) return sent;
    if (mapped) sent_.clear();
    return mapped;
  }

  /// An idle subscription would otherwise not notice that its receiver is gone.
  result<copy_state> maintain() override {
    if (steady::now() >= next_probe_)
      if (const auto reached = probe(); !reached) return reached.error();
    return copy_state();
  }

 private:
  result<void> probe() {
    next_probe_ = steady::now() + probe_interval;
    return transport_->probe();
  }

  /// Of an actor's events under one `latest` rule, only the last is left.
  [[nodiscard]] std::vector<const feed_event*> unsent_events(const feed_batch& batch) const {
    std::vector<const feed_event*> out;
    std::set<std::pair<const json_value*, actor_name>> described;
    for (const auto* list : {&batch.events, &batch.notices})
      for (auto event = list->rbegin(); event != list->rend(); ++event) {
        const auto* latest = rules_.sole_latest_rule(*event);
        if ((latest == nullptr ||
             described.emplace(latest, actor_name(event->meta.kind, event->meta.id)).second) &&
            !sent_.contains(event->id))
          out.push_back(&*event);
      }
    std::ranges::reverse(out);
    return out;
  }

  result<std::map<actor_name, json_value>> states_for(std::span<const feed_event* const> events) {
    std::map<std::string, std::set<std::string>> wanted;
    for (const auto* event : events)
      if (rules_.needs_state(*event)) wanted[event->meta.kind].insert(event->meta.id);
    std::map<actor_name, json_value> out;
    for (const auto& [kind, names] : wanted) {
      const std::vector ids(names.begin(), names.end());
      auto states = source_.states(kind, ids);
      if (!states) return states.error();
      for (std::size_t i = 0; i < ids.size(); ++i) {
        if (!(*states)[i]) return unreadable_actor(kind, ids[i]);
        out[{kind, ids[i]}] = *std::move((*states)[i]);
      }
    }
    return out;
  }

  /// If the content of a group is rejected, single messages show which one is at fault.
  result<void> send_all(std::span<const message> rest) {
    for (bool is_singly = false; !rest.empty();) {
      const auto group = rest.first(is_singly ? 1 : transport_->group_size(rest));
      if (const auto sent = send(group))
        rest = rest.subspan(group.size());
      else if (sent.error().code == "request.invalid" && group.size() > 1)
        is_singly = true;
      else
        return at_event(sent.error(), *group.front().event);
    }
    return {};
  }

  result<void> send(std::span<const message> group) {
    const transcript recording;
    const auto started = steady::now();
    auto outcome = transport_->send(group);
    const auto& first = *group.front().event;
    sent_message logged{first.meta.type, first.id, first.json, {}};
    if (group.size() > 1) logged.summary += " and " + std::to_string(group.size() - 1) + " more";
    std::set<std::string> actors;
    for (const auto& one : group) {
      if (outcome) sent_.insert(one.event->id);
      if (auto link = one.event->meta.kind + '/' + one.event->meta.id; actors.insert(link).second)
        logged.links += link + '\n';
    }
    if (!outcome) logged.failure = outcome.error().detail;
    logged.duration = std::chrono::floor<std::chrono::milliseconds>(steady::now() - started);
    logged.wire = transcript::take();
    source_.log(std::move(logged));
    next_probe_ = steady::now() + probe_interval;
    return outcome;
  }

  endpoint_context context_;
  transport_opener opener_;
  feed_source& source_;
  event_rules rules_;
  std::unique_ptr<transport> transport_;
  std::set<std::string> sent_;  // of the current batch, so that a retry does not repeat them
  steady::time_point next_probe_;
};

result<std::unique_ptr<transport>> open_checked(const endpoint_context& context,
                                                transport_opener open) {
  const auto rules = event_rules::of(context.settings);
  return rules ? open(context, *rules) : rules.error();
}

feed_wishes wishes_of(const setting_values& given) {
  const auto rules = event_rules::of(given);
  if (!rules) return {};
  const bool snapshot =
      given.has("snapshot") ? given.boolean("snapshot") : rules->source() != nullptr;
  return {rules->types(), snapshot ? rules->snapshot_kinds() : std::vector<std::string>(),
          std::chrono::milliseconds(given.integer("gather_ms"))};
}

}  // namespace

connector describe(std::string name, std::string summary, std::vector<setting> own,
                   transport_opener open) {
  setting choice{.name = "template", .help = "A built-in mapping"};
  for (const auto& one : templates()) choice.choices.push_back(one.first);
  own.insert(own.begin() + 1,
             {std::move(choice),
              {.name = "mapping",
               .type = setting_type::file,
               .help = "Mapping file with \"events\"; without one, CloudEvents are sent"},
              {.name = "snapshot",
               .type = setting_type::boolean,
               .help = "Start with the current master data; default: if the mapping has a "
                       "snapshot rule"},
              {.name = "gather_ms",
               .type = setting_type::integer,
               .default_value = "0",
               .help = "How long an event waits for others, to share one e-mail, batch or state",
               .max = 240'000}});
  connector out{std::move(name), std::move(summary), with_feed_settings(std::move(own))};
  auto& after = *std::ranges::find(out.settings, "after", &setting::name);
  after.default_value = "now";
  out.check = [open](const endpoint_context& context) {
    const auto opened = open_checked(context, open);
    auto reached = checked("reach the receiver", opened ? (*opened)->probe() : opened.error());
    if (reached.detail.empty())
      reached.detail =
          "Nothing was sent, so only the first event will show that it takes messages.";
    return std::vector{reached};
  };
  return out;
}

feed_connector feed_over(transport_opener open) {
  return {.validate =
              [open](const endpoint_context& context) {
                const auto opened = open_checked(context, open);
                return opened ? result<void>() : opened.error();
              },
          .make_sink =
              [open](const endpoint_context& context, feed_source& source) {
                return std::make_unique<subscription_sink>(context, open, source);
              },
          .wishes = wishes_of};
}

}  // namespace millrace::connectors::subscriptions
