// Onboarding from the command line: data and rejected lines on stdout, progress on stderr; exit
// code 1 when lines were rejected, stock differs or something is missing until the next stage.
#include "nodes/cli/plant_command.hpp"

#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "cluster/base/sha256.hpp"
#include "nodes/cli/conflicts_command.hpp"
#include "nodes/cli/everyday/gaps_command.hpp"
#include "nodes/cli/fallback_command.hpp"
#include "nodes/cli/members_command.hpp"
#include "nodes/cli/plant_parts.hpp"
#include "nodes/common/exit_codes.hpp"
#include "nodes/onboarding/importer.hpp"
#include "nodes/onboarding/lines.hpp"
#include "nodes/onboarding/plan.hpp"
#include "nodes/onboarding/readiness.hpp"
#include "nodes/tables/output.hpp"
#include "schemas/time_zone.hpp"

namespace millrace::cli {
namespace {

namespace in = onboarding_file;

struct options : plant_options {
  std::string file, stage, check, reason;
  std::vector<std::string> orders;
};

/// A plant that an earlier version commissioned with an unknown zone takes the plan's.
result<void> repair_time_zone(in::node_client& node, const in::plan& p) {
  const auto zone = time_zone_of(node, "ops", p.plant);
  if (!zone) return zone.error();
  if (is_time_zone(*zone)) return {};
  const auto set = node.must("ops", "POST", "/v1/plants/" + p.plant + "/describe",
                             json_value::make_object({{"time_zone", p.time_zone}}));
  return set ? result<void>() : result<void>(set.error());
}

/// Founds the plant in shadow and binds its systems; what is done already stays as it is.
result<void> found(in::node_client& node, const in::plan& p) {
  const auto base = "/v1/plants/" + p.plant;
  const auto key = [&](const std::string& what) { return "onboard-" + p.plant + '-' + what; };
  using object = json_value;
  const auto process = node.must("ops", "GET", base + "/onboardings/plant");
  if (!process) {
    auto body = object::make_object(
        {{"region", p.region}, {"time_zone", p.time_zone}, {"activate", json_value(false)}});
    if (!p.name.empty()) body.set("name", p.name);
    if (p.autonomous) body.set("autonomy", "autonomous");
    const auto made = node.must("ops", "POST", base + "/commission", body);
    if (!made && made.error().code != "plant.already_commissioned") return made.error();
    auto begin = object::make_object();
    if (!p.based_on.empty()) begin.set("based_on", p.based_on);
    const auto begun = node.must("ops", "POST", base + "/onboardings/plant/begin", begin);
    if (!begun && begun.error().code != "onboarding.exists") return begun.error();
  }
  if (const auto repaired = repair_time_zone(node, p); !repaired) return repaired;
  const auto activated = node.must("ops", "POST", base + "/activate", object::make_object());
  if (!activated && activated.error().code != "plant.not_commissioned") return activated.error();
  for (const auto& s : p.systems) {
    auto body = object::make_object({{"system", s.system}, {"adapter", s.adapter}});
    if (!s.endpoint.empty()) body.set("endpoint", s.endpoint);
    const auto bound = node.must("ops", "POST", base + "/bind-system", body,
                                 key(sha256_hex(body.dump()).substr(0, 32)));
    if (!bound) return bound.error();
  }
  if (p.rules.empty()) return {};
  auto rules = object::make_object();
  for (const auto& [name, value] : p.rules) rules.set(name, value);
  const auto set = node.must("ops", "PUT", "/v1/rules",
                             object::make_object({{"level", "plant"},
                                                  {"plant", p.plant},
                                                  {"rules", std::move(rules)},
                                                  {"reason", "onboarding"}}));
  return set ? result<void>() : result<void>(set.error());
}

result<void> note_imports(in::node_client& node, const in::plan& p,
                          const std::vector<std::string>& digests, const in::import_outcome& what) {
  for (std::size_t f = 0; f < p.files.size(); ++f) {
    const auto& file = p.files[f];
    const bool is_further = f > 0 && p.files[f - 1].path == file.path;  // another type of stock
    const auto name = file.path + (is_further ? ": " + in::column_of(file, "quantity") : "");
    auto entry = json_value::make_object({{"name", name},
                                          {"content", file.content},
                                          {"lines", what.files[f].lines},
                                          {"accepted", what.files[f].accepted},
                                          {"rejected", what.files[f].rejected},
                                          {"digest", digests[f]}});
    const auto noted =
        node.must("ops", "POST", "/v1/plants/" + p.plant + "/onboardings/plant/note-import",
                  json_value::make_object({{"file", std::move(entry)}}));
    if (!noted) return noted.error();
  }
  return {};
}

/// Reads every file to its end, so that an unusable one is found before anything is sent.
result<in::import_outcome> check_files(const in::plan& p) {
  std::size_t commands = 0;
  const auto read = in::stream_commands(p, in::lines_on_disk(p, print_progress),
                                        [&](const in::line_command&) { ++commands; });
  if (!read) return read.error();
  auto out = in::not_sent(*read);
  out.commands = commands;
  return out;
}

result<in::import_outcome> import_files(in::node_client node, in::plan p, std::size_t commands) {
  std::vector<std::string> digests;
  for (const auto& file : p.files) {
    const auto digest = in::file_digest(file);
    if (!digest) return digest.error();
    digests.push_back(*digest);
  }
  if (const auto made = found(node, p); !made) return made.error();
  if (const auto read = in::read_existing_lots(node, p); !read) return read.error();
  print_progress("plant " + p.plant + ": " + std::to_string(commands) + " commands");
  const auto stream = [&](const in::command_sink& to) {
    return in::stream_commands(p, in::lines_on_disk(p), to);
  };
  auto sent = in::send_stream(node, p, stream, "erp", sending_progress(commands));
  if (!sent) return sent;
  if (const auto noted = note_imports(node, p, digests, *sent); !noted) return noted.error();
  return sent;
}

int onboard(const options& o) {
  const auto plan = in::load_plan(o.file);
  if (!plan) return say(plan.error());
  auto done = check_files(*plan);
  if (done && !o.dry_run) done = import_files(node_of(o), *plan, done->commands);
  if (!done) return say(done.error());
  print(*plan, *done, o.output == "json");
  return done->rejected.empty() ? exit_fine : exit_failed;
}

int compare(const options& o) {
  auto plan = in::load_plan(o.file);
  if (!plan) return say(plan.error());
  auto node = node_of(o);
  if (const auto read = in::read_existing_lots(node, *plan); !read) return say(read.error());
  std::vector<in::rejection> rejected;
  const auto theirs = in::read_stock(*plan, in::lines_on_disk(*plan, print_progress), rejected);
  if (!theirs) return say(theirs.error());
  print_rejections(*plan, rejected);
  const auto differences = in::compare_stock(node, *plan, *theirs, rejected.size());
  if (!differences) return say(differences.error());
  for (const auto& d : *differences)
    std::printf("%s: theirs %s, here %s\n",
                tables::single_line(d.batch + ' ' + d.location + ' ' + d.type).c_str(),
                d.theirs.c_str(), d.ours.c_str());
  if (differences->empty() && rejected.empty()) std::printf("the stock is the same\n");
  return differences->empty() && rejected.empty() ? exit_fine : exit_failed;
}

/// The stage, and what is missing until the next one.
int show(const json_value& process, bool json) {
  const auto* state = process.find("state");
  if (state == nullptr) return say({"request.not_json", "the response has no state"});
  const auto* missing = state->find("waits_for");
  const bool ready = missing == nullptr || missing->items().empty();
  if (json) {
    std::printf("%s\n", state->dump().c_str());
    return ready ? exit_fine : exit_failed;
  }
  std::printf("stage %s since %s\n", state->text("stage").c_str(), state->text("since").c_str());
  if (missing != nullptr)
    for (const auto& one : missing->items()) std::printf("missing: %s\n", one.text().c_str());
  if (ready && state->text("stage") != "live") std::printf("ready for the next stage\n");
  return ready ? exit_fine : exit_failed;
}

int readiness(const options& o) {
  auto node = node_of(o);
  const auto state = in::look(node, o.plant);
  return state ? show(*state, o.output == "json") : say(state.error());
}

int command(const options& o, const char* verb, const json_value& body) {
  auto node = node_of(o);
  const auto path = "/v1/plants/" + percent_encode(o.plant) + "/onboardings/plant";
  const auto done = node.must("ops", "POST", path + '/' + verb, body);
  if (!done) return say(done.error());
  const auto now = node.must("ops", "GET", path);
  if (!now) return say(now.error());
  show(*now, o.output == "json");
  return exit_fine;
}

CLI::App* add(CLI::App& to, const char* name, const char* text, const std::shared_ptr<options>& o) {
  return add_plant_verb(to, name, text, *o, {"table", "json"});
}

}  // namespace

void add_plant_command(CLI::App& app, int& exit_code) {
  auto* plant =
      app.add_subcommand("plant", "Onboard or move a plant, or bridge an outage on paper");
  plant->require_subcommand(1);
  add_fallback_commands(*plant, exit_code);
  add_plant_move(*plant, exit_code);
  add_conflicts_command(*plant, exit_code);
  add_gaps_command(*plant, exit_code);
  auto o = std::make_shared<options>();
  auto* bring = add(*plant, "onboard",
                    "Create a plant in shadow mode and import its data; safe to repeat", o);
  bring->add_option("file", o->file, "TOML file (config/onboarding)")->required();
  bring->add_flag("--dry-run", o->dry_run, "only report the lines that would be rejected");
  bring->callback([o, &exit_code] { exit_code = within_memory([&] { return onboard(*o); }); });
  auto* same = add(*plant, "compare", "Compare a newer export of the stock with the plant's", o);
  same->add_option("file", o->file, "TOML file of the onboarding")->required();
  same->callback([o, &exit_code] { exit_code = within_memory([&] { return compare(*o); }); });
  auto* ready = add(*plant, "readiness", "List the open checks before the next stage", o);
  add_plant_argument(*ready, o->plant);
  ready->callback([o, &exit_code] { exit_code = readiness(*o); });
  auto* orders = add(*plant, "orders", "Set the complete list of pilot orders", o);
  add_plant_argument(*orders, o->plant);
  orders->add_option("orders", o->orders, "ids of all pilot orders")->required();
  orders->callback([o, &exit_code] {
    auto all = json_value::make_array();
    for (const auto& one : o->orders) all.push(one);
    exit_code = command(*o, "choose-orders", json_value::make_object({{"orders", std::move(all)}}));
  });
  auto* waive = add(*plant, "waive", "Waive a failed check for this stage", o);
  add_plant_argument(*waive, o->plant);
  waive->add_option("check", o->check, "name of the check, as `plant readiness` lists it")
      ->required();
  add_reason_option(*waive, o->reason)->required();
  waive->callback([o, &exit_code] {
    exit_code = command(*o, "waive-check",
                        json_value::make_object({{"check", o->check}, {"reason", o->reason}}));
  });
  auto* stage = add(*plant, "stage", "Move to the next stage once its checks pass, or go back", o);
  add_plant_argument(*stage, o->plant);
  stage->add_option("stage", o->stage, "shadow, pilot or live")
      ->required()
      ->check(CLI::IsMember({"shadow", "pilot", "live"}));
  add_reason_option(*stage, o->reason)->required();
  stage->callback([o, &exit_code] {
    exit_code = command(*o, "enter-stage",
                        json_value::make_object({{"stage", o->stage}, {"reason", o->reason}}));
  });
}

}  // namespace millrace::cli
