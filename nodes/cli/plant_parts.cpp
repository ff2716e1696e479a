// Shared by the subcommands that ask a node.
#include "nodes/cli/plant_parts.hpp"

#include <algorithm>
#include <cstdio>
#include <new>
#include <optional>
#include <utility>

#include "nodes/cli/everyday/everyday_errors.hpp"
#include "nodes/client/environment.hpp"
#include "nodes/common/dev_token.hpp"
#include "nodes/common/exit_codes.hpp"
#include "nodes/tables/output.hpp"
#include "schemas/common_generated.h"
#include "schemas/model.hpp"

namespace millrace::cli {

namespace in = onboarding_file;

namespace {

struct system_token {
  std::string system, token;
};

/// Nothing when it is of neither form.
std::optional<system_token> read_token(const std::string& text) {
  const auto sign = text.find('=');
  const auto system = text.substr(0, sign);
  const auto behind = sign == std::string::npos ? std::string() : text.substr(sign + 1);
  const bool names_system = sign != std::string::npos && system_number(system).value_or(0) != 0;
  if (names_system)
    return behind.empty() ? std::nullopt : std::optional(system_token{system, behind});
  // Base64 ends with '='.
  if (text.empty() || behind.find_first_not_of('=') != std::string::npos) return std::nullopt;
  return system_token{"ops", text};
}

std::string url_list(const std::vector<std::string>& lists) {
  std::string out;
  for (const auto& url : resolve_urls(lists)) out += (out.empty() ? "" : ",") + url;
  return out;
}

CLI::Option* add_connection(CLI::App& command,
                            const std::function<void(const std::vector<std::string>&)>& take_urls,
                            std::vector<std::string>& tokens, unsigned& timeout_s) {
  auto* url = command.add_option_function<std::vector<std::string>>(
      "--url", take_urls, "nodes to try in turn, comma-separated; else MILLRACE_URL");
  add_token_option(command, tokens);
  command.add_option("--timeout", timeout_s, "seconds to keep trying a request")
      ->check(CLI::Range(1, 86'400))
      ->capture_default_str();
  return url->allow_extra_args(false);
}

}  // namespace

CLI::Option* add_connection_options(CLI::App& command, session_options& to) {
  return add_connection(
      command, [&to](const auto& lists) { to.urls = lists; }, to.tokens, to.timeout_s);
}

CLI::Option* add_connection_options(CLI::App& command, plant_options& to) {
  if (!urls_from_environment().empty()) to.url = url_list({});
  const auto take = [&to](const auto& lists) { to.url = url_list(lists); };
  return add_connection(command, take, to.tokens, to.timeout_s)->check(check_url_list);
}

std::string check_url_list(const std::string& list) {
  return split_urls(list).empty() ? "must not be empty" : "";
}

session_options session_of(const plant_options& o, retry_policy waits) {
  session_options out;
  out.urls = {o.url};
  for (const auto system : EnumValuesSystem()) {
    const std::string name = EnumNameSystem(system);
    out.tokens.push_back(name + '=' + token_of(o.tokens, name));
  }
  out.output = o.output;
  out.timeout_s = o.timeout_s;
  out.waits = waits;
  out.starts_at_ready_node = true;
  return out;
}

void add_plant_argument(CLI::App& command, std::string& to) {
  command.add_option("plant", to, "name of the plant")->required();
}

CLI::Option* add_reason_option(CLI::App& command, std::string& to) {
  return command.add_option("--reason", to, "recorded in the audit trail");
}

void add_token_option(CLI::App& command, std::vector<std::string>& to) {
  command.add_option("--token", to, "TOKEN or SYSTEM=TOKEN (repeatable); else MILLRACE_TOKEN")
      ->take_all()
      ->allow_extra_args(false)  // what follows it is the command's
      ->check([](const std::string& text) -> std::string {
        if (read_token(text)) return {};  // it is secret: never shown
        return "takes an ops TOKEN, or SYSTEM=TOKEN with one of " + system_names(0xffff);
      });
}

std::string token_of(const std::vector<std::string>& given, std::string_view system) {
  auto out = token_from_environment();
  if (out.empty()) out = dev_token(system);
  for (const auto& text : given)
    if (auto one = read_token(text); one && one->system == system) out = std::move(one->token);
  return out;
}

int say(const error& e) {
  std::fprintf(stderr, "millrace: %s: %s\n", e.code.c_str(), tables::single_line(e.detail).c_str());
  for (const auto& x : e.findings)
    std::fprintf(stderr, "  %s\n", tables::single_line(x.pointer + ": " + x.detail).c_str());
  if (e.code == "request.not_json" || e.code == unavailable_error.code) return exit_unavailable;
  return e.code == usage_error.code ? exit_usage : exit_code_of(e.code);
}

in::node_client node_of(const plant_options& o) { return in::node_client(session_of(o)); }

void print(const in::plan& p, const in::import_outcome& what, bool json) {
  if (json) {
    auto files = json_value::make_array(), rejected = json_value::make_array();
    for (std::size_t f = 0; f < p.files.size(); ++f)
      files.push(json_value::make_object({{"file", p.files[f].path},
                                          {"content", p.files[f].content},
                                          {"lines", what.files[f].lines},
                                          {"accepted", what.files[f].accepted},
                                          {"rejected", what.files[f].rejected}}));
    for (const auto& r : what.rejected)
      rejected.push(json_value::make_object({{"file", p.files[r.at.file].path},
                                             {"line", r.at.line},
                                             {"column", r.column},
                                             {"reason", r.reason}}));
    auto exceptions = json_value::make_array();
    for (const auto& e : what.exceptions) exceptions.push(e);
    const auto all = json_value::make_object({{"files", std::move(files)},
                                              {"rejected", std::move(rejected)},
                                              {"exceptions", std::move(exceptions)},
                                              {"commands", what.commands},
                                              {"replayed", what.replayed}});
    std::printf("%s\n", tables::printable_json(all.dump()).c_str());
    return;
  }
  std::printf("%-24s %-11s %8s %9s %9s\n", "file", "content", "lines", "accepted", "rejected");
  for (std::size_t f = 0; f < p.files.size(); ++f)
    std::printf(
        "%-24s %-11s %8zu %9zu %9zu%s\n", p.files[f].path.c_str(), p.files[f].content.c_str(),
        what.files[f].lines, what.files[f].accepted, what.files[f].rejected,
        p.files[f].quantities.empty() ? ""
                                      : ("  " + in::column_of(p.files[f], "quantity")).c_str());
  print_rejections(p, what.rejected);
  for (const auto& e : what.exceptions) std::printf("taken, not posted yet: %s\n", e.c_str());
}

void print_rejections(const in::plan& p, const std::vector<in::rejection>& rejected) {
  for (const auto& r : rejected)
    std::printf(
        "%s:%zu: %s\n", p.files[r.at.file].path.c_str(), r.at.line,
        tables::single_line(r.column.empty() ? r.reason : r.column + ": " + r.reason).c_str());
}

void print_progress(const std::string& text) {
  std::fprintf(stderr, "%s\n", tables::single_line(text).c_str());
}

std::function<void(std::size_t)> sending_progress(std::size_t total) {
  const auto step = std::max<std::size_t>(500, total / 100 + 1);
  return [total, step, shown = std::size_t{0}](std::size_t sent) mutable {
    if (sent < shown + step) return;
    shown = sent;
    print_progress(std::to_string(sent) + " of " + std::to_string(total) + " commands sent");
  };
}

int within_memory(const std::function<int()>& run) {
  try {
    return run();
  } catch (const std::bad_alloc&) {
    return say({"file.too_large",
                "The files need more memory than this process may use. Raise its memory limit or "
                "import the data in parts."});
  }
}

result<std::string> time_zone_of(in::node_client& node, const std::string& system,
                                 const std::string& plant) {
  const auto site = node.must(system, "GET", "/v1/plants/" + percent_encode(plant));
  if (!site) return site.error();
  const auto* zone = site->at("/state/time_zone");
  return zone == nullptr ? std::string() : zone->text();
}

CLI::App* add_plant_verb(CLI::App& to, const char* name, const char* text, plant_options& o,
                         std::vector<std::string> outputs, const char* output_option) {
  auto* command = to.add_subcommand(name, text);
  add_connection_options(*command, o);
  command->add_option(output_option, o.output, "output format")
      ->check(CLI::IsMember(std::move(outputs)));
  return command;
}

}  // namespace millrace::cli
