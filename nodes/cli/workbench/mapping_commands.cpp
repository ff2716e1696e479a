// `mapping new`, `templates` and `check` work offline. `mapping replay` asks a cluster.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "nodes/adapters/authoring/mapping_review.hpp"
#include "nodes/adapters/authoring/mapping_starter.hpp"
#include "nodes/adapters/authoring/mapping_templates.hpp"
#include "nodes/cli/everyday/listing.hpp"
#include "nodes/cli/plant_parts.hpp"
#include "nodes/cli/workbench/workbench_commands.hpp"
#include "nodes/common/exit_codes.hpp"
#include "schemas/model.hpp"

namespace millrace::cli {
namespace {

struct authoring_options {
  session_options session;
  std::string system, direction = "both", path, samples, endpoint, template_name;
  std::size_t messages_max = 1'000;
};

result<void> write_new_file(const std::string& path, const std::string& content) {
  if (std::ofstream out(path, std::ios::binary); out << content && out.flush()) return {};
  return wrong_usage("Cannot write " + path + '.');
}

/// A template replaces the generated rules. The samples remain those of the system.
result<authoring::mapping_starter> chosen_starter(const authoring_options& o) {
  if (o.system.empty() && o.template_name.empty())
    return wrong_usage("Give --system, or --template with a name from `mapping templates`.");
  if (o.system.empty() && !o.samples.empty()) return wrong_usage("--samples needs --system.");
  auto starter = o.system.empty() ? result<authoring::mapping_starter>(authoring::mapping_starter())
                                  : authoring::start_mapping(o.system, o.direction);
  if (!starter || o.template_name.empty()) return starter;
  const auto text = authoring::mapping_template_text(o.template_name);
  if (!text) return text.error();
  starter->text = *text;
  return starter;
}

result<int> write_starter(const authoring_options& o) {
  const auto starter = chosen_starter(o);
  if (!starter) return wrong_usage(starter.error().detail);
  if (!o.samples.empty() && starter->envelopes.empty())
    return wrong_usage("This mapping has no deliveries, so there are no samples for --samples.");
  for (const auto& path : {o.path, o.samples})
    if (std::error_code ignored; !path.empty() && std::filesystem::exists(path, ignored))
      return wrong_usage(path + " exists. Delete it, or choose another name.");
  if (!o.samples.empty())
    if (const auto written =
            write_new_file(o.samples, authoring::indented_json(starter->envelopes));
        !written)
      return written.error();
  if (o.path.empty()) {
    std::fputs(starter->text.c_str(), stdout);
  } else if (const auto written = write_new_file(o.path, starter->text); !written) {
    return written.error();
  } else if (const auto file = json_value::parse(starter->text); file && !o.template_name.empty()) {
    std::istringstream description(file->text("description"));
    for (std::string line; std::getline(description, line);) terminal::note(line);
  }
  return exit_fine;
}

result<int> list_templates(const authoring_options& o) {
  const auto all = authoring::list_mapping_templates();
  if (o.session.output == "json")
    terminal::json(json_value::make_object({{"items", all}}));
  else
    terminal::table(all);
  return exit_fine;
}

result<int> check_mapping_file(const authoring_options& o) {
  const auto receiver = static_cast<System>(system_number(o.system).value_or(0));
  if (receiver == System::none) return wrong_usage("Name a system such as erp, mes, qms or wms.");
  const auto map = mapping::load_file(o.path);
  if (!map) return map.error();
  const auto warnings = authoring::review_mapping(**map, receiver);
  for (const auto& one : warnings) terminal::line(one.pointer + ": " + one.detail);
  if (warnings.empty()) terminal::line("No faults found.");
  return warnings.empty() ? exit_fine : exit_failed;
}

void print_replay_difference(const json_value& item) {
  const auto& message = value_at(item, "/message");
  terminal::line(message.text("at") + "  " + message.text("direction") + "  " +
                 message.text(message.text("direction") == "in" ? "key" : "summary") + "  " +
                 message.text("id"));
  for (const auto& change : value_at(item, "/changes").items()) {
    const auto shown = [&](const char* side) {
      return change.has(side) ? change.find(side)->dump() : "(absent)";
    };
    terminal::line("  " + change.text("pointer") + ": " + shown("before") + " -> " +
                   shown("after"));
  }
}

result<int> replay_mapping_file(const authoring_options& o) {
  const auto map = mapping::load_file(o.path);
  if (!map) return map.error();
  // A replay may take longer than one node's share of the timeout.
  auto session = o.session;
  session.starts_at_ready_node = true;
  api_session api(std::move(session));
  const auto report = api.post(
      "/v1/plants/" + percent_encode(o.session.plant) + "/endpoints/" + percent_encode(o.endpoint) +
          "/replay",
      json_value::make_object({{"mapping", (*map)->file().dump()}, {"limit", o.messages_max}}),
      "ops");
  if (!report) return report.error();
  const auto& items = value_at(*report, "/items").items();
  const auto changed = value_at(*report, "/changed").integer();
  if (api.wants_json()) {
    terminal::json(*report);
  } else {
    for (const auto& item : items) print_replay_difference(item);
    if (changed > std::ssize(items))
      terminal::line("Only the newest " + std::to_string(items.size()) + " are shown.");
    terminal::line(std::to_string(changed) + " of " + report->text("replayed") +
                   " messages would differ" +
                   (value_at(*report, "/complete").truth() ? "" : " in what could be compared") +
                   ". Nothing was sent.");
    if (value_at(*report, "/more").truth())
      terminal::note("Older messages were not replayed. Raise --limit to include them.");
    for (const auto& one : value_at(*report, "/warnings").items())
      terminal::note("warning: " + one.text("pointer") + ": " + one.text("detail"));
  }
  return terminal::report_gaps(*report) == exit_fine && changed == 0 ? exit_fine : exit_failed;
}

}  // namespace

void add_mapping_authoring_commands(CLI::App& group, int& exit_code) {
  const auto o = std::make_shared<authoring_options>();
  const auto verb = [&](const char* name, const char* help,
                        result<int> (*run)(const authoring_options&)) {
    return group.add_subcommand(name, help)->callback([o, run, &exit_code] {
      const auto outcome = run(*o);
      exit_code =
          outcome ? *outcome : terminal::report_error(outcome.error(), o->session.output == "json");
    });
  };
  auto* v = verb("new", "Write a starting mapping for a system, or from a vendor's template",
                 write_starter);
  v->add_option("FILE", o->path, "The new file; default: standard output");
  v->add_option("--system", o->system, "erp, mes, qms, wms or another system");
  auto* from_template =
      v->add_option("--template", o->template_name, "A name from `millrace mapping templates`");
  v->add_option("--direction", o->direction, "The sides to map")
      ->excludes(from_template)
      ->check(CLI::IsMember({"in", "out", "both"}))
      ->capture_default_str();
  v->add_option("--samples", o->samples,
                "Also write an example of every delivery to this file, for `mapping try`");

  v = verb("templates", "List the templates for vendors' interfaces", list_templates);
  v->add_option("-o,--output", o->session.output, "Output format")
      ->check(CLI::IsMember({"table", "json"}));

  v = verb("check", "Check a mapping's pointers and coverage offline; exit with 1 on a warning",
           check_mapping_file);
  v->add_option("MAPPING", o->path, "Mapping file")->required();
  v->add_option("--system", o->system, "The system that the mapping is for")->required();

  v = verb("replay",
           "Show what a changed mapping would do to recorded messages; exit with 1 if any differ",
           replay_mapping_file);
  v->add_option("MAPPING", o->path, "The changed mapping file")->required();
  v->add_option("--endpoint", o->endpoint, "Name of the endpoint")->required();
  v->add_option("-p,--plant", o->session.plant, "Name of the plant")->required();
  v->add_option("--limit", o->messages_max, "How many of the newest messages to replay")
      ->check(CLI::Range(1, 10'000))
      ->capture_default_str();
  v->add_option("-o,--output", o->session.output, "Output format")
      ->check(CLI::IsMember({"table", "json"}));
  add_connection_options(*v, o->session);
}

}  // namespace millrace::cli
