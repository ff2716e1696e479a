// Options and output of the set-up commands. The work is in nodes/setup.
#include "nodes/cli/setup/setup_commands.hpp"

#include <cstdio>
#include <iostream>
#include <memory>

#include "cluster/base/durable_file.hpp"
#include "nodes/backup/practice.hpp"
#include "nodes/cli/backup_command.hpp"
#include "nodes/cli/plant_parts.hpp"
#include "nodes/cli/secret_command.hpp"
#include "nodes/cli/setup/first_operator.hpp"
#include "nodes/common/exit_codes.hpp"
#include "nodes/joining/authority.hpp"
#include "nodes/setup/connector_scaffold.hpp"
#include "nodes/setup/kind_scaffold.hpp"

namespace millrace::cli {
namespace {

struct setup_flags : setup::setup_options {
  std::string cluster = "millrace";
  std::string invitation;
  std::string backup, backup_key;
  bool practice = false;
};

int setup_failed(const error& e) {
  const int code = say(e);
  if (e.code == "config.invalid") return exit_usage;
  return e.code == "directory.refused" ? exit_unavailable : code;
}

void print_next_steps(const setup::configured_node& made, const setup_flags& given) {
  std::printf("Node %s of cluster %s is set up for %s\n", std::to_string(made.number).c_str(),
              made.cluster.c_str(), made.url.c_str());
  const setup::setup_options packaged;
  if (given.config_dir == packaged.config_dir && given.data_dir == packaged.data_dir)
    std::puts("  Start it:         systemctl enable --now millrace");
  else
    std::printf("  Start it:         millrace node --config %s/node.toml\n",
                made.config_dir.c_str());
}

/// Precedes the data, so that an interrupted practice never becomes a live node.
result<void> mark_practice(const std::string& data, bool practice) {
  if (practice)
    return replace_file(data + '/' + backup::practice_file,
                        "This node practises a restore and contacts no external system.\n");
  if (!backup::is_practice(data)) return {};
  return error{"directory.refused", data +
                                        " has an unfinished practice. Repeat the command with "
                                        "--practice, or empty the directory for a real restore."};
}

int run_init(const setup_flags& given) {
  const auto restore = [&](const std::string& data) -> result<setup::restored_cluster> {
    if (const auto marked = mark_practice(data, given.practice); !marked) return marked.error();
    return restore_whole_cluster(given.backup, given.backup_key, given.cluster, data);
  };
  const auto made = given.backup.empty()
                        ? setup::init_node(given, given.cluster, create_first_operator)
                        : setup::init_node_from_backup(given, restore, create_first_operator);
  if (!made) return setup_failed(made.error());
  print_next_steps(*made, given);
  std::printf("  Act as operator:  . %s/operator.env\n", made->config_dir.c_str());
  if (given.practice) {
    std::puts("This is a practice node. It never polls, delivers or takes backups.");
    return exit_fine;
  }
  std::puts("  Add a node:       millrace cluster invite");
  if (!given.backup.empty())
    std::printf(
        "  Clients:          keep their tokens, and must trust %s/ca.pem\n"
        "  Secrets:          millrace cluster doctor\n"
        "Once started, this node posts to the external systems. If the old cluster still runs, do "
        "not start it: set it up again with --practice.\n",
        made->config_dir.c_str());
  return exit_fine;
}

int run_join(setup_flags given) {
  if (given.invitation == "-") std::cin >> given.invitation;
  const auto made = setup::join_node(given, given.invitation);
  if (!made) return setup_failed(made.error());
  print_next_steps(*made, given);
  return exit_fine;
}

int run_renew(const setup_flags& given) {
  const auto names = setup::renew_certificate(given);
  if (!names) return setup_failed(names.error());
  std::printf("%s/node.pem is valid for %d days for:\n", given.config_dir.c_str(),
              joining::node_certificate_days);
  for (const auto& name : *names) std::printf("  %s\n", name.c_str());
  std::puts("Load it with: systemctl reload millrace");
  return exit_fine;
}

int report_scaffold(const result<std::vector<std::string>>& files) {
  if (!files) return setup_failed(files.error());
  for (const auto& file : *files) std::puts(file.c_str());
  std::fputs(
      "In the project's directory, run: cmake -B build && cmake --build build -j2 && ctest "
      "--test-dir build\n",
      stderr);
  return exit_fine;
}

void add_certificate_options(CLI::App& command, setup_flags& to) {
  command
      .add_option("--tls-name", to.tls_names,
                  "another DNS name or IP address for the certificate; repeatable")
      ->allow_extra_args(false);
  command.add_option("--config-dir", to.config_dir, "directory of the configuration and keys")
      ->envname("MILLRACE_CONFIG_DIR")
      ->capture_default_str();
}

void add_new_node_options(CLI::App& command, setup_flags& to) {
  command
      .add_option(
          "--address", to.listen,
          "HOST[:PORT] of this machine; HTTPS uses PORT (8480), peers use PORT+10 and PORT+11")
      ->required();
  command.add_option("--region", to.region, "region of this node");
  add_certificate_options(command, to);
  command.add_option("--data-dir", to.data_dir, "empty directory for the journal and state")
      ->envname("MILLRACE_DATA_DIR")
      ->capture_default_str();
}

void add_project_options(CLI::App& command, setup::scaffold_options& to) {
  command.add_option("--dir", to.directory, "project directory")->capture_default_str();
  auto* git = command.add_option("--git", to.git_url,
                                 "build Millrace from this git URL instead of using millrace-dev");
  command.add_option("--git-tag", to.git_tag, "branch, tag or commit")
      ->capture_default_str()
      ->needs(git);
}

void add_new_connector(CLI::App& parent, int& exit_code) {
  auto o = std::make_shared<setup::scaffold_options>();
  auto* command = parent.add_subcommand(
      "connector", "Write a custom connector, its test and a CMake project that builds a node");
  command->add_option("name", o->name, "such as acme_wms")->required();
  add_project_options(*command, *o);
  command->callback(
      [o, &exit_code] { exit_code = report_scaffold(setup::scaffold_connector(*o)); });
}

void add_new_kind(CLI::App& parent, int& exit_code) {
  auto o = std::make_shared<setup::scaffold_options>();
  auto* command = parent.add_subcommand(
      "kind", "Write a custom kind, its test and a CMake project that builds a node");
  command->add_option("name", o->name, "singular, such as tool_set")->required();
  command->add_option("--domain", o->domain, "domain of its events")
      ->capture_default_str()
      ->check(CLI::IsMember({"production", "inventory", "quality", "maintenance", "logistics",
                             "traceability", "masterdata"}));
  command->add_option("--collection", o->collection, "its path in the API; default: the plural");
  add_project_options(*command, *o);
  command->callback([o, &exit_code] { exit_code = report_scaffold(setup::scaffold_kind(*o)); });
}

}  // namespace

void add_setup_commands(CLI::App& app, int& exit_code) {
  // Each command has its own flags: CLI11 also applies the environment to unused subcommands.
  auto o = std::make_shared<setup_flags>();
  auto* first = app.add_subcommand(
      "init", "Create a cluster: keys, TLS certificate, configuration and operator token");
  add_new_node_options(*first, *o);
  first->add_option("--name", o->cluster, "name of the cluster")->capture_default_str();
  auto* from = first->add_option("--from-backup", o->backup,
                                 "replace a lost cluster: its backup, or a directory or "
                                 "s3://BUCKET/PREFIX for the newest there");
  first->add_option("--key", o->backup_key, "the key that the backup was encrypted with")
      ->needs(from);
  first
      ->add_flag(
          "--practice", o->practice,
          "practise beside the live cluster: the node never polls, delivers or takes backups")
      ->needs(from);
  first->callback([o, &exit_code] { exit_code = run_init(*o); });

  o = std::make_shared<setup_flags>();
  auto* further =
      app.add_subcommand("join", "Set up this machine as a node of an existing cluster");
  further
      ->add_option("invitation", o->invitation,
                   "from `millrace cluster invite`; - reads standard input")
      ->required();
  add_new_node_options(*further, *o);
  further->callback([o, &exit_code] { exit_code = run_join(*o); });

  o = std::make_shared<setup_flags>();
  auto* certificate =
      app.add_subcommand("certificate", "Manage TLS certificates and the cluster's CA")
          ->require_subcommand(1);
  auto* renew =
      certificate->add_subcommand("renew", "Issue a new certificate from the cluster's authority");
  add_certificate_options(*renew, *o);
  renew->callback([o, &exit_code] { exit_code = run_renew(*o); });
  add_authority_verbs(*certificate, exit_code);
  auto* generate = app.add_subcommand("new", "Generate source code")->require_subcommand(1);
  add_new_kind(*generate, exit_code);
  add_new_connector(*generate, exit_code);
}

}  // namespace millrace::cli
