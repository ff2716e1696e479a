// `millrace message list` and `show` read the message log through any node.
#include <CLI/CLI.hpp>
#include <cstdio>

#include "nodes/cli/everyday/listing.hpp"
#include "nodes/cli/plant_parts.hpp"
#include "nodes/cli/workbench/workbench_commands.hpp"
#include "nodes/common/exit_codes.hpp"
#include "nodes/tables/output.hpp"

namespace millrace::cli {
namespace {

struct message_options {
  session_options session;
  std::map<std::string, std::string> query;
  std::string id;
  bool problems = false;
};

json_value with_short_links(json_value message) {
  auto links = json_value::make_array();
  for (const auto& one : value_at(message, "/links").items())
    links.push(one.text("kind") + '/' + one.text("id"));
  return message.set("links", links);
}

/// For an empty list only, because the messages of a removed endpoint stay in the log.
result<void> check_endpoint_exists(api_session& api, const std::string& plant,
                                   const std::string& name) {
  if (name.empty() || name == "documents") return {};
  const auto all = api.get("/v1/cluster/endpoints");
  if (!all || !value_at(*all, "/complete").truth()) return {};
  for (const auto& one : value_at(*all, "/items").items())
    if (one.text("name") == name && (plant.empty() || one.text("plant") == plant)) return {};
  return error{"endpoint.unknown", "No message matches, and there is no endpoint " + name +
                                       (plant.empty() ? "" : " in plant " + plant) +
                                       ". See `millrace endpoint list`."};
}

result<int> list_logged_messages(api_session& api, const message_options& o) {
  query_parameters parameters(o.query.begin(), o.query.end());
  parameters.emplace_back("plant", o.session.plant);
  parameters.emplace_back("problems", o.problems ? "true" : "");
  const auto target = with_query("/v1/messages", parameters);
  const auto limit = o.session.limit == 0 ? SIZE_MAX : o.session.limit;
  listed_items list;
  std::string cursor;
  do {
    const auto wanted = std::min<std::size_t>(limit - list.items.size(), 1'000);
    const auto page =
        api.get(with_query(target, {{"limit", std::to_string(wanted)}, {"cursor", cursor}}));
    if (!page) return page.error();
    for (const auto& item : value_at(*page, "/items").items())
      list.items.push_back(api.wants_json() ? item : with_short_links(item));
    for (const auto& gap : value_at(*page, "/incomplete").items())
      if (std::ranges::count(list.incomplete, gap) == 0) list.incomplete.push_back(gap);
    cursor = page->text("next");
  } while (!cursor.empty() && list.items.size() < limit);
  list.more = !cursor.empty();
  if (list.items.empty())
    if (const auto known = check_endpoint_exists(api, o.session.plant, o.query.at("endpoint"));
        !known)
      return known.error();
  const auto code = print_list(
      api, list, {"at", "endpoint", "direction", "outcome", "summary", "document", "links", "id"});
  if (list.items.empty() && !o.query.at("q").empty() && !api.wants_json())
    terminal::note("Values that were removed as secrets are not searched.");
  return code;
}

void print_message_part(const std::string& title, const std::string& text) {
  terminal::line("");
  terminal::line(title);
  if (!text.empty()) std::puts(tables::plain_lines(text).c_str());
}

result<int> show_logged_message(api_session& api, const message_options& o) {
  const auto message = api.get("/v1/messages/" + percent_encode(o.id));
  if (!message) return message.error();
  if (api.wants_json()) {
    terminal::json(*message);
    return exit_fine;
  }
  auto facts = with_short_links(*message).members();
  std::erase_if(facts,
                [](const auto& one) { return one.key == "input" || one.key == "exchanges"; });
  terminal::record(std::move(facts));
  print_message_part(message->text("direction") == "in" ? "Record:" : "Envelope:",
                     message->text("input"));
  for (const auto& one : value_at(*message, "/exchanges").items()) {
    print_message_part("> " + one.text("method") + ' ' + one.text("target"),
                       one.text("request_headers") + one.text("request"));
    print_message_part("< " + one.text("status"),
                       one.text("response_headers") + one.text("response"));
    if (one.has("cut")) terminal::note("A body of this exchange was too large and is cut.");
  }
  return exit_fine;
}

}  // namespace

void add_message_command(CLI::App& app, int& exit_code) {
  auto* group = app.add_subcommand("message", "Read what was exchanged with external systems");
  group->require_subcommand(1);
  const auto o = std::make_shared<message_options>();
  const auto verb = [&](const char* name, const char* help,
                        result<int> (*run)(api_session&, const message_options&)) {
    auto* made = group->add_subcommand(name, help);
    add_connection_options(*made, o->session);
    made->add_option("-o,--output", o->session.output, "Output format")
        ->check(CLI::IsMember({"table", "json"}));
    return made->callback([o, run, &exit_code] {
      api_session api(o->session);
      const auto outcome = run(api, *o);
      exit_code = outcome ? *outcome : terminal::report_error(outcome.error(), api.wants_json());
    });
  };
  auto* v = verb("list", "List messages, newest first; exit with 1 if some may be missing",
                 list_logged_messages);
  v->add_option("NUMBER", o->query["q"], "A number from either system, in any letter case");
  v->add_option("-p,--plant", o->session.plant, "Only this plant");
  v->add_option("--endpoint", o->query["endpoint"], "Only this endpoint");
  v->add_option("--direction", o->query["direction"], "Only inbound records, or only deliveries")
      ->check(CLI::IsMember({"in", "out"}));
  v->add_option("--outcome", o->query["outcome"], "Only this outcome, such as dead or rejected");
  v->add_flag("--problems", o->problems, "Only messages that failed or wait");
  v->add_option("--delivery", o->query["delivery"], "Only the attempts of this dead letter's id");
  v->add_option("--from", o->query["from"], "From this time on (RFC 3339)");
  v->add_option("--to", o->query["to"], "Before this time");
  v->add_option("--limit", o->session.limit, "Messages to list; 0 lists all")
      ->capture_default_str();
  verb("show", "Show a message with its requests and responses", show_logged_message)
      ->add_option("ID", o->id, "Id of the message")
      ->required();
}

}  // namespace millrace::cli
