// Runs the saved and a changed mapping over an endpoint's logged messages. Both run now, on the
// same input, so that a difference comes from the mapping and not from the plant having moved on.
#include <set>

#include "nodes/adapters/authoring/mapping_review.hpp"
#include "nodes/adapters/authoring/mapping_secrets.hpp"
#include "nodes/adapters/authoring/mapping_trial.hpp"
#include "nodes/adapters/mapping/delivery_rules.hpp"
#include "nodes/adapters/mapping/mapping_inbound.hpp"
#include "nodes/adapters/mapping/mapping_template.hpp"
#include "nodes/adapters/mapping/message_values.hpp"
#include "nodes/audit/audit_file.hpp"
#include "nodes/gateway/endpoints/endpoint_handlers.hpp"
#include "nodes/gateway/messages/message_search.hpp"
#include "nodes/services/endpoints/inbound_extras.hpp"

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
                 {"document",
                  "document_optional",
                  "error",
                  "on_202",
                  "on_html",
                  "retry_on",
                  "not_found",
                  "lookup/document",
                  "response_content",
                  "decode",
                  "booked",
                  "rejected",
                  "accepted",
                  "reason",
                  "on_stored",
                  "result_within_s",
                  "lookup/booked",
                  "lookup/rejected",
                  "lookup/response_content",
                  "lookup/decode",
                  "result/booked",
                  "result/rejected",
                  "result/reason",
                  "result/document",
                  "result/response_content",
                  "result/decode"},
                 out);
  };
  response_rules(file.find("defaults"), "/defaults");
  if (const auto* rules = file.find("deliveries"))
    for (const auto& [type, rule] : rules->members()) {
      response_rules(&rule, "/deliveries/" + type);
      // A logged message tries only one rule of a list, and no request that reads a response.
      if (rule.is_array() || rule.has("requests")) out["/deliveries/" + type] = rule;
    }
  copy_members(&file, "", {"read_blocks", "login", "events"}, out);
  copy_members(
      file.find("inbound"), "/inbound",
      {"records", "poll", "content", "namespace", "action", "response", "response_content"}, out);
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
  for (const auto* file : {&saved, &changed})
    if (message_values(*file).are_read())
      gaps.insert("a replay cannot check rules that read a message's source, id or headers");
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

/// One version of the mapping, and the places of its rules that a replayed message has used.
struct replayed_file {
  json_value file;
  std::set<std::string> tried = {};
};

json_value::array items_at(const json_value& node, std::string_view at) {
  const auto* list = node.at(at);
  return list != nullptr ? list->items() : json_value::array();
}

std::string command_place(const std::string& rule, const json_value& command) {
  return rule + ' ' + command.text("kind") + ' ' + command.text("command");
}

/// Names the rules of `own` that no message has used, if the other version could treat them
/// otherwise.
class untried_rules {
 public:
  untried_rules(const replayed_file& own, const json_value& other, std::set<std::string>& gaps)
      : own_(own), other_(other), gaps_(gaps) {}

  void note_deliveries() {
    const auto* rules = own_.file.find("deliveries");
    if (rules == nullptr) return;
    for (const auto& [type, rule] : rules->members()) {
      const auto at = "/deliveries/" + type;
      if (own_.tried.contains(at)) continue;
      note(at, rule, differs(at));
      if (rule.has("ignore")) continue;
      for (const std::string name :
           {"content", "namespace", "action", "headers", "result", "ticket"})
        note_shared(at, "/defaults/" + name);
      if (rule.has("lookup")) continue;
      note_shared(at, "/defaults/lookup");
      if (const auto* lookup = own_.file.at("/defaults/lookup")) note_reads(at, *lookup);
    }
  }

  void note_inbound() {
    if (!own_.tried.contains("/inbound")) {
      const auto* key = own_.file.at("/inbound/key");
      if (differs("/inbound")) note_change("/inbound");
      if (key != nullptr) note_reads("/inbound/key", *key);
    }
    const auto rules = items_at(own_.file, "/inbound/rules");
    auto kept = items_at(other_, "/inbound/rules");
    json_value::array own_commands, other_commands;
    for (const auto& rule : rules)
      std::ranges::move(items_at(rule, "/commands"), std::back_inserter(own_commands));
    for (const auto& rule : kept)
      std::ranges::move(items_at(rule, "/commands"), std::back_inserter(other_commands));
    // The first rule that matches decides, so a rule has also changed if the order has.
    std::erase_if(kept, [&](const auto& one) { return std::ranges::count(rules, one) == 0; });
    for (std::size_t i = 0, place = 0; i < rules.size(); ++i) {
      const auto at = "/inbound/rules/" + std::to_string(i);
      const bool is_same = place < kept.size() && kept[place] == rules[i];
      if (std::ranges::count(kept, rules[i]) != 0) ++place;
      if (!own_.tried.contains(at)) {
        note(at, rules[i], !is_same);
        continue;
      }
      const auto commands = items_at(rules[i], "/commands");
      for (std::size_t n = 0; n < commands.size(); ++n) {
        // A result does not show which of two commands with one name it came from.
        const auto name = command_place(at, commands[n]);
        const auto has_name = [&](const auto& one) { return command_place(at, one) == name; };
        if (own_.tried.contains(name) && std::ranges::count_if(commands, has_name) == 1) continue;
        note(at + "/commands/" + std::to_string(n), commands[n],
             std::ranges::count(other_commands, commands[n]) <
                 std::ranges::count(own_commands, commands[n]));
      }
    }
  }

 private:
  [[nodiscard]] bool differs(const std::string& at) const {
    return differs_between(own_.file, other_, at);
  }

  void note_change(const std::string& at) {
    gaps_.insert("the log has no message that tries the change of " + at);
  }

  void note_shared(const std::string& at, const std::string& shared) {
    if (differs(shared))
      gaps_.insert("the log has no message that tries how the change of " + shared + " affects " +
                   at);
  }

  void note(const std::string& at, const json_value& rule, bool is_changed) {
    if (is_changed) return note_change(at);
    if (!rule.has("ignore")) note_shared(at, "/time_zone");
    note_reads(at, rule);
  }

  /// Lua may read any constant, table or function.
  void note_reads(const std::string& at, const json_value& node) {
    if (node.has("$const")) note_shared(at, "/constants" + pointer_step(node.text("$const")));
    if (node.has("table")) note_shared(at, "/tables" + pointer_step(node.text("table")));
    if (node.has("$lua"))
      for (const auto* shared : {"/constants", "/tables", "/script"}) note_shared(at, shared);
    for (const auto& one : node.members()) note_reads(at, one.value);
    for (const auto& one : node.items()) note_reads(at, one);
  }

  const replayed_file& own_;
  const json_value& other_;
  std::set<std::string>& gaps_;
};

void note_untried_changes(const replayed_file& saved, const replayed_file& changed,
                          std::set<std::string>& gaps) {
  if (saved.tried.empty()) {
    gaps.insert("the log has no message to replay, so the mapping was not tried");
    return;
  }
  for (auto side :
       {untried_rules(saved, changed.file, gaps), untried_rules(changed, saved.file, gaps)}) {
    side.note_deliveries();
    side.note_inbound();
  }
}

/// Each inbound rule keeps its condition and ignores the record, with its own place as the reason.
json_value with_rules_that_name_themselves(json_value file) {
  json_value::array rules;
  for (const auto& rule : items_at(file, "/inbound/rules")) {
    auto one =
        json_value::make_object({{"ignore", "/inbound/rules/" + std::to_string(rules.size())}});
    if (const auto* when = rule.find("when")) one.set("when", *when);
    rules.push_back(std::move(one));
  }
  auto inbound = *file.find("inbound");
  inbound.set("rules", std::move(rules));
  file.set("inbound", std::move(inbound));
  return file;
}

/// An endpoint with one version of its mapping. It opens no output, so it cannot send.
class replay_side {
 public:
  static result<replay_side> open(const endpoint_call& in, const endpoints::definition& endpoint) {
    auto resolved = in.inputs().factory.resolve(in.plant, endpoint);
    if (!resolved) return resolved.error();
    replay_side out;
    out.settings_ = resolved->context.settings;
    out.can_deliver_ = resolved->protocol->open_output != nullptr;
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
    resolved->context.settings.values["mapping"] = {
        with_rules_that_name_themselves(out.file()).dump()};
    if (auto finder = resolved->open_input()) out.rule_finder_ = *std::move(finder);
    return out;
  }

  /// False for a subscription.
  [[nodiscard]] bool can_deliver() const { return can_deliver_; }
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

  /// The place of the inbound rule that matches the record; other text if that is unknown.
  [[nodiscard]] std::string rule_for(const json_value& message, const std::string& content) const {
    if (!rule_finder_) return {};
    const auto mapped = rule_finder_->map(
        {message.text("key"), content, message.text("source"), message.text("format")});
    return mapped ? mapped->reason : std::string();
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
  bool can_deliver_ = false;
  std::shared_ptr<const mapping> map_;
  std::shared_ptr<const inbound_mapping> inbound_;
  std::unique_ptr<connectors::input> input_, rule_finder_;
};

struct replay_run {
  const replay_side &saved, &changed;
  std::string zone;
  replayed_file saved_file{saved.file()}, changed_file{changed.file()};
  std::set<std::string> seen = {}, gaps = {};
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
    if (message.text("direction") == "in") {
      note_record(saved_file, saved.rule_for(message, content), *before);
      note_record(changed_file, changed.rule_for(message, content), *after);
    } else {
      for (const auto* file : {&saved_file.file, &changed_file.file}) {
        const auto at = "/deliveries/" + delivery_rule_name(*file, message.text("summary"));
        saved_file.tried.insert(at);
        changed_file.tried.insert(at);
      }
    }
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

  static void note_record(replayed_file& side, const std::string& rule, const json_value& made) {
    side.tried.insert("/inbound");
    side.tried.insert(rule);
    for (const auto& one : items_at(made, "/commands")) side.tried.insert(command_place(rule, one));
  }

  /// A changed credential is listed, with "[secret]" on both sides.
  [[nodiscard]] json_value shown_difference(const json_value& before, const json_value& after,
                                            json_value::array changes) const {
    auto secrets = authoring::mask_mapping(saved_file.file).values;
    for (auto& one : authoring::mask_mapping(changed_file.file).values)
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
        const bool has_left = in.c->exchange->abandoned();
        if (std::chrono::steady_clock::now() < deadline && !has_left) return false;
        gaps.insert(has_left ? "the replay stopped because the client closed the connection"
                             : "the replay stopped after 40 seconds");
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
  if ((*map)->file().has("events") && !saved->can_deliver())
    return error{"request.invalid",
                 "A replay does not cover events. Try the mapping in a second subscription."};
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
  note_untried_changes(run.saved_file, run.changed_file, run.gaps);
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
