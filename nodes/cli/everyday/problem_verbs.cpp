// millrace exception and millrace dlq: list what did not post, and act on one item or many.
// A failure with one item does not stop the others.
#include <algorithm>

#include "cluster/api/unknown_outcome.hpp"
#include "cluster/base/sha256.hpp"
#include "nodes/cli/everyday/actions.hpp"
#include "nodes/cli/everyday/everyday_errors.hpp"
#include "nodes/cli/everyday/listing.hpp"

namespace millrace::cli {
namespace {

/// An id has a '~' before any '='.
std::pair<word_span, word_span> split_ids(word_span words) {
  std::size_t count = 0;
  while (count < words.size() && words[count].find('~') <= words[count].find('=')) ++count;
  return {words.first(count), words.subspan(count)};
}

std::string key_part_of(const std::string& id) { return '-' + sha256_hex(id).substr(0, 16); }

int for_each_id(const api_session& api, word_span ids,
                const std::function<result<int>(const std::string&)>& act) {
  int worst = exit_fine;
  for (const auto& id : ids) {
    const auto outcome = act(id);
    worst = std::max(worst, outcome ? *outcome
                                    : terminal::report_error(
                                          {outcome.error().code, id + ": " + outcome.error().detail,
                                           outcome.error().findings},
                                          api.wants_json()));
  }
  return worst;
}

/// An unknown filter is an error: ignoring it would widen `--all`.
result<query_parameters> known_filters(word_span words, const json_value::array& names) {
  auto filters = parse_filters(words);
  if (!filters) return filters;
  for (const auto& one : *filters)
    if (std::ranges::count(names, json_value(one.first)) == 0)
      return wrong_usage("There is no filter " + one.first + ". Use " + terminal::summary(names) +
                         '.');
  return filters;
}

/// The systems that may approve the exception's command.
std::string approvers_of(const json_value& parked) {
  const auto actor = parked.text("actor");
  const auto described = built_in_kind(actor.substr(0, actor.find('/')));
  const auto* command =
      described ? find_named(value_at(*described, "/commands"), parked.text("command")) : nullptr;
  return command == nullptr ? "ops" : command->text("owners");
}

result<int> act_on_exception(api_session& api, const std::string& verb, const std::string& id,
                             const json_value& data, word_span fields) {
  const auto path = "/v1/exceptions/" + percent_encode(id);
  const auto parked = api.get(path);
  if (!parked) return parked.error();
  if (verb == "get") {
    api.wants_json() ? terminal::json(*parked) : terminal::record(*parked);
    return exit_fine;
  }
  const auto body = assign_fields(data, fields, {},
                                  verb == "correct" ? value_at(*parked, "/body") : json_value());
  if (!body) return body.error();
  if (verb == "retry" && !body->members().empty())
    return wrong_usage("retry takes no fields. Use correct to change the fact.");
  const auto outcome = api.post(path + '/' + verb, *body,
                                verb == "approve" ? approvers_of(*parked) : "ops", key_part_of(id));
  if (!outcome) return outcome.error();
  if (api.wants_json() || api.last_status() != 200 || (verb != "reject" && verb != "discard"))
    return print_command_outcome(api, *outcome);
  terminal::line(id + " is " + verb + "ed");
  return exit_fine;
}

bool selects_accepted(word_span words) { return std::ranges::count(words, "state=accepted") > 0; }

std::string list_target(const std::string& site, bool accepted) {
  return accepted ? with_query("/v1/deliveries", {{"plant", site}, {"state", "accepted"}})
                  : with_query("/v1/deadletters", {{"plant", site}});
}

result<listed_items> read_dead_letters(api_session& api, word_span words, std::size_t limit) {
  const auto filters = known_filters(words, {"system", "type", "key", "error", "state"});
  if (!filters) return filters.error();
  auto list = read_plant_lists(api, filters->empty() ? limit : 0, [&](const std::string& site) {
    return list_target(site, selects_accepted(words));
  });
  if (!list) return list;
  for (const auto& filter : *filters)
    std::erase_if(list->items, [&](const json_value& one) {
      return filter.first == "error"
                 ? one.text("last_error").find(filter.second) == std::string::npos
                 : one.text(filter.first) != filter.second;
    });
  if (limit != 0 && list->items.size() > limit) {
    list->items.resize(limit);
    list->more = true;
  }
  return list;
}

/// The list's cursor is an id, so the page after the previous number starts with this one.
result<json_value> read_dead_letter(api_session& api, const std::string& id) {
  const auto site = id.substr(0, id.rfind('~'));
  const auto number = json_value(id.substr(id.rfind('~') + 1)).integer();
  if (site == id || number < 1) return wrong_usage("A dead letter's id is PLANT~NUMBER.");
  const auto cursor = number == 1 ? std::string() : site + '~' + std::to_string(number - 1);
  for (const bool accepted : {false, true}) {
    auto page =
        api.get(with_query(list_target(site, accepted), {{"cursor", cursor}, {"limit", "1"}}));
    if (!page && !accepted) return page;  // an older node has no list of accepted messages
    if (page && value_at(*page, "/items/0/id").text() == id) return value_at(*page, "/items/0");
  }
  return error{"deadletter.unknown", "There is no such dead letter."};
}

result<int> act_on_dead_letter(api_session& api, const std::string& verb, const std::string& id,
                               const json_value& data, word_span fields) {
  const bool edits = !fields.empty() || !data.members().empty();
  if (edits && verb != "retry") return wrong_usage(verb + " takes no fields.");
  auto shown = read_dead_letter(api, id);  // also finds a node that responds
  if (!shown) return shown.error();
  auto body = json_value::make_object();
  if (edits) {
    const auto base = data.members().empty() ? value_at(*shown, "/body") : data;
    const auto edited = assign_fields(base, fields, {}, base);
    if (!edited) return edited.error();
    body.set("body", *edited);
  }
  if (verb != "get")
    shown = api.post_once("/v1/deadletters/" + percent_encode(id) + '/' + verb, body);
  if (!shown) return shown.error();
  if (api.wants_json())
    terminal::json(*shown);
  else if (verb == "get")
    terminal::record(*shown);
  else
    terminal::line(id + (verb == "retry" ? " is queued again" : " is discarded"));
  return exit_fine;
}

}  // namespace

result<int> run_exception_verb(api_session& api, word_span words, const std::string& data) {
  if (words[0] == "list") {
    const auto filters = known_filters(words.subspan(1), {"code", "domain", "steward"});
    if (!filters) return filters.error();
    const auto list = read_plant_lists(api, api.options().limit, [&](const std::string& site) {
      return with_query("/v1/exceptions?plant=" + percent_encode(site), *filters);
    });
    if (!list) return list.error();
    return print_list(api, *list, {"id", "raised_at", "code", "command", "reason"});
  }
  const auto parts = split_ids(words.subspan(1));
  if (parts.first.empty())
    return wrong_usage(words[0] + " needs an id from `millrace exception list`.");
  const auto body = read_data_option(data);
  if (!body) return body.error();
  return for_each_id(api, parts.first, [&](const auto& id) {
    return act_on_exception(api, words[0], id, *body, parts.second);
  });
}

result<int> run_dlq_verb(api_session& api, word_span words, const std::string& data, bool all) {
  if (words[0] == "list" || all) {
    if (!data.empty()) return wrong_usage("--data needs the id of one dead letter.");
    auto list = read_dead_letters(api, words.subspan(1), all ? 0 : api.options().limit);
    if (!list) return list.error();
    if (words[0] == "list" && selects_accepted(words))
      return print_list(
          api, *list,
          {"id", "system", "type", "reference", "document", "result_due", "last_error"});
    if (words[0] == "list")
      return print_list(api, *list, {"id", "system", "type", "key", "filed_at", "last_error"});
    std::vector<std::string> ids;
    for (const auto& one : list->items) {
      if (words[0] == "retry" &&
          (one.text("state") == "accepted" || has_unknown_outcome(one.text("last_error"))))
        list->incomplete.emplace_back(one.text("id") +
                                      " was skipped because it may have been booked. Check the "
                                      "external system, then retry it by its id.");
      else
        ids.push_back(one.text("id"));
    }
    if (list->items.empty()) terminal::note("Nothing found.");
    const int acted = for_each_id(
        api, ids, [&](const auto& id) { return act_on_dead_letter(api, words[0], id, {}, {}); });
    return std::max(
        acted, terminal::report_gaps(json_value::make_object({{"incomplete", list->incomplete}})));
  }
  const auto parts = split_ids(words.subspan(1));
  if (parts.first.empty())
    return wrong_usage(words[0] + " needs an id from `millrace dlq list`, or --all.");
  if (!data.empty() && parts.first.size() > 1)
    return wrong_usage("--data needs the id of one dead letter.");
  const auto body = read_data_option(data);
  if (!body) return body.error();
  return for_each_id(api, parts.first, [&](const auto& id) {
    return act_on_dead_letter(api, words[0], id, *body, parts.second);
  });
}

}  // namespace millrace::cli
