// The first rule whose types and condition fit decides.
#include "nodes/adapters/subscriptions/event_rules.hpp"

#include <algorithm>

#include "nodes/adapters/feed/feed_settings.hpp"
#include "nodes/adapters/mapping/mapping_rules.hpp"
#include "nodes/adapters/mapping/mapping_template.hpp"
#include "nodes/adapters/mapping/request_details.hpp"
#include "nodes/adapters/mapping/request_members.hpp"
#include "nodes/adapters/subscriptions/templates.hpp"

namespace millrace::connectors::subscriptions {
namespace {

constexpr std::size_t event_depth_max = 64;

/// What all rules share. An event has no late result.
json_value shared_parts(const json_value& file) {
  auto out = json_value::make_object();
  for (const auto* name :
       {"mapping", "version", "constants", "tables", "script", "time_zone", "login"})
    if (const auto* value = file.find(name)) out.set(name, *value);
  if (!file.has("defaults")) return out;
  auto defaults = file.find("defaults")->members();
  std::erase_if(defaults, [](const auto& one) {
    return std::ranges::find(late_members, one.key) != late_members.end();
  });
  return out.set("defaults", std::move(defaults));
}

/// A mapping of deliveries with this one rule, so that both are rendered by the same code.
result<std::shared_ptr<const mapping>> request_mapping(const json_value& file,
                                                       const json_value& rule) {
  auto request = json_value::make_object({{"path", ""}});
  for (const auto* name : {"method", "path", "body", "document", "document_optional", "error",
                           "on_202", "retry_on", "lookup", "booked", "rejected", "reason"})
    if (const auto* value = rule.find(name)) request.set(name, *value);
  for (const auto name : format_members)
    if (const auto* value = rule.find(name)) request.set(name, *value);
  // In a file that also has deliveries, these defaults describe the deliveries' responses.
  if (file.has("deliveries"))
    for (const auto* name : {"document", "lookup", "booked", "accepted"})
      if (rule.find(name) == nullptr && file.at(std::string("/defaults/") + name) != nullptr)
        request.set(name, json_value());
  auto out = shared_parts(file);
  return mapping::load(out.set("deliveries", json_value::make_object({{"*", request}})).dump());
}

result<std::string> once_text(template_renderer& renderer, const json_value* once) {
  if (once == nullptr) return std::string();
  if (once->is_string())
    return renderer.text(once->text(), nullptr, template_renderer::escaping::none);
  const auto value = renderer.body(*once, nullptr);
  if (!value) return value.error();
  return *value ? (**value).text() : std::string();
}

}  // namespace

bool event_rules::rule::serves(const event_view& event) const {
  if (event.type == snapshot_type) return event.kind == snapshot;
  return std::ranges::any_of(types, [&](const auto& one) { return type_matches(one, event.type); });
}

result<event_rules> event_rules::of(const setting_values& given) {
  if (given.has("mapping") && given.has("template"))
    return error{"config.invalid", "Set either template or mapping."};
  event_rules out;
  const auto built_in = templates().find(given.text("template"));
  if (!given.has("mapping") && built_in == templates().end()) return out;
  auto loaded =
      given.has("mapping") ? mapping::load(given.text("mapping")) : mapping::load(built_in->second);
  if (!loaded) return loaded.error();
  out.mapping_ = *std::move(loaded);
  const auto* nodes = out.mapping_->file().find("events");
  if (nodes == nullptr)
    return error{"config.invalid", "A subscription's mapping needs the section \"events\"."};
  const auto* defaults = out.mapping_->file().find("defaults");
  for (const auto& node : nodes->items()) {
    const auto text = node.dump() + (defaults != nullptr ? defaults->dump() : "");
    const bool reads_state =
        text.find("/state") != std::string::npos || text.find("$lua") != std::string::npos;
    auto request = request_mapping(out.mapping_->file(), node);
    if (!request) return request.error();
    auto& added = out.rules_.emplace_back(
        rule{&node, {}, node.text("snapshot"), reads_state, *std::move(request)});
    if (const auto* types = node.find("types"))
      for (const auto& one : types->items()) {
        if (!one.text().starts_with("platform.feed.") && !matches_published_type(one.text()))
          return error{"config.invalid", "The mapping's type " + one.text() +
                                             " matches no event that a feed sends. `millrace api "
                                             "asyncapi` lists them."};
        added.types.push_back(one.text());
      }
  }
  return out;
}

result<std::shared_ptr<const mapping>> event_rules::request_source() const {
  if (!mapping_) return mapping::canonical();
  const auto& file = mapping_->file();
  return mapping::load(shared_parts(file).set("events", *file.find("events")).dump());
}

std::vector<std::string> event_rules::types() const {
  std::vector<std::string> out;
  if (mapping_) out.emplace_back(snapshot_type);
  for (const auto& one : rules_) out.insert(out.end(), one.types.begin(), one.types.end());
  return out;
}

std::vector<std::string> event_rules::snapshot_kinds() const {
  if (!mapping_) return {"work_center", "material", "recipe", "supplier", "customer"};
  std::vector<std::string> out;
  for (const auto& one : rules_)
    if (!one.snapshot.empty() && std::ranges::count(out, one.snapshot) == 0)
      out.push_back(one.snapshot);
  return out;
}

std::vector<std::string> event_rules::state_kinds() const {
  std::set<std::string> out;
  for (const auto& one : rules_)
    if (!one.snapshot.empty() && one.node->text("latest") == "true") out.insert(one.snapshot);
  return {out.begin(), out.end()};
}

std::set<std::string> event_rules::sample_paths() const {
  std::set<std::string> out;
  for (const auto& one : rules_) {
    std::string path;
    if (const auto parts = pattern_parts(one.node->text("path")))
      for (const auto& part : *parts) path += part.pointer ? "0" : part.text;
    out.insert(std::move(path));
  }
  return out;
}

bool event_rules::needs_state(const feed_event& event) const {
  return event.meta.type != snapshot_type &&
         schema_model::built_in().kind(event.meta.kind) != nullptr &&
         std::ranges::any_of(rules_,
                             [&](const rule& r) { return r.reads_state && r.serves(event.meta); });
}

const json_value* event_rules::sole_latest_rule(const feed_event& event) const {
  const auto index = sole_latest_index(event.meta);
  return index ? rules_[*index].node : nullptr;
}

std::optional<std::size_t> event_rules::sole_latest_index(const event_view& event) const {
  const auto first = std::ranges::find_if(rules_, [&](const rule& r) { return r.serves(event); });
  const bool fits =
      first != rules_.end() && first->node->text("latest") == "true" && !first->node->has("when");
  if (!fits) return std::nullopt;
  return static_cast<std::size_t>(first - rules_.begin());
}

result<std::optional<message>> event_rules::render(const feed_event& event, const json_value& state,
                                                   const json_value& receipt,
                                                   const mapping_context& context) const {
  if (!mapping_) return std::optional(message{.event = &event, .body = event.json});
  auto input = json_value::parse(event.json, event_depth_max);
  if (!input) return input.error();
  auto current = event.meta.type == snapshot_type ? *input->find("data") : state;
  input->set("plant", context.plant).set("kind", event.meta.kind).set("actor", event.meta.id);
  if (!current.is_null()) input->set("state", std::move(current));
  if (!receipt.is_null()) input->set("receipt", receipt);
  template_renderer renderer(mapping_->file(), *input, context);
  for (const auto& one : rules_) {
    if (!one.serves(event.meta)) continue;
    const auto applies = meets_condition(renderer, one.node->find("when"));
    if (!applies) return applies.error();
    if (!*applies) continue;
    auto request = one.request->apply(*input, context);
    auto once = request ? once_text(renderer, one.node->find("once")) : request.error();
    auto resets = once ? once_text(renderer, one.node->find("resets")) : once.error();
    if (!resets) return resets.error();
    message out{&event, request->method, request->path, std::exchange(request->body, {}),
                one.node->text("latest") == "true"};
    const auto& details = details_of(*request);
    out.knows_errors = one.node->has("error") ||
                       mapping_->file().at("/defaults/error") != nullptr ||
                       !details.rejected.is_null() || details.response_format != nullptr;
    out.exchange = *std::move(request);
    out.once = *std::move(once);
    out.resets = *std::move(resets);
    return std::optional(std::move(out));
  }
  return std::optional<message>();
}

}  // namespace millrace::connectors::subscriptions
