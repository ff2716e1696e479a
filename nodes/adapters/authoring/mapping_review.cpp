// A pointer is followed through the example of each type that its rule serves.
#include "nodes/adapters/authoring/mapping_review.hpp"

#include <flatbuffers/reflection.h>

#include <algorithm>

#include "nodes/adapters/authoring/delivery_types.hpp"
#include "nodes/adapters/authoring/mapping_secrets.hpp"
#include "nodes/adapters/kit/named_secrets.hpp"
#include "nodes/adapters/mapping/delivery_rules.hpp"
#include "nodes/adapters/mapping/mapping_rules.hpp"
#include "nodes/adapters/mapping/request_members.hpp"
#include "schemas/model.hpp"

namespace millrace::authoring {
namespace {

void append_listed(std::string& list, std::string_view item) {
  list.append(list.empty() ? "" : ", ").append(item);
}

/// One type's example, and the item that '@' stands for in it.
struct example_view {
  const delivery_type* type;
  const json_value* item = nullptr;
};
using example_views = std::vector<example_view>;

struct pointer_end {
  const json_value* value;  // the last that exists on the way
  std::string reached;
  bool exists;
};

pointer_end follow_pointer(const example_view& view, std::string_view pointer) {
  static const auto context = *json_value::parse(
      R"({"millrace": {"plant": "", "reference": "", "short_reference": "", "ticket": ""}})");
  const bool in_item = pointer.starts_with('@');
  pointer_end end{in_item                             ? view.item
                  : pointer.starts_with("/millrace/") ? &context
                                                      : &view.type->example,
                  in_item ? "@" : "", false};
  for (pointer.remove_prefix(end.reached.size()); !pointer.empty();) {
    const auto step = pointer.substr(0, pointer.find('/', 1));
    const bool is_index = end.value->is_array() && step.size() > 1 &&
                          step.find_first_not_of("0123456789", 1) == std::string_view::npos;
    const bool is_field = end.value->is_array() && end.reached.ends_with("_fields");
    const auto* next = end.value->at(is_index ? "/0" : is_field ? "/0/value" : step);
    if (next == nullptr) return end;
    end.value = next;
    end.reached += step;
    pointer.remove_prefix(step.size());
  }
  end.exists = true;
  return end;
}

bool is_often_absent(const example_view& view, const std::string& pointer) {
  return std::ranges::count(view.type->often_absent, pointer) > 0 ||
         pointer.find("_fields/") != std::string::npos;
}

class delivery_reviewer {
 public:
  delivery_reviewer(const json_value& file, std::vector<finding>& findings)
      : findings_(findings), has_login_(file.has("login")) {}

  void rule(const std::string& at, const json_value& node, const example_views& views) {
    if (node.has("each")) return;  // the form of its items is unknown
    pattern(at + "/path", node.text("path"), views);
    if (const auto* content = node.find("body")) body(at + "/body", *content, views);
    if (const auto* list = node.find("parameters")) body(at + "/parameters", *list, views);
    for (const std::string name : {"lookup", "result"})
      if (const auto* request = node.find(name)) rule(at + '/' + name, *request, views);
    if (const auto* ticket = node.find("ticket")) text(at + "/ticket", *ticket, views);
    if (const auto* headers = node.find("headers"))
      for (const auto& [name, value] : headers->members())
        text(at + "/headers/" + name, value, views);
    if (const auto* when = node.find("when"); when != nullptr && !when->has("$lua"))
      for (const auto& one : when->members()) pointer(at + "/when", one.key, views, true);
    const auto* list = node.find("requests");
    if (list == nullptr) return;
    has_responses_ = true;
    for (std::size_t i = 0; i < list->items().size(); ++i)
      rule(at + "/requests/" + std::to_string(i), list->items()[i], views);
    has_responses_ = false;
  }

 private:
  void text(const std::string& at, const json_value& node, const example_views& views) {
    node.is_string() ? pattern(at, node.text(), views) : body(at, node, views);
  }

  void missing(const std::string& at, const example_view& view, const std::string& pointer) {
    const auto end = follow_pointer(view, pointer);
    std::string names;
    for (const auto& member : end.value->members()) append_listed(names, member.key);
    const auto parent = end.reached.empty() ? "The envelope" : end.reached;
    findings_.push_back({at, view.type->name + " has no " + pointer + ". " + parent +
                                 (end.value->is_array() ? " is a list; read it with $each."
                                  : names.empty()       ? " is a single value."
                                                        : " has: " + names + '.')});
  }

  /// A pointer that may be absent must exist in one of the types, and any other in all of them.
  void pointer(const std::string& at, const std::string& text, const example_views& views,
               bool may_be_absent) {
    // Loading has checked the request's name, and the form of its response is unknown.
    if (has_responses_ && (text.starts_with("/responses/") || text.starts_with("/documents/")))
      return;
    if (text.starts_with(secrets_pointer) || (has_login_ && text.starts_with("/login/"))) return;
    const auto lacks = [&](const example_view& view) { return !follow_pointer(view, text).exists; };
    const auto first = std::ranges::find_if(views, lacks);
    if (first != views.end() && (!may_be_absent || std::ranges::all_of(views, lacks)))
      return missing(at, *first, text);
    for (const auto& view : views)
      if (!may_be_absent && is_often_absent(view, text))
        return findings_.push_back({at, view.type->name + " often has no " + text +
                                            ", and then becomes a dead letter. Read it with $from "
                                            "and `optional`, `default` or `or`."});
  }

  void pattern(const std::string& at, const std::string& text, const example_views& views) {
    for (const auto& part : pattern_parts(text).value_or(std::vector<pattern_part>()))
      if (part.pointer) pointer(at, part.text, views, false);
  }

  void from(const std::string& at, const json_value& node, const example_views& views) {
    const auto first = node.text("$from");
    const bool has_fallback = node.has("default") || node.text("optional") == "true";
    pointer(at + "/$from", first, views, has_fallback || node.has("or"));
    if (!node.has("or")) return;
    auto needing = views;
    std::erase_if(needing, [&](const example_view& view) {
      return follow_pointer(view, first).exists && !is_often_absent(view, first);
    });
    const bool is_needed = !has_fallback && !needing.empty();
    pointer(at + "/or", node.text("or"), is_needed ? needing : views, !is_needed);
  }

  void each(const std::string& at, const json_value& node, const example_views& views) {
    const auto list = node.text("$each");
    pointer(at + "/$each", list, views, true);
    example_views inner;
    for (const auto& view : views) {
      const auto end = follow_pointer(view, list);
      if (end.exists && !end.value->is_array())
        return findings_.push_back(
            {at + "/$each", list + " is not a list in " + view.type->name + '.'});
      if (end.exists) inner.push_back({view.type, end.value->at("/0")});
    }
    body(at + "/do", *node.find("do"), inner);
  }

  void body(const std::string& at, const json_value& node, const example_views& views) {
    const auto what = template_directive(node);
    if (what == "$from") return from(at, node, views);
    if (what == "$each") return each(at, node, views);
    if (what == "$encode") return body(at + "/$encode", *node.find("$encode"), views);
    if (what == "$text") return pattern(at + "/$text", node.text("$text"), views);
    if (!what.empty()) return;
    for (const auto& [key, value] : node.members()) body(at + '/' + key, value, views);
    for (std::size_t i = 0; i < node.items().size(); ++i)
      body(at + '/' + std::to_string(i), node.items()[i], views);
  }

  std::vector<finding>& findings_;
  bool has_login_;
  bool has_responses_ = false;
};

void review_reversals(const json_value& file, System receiver, std::vector<finding>& findings) {
  constexpr std::pair<std::string_view, std::string_view> reversals[] = {
      {"production.confirmation.post.v1", "production.confirmation.cancel.v1"},
      {"logistics.shipment.goods_issue.v1", "logistics.shipment.goods_issue_reversal.v1"},
      {"production.order.dispatch.v1", "production.order.cancel.v1"}};
  for (const auto& [first, reversal] : reversals)
    if (find_delivery_type(first)->is_sent_to(receiver) && sends_type(file, first) &&
        file.find("deliveries")->has(reversal) && ignores_type(file, reversal))
      findings.push_back({"/deliveries/" + std::string(reversal),
                          std::string(first) + " is sent, but its reversal is ignored, so the "
                                               "system would keep what Millrace has taken back."});
}

/// Finds rules by which a lot may be freed too early, or never.
void review_lifts(const json_value& file, std::vector<finding>& findings) {
  if (!sends_type(file, hold_place_type) || !sends_type(file, hold_lift_type)) return;
  const auto places = rules_in(*delivery_rule_for(file, hold_place_type));
  const auto lifts = rules_in(*delivery_rule_for(file, hold_lift_type));
  const auto has_hold = [&](const json_value& rule) { return names_hold(file, rule); };
  const auto has_last = [&](const auto& rule) { return reads_pointer(file, rule, "/data/last"); };
  const auto ignores = [](const json_value& rule) { return rule.has("ignore"); };
  const auto warn = [&](std::string_view type, const char* text) {
    findings.push_back({"/deliveries/" + delivery_rule_name(file, type), text});
  };
  const bool lifts_each_hold = std::ranges::any_of(lifts, has_hold);
  const bool reads_last = std::ranges::any_of(lifts, has_last);
  const bool ignores_holds = std::ranges::any_of(places, ignores);
  if (lifts_each_hold && !reads_last && std::ranges::none_of(places, has_hold))
    warn(hold_lift_type,
         "The lift names its hold, so it is sent while the lot has other holds. But the system was "
         "not told which hold blocks the lot, and may free it. Send the lift only when /data/last "
         "is true.");
  if (ignores_holds && !lifts_each_hold)
    warn(hold_place_type,
         "Some holds are ignored, and only a lot's last lift frees it. If the last hold is an "
         "ignored one, the lot stays blocked in the system.");
  if (!ignores_holds && !reads_last && std::ranges::any_of(lifts, ignores))
    warn(hold_lift_type,
         "Every hold is sent, but some lifts are ignored, so their blocks would stay in the "
         "system.");
}

/// The rules read the lots that Millrace asks for, so their form is known.
void review_block_reading(const json_value& file, const json_value& rule,
                          std::vector<finding>& findings) {
  const auto lot = json_value::make_object({{"batch", ""}, {"erp_batch", ""}, {"material", ""}});
  const delivery_type type{
      "read_blocks",
      {},
      rule.has("match") ? json_value::make_object({{"lots", json_value::make_array({lot})}}) : lot};
  delivery_reviewer(file, findings).rule("/read_blocks", rule, {{&type}});
}

void review_deliveries(const json_value& file, System receiver, std::vector<finding>& findings) {
  const auto& rules = *file.find("deliveries");
  example_views others, inheriting;
  for (const auto& type : delivery_types())
    if (type.is_sent_to(receiver) && !rules.has(type.name)) others.push_back({&type});
  delivery_reviewer reviewer(file, findings);
  for (const auto& [name, entry] : rules.members()) {
    const auto* type = find_delivery_type(name);
    if (type == nullptr && name != "*")
      findings.push_back({"/deliveries/" + name, "There is no delivery type " + name + '.'});
    if (type == nullptr && name != "*") continue;
    const auto views = type != nullptr ? example_views{{type}} : others;
    const auto at = "/deliveries/" + name;
    const auto all = rules_in(entry);
    for (std::size_t i = 0; i < all.size(); ++i)
      reviewer.rule(entry.is_array() ? at + '/' + std::to_string(i) : at, all[i], views);
    if (all.back().has("when"))
      findings.push_back({at,
                          "A delivery that meets no `when` becomes a dead letter. End the list "
                          R"(of rules with one that has none, such as {"ignore": "REASON"}.)"});
    if (std::ranges::any_of(all,
                            [](const auto& one) { return one.has("body") && !one.has("lookup"); }))
      inheriting.insert(inheriting.end(), views.begin(), views.end());
  }
  if (const auto* lookup = file.at("/defaults/lookup"))
    reviewer.rule("/defaults/lookup", *lookup, inheriting);
  std::string uncovered;
  for (const auto& view : others) append_listed(uncovered, view.type->name);
  if (!rules.has("*") && !others.empty())
    findings.push_back(
        {"/deliveries", "These types are sent to " + std::string(EnumNameSystem(receiver)) +
                            " and have no rule, so they would become dead letters: " + uncovered +
                            R"(. Map each, or give it the rule {"ignore": "REASON"}.)"});
  review_reversals(file, receiver, findings);
  review_lifts(file, findings);
  if (const auto* reading = file.find("read_blocks"))
    review_block_reading(file, *reading, findings);
}

void review_fields(const std::string& at, const json_value& node, const reflection::Object& table,
                   const std::string& owner, std::vector<finding>& findings) {
  const auto what = template_directive(node);
  if (what == "$each") return review_fields(at + "/do", *node.find("do"), table, owner, findings);
  for (std::size_t i = 0; i < node.items().size(); ++i)
    review_fields(at + '/' + std::to_string(i), node.items()[i], table, owner, findings);
  if (!what.empty() || !node.is_object() || table.is_struct()) return;
  std::string names;
  for (const auto* field : *table.fields()) {
    if (!field->deprecated()) append_listed(names, field->name()->string_view());
    if (field->required() && !node.has(field->name()->string_view()))
      findings.push_back({at, owner + " needs the field " + field->name()->str() + '.'});
  }
  for (const auto& [key, value] : node.members()) {
    const auto* field = table.fields()->LookupByKey(key.c_str());
    if (field == nullptr) {
      if (key == "material" &&
          (node.has("batch") || table.name()->string_view().starts_with("millrace.batch.")))
        continue;  // it says which lot is meant
      findings.push_back(
          {at + '/' + key, owner + " has no field " + key + ". It has: " + names + '.'});
    } else if (const auto* type = field->type();
               type->base_type() == reflection::Obj || type->element() == reflection::Obj) {
      const auto index = static_cast<flatbuffers::uoffset_t>(type->index());
      review_fields(at + '/' + key, value, *schema_model::built_in().schema().objects()->Get(index),
                    key, findings);
    }
  }
}

void review_commands(const std::string& at, const json_value* list,
                     std::vector<finding>& findings) {
  for (std::size_t i = 0; list != nullptr && i < list->items().size(); ++i) {
    const auto& one = list->items()[i];
    const auto here = at + '/' + std::to_string(i);
    const auto* command =
        schema_model::built_in().kind(one.text("kind"))->command(one.text("command"));
    review_fields(here + "/body", one.has("body") ? *one.find("body") : json_value::make_object(),
                  *command->object, command->wire_name, findings);
    review_commands(here + "/fallback", one.find("fallback"), findings);
  }
}

}  // namespace

std::vector<finding> review_mapping(const mapping& map, System receiver) {
  std::vector<finding> findings;
  if (map.file().has("deliveries")) review_deliveries(map.file(), receiver, findings);
  if (const auto* query = map.file().at("/inbound/poll/body")) {
    const delivery_type first_page{"The first page", {}, json_value::make_object({{"cursor", ""}})};
    delivery_reviewer(map.file(), findings)
        .rule("/inbound/poll", json_value::make_object({{"body", *query}}), {{&first_page}});
  }
  if (map.file().has("events"))
    findings.push_back({"/events",
                        "The pointers of these rules are not checked. A value that an event lacks "
                        "stops the subscription, unless it is optional or has a default."});
  if (const auto* rules = map.file().at("/inbound/rules"))
    for (std::size_t i = 0; i < rules->items().size(); ++i)
      review_commands("/inbound/rules/" + std::to_string(i) + "/commands",
                      rules->items()[i].find("commands"), findings);
  for (const auto& at : mask_mapping(map.file()).pointers)
    findings.push_back(
        {at, map.file().at(at)->text().find(connectors::hidden_secret) != std::string::npos
                 ? "An export has left out this credential, so [secret] would be used in its place."
                 : "This looks like a credential. A mapping is journaled, and every client of the "
                   "plant can read it. Use $secret, or a secret setting such as password or "
                   "secret_headers."});
  return findings;
}

json_value findings_json(const std::vector<finding>& findings) {
  auto out = json_value::make_array();
  for (const auto& one : findings)
    out.push(json_value::make_object({{"pointer", one.pointer}, {"detail", one.detail}}));
  return out;
}

bool ignores_deliveries(const mapping& map) {
  const auto* rules = map.file().find("deliveries");
  return rules != nullptr && std::ranges::any_of(rules->members(), [](const auto& rule) {
           return rule.value.has("ignore");
         });
}

}  // namespace millrace::authoring
