// A value is never an argument, because arguments show in the process list and the shell's history.
#include "nodes/cli/secret_command.hpp"

#include <unistd.h>

#include <cstdio>
#include <fstream>
#include <iostream>

#include "nodes/cli/endpoint_report.hpp"
#include "nodes/cli/plant_parts.hpp"
#include "nodes/common/correlation.hpp"
#include "nodes/common/exit_codes.hpp"
#include "nodes/common/path.hpp"
#include "schemas/text.hpp"

namespace millrace::cli {
namespace {

constexpr std::size_t secret_input_bytes_max = 64 * 1024;  // the node states the exact limit

struct secret_flags {
  plant_options common;
  std::string name, file, reason;
  bool force = false, finish = false;

  [[nodiscard]] bool json() const { return common.output == "json"; }
  [[nodiscard]] result<json_value> get(const std::string& path) const {
    return node_of(common).must("ops", "GET", path);
  }
  [[nodiscard]] result<json_value> post(const std::string& path, json_value body) const {
    if (!reason.empty()) body.set("reason", reason);
    return node_of(common).must("ops", "POST", path, body, gateway::make_correlation());
  }
};

std::string node_numbers(const json_value& object, std::string_view field) {
  std::string out;
  if (const auto* numbers = object.find(field))
    for (const auto& one : numbers->items()) out += (out.empty() ? "" : ",") + one.text();
  return out;
}

void warn_of_unconfirmed_nodes(const json_value& response) {
  if (const auto nodes = node_numbers(response, "unconfirmed_nodes"); !nodes.empty())
    std::fprintf(stderr, "Not confirmed by node %s. A node catches up when it reconnects.\n",
                 nodes.c_str());
}

void advise_key_copy(const json_value& response) {
  std::fprintf(stderr,
               "Copy %s from a node to a safe place now. It has a new key, which a restore needs "
               "and no backup contains.\n",
               response.text("key_file").c_str());
}

result<std::string> read_secret_value(const secret_flags& f) {
  std::string value;
  if (f.file.empty() && ::isatty(STDIN_FILENO) != 0) {
    const char* typed = ::getpass("Value: ");
    value = typed == nullptr ? "" : typed;
  } else {
    std::ifstream file(f.file, std::ios::binary);
    if (!f.file.empty() && !file) return error{"config.invalid", "Cannot read " + f.file + '.'};
    std::istream& in = f.file.empty() ? std::cin : file;
    value.resize(secret_input_bytes_max);
    in.read(value.data(), static_cast<std::streamsize>(value.size()));
    if (in.good()) return error{"config.invalid", "The value is longer than 16384 bytes."};
    value.resize(static_cast<std::size_t>(in.gcount()));
  }
  value.erase(value.find_last_not_of("\r\n") + 1);
  if (value.empty() || !is_utf8(value))
    return error{"config.invalid",
                 "The value is empty or not UTF-8. Give it on standard input or with --file."};
  return value;
}

int run_secret_set(const secret_flags& f) {
  const auto value = read_secret_value(f);
  if (!value) {
    say(value.error());
    return exit_usage;
  }
  const auto response =
      f.post("/v1/secrets/" + f.name, json_value::make_object({{"value", *value}}));
  if (!response) return say(response.error());
  std::puts((f.json() ? response->dump() : "Stored " + f.name + '.').c_str());
  warn_of_unconfirmed_nodes(*response);
  if (response->text("new_key") == "true") advise_key_copy(*response);
  return exit_fine;
}

int run_secret_remove(const secret_flags& f) {
  const auto response =
      f.post("/v1/secrets/" + f.name + "/remove", json_value::make_object({{"force", f.force}}));
  if (!response) return say(response.error());
  std::puts((f.json() ? response->dump() : "Removed " + f.name + '.').c_str());
  warn_of_unconfirmed_nodes(*response);
  return exit_fine;
}

int run_key_rotation(const secret_flags& f) {
  const auto response = f.post("/v1/secret-key/rotate", json_value::make_object());
  if (!response) return say(response.error());
  const auto text = "Values encrypted with the new key: " + response->text("values");
  std::puts((f.json() ? response->dump() : text).c_str());
  warn_of_unconfirmed_nodes(*response);
  advise_key_copy(*response);
  return exit_fine;
}

int run_secret_list(const secret_flags& f) {
  const auto response = f.get("/v1/secrets");
  if (!response) return say(response.error());
  auto rows = json_value::make_array();
  bool readable = true;
  if (const auto* items = response->find("items"))
    for (auto row : items->items()) {
      const auto nodes = node_numbers(row, "key_missing_on");
      readable = readable && nodes.empty();
      rows.push(row.set("key", nodes.empty() ? "present" : "missing on node " + nodes));
    }
  const auto table = item_table(
      json_value::make_object({{"items", rows}}), "items",
      {{"NAME", "/name"}, {"CHANGED", "/changed_at"}, {"BY", "/changed_by"}, {"KEY", "/key"}});
  std::fputs((f.json() ? response->dump() + '\n' : table).c_str(), stdout);
  warn_of_unconfirmed_nodes(*response);
  if (readable) return exit_fine;
  std::fputs(
      "A key is missing. Put your copy of secret-store.key into the data directory of a running "
      "node, or "
      "set those secrets again. If other nodes have the key, see the log of the node without it.\n",
      stderr);
  return exit_failed;
}

int run_authority_status(const secret_flags& f) {
  const auto response = f.get("/v1/certificate-authority");
  if (!response) return say(response.error());
  std::string text;
  for (const std::string role : {"current", "next"})
    if (const auto* one = response->find(role))
      text += role + " CA: SHA-256 " + one->text("fingerprint") + ", expires " +
              one->text("expires") + '\n';
  text += item_table(*response, "nodes", {{"NODE", "/node"}, {"ISSUER", "/issuer"}});
  std::fputs((f.json() ? response->dump() + '\n' : text).c_str(), stdout);
  if (const auto* nodes = response->find("nodes"))
    for (const auto& one : nodes->items())
      if (one.text("issuer") == "earlier" || one.text("issuer") == "unknown") return exit_failed;
  return exit_fine;
}

int print_trusted(const secret_flags& f, const result<json_value>& response) {
  if (!response) return say(response.error());
  const auto text = f.json() ? response->dump() + '\n' : response->text("certificates");
  if (std::fputs(text.c_str(), stdout) >= 0 && std::fflush(stdout) == 0) return exit_fine;
  std::fputs("millrace: Cannot write the certificates. Use `millrace certificate ca`.\n", stderr);
  return exit_failed;
}

int run_authority_print(const secret_flags& f) {
  return print_trusted(f, f.get("/v1/certificate-authority"));
}

int run_authority_rotation(const secret_flags& f) {
  const auto response = f.post(
      std::string("/v1/certificate-authority/") + (f.finish ? "finish-rotation" : "start-rotation"),
      json_value::make_object());
  if (!response) return say(response.error());
  if (f.finish) {
    std::puts(f.json() ? response->dump().c_str()
                       : "The nodes are switching to the new CA. Once `millrace certificate "
                         "status` exits with 0, clients can drop the old one.");
    return exit_fine;
  }
  std::fputs(
      "Make every client trust both certificates, then run `millrace certificate rotate-ca "
      "--finish`.\n",
      stderr);
  advise_key_copy(*response);
  return print_trusted(f, response);
}

CLI::App* add_secret_verb(CLI::App& group, const char* name, const char* help,
                          const std::shared_ptr<secret_flags>& f, int (*run)(const secret_flags&),
                          int& exit_code) {
  auto* command = add_plant_verb(group, name, help, f->common, {"table", "json"}, "-o,--output");
  command->callback([f, run, &exit_code] { exit_code = run(*f); });
  return command;
}

}  // namespace

void add_secret_command(CLI::App& app, int& exit_code) {
  const auto f = std::make_shared<secret_flags>();
  auto& group = *app.add_subcommand("secret", "Manage the credentials that endpoints use");
  group.require_subcommand(1);
  auto* set = add_secret_verb(group, "set", "Store a secret from standard input on all nodes", f,
                              run_secret_set, exit_code);
  add_secret_verb(group, "list", "List the secrets; exit with 1 if a node lacks a key", f,
                  run_secret_list, exit_code);
  auto* remove = add_secret_verb(group, "remove", "Remove a secret from all nodes", f,
                                 run_secret_remove, exit_code);
  add_reason_option(*add_secret_verb(group, "rotate-key", "Encrypt all secrets with a new key", f,
                                     run_key_rotation, exit_code),
                    f->reason);
  for (auto* command : {set, remove}) {
    command->add_option("name", f->name, "the name that endpoint settings refer to")
        ->required()
        ->check([](const std::string& name) {
          return gateway::is_plant_name(name) && name != "." && name != ".."
                     ? ""
                     : "takes 1 to 40 letters, digits, '.', '_' and '-'";
        });
    add_reason_option(*command, f->reason);
  }
  set->add_option("--file", f->file, "read the value from this file");
  remove->add_flag("--force", f->force, "remove it even if an endpoint uses it");
}

void add_authority_verbs(CLI::App& certificate, int& exit_code) {
  const auto f = std::make_shared<secret_flags>();
  add_secret_verb(certificate, "status",
                  "Show each node's issuer; exit with 1 if one may still use an earlier CA", f,
                  run_authority_status, exit_code);
  add_secret_verb(certificate, "ca", "Print the CA certificates that clients should trust", f,
                  run_authority_print, exit_code);
  auto* rotate = add_secret_verb(certificate, "rotate-ca",
                                 "Create the next CA and print it with the current one", f,
                                 run_authority_rotation, exit_code);
  rotate->add_flag("--finish", f->finish, "switch the nodes to the next CA, once clients trust it");
  add_reason_option(*rotate, f->reason);
}

}  // namespace millrace::cli
