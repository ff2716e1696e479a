// Runs the saved and a changed mapping over an endpoint's logged messages. Both run now, on the
// same input, so that a difference comes from the mapping and not from the plant having moved on.
#include <set>

#include "nodes/adapters/authoring/mapping_review.hpp"
#include "nodes/adapters/authoring/mapping_secrets.hpp"
#include "nodes/adapters/authoring/mapping_trial.hpp"
#include "nodes/adapters/delivery_rules.hpp"
#include "nodes/adapters/mapping_inbound.hpp"
#include "nodes/audit/audit_file.hpp"
#include "nodes/gateway/endpoints/endpoint_handlers.hpp"
#include "nodes/gateway/messages/message_search.hpp"
#include "nodes/services/messages/inbound_extras.hpp"

namespace millrace::gateway {
namespace {

constexpr std::int64_t replay_messages_default = 1'000, replay_messages_max = 10'000;
constexpr std::size_t replay_page_messages = 500, replay_differences_max = 100;
constexpr std::chrono::seconds replay_time_max{40};  // clients wait for a minute

json_value unmapped_result(std::string_view why) {
  return json_value::make_object({{"status", "unmapped"}, {"reason", why}});
}

void copy_members(const json_value* from, const std::string& at,
                  std::initializer_list<const char*> names, std::map<std::string, json_value>& to) {
  for (const std::string name : names)
    if (const auto* value = from != nullptr ? from->at('/' + name) : nullptr)
      to[at + '/' + name] = *value;
}

void copy_unreplayed_commands(const json_value* list, const std::string& at,
                              std::map<std::string, json_value>& to) {
  for (std::size_t i = 0; list != nullptr && i < list->items().size(); ++i) {
    const auto& one = list->items()[i];
    const auto here = at + '/' + std::to_string(i);
    copy_members(
        &one, here,
        {"duplicate_on", "wait_on", "fall_back_on", "signature_meaning", "signature_reason"}, to);
    copy_unreplayed_commands(one.find("fallback"), here + "/fallback", to);
  }
}

/// By their places, the members of a mapping that act before a record or after a request or
/// command.
std::map<std::string, json_value> unreplayed_parts(const json_value& file) {
  std::map<std::string, json_value> out;
  const auto response_rules = [&](const json_value* rule, const std::string& at) {
    copy_members(rule, at,
                 {"document", "document_optional", "error", "on_202", "on_html", "retry_on",
                  "lookup/document"},
                 out);
  };
  response_rules(file.find("defaults"), "/defaults");
  if (const auto* rules = file.find("deliveries"))
    for (const auto& [type, rule] : rules->members()) response_rules(&rule, "/deliveries/" + type);
  copy_members(file.find("inbound"), "/inbound", {"records", "poll"}, out);
  const auto* rules = file.at("/inbound/rules");
  for (std::size_t i = 0; rules != nullptr && i < rules->items().size(); ++i) {
    const auto at = "/inbound/rules/" + std::to_string(i);
    copy_members(&rules->items()[i], at, {"subject", "version"}, out);
    copy_unreplayed_commands(rules->items()[i].find("commands"), at + "/commands", out);
  }
  return out;
}

void note_unreplayed_changes(const json_value& saved, const json_value& changed,
                             std::set<std::string>& gaps) {
  const auto before = unreplayed_parts(saved), after = unreplayed_parts(changed);
  for (const auto* side : {&before, &after})
    for (const auto& one : *side)
      if (const auto& at = one.first;
          !before.contains(at) || !after.contains(at) || before.at(at) != after.at(at))
        gaps.insert("a replay cannot check the change of " + at);
  // Of these parts, only `subject`, `version` and the signature members take templates.
  const std::pair<std::string, std::vector<std::string>> readers[] = {
      {"constants", {"\"$const\"", "\"$lua\""}},
      {"tables", {"\"table\"", "\"$lua\""}},
      {"script", {"\"$lua\""}}};
  for (const auto& [shared, words] : readers) {
    const auto *old = saved.find(shared), *next = changed.find(shared);
    if (old != nullptr && next != nullptr ? *old == *next : old == next) continue;
    for (const auto& [at, value] : after)
      for (const auto& word : words)
        if (value.dump().find(word) != std::string::npos)
          gaps.insert("a replay cannot check how the change of /" + shared + " affects " + at);
  }
}

bool differs_between(const json_value& saved, const json_value& changed, const std::string& at) {
  const auto *before = saved.at(at), *after = changed.at(at);
  return before != nullptr && after != nullptr ? *before != *after : before != after;
}

/// `tried` has the places of the rules that a replayed message has used.
void note_untried_changes(const json_value& saved, const json_value& changed,
                          const std::set<std::string>& tried, std::set<std::string>& gaps) {
  if (tried.empty()) {
    gaps.insert("the log has no message to replay, so the mapping was not tried");
    return;
  }
  std::set<std::string> places{"/inbound"};
  for (const auto* file : {&saved, &changed})
    if (const auto* rules = file->find("deliveries"))
      for (const auto& rule : rules->members()) places.insert("/deliveries/" + rule.key);
  for (const auto& at : places)
    if (!tried.contains(at) && differs_between(saved, changed, at))
      gaps.insert("the log has no message that tries the change of " + at);
}

/// An endpoint with one version of its mapping. It opens no output, so it cannot send.
class replay_side {
 public:
  static result<replay_side> open(const endpoint_call& in, const endpoints::definition& endpoint) {
    auto resolved = in.inputs().factory.resolve(in.plant, endpoint);
    if (!resolved) return resolved.error();
    replay_side out;
    out.settings_ = resolved->context.settings;
    if (!out.settings_.has("mapping")) {
      if (endpoint.connector == "rest") out.map_ = mapping::canonical();
      return out;
    }
    const auto map = mapping::load(out.settings_.text("mapping"));
    if (!map) return map.error();
    out.map_ = *map;
    if (!out.map_->file().has("inbound")) return out;
    auto opened = resolved->open_input();
    if (!opened) return opened.error();
    out.input_ = *std::move(opened);
    if (auto rules = inbound_mapping::load_for(resolved->context)) out.inbound_ = *rules;
    return out;
  }

  [[nodiscard]] json_value file() const { return map_ ? map_->file() : json_value::make_object(); }

  [[nodiscard]] result<json_value> apply(const json_value& message, const std::string& content,
                                         const std::string& zone) const {
    const auto parsed = json_value::parse(content);
    if (message.text("direction") == "out") {
      if (!map_ || !map_->file().has("deliveries") || !parsed)
        return unmapped_result("The mapping has no \"deliveries\".");
      return authoring::try_delivery(*map_, *parsed, {{}, zone, message.text("key")});
    }
    if (!input_) return unmapped_result("The mapping has no \"inbound\".");
    auto shown = authoring::try_record(
        *input_, {message.text("key"), content, message.text("source"), message.text("format")},
        settings_);
    // Under another key, a record that the system sends again would be applied twice.
    if (shown) shown->set("key", key_of(parsed));
    return shown;
  }

 private:
  /// A row of a table file has only its text here, so the rule stands for its key.
  [[nodiscard]] json_value key_of(const result<json_value>& record) const {
    const auto* rule = map_->file().at("/inbound/key");
    if (rule == nullptr || !inbound_) return "";
    const auto key = record ? inbound_->key(*record) : std::string();
    return key.empty() ? *rule : json_value(key);
  }

  connectors::setting_values settings_;
  std::shared_ptr<const mapping> map_;
  std::shared_ptr<const inbound_mapping> inbound_;
  std::unique_ptr<connectors::input> input_;
};

struct replay_run {
  const replay_side &saved, &changed;
  std::string zone;
  json_value saved_file = saved.file(), changed_file = changed.file();
  std::set<std::string> seen = {}, gaps = {}, tried = {};
  std::int64_t replayed = 0, differing = 0, cut = 0;
  json_value::array items = {};

  /// Further attempts of a delivery, and records that came again, count once.
  result<void> take(const json_value& message) {
    if (const auto outcome = message.text("outcome");
        outcome == messages::envelope_outcome || outcome == messages::refused_outcome)
      return {};
    const auto encoded = message.text("input_base64");
    if (!seen.insert(endpoints::short_digest(encoded)).second) return {};
    const auto raw = audit::from_base64(encoded);
    if (!raw || message.has("cut")) {
      ++cut;
      return {};
    }
    const std::string content(raw->begin(), raw->end());
    const auto before = saved.apply(message, content, zone);
    const auto after = changed.apply(message, content, zone);
    if (!before || !after) return (before ? after : before).error();
    ++replayed;
    for (const auto* file : {&saved_file, &changed_file})
      tried.insert(message.text("direction") == "in"
                       ? "/inbound"
                       : "/deliveries/" + delivery_rule_name(*file, message.text("summary")));
    auto changes = authoring::differences(*before, *after);
    if (changes.empty()) return {};
    ++differing;
    if (items.size() == replay_differences_max) return {};
    auto summary = message.members();
    std::erase_if(summary,
                  [](const auto& m) { return m.key == "input_base64" || m.key == "format"; });
    items.push_back(
        shown_difference(*before, *after, std::move(changes)).set("message", std::move(summary)));
    return {};
  }

  /// A changed credential is listed, with "[secret]" on both sides.
  [[nodiscard]] json_value shown_difference(const json_value& before, const json_value& after,
                                            json_value::array changes) const {
    auto secrets = authoring::mask_mapping(saved_file).values;
    for (auto& one : authoring::mask_mapping(changed_file).values)
      secrets.push_back(std::move(one));
    auto out = json_value::make_object({{"before", authoring::mask_mapped(before, secrets)},
                                        {"after", authoring::mask_mapped(after, secrets)}});
    for (auto& one : changes)
      for (const auto* side : {"before", "after"})
        if (const auto* masked = out.find(side)->at(one.text("pointer"))) one.set(side, *masked);
    return out.set("changes", std::move(changes));
  }

  /// True if older messages remain.
  result<bool> read_log(const endpoint_call& in, std::int64_t limit) {
    const auto deadline = std::chrono::steady_clock::now() + replay_time_max;
    messages::message_query query{{in.plant}, {}, {{messages::field::endpoint, in.name}}};
    query.limit = replay_page_messages;
    query.level = messages::detail_level::replay;
    for (;;) {
      const auto page = in.blocking().call<message_page>(
          [&](engine_api&, auto cb) { find_messages(in.g, query, cb); });
      if (!page) return page.error();
      gaps.insert(page->incomplete.begin(), page->incomplete.end());
      const auto is_late = [&] {
        if (std::chrono::steady_clock::now() < deadline) return false;
        gaps.insert("the replay stopped after 40 seconds");
        return true;
      };
      for (const auto& message : page->items) {
        if (replayed == limit || is_late()) return true;
        if (const auto taken = take(message); !taken) return taken.error();
      }
      if (!page->next || is_late()) return page->next.has_value();
      query.before = *page->next;
    }
  }
};

}  // namespace

endpoint_response replay_mapping(const endpoint_call& in) {
  const auto body = in.body({"mapping", "limit"});
  if (!body) return body;
  const auto limit = body->has("limit") ? body->find("limit")->integer() : replay_messages_default;
  if (limit < 1 || limit > replay_messages_max) return invalid_field("limit", "must be 1 to 10000");
  const auto stored = in.read_endpoint();
  if (!stored) return stored.error();
  const auto saved = replay_side::open(in, *stored->definition);
  if (!saved) return saved.error();
  const auto map = mapping::load(mapping_text_in(*body));
  if (!map) return map.error();
  // The file may come from `config export`.
  const auto text = authoring::unmask_mapping((*map)->file(), saved->file()).file.dump();
  auto draft = *stored->definition;
  auto values = endpoints::values_of(draft);
  values.values["mapping"] = {text};
  endpoints::set_values(draft, values);
  const auto changed = replay_side::open(in, draft);
  if (!changed) return changed.error();
  const auto zone = in.blocking().reader(in.plant)->time_zone();
  if (!zone) return zone.error();
  replay_run run{*saved, *changed, *zone};
  const auto more = run.read_log(in, limit);
  if (!more) return more.error();
  note_unreplayed_changes(saved->file(), changed->file(), run.gaps);
  note_untried_changes(saved->file(), changed->file(), run.tried, run.gaps);
  if (run.cut > 0)
    run.gaps.insert(std::to_string(run.cut) + " messages were too large to be logged in full");
  return json_value::make_object(
      {{"replayed", run.replayed},
       {"changed", run.differing},
       {"more", *more},
       {"items", std::move(run.items)},
       {"warnings", mapping_warnings(draft)},
       {"complete", run.gaps.empty()},
       {"incomplete", json_value::array(run.gaps.begin(), run.gaps.end())}});
}

}  // namespace millrace::gateway
