// GET /v1/messages and /v1/messages/{id}. See docs/operations/message-log.md.
#include <algorithm>

#include "nodes/gateway/lists/choice.hpp"
#include "nodes/gateway/messages/message_search.hpp"
#include "nodes/gateway/routes/route_table.hpp"
#include "schemas/text.hpp"

namespace millrace::gateway {
namespace {

constexpr std::size_t message_parameter_bytes_max = 200;
constexpr std::string_view message_outcomes = R"(`acknowledged`|`pending`|`not_sent`|`retry`|`dead`|
    `committed`|`duplicate`|`filtered`|`rejected`|`waiting`|`envelope`|`refused`|`accepted`)";

error invalid_parameter(std::string_view name, const std::string& problem) {
  return {"request.invalid",
          "The parameter " + std::string(name) + ' ' + problem + '.',
          {{'/' + std::string(name), problem}}};
}

result<void> read_period(const target& given, messages::message_query& query) {
  for (const std::string_view name : {"from", "to"}) {
    if (given.get(name).empty()) continue;
    const auto at = timestamp::parse(given.get(name));
    if (!at) return invalid_parameter(name, "must be a time such as 2027-03-01T14:00:00Z");
    (name == "from" ? query.since_micros : query.before.micros) = at->micros();
  }
  if (given.get("cursor").empty()) return {};
  const auto place = messages::log_place::parse(given.get("cursor"));
  if (!place) return place.error();
  query.before = std::min(query.before, *place);
  return {};
}

result<messages::message_query> message_query_of(const call& c) {
  using messages::field;
  const auto& given = c.target;
  for (const auto& [name, value] : given.query)
    if (value.size() > message_parameter_bytes_max || !is_utf8(value))
      return error{"request.invalid", "A parameter has at most 200 bytes of UTF-8."};
  messages::message_query query{message_plants_of(c), std::string(trim_blanks(given.get("q")))};
  for (const auto& checked :
       {check_choice("direction", given.get("direction"), "`in`|`out`"),
        check_choice("problems", given.get("problems"), "`true`|`false`"),
        check_choice("outcome", given.get("outcome"), message_outcomes), read_period(given, query)})
    if (!checked) return checked.error();
  if (!given.get("system").empty() && !system_number(given.get("system")))
    return invalid_parameter("system", "must be a system such as erp or mes");
  static constexpr std::pair<std::string_view, field> exact[] = {
      {"endpoint", field::endpoint}, {"system", field::system},     {"direction", field::direction},
      {"outcome", field::outcome},   {"delivery", field::delivery}, {"actor", field::actor}};
  for (const auto& [name, f] : exact)
    if (!given.get(name).empty()) query.equal[f] = given.get(name);
  if (given.get("problems") == "true") query.equal[field::problem] = "problem";
  return query;
}

void list_messages(core& g, const call_ptr& c) {
  const auto limit = limit_of(c->target);
  if (bad_limit(c, limit) || unknown_plant(g, c, c->target.get("plant"))) return;
  auto query = message_query_of(*c);
  if (!query) return c->fail(query.error());
  query->limit = static_cast<std::size_t>(limit);
  find_messages(g, *query, on_thread_of<message_page>(c, [c](result<message_page> page) {
                  if (!page) return c->fail(page.error());
                  const auto& gaps = page->incomplete;
                  auto out = json_value::make_object(
                      {{"next", page->next ? json_value(page->next->text()) : json_value()},
                       {"complete", gaps.empty()},
                       {"incomplete", json_value::array(gaps.begin(), gaps.end())},
                       {"logs", page->logs}});
                  c->json(200, out.set("items", std::move(page->items)).dump());
                }));
}

void show_message(core& g, const call_ptr& c) {
  const error unknown{"route.unknown",
                      "The message log has no such message. It may have passed the log's limit of "
                      "age or size."};
  const auto [site, rest] = split_public(c->param("id"));
  const auto place = messages::log_place::parse(rest);
  if (!place || place->node == 0 || !is_plant_name(site)) return c->fail(unknown);
  messages::message_query query{{site}};
  query.since_micros = place->micros;
  query.before = {place->micros + 1, 0};
  query.level = messages::detail_level::full;
  const auto respond = [c, unknown](const result<message_page>& page) {
    if (!page) return c->fail(page.error());
    if (!page->items.empty()) return c->json(200, page->items.front().dump());
    if (!page->logs.empty() || page->incomplete.empty()) return c->fail(unknown);
    c->fail({"node.not_ready", page->incomplete.front()});
  };
  find_messages(g, query, on_thread_of<message_page>(c, respond), place->node);
}

}  // namespace

void add_message_routes(route_table& routes) {
  routes.type("MessageOutcome", std::string(message_outcomes));
  routes.type("LoggedMessage", R"({id, at: Time, node: integer, plant, endpoint?, system?,
      direction: `in`|`out`, outcome: MessageOutcome,
      summary? "The type of a delivery, or what a record is about",
      key? "The key of a record, or the reference of a delivery",
      document? "The number that the external system gave the delivery", detail?,
      delivery? "The id that a dead letter and an order's timeline use", actor?, correlation?,
      source?, attempt?: integer, duration_ms?: integer, links: {kind, id}[],
      cut?: boolean "The input or the list of commands is incomplete",
      omitted_exchanges?: integer "Earlier exchanges of the attempt that are left out"})");
  routes.add({.route = "GET /v1/messages",
              .summary = "Find inbound records and delivery attempts, newest first",
              .needs = api::access::read,
              .plants = api::scope::filtered,
              .query = R"(q? "A number from either system, in any letter case", plant?, endpoint?,
                  system?, direction?: `in`|`out`, outcome?: MessageOutcome, problems?: boolean,
                  delivery?, actor?, from?: Time, to?: Time, ...Paging)",
              .response = R"({items: LoggedMessage[], next: string|null, complete: boolean,
                  incomplete: string[] "Nodes that cannot be asked, and dropped messages",
                  logs: {node: integer, bytes: integer, bytes_max: integer, days: integer,
                         oldest?: Time}[]})",
              .tag = "endpoints",
              .label = "list"},
             list_messages);
  routes.add({.route = "GET /v1/messages/{id}",
              .summary = "Show a message with its requests and responses",
              .needs = api::access::read,
              .plants = api::scope::id,
              .response = R"({...LoggedMessage, format?,
                  input "The envelope of a delivery, or the inbound record",
                  commands?: {kind, id, command, outcome, code?, detail?, correlation?}[],
                  exchanges: {method, target, request_headers?, request?, status?,
                              response_headers?, response?, cut?: boolean}[]})",
              .tag = "endpoints"},
             show_message);
}

}  // namespace millrace::gateway
