// `millrace node`: merges the configuration file and the flags, and runs the node as a service.
#include "nodes/cli/node_command.hpp"

#include <spdlog/spdlog.h>

#include <CLI/CLI.hpp>
#include <charconv>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <string>
#include <vector>

#include "nodes/assembly/service_loop.hpp"
#include "nodes/backup/practice.hpp"
#include "nodes/cli/program_errors.hpp"
#include "nodes/common/dev_token.hpp"
#include "nodes/common/exit_codes.hpp"
#include "nodes/common/log.hpp"
#include "nodes/common/traffic_log.hpp"
#include "nodes/joining/joined_node.hpp"

namespace millrace::cli {
namespace {

/// What the command line says; it wins over the file.
struct flags {
  std::string config, data, http, client, log_level, log_format, join;
  std::vector<std::string> endpoints;
  bool dev = false, without_endpoints = false;
};

/// Tests on a busy machine set this variable, so that a stalled process starts no election.
result<void> read_leader_grace(node_config& c) {
  constexpr std::uint32_t grace_ms_max = 60'000;
  const char* text = c.dev ? std::getenv("MILLRACE_LEADER_GRACE_MS") : nullptr;
  if (text == nullptr) return {};
  const char* end = text + std::strlen(text);
  const auto read = std::from_chars(text, end, c.leader_grace_ms);
  if (read.ec == std::errc() && read.ptr == end && c.leader_grace_ms <= grace_ms_max) return {};
  return error{"config.invalid", "MILLRACE_LEADER_GRACE_MS must be a number from 0 to " +
                                     std::to_string(grace_ms_max)};
}

result<node_config> read_settings(const flags& f) {
  node_config c;
  if (!f.config.empty()) {
    auto loaded = load_config(f.config);
    if (!loaded) return loaded.error();
    c = std::move(*loaded);
  }
  if (!f.data.empty()) c.data = f.data;
  if (!f.client.empty()) c.client = f.client;
  if (!f.log_level.empty()) c.log_level = f.log_level;
  if (!f.log_format.empty()) c.log_format = f.log_format;
  c.dev = f.dev;
  if (const auto read = read_leader_grace(c); !read) return read.error();
  const bool practice = backup::is_practice(c.data);
  c.without_endpoints = f.without_endpoints || practice;
  if (practice) c.backup = {};
  if (!f.http.empty()) {
    const auto where = parse_host_port(f.http);
    if (!where) return where.error();
    std::tie(c.http_host, c.http_port) = *where;
  }
  for (const auto& text : f.endpoints) {
    auto e = parse_endpoint(text);
    if (!e) return e.error();
    c.endpoints.push_back(std::move(*e));
  }
  if (c.dev)
    for (auto& t : dev_tokens()) c.tokens.push_back(std::move(t));
  c.gateway.threads = c.http_threads;
  if (!f.join.empty()) c.cluster.join = f.join;
  if (const auto sound = check_local_config(c); !sound) return sound.error();
  return c;
}

/// Joining uses the invitation up, so everything else is checked first.
result<node_config> settings_of(const flags& f) {
  auto read = read_settings(f);
  if (!read) return read;
  auto c = std::move(*read);
  if (c.dev && !is_loopback(c.http_host)) c.gateway.open_metrics = false;
  if (const auto present = joining::check_data_is_present(c); !present) return present.error();
  if (const auto entered = joining::enter_cluster(c); !entered) return entered.error();
  if (const auto sound = check_config(c); !sound) return sound.error();
  return c;
}

int run(const flags& f) {
  std::signal(SIGHUP, SIG_IGN);
  const auto c = settings_of(f);
  if (!c) {
    std::fprintf(stderr, "millrace node: %s\n", c.error().detail.c_str());
    for (const auto& x : c.error().findings)
      std::fprintf(stderr, "  %s: %s\n", x.pointer.c_str(), x.detail.c_str());
    return c.error().code == "directory.refused" ? exit_unavailable
           : c.error().code == "config.invalid"  ? exit_usage
                                                 : exit_code_of(c.error().code);
  }
  assembly::block_service_signals();
  start_log(c->log_level, c->log_format);
  if (c->dev && dev_secret().empty())
    spdlog::warn("development mode: the tokens dev-erp, dev-mes, … are known to everybody");
  if (c->dev) open_traffic_log();
  auto started = assembly::running_node::start(*c);
  if (!started) {
    spdlog::error("{}: {}", started.error().code, started.error().detail);
    for (const auto& x : started.error().findings) spdlog::error("  {}: {}", x.pointer, x.detail);
    const bool usage = started.error().code == "config.invalid";
    return usage ? exit_usage : exit_unavailable;
  }
  const bool clean = assembly::serve(**started, [&f] { return read_settings(f); });
  started->reset();
  spdlog::info("stopped");
  spdlog::shutdown();
  return clean ? exit_fine : exit_unavailable;
}

}  // namespace

void add_node_command(CLI::App& app, int& exit_code) {
  auto f = std::make_shared<flags>();
  auto* command = app.add_subcommand(
      "node", "Run one node until SIGTERM; SIGHUP reloads tokens, secrets and certificates");
  command->add_option("--config", f->config, "TOML file, every key explained in config/node.toml");
  command->add_option("--join", f->join,
                      "token of `millrace cluster invite`, for the first start of a new node");
  command->add_option("--data", f->data, "directory of journal and state");
  command->add_option("--http", f->http, "HOST:PORT of the HTTP API");
  command->add_option("--client", f->client, "tcp://HOST:PORT of the ZeroMQ client port");
  command
      ->add_option("--endpoint", f->endpoints,
                   "SYSTEM=URL or PLANT/SYSTEM=URL of an external system; repeatable")
      ->take_all();
  command->add_flag(
      "--dev", f->dev,
      "development: built-in tokens; loopback only, unless MILLRACE_DEV_SECRET is set");
  command->add_flag("--without-endpoints", f->without_endpoints,
                    "neither poll nor deliver, for example to inspect restored data");
  command->add_option("--log-level", f->log_level, "trace, debug, info, warn or error")
      ->check(CLI::IsMember({"trace", "debug", "info", "warn", "error"}));
  command->add_option("--log-format", f->log_format, "text or json")
      ->check(CLI::IsMember({"text", "json"}));
  command->callback([f, &exit_code] { exit_code = run(*f); });
}

}  // namespace millrace::cli
