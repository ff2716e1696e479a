// Makes the messages of each batch, and hands them to the sender.
#include "nodes/adapters/subscriptions/subscription.hpp"

#include <algorithm>

#include "actors/inventory/model/movement_keys.hpp"
#include "actors/masterdata/supplier.hpp"
#include "nodes/adapters/feed/feed_settings.hpp"
#include "nodes/adapters/kit/outcomes.hpp"
#include "nodes/adapters/mirror/lot_view.hpp"
#include "nodes/adapters/subscriptions/message_sender.hpp"
#include "nodes/adapters/subscriptions/templates.hpp"

namespace millrace::connectors::subscriptions {
namespace {

using steady = std::chrono::steady_clock;
using actor_name = std::pair<std::string, std::string>;  // kind and id

constexpr std::chrono::minutes probe_interval{5};

/// An actor that Millrace keeps for itself among those of a business kind. The only one is the
/// supplier that keeps the standing holds.
bool is_internal_actor(const event_view& event) {
  return event.kind == "supplier" && event.id == actors::any_supplier;
}

/// For a program's own source, which has no journal. A rejected message then stops the feed.
class absent_store final : public message_store {
 public:
  [[nodiscard]] bool can_keep() const override { return false; }
  result<void> refresh() override { return {}; }
  [[nodiscard]] const std::vector<kept_message>& kept() const override { return none_; }
  result<std::string> event_of(const kept_message&) override { return missing(); }
  result<void> keep(const kept_message&, const std::string&) override { return missing(); }
  result<void> remove(const kept_message&) override { return missing(); }
  result<bool> was_sent(const std::string& name) override { return sent_.contains(name); }
  result<void> note_sent(const std::string& name) override {
    sent_.insert(name);
    return {};
  }
  [[nodiscard]] bool is_leading() const override { return true; }
  [[nodiscard]] bool is_resumed() const override { return false; }
  [[nodiscard]] bool ends_group(const std::string&) const override { return false; }
  result<void> note_group_end(const std::string&) override { return {}; }

 private:
  static error missing() { return {"node.not_ready", "This needs a running plant."}; }

  std::vector<kept_message> none_;
  std::set<std::string> sent_;
};

class subscription_sink final : public feed_sink {
 public:
  subscription_sink(endpoint_context context, transport_opener opener, feed_source& source)
      : context_(std::move(context)), opener_(std::move(opener)), source_(source) {}

  result<receiver_state> open(const feed_identity&, std::uint32_t) override {
    if (const auto ready = sender_ ? renew_transport() : start(); !ready) return ready.error();
    if (const auto reached = keep_in_touch(); !reached) return reached.error();
    return receiver_state{.may_lack_states = std::exchange(has_connected_, false)};
  }

  result<void> write(const feed_batch& batch) override {
    if (auto sent = send_kept(); !sent) return sent;
    auto messages = messages_of(events_to_send(batch));
    if (!messages) return messages.error();
    // A probe before each repeat would double the refused logons.
    if (!messages->empty()) next_probe_ = steady::now() + probe_interval;
    return sender_->send(*std::move(messages));
  }

  result<copy_state> maintain() override {
    auto outcome = keep_in_touch();
    if (outcome) outcome = send_kept();
    if (!outcome) return outcome.error();
    return copy_state();
  }

  retry_advice take_advice() override { return sender_ ? sender_->take_advice() : retry_advice(); }

  /// Names the event's `latest` rule and its actor.
  [[nodiscard]] std::string replacement_key(const event_view& event) const override {
    const auto rule = rules_.sole_latest_index(event);
    return rule ? std::to_string(*rule) + '/' + event.kind + '/' + event.id : std::string();
  }

 private:
  result<void> start() {
    auto* store = source_.store() != nullptr ? source_.store() : &absent_store_;
    auto rules = event_rules::of(context_.settings);
    auto opened = rules ? opener_(context_, *rules) : rules.error();
    if (!opened) return opened.error();
    if (auto read = store->refresh(); !read) return read;
    std::optional<std::uint64_t> sent_before;
    if (store->is_resumed()) {
      const auto head = context_.reader->changes(std::nullopt);
      if (!head) return head.error();
      sent_before = head->next.index;
    }
    rules_ = *std::move(rules);
    transport_ = std::move(*opened);
    sender_.emplace(*transport_, source_, *store, sent_before);
    return {};
  }

  result<void> renew_transport() {
    if (transport_->outlives_errors()) return {};
    auto opened = opener_(context_, rules_);
    if (!opened) return opened.error();
    sender_->use(**opened);
    transport_ = std::move(*opened);
    next_probe_ = {};
    return {};
  }

  /// An idle subscription would otherwise not notice that its receiver is gone.
  result<void> keep_in_touch() {
    if (auto allowed = sender_->check_pause(); !allowed) return allowed;
    const auto is_new = transport_->keep_connected();
    if (!is_new) return is_new.error();
    has_connected_ |= *is_new;
    if (steady::now() < next_probe_) return {};
    auto reached = transport_->probe();
    if (reached) next_probe_ = steady::now() + probe_interval;
    return reached;
  }

  result<void> send_kept() {
    return sender_->send_kept([this](const feed_event& event) -> result<std::optional<message>> {
      auto made = messages_of({&event});
      if (!made) return made.error();
      return made->empty() ? std::optional<message>() : std::optional(std::move(made->front()));
    });
  }

  result<std::vector<message>> messages_of(const std::vector<const feed_event*>& events) {
    const auto states = states_for(events);
    const auto zone = states ? context_.reader->time_zone() : states.error();
    if (!zone) return zone.error();
    std::vector<message> out;
    for (const auto* event : events) {
      const auto receipt = receipt_for(*event);
      if (!receipt) return receipt.error();
      const auto state = states->find({event->meta.kind, event->meta.id});
      auto made = rules_.render(*event, state != states->end() ? state->second : json_value(),
                                *receipt, {context_.plant, *zone, event->id});
      if (!made)
        out.push_back({.event = event, .fault = made.error()});
      else if (*made)
        out.push_back(**std::move(made));
    }
    return out;
  }

  /// The event of a made-from report does not say what stock the report has added.
  result<json_value> receipt_for(const feed_event& event) {
    if (event.meta.type != "traceability.batch.made_from_changed.v1" || !rules_.needs_state(event))
      return json_value();
    const auto data = json_value::parse(event.data());
    if (!data) return data.error();
    return documents::read_receipt_row(*context_.reader, event.meta.id, data->text("report"));
  }

  /// Of an actor's events under one `latest` rule, only the last is left. The state of an
  /// internal actor is not sent.
  [[nodiscard]] std::vector<const feed_event*> events_to_send(const feed_batch& batch) const {
    std::vector<const feed_event*> out;
    std::set<std::pair<const json_value*, actor_name>> described;
    for (const auto* list : {&batch.events, &batch.notices})
      for (auto event = list->rbegin(); event != list->rend(); ++event) {
        const auto* latest = rules_.sole_latest_rule(*event);
        const bool is_state = latest != nullptr || event->meta.type == snapshot_type;
        if (is_state && is_internal_actor(event->meta)) continue;
        if (latest == nullptr ||
            described.emplace(latest, actor_name(event->meta.kind, event->meta.id)).second)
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

  endpoint_context context_;
  transport_opener opener_;
  feed_source& source_;
  absent_store absent_store_;
  event_rules rules_;
  std::unique_ptr<transport> transport_;
  std::optional<message_sender> sender_;
  bool has_connected_ = false;  // since the last `open`
  steady::time_point next_probe_;
};

result<std::unique_ptr<transport>> open_checked(const endpoint_context& context,
                                                const transport_opener& open) {
  const auto rules = event_rules::of(context.settings);
  return rules ? open(context, *rules) : rules.error();
}

feed_wishes wishes_of(const setting_values& given) {
  const auto rules = event_rules::of(given);
  if (!rules) return {};
  const bool snapshot =
      given.has("snapshot") ? given.boolean("snapshot") : rules->source() != nullptr;
  feed_wishes out{rules->types(), {}, std::chrono::milliseconds(given.integer("gather_ms"))};
  if (!snapshot) return out;
  out.snapshot_kinds = rules->snapshot_kinds();
  out.retained_kinds = rules->state_kinds();
  return out;
}

}  // namespace

result<void> transport::send(std::span<const message>) {
  return error{"config.invalid", "The protocol implements neither send nor attempt_send."};
}

send_result transport::attempt_send(std::span<const message> group, const send_options&) {
  const auto sent = send(group);
  if (sent) return {attempt_booked({})};
  const auto& why = sent.error();
  const bool is_rejected = why.code == "request.invalid" || why.code.starts_with("mapping.");
  return {is_rejected ? attempt_refused(why.detail) : attempt_failed(why.detail)};
}

std::string setting_of_level_6(const std::string& connector_name, const setting_values& given) {
  const std::map<std::string, std::vector<std::string>> added{
      {"webhook", {"settle_ms"}},
      {"mqtt_feed", {"client_id"}},
      {"email", {"token", "token_url", "client_id", "client_secret", "scope", "client_auth"}}};
  const auto names = added.find(connector_name);
  if (names == added.end()) return {};
  for (const auto& name : names->second)
    if (given.has(name)) return name;
  if (given.text("template") == "holds_teams") return "template";
  const auto file = json_value::parse(given.text("mapping"));
  if (const auto* rules = file ? file->find("events") : nullptr)
    for (const auto& rule : rules->items())
      for (const auto* member :
           {"once", "document", "document_optional", "error", "on_202", "retry_on", "lookup"})
        if (rule.has(member)) return "mapping";
  return {};
}

bool mapping_needs_level_7(const setting_values& given) {
  const auto file = json_value::parse(given.text("mapping"));
  const auto* rules = file ? file->find("events") : nullptr;
  return rules != nullptr && std::ranges::any_of(rules->items(), [](const json_value& rule) {
           return rule.has("resets");
         });
}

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
               .help = "Start with the current state; default: if the mapping has a snapshot rule"},
              {.name = "gather_ms",
               .type = setting_type::integer,
               .default_value = "0",
               .help = "How long an event waits for others, to share one e-mail, batch or state",
               .max = 240'000}});
  connector out{std::move(name), std::move(summary), with_feed_settings(std::move(own))};
  auto& after = *std::ranges::find(out.settings, "after", &setting::name);
  after.default_value = "now";
  out.check = [open = std::move(open)](const endpoint_context& context) {
    const auto opened = open_checked(context, open);
    auto reached = checked("reach the receiver", opened ? (*opened)->test() : opened.error());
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
