// The engine rejects a position whose entry belongs to another generation, also behind retention.
// That is how a feed finds the entry at which a generation ended.
#include "nodes/gateway/feeds/feed_reader.hpp"

#include "cluster/api/bindings.hpp"
#include "nodes/common/path.hpp"
#include "schemas/json.hpp"

namespace millrace::gateway::feeds {
namespace {

constexpr int retention_races_max = 5;

result<json_value> json_of(const table_model& type, const bytes& table) {
  std::string text;
  table_to_json(schema_model::built_in(), type, table, text);
  return json_value::parse(connectors::well_formed(std::move(text)));
}

/// Whether other actors of the plant can still be read.
bool concerns_one_actor(const error& why) {
  return !why.code.starts_with("node.") && !why.code.starts_with("plant.");
}

}  // namespace

position start_of(const event_page& page) {
  if (page.events.empty()) return end_of(page);
  auto out = position_of(page.events.front());
  --out.ordinal;
  return out;
}

result<event_page> feed_reader::ask(event_query query, position after) {
  query.plant = plant_;
  query.generation = after.generation;
  query.index = after.index;
  query.ordinal = after.ordinal;
  return engine_.call<event_page>([&](engine_api& api, auto cb) { api.events(query, cb); });
}

result<event_page> feed_reader::read(position after, std::uint32_t limit) {
  event_query query;
  query.limit = limit;
  return ask(std::move(query), after);
}

result<position> feed_reader::oldest() {
  auto page = read({0, 0, 0}, 1);
  for (int tries = 0; !page && page.error().code == "cursor.expired"; ++tries) {
    const auto& detail = page.error().detail;  // "the journal begins at 1234"
    const auto first = parse_number(detail.substr(detail.rfind(' ') + 1), INT64_MAX / 10);
    if (first < 0 || tries == retention_races_max) break;
    page = read({0, static_cast<std::uint64_t>(first), 0}, 1);
  }
  if (!page) return page.error();
  return start_of(*page);
}

result<position> feed_reader::configured_at(std::uint32_t revision) {
  event_query query;
  query.actor = std::string(bindings::set_kind) + '/' + bindings::set_id;
  query.types = {"platform.endpoint.configured.v1"};
  for (position after{0, 0, 0};;) {
    const auto page = ask(query, after);
    if (!page) return page.error();
    for (const auto& event : page->events)
      if (endpoints::unpack_table<endpoint_set::ConfiguredT>(event.body).endpoint->revision ==
          revision)
        return position_of(event);
    if (page->at_head) return oldest();
    after = end_of(*page);
  }
}

result<position> feed_reader::resolve(const std::string& after, std::uint32_t revision) {
  if (after == "now") return configured_at(revision);
  const auto named = parse_position(after);
  if (!named) return named;
  if (named->index == 0) return oldest();
  const auto is_known = is_in_history(*named);
  if (!is_known) return is_known.error();
  const auto head = engine_.reader(plant_)->changes(std::nullopt);
  if (!head) return head.error();
  if (*is_known && named->generation != 0 && named->index <= head->next.index) return named;
  return error{"cursor.invalid", "The plant's history has no position " + after +
                                     ". Set `after` to 0, now, or the position of an event."};
}

result<std::uint32_t> feed_reader::current_generation() {
  const auto past_the_end = read({0, INT64_MAX, 0}, 1);
  if (!past_the_end) return past_the_end.error();
  return past_the_end->generation;
}

result<bool> feed_reader::is_in_history(position at) {
  const auto page = read(at, 1);
  if (page || page.error().code == "cursor.expired") return true;
  if (page.error().code == "cursor.superseded") return false;
  return page.error();
}

result<std::uint64_t> feed_reader::last_kept(position from, position to) {
  auto old = from.index, recent = to.index;
  while (old + 1 < recent) {
    const auto middle = old + (recent - old) / 2;
    const auto is_old = is_in_history({from.generation, middle, 0});
    if (!is_old) return is_old.error();
    (*is_old ? old : recent) = middle;
  }
  // A generation starts with a membership entry, which still counts as part of the one before.
  return old - 1;
}

/// The reads run together, because each waits for a turn of the plant.
result<feed_reader::state_list> feed_reader::states(const std::string& kind,
                                                    std::span<const std::string> ids) {
  using views = std::vector<std::optional<result<actor_view>>>;
  if (ids.empty()) return state_list();
  const auto found = engine_.call<views>([&](engine_api& api, auto cb) {
    const auto all = std::make_shared<views>(ids.size());
    const auto missing = std::make_shared<std::atomic<std::size_t>>(ids.size());
    for (std::size_t i = 0; i < ids.size(); ++i)
      api.read({plant_, kind, ids[i]}, consistency::leader,
               [all, missing, cb, i](result<actor_view> one) {
                 (*all)[i] = std::move(one);
                 if (--*missing == 0) cb(std::move(*all));
               });
  });
  if (!found) return found.error();
  state_list out;
  for (std::size_t i = 0; i < ids.size(); ++i) {
    const auto& view = *(*found)[i];
    auto state = view ? json_of(schema_model::built_in().kind(kind)->state, view->state)
                      : result<json_value>(view.error());
    if (state)
      out.emplace_back(std::move(*state));
    else if (state.error().code == "actor.unknown")
      out.emplace_back(std::in_place);
    else if (concerns_one_actor(state.error()))
      out.emplace_back();
    else
      return state.error();
  }
  return out;
}

result<json_value::object> feed_reader::rows(const std::string& kind, const std::string& id,
                                             const std::string& table, const std::string& after,
                                             std::uint32_t limit) {
  const auto page = engine_.rows({plant_, kind, id}, table, after, limit);
  if (!page && concerns_one_actor(page.error()))
    return error{"actor.quarantined", page.error().detail};
  if (!page) return page.error();
  json_value::object out;
  for (const auto& one : *page) {
    auto row = json_of(*schema_model::built_in().kind(kind)->row(table), one.row);
    if (!row) return row.error();
    out.push_back({one.key, std::move(*row)});
  }
  return out;
}

}  // namespace millrace::gateway::feeds
