// Options of the everyday commands.
// Verbs are arguments, not subcommands, which keeps the help and the reference short.
#include "nodes/cli/everyday/everyday_commands.hpp"

#include <CLI/CLI.hpp>

#include "nodes/cli/everyday/actions.hpp"
#include "nodes/cli/everyday/quality_verbs.hpp"
#include "nodes/cli/everyday/recall_hold.hpp"
#include "nodes/cli/everyday/recall_query.hpp"
#include "nodes/cli/everyday/terminal.hpp"
#include "nodes/cli/plant_parts.hpp"
#include "nodes/client/environment.hpp"
#include "nodes/common/near_miss.hpp"
#include "schemas/model.hpp"

namespace millrace::cli {
namespace {

struct drill_options {
  bool run = false;
  unsigned wait_s = 20;
  std::vector<std::string> systems, counts;
  std::string report, verify, key;
};

/// One command runs per process, so all of them can parse into the same object.
struct everyday_options {
  session_options session;
  std::vector<std::string> words;
  std::map<std::string, std::string> query;
  std::string subject, data, serial, after;
  bool help = false, all = false, follow = false;
  drill_options drill;
  recall_hold hold;
  std::string xlsx;
  bool backward = false;
  std::vector<std::string> lots;
  std::map<std::string, std::vector<std::string>> scope;

  [[nodiscard]] query_parameters parameters() const {
    query_parameters out(query.begin(), query.end());
    out.emplace_back("plant", session.plant);
    return out;
  }
  [[nodiscard]] std::vector<std::string> subject_and_words() const {
    auto out = words;
    out.insert(out.begin(), subject);
    return out;
  }
};

/// An unset shell variable must not switch a safeguard off.
std::string check_not_empty(const std::string& value) {
  return value.empty() ? "must not be empty" : "";
}

struct everyday_builder {
  CLI::App& app;
  int& exit_code;
  std::shared_ptr<everyday_options> given = std::make_shared<everyday_options>();

  CLI::App& add(const char* name, const char* description,
                const std::function<result<int>(api_session&)>& run) const {
    auto& command = *app.add_subcommand(name, description);
    auto& s = given->session;
    add_connection_options(command, s);
    command.add_option("-p,--plant", s.plant, "only this plant; ids then have no PLANT/")
        ->check(check_not_empty);
    command.add_option("-o,--output", s.output, "output format")
        ->check(CLI::IsMember({"table", "json"}));
    command.callback([options = given, run, &code = exit_code] {
      api_session api(options->session);
      const auto outcome = run(api);
      code = outcome ? *outcome : terminal::report_error(outcome.error(), api.wants_json());
    });
    return command;
  }

  void add_verb_options(CLI::App& command) const {
    auto& s = given->session;
    command.add_option("--limit", s.limit, "items to list; 0 lists all")->capture_default_str();
    command.add_option("-d,--data", given->data, "the body as JSON, @FILE or - for standard input");
    command.add_option("--key", s.key, "idempotency key; else a new one")->check(check_not_empty);
    command.add_option("--on-behalf-of", s.person, "the person who acts");
  }
};

void add_kind_command(const everyday_builder& builder) {
  auto& o = *builder.given;
  auto& command = builder.add(
      "kind",
      "List, show or command orders, batches, holds or any other kind; the word `kind` is optional",
      [&o, &app = builder.app](api_session& api) -> result<int> {
        if (!o.help || !o.words.empty())
          return run_kind_verb(api, o.words, o.data, o.help,
                               o.words.empty() ? "" : command_hint(app, o.words[0]));
        std::fputs(app.help().c_str(), stdout);
        return 0;
      });
  command.set_help_flag();
  command.add_flag("-h,--help", o.help, "show this help, a kind's verbs or a command's fields");
  command.add_option("words", o.words,
                     "KIND VERB [PLANT/ID] [NAME=VALUE...]; none lists the kinds");
  builder.add_verb_options(command);
  command.add_option("--correlation", o.session.correlation, "name of the transaction");
  command.add_option("--if-match", o.session.if_match, "run only at this GENERATION.SEQUENCE")
      ->check(check_not_empty);
}

void add_problem_commands(const everyday_builder& builder) {
  auto& o = *builder.given;
  auto& parked = builder.add(
      "exception", "List and resolve parked facts and approvals",
      [&o](api_session& api) { return run_exception_verb(api, o.subject_and_words(), o.data); });
  parked.add_option("verb", o.subject, "list, get, retry, correct, discard, approve or reject")
      ->required()
      ->check(CLI::IsMember({"list", "get", "retry", "correct", "discard", "approve", "reject"}));
  parked.add_option("words", o.words,
                    "ID... and NAME=VALUE fields; filters are code, domain and steward");
  builder.add_verb_options(parked);

  auto& dead = builder.add("dlq", "List, retry or discard dead letters", [&o](api_session& api) {
    return run_dlq_verb(api, o.subject_and_words(), o.data, o.all);
  });
  dead.add_option("verb", o.subject, "list, get, retry or discard")
      ->required()
      ->check(CLI::IsMember({"list", "get", "retry", "discard"}));
  dead.add_option(
      "words", o.words,
      "ID... and NAME=VALUE edits; filters are system, type, key, error and state=accepted");
  dead.add_flag("--all", o.all, "act on every dead letter that passes the filters");
  builder.add_verb_options(dead);
}

result<int> run_trace(api_session& api, const everyday_options& o) {
  if (!o.session.correlation.empty()) return show_transaction(api, o.session.correlation);
  const auto origin = parse_actor_name(o.subject, o.session.plant);
  if (!origin) return origin.error();
  auto query = o.query;
  if (query["direction"].empty()) query["direction"] = "both";
  const auto unit = o.serial.empty() ? std::string() : "/serials/" + percent_encode(o.serial);
  return show_genealogy(api, origin->path("batches") + unit, {query.begin(), query.end()});
}

result<int> run_drill(const everyday_options& o, const query_parameters& query) {
  auto request = scope_body(query);
  const auto lists = request;
  for (const auto& [name, values] : lists.members())
    if (values.items().size() == 1) request.set(name, values.items().front());  // for older nodes
  request.set("wait_s", o.drill.wait_s);
  if (!o.session.plant.empty()) request.set("plant", o.session.plant);
  request.set("systems", json_value::array(o.drill.systems.begin(), o.drill.systems.end()));
  json_value::array counts;
  for (const auto& one : o.drill.counts) {
    const auto equals = one.rfind('=');
    const auto counted = parse_actor_name(one.substr(0, equals), {});
    if (!counted || equals == std::string::npos)
      return wrong_usage("--count takes PLANT/LOT=QUANTITY.");
    counts.push_back(json_value::make_object(
        {{"plant", counted->plant}, {"batch", counted->id}, {"quantity", one.substr(equals + 1)}}));
  }
  if (!counts.empty()) request.set("counts", std::move(counts));
  auto patient = o.session;
  patient.timeout_s += o.drill.wait_s;
  patient.starts_at_ready_node = true;
  api_session api(patient);
  return run_recall_drill(api, request, o.drill.report);
}

void add_drill_options(CLI::App& recall, everyday_options& o) {
  auto* drill = recall.add_flag("--drill", o.drill.run,
                                "also compare each system's stock, and write a signed report");
  recall
      .add_option("--report", o.drill.report, "the drill's file; default recall-drill-TIME.ndjson")
      ->needs(drill);
  recall.add_option("--systems", o.drill.systems, "ask only these, comma-separated")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->check(CLI::IsMember({"erp", "wms", "mes"}))
      ->needs(drill);
  recall.add_option("--count", o.drill.counts, "counted stock as PLANT/LOT=QUANTITY; repeatable")
      ->allow_extra_args(false)
      ->needs(drill);
  recall.add_option("--wait", o.drill.wait_s, "seconds to wait for the systems")
      ->check(CLI::Range(1, 45))
      ->capture_default_str()
      ->needs(drill);
  auto* verify = recall.add_option("--verify", o.drill.verify, "check a drill's report offline")
                     ->check(check_not_empty)
                     ->excludes(drill);
  verify->needs(recall.add_option("--key", o.drill.key, "public Ed25519 key (PEM)")->needs(verify));
}

/// One lot names the plant. Several are sent as PLANT/LOT.
result<query_parameters> recall_scope_of(everyday_options& o) {
  auto query = scope_in_words(o.words);
  if (!query) return query;
  for (const auto& [field, values] : o.scope)
    for (const auto& value : values)
      if (auto ok = add_scope_value(*query, field, value); !ok) return ok.error();
  for (const auto& word : o.lots) {
    const auto origin = parse_actor_name(word, o.session.plant);
    if (!origin) return origin.error();
    if (o.lots.size() == 1) o.session.plant = origin->plant;
    query->emplace_back("batch", (o.lots.size() == 1 ? "" : origin->plant + '/') + origin->id);
  }
  if (query->empty())
    return wrong_usage("Give a supplier lot, a lot with --lot PLANT/LOT, or fields of a scope.");
  query->emplace_back("plant", o.session.plant);
  return query;
}

result<int> run_recall(api_session& api, everyday_options o) {
  if (!o.drill.verify.empty()) return verify_recall_drill(api, o.drill.verify, o.drill.key);
  auto query = recall_scope_of(o);
  if (!query) return query.error();
  if (o.backward || !o.xlsx.empty()) {
    query->emplace_back("direction", o.backward ? "up" : "down");
    return show_trace_records(api, *query, o.xlsx);
  }
  o.hold.is_standing = o.lots.empty();
  if (!o.hold.id.empty()) return hold_recalled_lots(api, *query, o.hold);
  return o.drill.run ? run_drill(o, *query) : show_recall(api, "recall", *query);
}

void add_scope_options(CLI::App& recall, everyday_options& o) {
  recall.add_option("scope", o.words,
                    "supplier lots, or FIELD=VALUE for the fields below; @FILE reads a list");
  recall.add_option("--lot", o.lots, "PLANT/LOT")->allow_extra_args(false);
  for (const auto& [field, meaning] :
       {std::pair<std::string, const char*>{"batch", "a lot, in any plant"},
        {"serial", "only this unit"},
        {"supplier_lot", "the supplier's lot number"},
        {"supplier", "only receipts from this supplier"},
        {"material", "all lots of this material"},
        {"contains", "lots into which this material went"},
        {"equipment", "the outputs of work on this line"},
        {"made", "a period, such as 2026-12-23..2026-12-25"},
        {"received", "a period"},
        {"expires", "a period"}})
    recall.add_option("--" + field, o.scope[field], meaning)->allow_extra_args(false);
}

void add_view_commands(const everyday_builder& builder) {
  auto& o = *builder.given;
  auto& search =
      builder.add("search", "Find an order, lot, serial number, supplier lot or external id",
                  [&o](api_session& api) { return show_search(api, o.subject); });
  search.add_option("number", o.subject, "the number, or the start of an id")->required();
  search.add_option("--limit", o.session.limit, "results to show, at most 1000")
      ->capture_default_str();

  auto& trace = builder.add("trace", "Show a lot's genealogy, or the steps of a transaction",
                            [&o](api_session& api) { return run_trace(api, o); });
  auto* origin = trace.add_option("lot", o.subject, "PLANT/LOT");
  trace.add_option("--serial", o.serial, "one unit of the lot");
  trace.add_option("--direction", o.query["direction"], "up (inputs), down or both (default)");
  trace.add_option("--depth", o.query["depth"], "levels to follow; default all");
  trace.add_option("--correlation", o.session.correlation, "a transaction instead of a lot")
      ->excludes(origin);

  auto& recall = builder.add(
      "recall", "List the lots and customers that products, dates, lots or a line have reached",
      [&o](api_session& api) { return run_recall(api, o); });
  add_scope_options(recall, o);
  add_drill_options(recall, o);
  auto* hold = recall
                   .add_option("--hold", o.hold.id,
                               "place this hold on all lots that are or may be affected")
                   ->check(check_not_empty)
                   ->excludes("--drill", "--verify");
  hold->needs(recall.add_option("--reason", o.hold.reason, "of the hold")->needs(hold));
  recall.add_option("--type", o.hold.type, "of the hold")->capture_default_str()->needs(hold);
  recall.add_flag("--backward", o.backward, "trace the lot to its suppliers' lots")
      ->needs("--lot")
      ->excludes("--drill", "--hold");
  recall
      .add_option("--xlsx", o.xlsx,
                  "write each receipt, transformation and shipment to this workbook")
      ->excludes("--drill", "--hold");

  auto& events = builder.add("events", "Print events, one a line", [&o](api_session& api) {
    return show_events(api, o.parameters(), o.after.empty() && o.follow ? "now" : o.after,
                       o.follow);
  });
  events.add_flag("-f,--follow", o.follow, "keep printing new events, across node failures");
  events.add_option("--after", o.after, "a cursor; default 0, or now with --follow");
  events.add_option("--type", o.query["type"], "start of the type, such as quality.hold");
  events.add_option("--actor", o.query["actor"], "KIND/ID");
  events.add_option("--correlation", o.query["correlation"], "one transaction");
}

bool has_option_word(const std::vector<std::string>& words, const std::string& name) {
  return std::ranges::any_of(
      words, [&](const auto& one) { return one == name || one.starts_with(name + '='); });
}

/// Where a kind has the name of a command, such as `plant`, the command's own verbs come first.
bool starts_with_kind(const CLI::App& app, const std::vector<std::string>& words) {
  if (words.empty() || words[0].starts_with('-')) return false;
  const auto* command = find_subcommand(app, words[0]);
  if (command == nullptr)
    return built_in_kind(words[0]) || has_option_word(words, "--url") ||
           !urls_from_environment().empty();
  if (words.size() < 2 || words[1].starts_with('-') ||
      find_subcommand(*command, words[1]) != nullptr)
    return false;
  const auto described = built_in_kind(words[0]);
  return described && find_named(verbs_of_kind(*described), words[1]) != nullptr;
}

}  // namespace

void add_everyday_commands(CLI::App& app, int& exit_code) {
  const everyday_builder builder{app, exit_code};
  add_kind_command(builder);
  add_view_commands(builder);
  add_problem_commands(builder);
}

std::string command_hint(const CLI::App& app, const std::string& typed) {
  std::vector<std::string> names{"lot"};
  for (const auto* one : app.get_subcommands({})) names.push_back(one->get_name());
  for (const auto& kind : schema_model::built_in().kinds()) names.push_back(kind.name);
  return near_miss_hint(typed, names);
}

const CLI::App* find_subcommand(const CLI::App& parent, const std::string& name) {
  const auto found =
      parent.get_subcommands([&](const CLI::App* one) { return one->check_name(name); });
  return found.empty() ? nullptr : found.front();
}

std::vector<std::string> expand_arguments(const CLI::App& app, std::vector<std::string> words) {
  if (starts_with_kind(app, words)) words.insert(words.begin(), "kind");
  return words;
}

}  // namespace millrace::cli
