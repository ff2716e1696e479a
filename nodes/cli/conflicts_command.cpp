// The list on stdout, one conflict a line; --resend and --discard each resolve one by its id.
#include "nodes/cli/conflicts_command.hpp"

#include <cstdio>
#include <memory>
#include <string>

#include "nodes/cli/plant_parts.hpp"
#include "nodes/common/exit_codes.hpp"

namespace millrace::cli {
namespace {

struct options : plant_options {
  std::string resend, discard, reason;
  bool all = false, force = false;
};

int list(const options& o) {
  auto node = node_of(o);
  json_value::array items;
  const auto read = node.each_item(
      "/v1/plants/" + o.plant + "/conflicts?limit=1000&" + (o.all ? "all=true&" : ""),
      [&](const json_value& one) { items.push_back(one); });
  if (!read) return say(read.error());
  if (o.output == "json") {
    std::printf("%s\n",
                json_value::make_object({{"items", items}, {"more", false}}).dump().c_str());
    return exit_fine;
  }
  for (const auto& one : items) {
    const auto who = one.text("on_behalf_of");
    auto actor = one.text("actor");
    if (const auto* name = one.at("/body/name"); name != nullptr && actor.ends_with("_set/all"))
      actor = actor.substr(0, actor.find('_')) + ' ' + name->text();  // a client or a secret
    std::printf("%s  %-9s  %s  %s %s  by %s%s%s\n", one.text("id").c_str(),
                one.text(o.all && one.text("resolution") != "open" ? "resolution" : "type").c_str(),
                one.text("at").c_str(), one.text("command").c_str(), actor.c_str(),
                one.text("principal").c_str(), who.empty() ? "" : " for ", who.c_str());
  }
  if (items.empty()) std::printf("the plant knows all that it had acknowledged\n");
  return exit_fine;
}

int resolve(const options& o, const std::string& id, const char* how) {
  auto node = node_of(o);
  auto body = json_value::make_object({{"reason", o.reason}});
  if (o.force) body.set("force", true);
  const auto done =
      node.must("ops", "POST", "/v1/plants/" + o.plant + "/conflicts/" + id + how, body);
  return done ? exit_fine : say(done.error());
}

int run(const options& o) {
  if (!o.resend.empty()) return resolve(o, o.resend, "/resend");
  if (!o.discard.empty()) return resolve(o, o.discard, "/discard");
  return list(o);
}

}  // namespace

void add_conflicts_command(CLI::App& plant, int& exit_code) {
  auto o = std::make_shared<options>();
  auto* command = add_plant_verb(
      plant, "conflicts",
      "List commands that a lost site had acknowledged and the plant does not know, or resolve one",
      *o, {"table", "json"});
  add_plant_argument(*command, o->plant);
  command->add_flag("--all", o->all, "also those that are resolved");
  auto* reason = command->add_option("--reason", o->reason, "why it is sent again or given up");
  auto* again = command->add_option("--resend", o->resend, "id of the command to send again");
  auto* gone = command->add_option("--discard", o->discard, "id of the command to discard");
  command->add_flag("--force", o->force, "Resend even if the idempotency key has expired")
      ->needs(again);
  again->needs(reason)->excludes(gone);
  gone->needs(reason);
  command->callback([o, &exit_code] { exit_code = run(*o); });
}

}  // namespace millrace::cli
