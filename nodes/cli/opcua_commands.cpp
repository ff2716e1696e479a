// A node talks to the server, so the operator's computer needs no access to the plant's network.
#include "nodes/cli/opcua_commands.hpp"

#include <algorithm>
#include <cstdio>
#include <fstream>

#include "nodes/adapters/opcua/certificates.hpp"
#include "nodes/audit/audit_file.hpp"
#include "nodes/cli/endpoint_report.hpp"
#include "nodes/cli/plant_parts.hpp"
#include "nodes/common/correlation.hpp"
#include "nodes/common/exit_codes.hpp"
#include "nodes/common/path.hpp"
#include "nodes/http/http_client.hpp"
#include "nodes/tables/output.hpp"

namespace millrace::cli {
namespace {

struct opcua_flags : plant_options {
  std::string name, node, fingerprint, file, reason;
  int days = 3650;
  bool replace = false;

  [[nodiscard]] result<json_value> send(const std::string& method, const std::string& path,
                                        const json_value& body = {}) const {
    return node_of(*this).must("ops", method, path, body, gateway::make_correlation());
  }
  [[nodiscard]] std::string endpoint_path() const {
    return "/v1/plants/" + percent_encode(plant) + "/endpoints/" + percent_encode(name);
  }
  void show(const json_value& document, const std::string& text) const {
    const auto shown = output == "json" ? tables::printable_json(document.dump()) + '\n'
                                        : tables::plain_lines(text);
    std::fputs(shown.c_str(), stdout);
  }
};

result<void> write_certificate(const std::string& file, const std::string& der) {
  std::ofstream out(file, std::ios::binary);
  if (out << der << std::flush) return {};
  return error{"config.invalid", "Cannot write " + file + '.'};
}

std::string certificate_lines(const std::string& title, const json_value& one) {
  return title + ": " + one.text("subject") + "\n  URI      " + one.text("application_uri") +
         "\n  expires  " + one.text("expires") + "\n  SHA-1    " + one.text("thumbprint") +
         "\n  SHA-256  " + one.text("fingerprint") + '\n';
}

int create_opcua_identity(const opcua_flags& f) {
  const auto secrets = f.send("GET", "/v1/secrets");
  if (!secrets) return say(secrets.error());
  if (const auto* all = secrets->find("items");
      !f.replace && all != nullptr && std::ranges::any_of(all->items(), [&](const auto& one) {
        return one.text("name") == f.name;
      }))
    return say({"request.invalid", "The secret " + f.name +
                                       " exists. With --replace, every server must trust the new "
                                       "certificate before its endpoint works again."});
  const auto pem = connectors::opcua::create_identity(f.name, f.days);
  const auto made = pem ? connectors::opcua::read_identity(*pem) : pem.error();
  if (!made) return say(made.error());
  if (const auto written = write_certificate(f.file, made->own.der); !written)
    return say(written.error());
  auto body = json_value::make_object({{"value", *pem}});
  if (!f.reason.empty()) body.set("reason", f.reason);
  const auto stored = f.send("POST", "/v1/secrets/" + f.name, body);
  if (!stored) return say(stored.error());
  f.show(made->own.to_json(), certificate_lines("Millrace", made->own.to_json()) + "Trust " +
                                  f.file + " on each server, and set identity=" + f.name + ".\n");
  if (stored->text("new_key") == "true")
    std::fprintf(stderr, "Copy %s from a node to a safe place now. A restore needs it.\n",
                 stored->text("key_file").c_str());
  return exit_fine;
}

int trust_fingerprint(const opcua_flags& f, const json_value& server) {
  const auto presented = server.text("fingerprint");
  if (connectors::opcua::plain_fingerprint(f.fingerprint) != presented)
    return say(
        {"request.invalid",
         "The server presents a certificate with another SHA-256 fingerprint, so nothing was "
         "trusted. Check host and port, and compare the certificate on the server again."});
  const auto updated =
      f.send("PATCH", f.endpoint_path(),
             json_value::make_object(
                 {{"settings", json_value::make_object({{"server_certificate", presented}})},
                  {"reason", f.reason}}));
  return updated ? exit_fine : say(updated.error());
}

int trust_server(const opcua_flags& f) {
  auto found = f.send("POST", f.endpoint_path() + "/certificates", json_value::make_object());
  if (!found) return say(found.error());
  if (!f.file.empty()) {
    const auto der = audit::from_base64(found->text("client_der_base64"));
    const auto written = der ? write_certificate(f.file, {der->begin(), der->end()}) : der.error();
    if (!written) return say(written.error());
  }
  auto text = found->has("client") ? certificate_lines("Millrace", *found->find("client")) : "";
  if (!found->has("server")) {
    f.show(*found, text + found->text("problem") + '\n');
    return exit_failed;
  }
  const auto server = *found->find("server");
  if (!f.fingerprint.empty()) {
    if (const int code = trust_fingerprint(f, server); code != exit_fine) return code;
    found->set("trusted", true);
  }
  const bool is_trusted = found->text("trusted") == "true";
  f.show(*found,
         text + certificate_lines("Server", server) +
             (is_trusted ? "The endpoint trusts this certificate.\n"
                         : "The endpoint does not trust this certificate. If the server "
                           "itself shows the same, repeat this command with --fingerprint " +
                               server.text("fingerprint") + '\n'));
  return is_trusted ? exit_fine : exit_failed;
}

int browse_nodes(const opcua_flags& f) {
  const auto found =
      f.send("POST", f.endpoint_path() + "/browse", json_value::make_object({{"node", f.node}}));
  if (!found) return say(found.error());
  json_value::array rows;
  if (const auto* children = found->find("items"))
    for (auto one : children->items())
      rows.push_back(
          one.set("shown", one.has("value") ? one.find("value")->dump() : one.text("status")));
  f.show(*found, item_table(json_value::make_object({{"items", rows}}), "items",
                            {{"NAME", "/name"},
                             {"CLASS", "/class"},
                             {"TYPE", "/type"},
                             {"ACCESS", "/access"},
                             {"NODE", "/node"},
                             {"VALUE", "/shown"}}));
  return exit_fine;
}

}  // namespace

void add_opcua_commands(CLI::App& app, int& exit_code) {
  const auto f = std::make_shared<opcua_flags>();
  const auto verb = [&](const char* group, const char* name, const char* help,
                        int (*action)(const opcua_flags&)) {
    return add_plant_verb(*app.get_subcommand(group), name, help, *f, {"table", "json"})
        ->callback([f, action, &exit_code] { exit_code = action(*f); });
  };
  auto* create = verb("certificate", "opcua", "Create Millrace's OPC UA certificate as a secret",
                      create_opcua_identity);
  create->add_option("name", f->name, "Name of the secret")
      ->required()
      ->check([](const std::string& name) {
        return gateway::is_plant_name(name) && name != "." && name != ".."
                   ? ""
                   : "takes 1 to 40 letters, digits, '.', '_' and '-'";
      });
  create->add_option("--out", f->file, "Write the certificate, without its key, to this DER file")
      ->required();
  create->add_option("--days", f->days, "Days until it expires")->check(CLI::Range(1, 36'500));
  create->add_flag("--replace", f->replace, "Replace a secret of that name");
  add_reason_option(*create, f->reason);

  auto* trust = verb("endpoint", "trust",
                     "Show or trust an OPC UA server's certificate; exit with 1 if it is untrusted",
                     trust_server);
  auto* browse = verb("endpoint", "browse", "List the nodes of an OPC UA server", browse_nodes);
  for (auto* command : {trust, browse}) {
    command->add_option("name", f->name, "Name of the endpoint")->required();
    command->add_option("--plant", f->plant, "Name of the plant")->required();
  }
  trust->add_option("--fingerprint", f->fingerprint,
                    "Trust only the server's certificate, if it has this SHA-256 fingerprint");
  trust->add_option("--export", f->file, "Write Millrace's own certificate to this DER file");
  add_reason_option(*trust, f->reason);
  browse->add_option("node", f->node,
                     "The node whose children to list; the Objects folder if not set");
}

}  // namespace millrace::cli
