// A feed has no reader whose rights could be checked, so it gets only what every client of the
// plant may read. It also omits the endpoints' own events: they hold settings and rejected records,
// and a feed that sent the moves of its cursor would never end.
#include "nodes/adapters/feed/feed_settings.hpp"

#include <algorithm>

#include "cluster/api/bindings.hpp"
#include "nodes/common/position_text.hpp"
#include "schemas/api/kind_rights.hpp"
#include "schemas/asyncapi.hpp"

namespace millrace::connectors {
namespace {

/// `kind` is null for the platform's own events.
bool is_published(const kind_model* kind) {
  return kind == nullptr ||
         (api::readers_of(*kind) == api::readers::all && kind->domain != "system" &&
          kind->name != bindings::set_kind && kind->name != bindings::input_kind);
}

bool any_matches(const std::vector<std::string>& patterns, std::string_view type) {
  return std::ranges::any_of(patterns, [&](const auto& one) { return type_matches(one, type); });
}

std::vector<std::string_view> published_types() {
  auto types = platform_event_types();
  for (const auto& kind : schema_model::built_in().kinds())
    for (const auto& event : kind.events)
      if (event.member != 0 && is_published(&kind)) types.emplace_back(event.wire_name);
  return types;
}

}  // namespace

bool type_matches(std::string_view pattern, std::string_view type) {
  return pattern.ends_with('*') ? type.starts_with(pattern.substr(0, pattern.size() - 1))
                                : type == pattern;
}

bool matches_published_type(std::string_view pattern) {
  static const auto types = published_types();
  return std::ranges::any_of(types, [&](auto type) { return type_matches(pattern, type); });
}

std::vector<setting> with_feed_settings(std::vector<setting> own) {
  own.insert(
      own.end(),
      {{.name = "types",
        .type = setting_type::list,
        .help = "Event types to send, exact or as a prefix such as quality.*; default: all"},
       {.name = "exclude_types",
        .type = setting_type::list,
        .help = "Event types to leave out, in the same form"},
       {.name = "after",
        .default_value = "0",
        .help =
            "Where to start: 0 (the oldest event), now, or a position; a change restarts there"},
       {.name = "accepted_gap", .help = "The position at which a reported gap ends; clears it"},
       {.name = "lag_warning_s",
        .type = setting_type::integer,
        .default_value = "300",
        .help = "Lag at which the doctor warns",
        .min = 1},
       {.name = "poll_interval_ms",
        .type = setting_type::integer,
        .default_value = "500",
        .help = "Pause once the feed has caught up",
        .min = 10,
        .max = 60'000},
       {.name = "page_size",
        .type = setting_type::integer,
        .default_value = "500",
        .help = "Events per write",
        .min = 1,
        .max = 1000}});
  return own;
}

result<void> validate_feed(const feed_connector& feed, const endpoint_context& context) {
  const auto& given = context.settings;
  std::vector<finding> findings;
  for (const std::string name : {"types", "exclude_types"}) {
    int number = 0;
    for (const auto& pattern : given.list(name)) {
      ++number;
      if (!matches_published_type(pattern))
        findings.push_back(
            {"/settings/" + name, "value " + std::to_string(number) +
                                      " matches no event that a feed sends; give one type with its "
                                      "version, or a prefix that ends in *"});
    }
  }
  if (const auto after = given.text("after");
      after != "0" && after != "now" && !gateway::read_position(after))
    findings.push_back({"/settings/after", "must be 0, now or a position such as 1.42.3"});
  if (given.has("accepted_gap") && !gateway::read_position(given.text("accepted_gap")))
    findings.push_back({"/settings/accepted_gap", "must be a position such as 1.42.3"});
  if (!findings.empty()) return error{"config.invalid", "The settings are not valid.", findings};
  return feed.validate(context);
}

event_filter::event_filter(const feed_connector& feed, const setting_values& given)
    : included_(given.list("types")), excluded_(given.list("exclude_types")) {
  if (feed.followed_kinds) followed_ = feed.followed_kinds(given);
  if (feed.wishes) wished_ = feed.wishes(given).types;
}

bool event_filter::passes(const event_view& event) const {
  return (included_.empty() || any_matches(included_, event.type)) &&
         (wished_.empty() || any_matches(wished_, event.type)) &&
         !any_matches(excluded_, event.type) &&
         is_published(schema_model::built_in().kind(event.kind));
}

bool event_filter::follows(const event_view& event) const {
  return std::ranges::count(followed_, event.kind) > 0;
}

}  // namespace millrace::connectors
