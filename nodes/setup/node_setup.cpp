// The steps of setting up a node, and the text of its configuration.
#include "nodes/setup/node_setup.hpp"

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "cluster/base/directory_lock.hpp"
#include "cluster/base/durable_file.hpp"
#include "cluster/base/local_port.hpp"
#include "cluster/base/sha256.hpp"
#include "cluster/transport/curve_key.hpp"
#include "nodes/common/json_value.hpp"
#include "nodes/common/path.hpp"
#include "nodes/joining/authority.hpp"
#include "nodes/joining/join_token.hpp"
#include "nodes/joining/joined_node.hpp"
#include "nodes/setup/node_address.hpp"

namespace millrace::setup {
namespace {

namespace fs = std::filesystem;
using joining::certificate_authority;

constexpr const char* restore_marker = "# init --from-backup\n";  // starts init.toml

bool is_present(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

result<void> write_unless_present(const std::string& file, const std::string& content) {
  return is_present(file) ? result<void>() : replace_file(file, content);
}

result<void> check_label(const std::string& option, const std::string& value) {
  if (gateway::is_plant_name(value)) return {};
  return error{"config.invalid", option + " takes 1 to 40 letters, digits, '.', '_' and '-'."};
}

/// Validates the options and makes their paths absolute. Writes nothing.
result<node_address> check_options(setup_options& o) {
  for (auto* path : {&o.config_dir, &o.data_dir}) {
    std::error_code failed;
    *path = fs::weakly_canonical(fs::absolute(*path, failed), failed).string();
    if (path->empty())
      return error{"config.invalid",
                   "--config-dir and --data-dir must name directories that this user can access."};
  }
  if (is_present(o.config_dir + "/node.toml"))
    return error{"directory.refused", o.config_dir +
                                          "/node.toml exists, so this node is already set up. For "
                                          "another node, use another --config-dir and --data-dir."};
  if (const auto valid = check_label("--region", o.region); !valid && !o.region.empty())
    return valid.error();
  for (const auto& name : o.tls_names)
    if (const auto valid = joining::check_host_name(name); !valid) return valid.error();
  return resolve_node_address(o.listen);
}

result<directory_lock> make_directories(const setup_options& o) {
  for (const auto& [path, mode] : {std::pair(o.config_dir, 0755U), std::pair(o.data_dir, 0700U)}) {
    const bool usable = is_present(path) ? ::access((path + "/.").c_str(), W_OK) == 0
                                         : make_directory(path) && ::chmod(path.c_str(), mode) == 0;
    if (!usable)
      return error{"directory.refused", "Cannot write to " + path +
                                            ". Run as root, or use --config-dir and --data-dir."};
  }
  return directory_lock::acquire(o.config_dir, ".lock");
}

/// Writes node.pem for the key in node.key, and ca.pem. Returns the names without duplicates.
result<std::vector<std::string>> write_certificates(const setup_options& o,
                                                    std::vector<std::string> names) {
  names.insert(names.end(), o.tls_names.begin(), o.tls_names.end());
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  const auto authority = certificate_authority::load(o.config_dir + "/ca.key");
  if (!authority) return authority.error();
  const auto key = joining::read_key_file(o.config_dir + "/node.key");
  if (!key) return key.error();
  const auto issued = authority->issue(*key, names);
  if (!issued) return issued.error();
  // After a rotation of the CA, the operator keeps the current certificates in ca.pem.
  const auto trusted = o.config_dir + "/ca.pem";
  const bool renewal = is_present(o.config_dir + "/node.toml") && is_present(trusted);
  auto step = renewal ? result<void>() : write_public(trusted, authority->certificate());
  if (step) step = write_public(o.config_dir + "/node.pem", *issued);
  if (!step) return step.error();
  return names;
}

result<void> write_tls_identity(const setup_options& o, const node_address& at) {
  const auto key = joining::make_tls_key();
  if (!key) return key.error();
  if (auto kept = write_unless_present(o.config_dir + "/node.key", *key); !kept) return kept;
  const auto names = write_certificates(o, {at.host, at.ip});
  return names ? result<void>() : names.error();
}

/// A JSON string is also a TOML string.
std::string toml_line(const std::string& key, const std::string& value) {
  return key + " = " + json_value(value).dump() + '\n';
}

/// Ends inside [cluster]. `http` replaces the address and the TLS files.
std::string config_text(const setup_options& o, const node_address& at, const std::string& cluster,
                        std::string http = {}) {
  if (http.empty())
    http = toml_line("address", at.http()) +
           "tls_certificate_file = \"node.pem\"\ntls_key_file = \"node.key\"\n";
  std::string out = "# All keys are explained in /usr/share/millrace/node.toml.\n\n[node]\n";
  out += toml_line("data", o.data_dir);
  out += "\n[http]\n" + http + "open_metrics = false\n";
  out += "\n[limits]\nclient_rate_per_s = 2000\n";
  out += "\n[cluster]\n" + toml_line("name", cluster);
  if (!o.region.empty()) out += toml_line("region", o.region);
  out += toml_line("consensus", at.consensus()) + toml_line("bulk", at.bulk());
  return out + "authority_file = \"ca.key\"\n";
}

std::string export_line(const std::string& name, const std::string& value) {
  std::string out = "export " + name + "='";
  for (const char c : value) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return out + "'\n";
}

/// Under root, gives the keys and the node's data to the service user, if there is one.
result<void> give_to_service_user(const setup_options& o) {
  const auto* user = ::geteuid() == 0 ? ::getpwnam("millrace") : nullptr;
  if (user == nullptr) return {};
  std::vector<std::string> paths{o.data_dir, o.config_dir + "/ca.key", o.config_dir + "/node.key",
                                 o.config_dir + "/peer.key"};
  std::error_code failed;
  for (fs::recursive_directory_iterator it(o.data_dir, failed), end; !failed && it != end;
       it.increment(failed))
    paths.push_back(it->path().string());
  for (const auto& path : paths)
    if (failed || (is_present(path) && ::lchown(path.c_str(), user->pw_uid, user->pw_gid) != 0))
      return error{"disk.failed", "Cannot make the user millrace the owner of " + path};
  return {};
}

/// A new file system counts as empty. So does one with only the file `allowed`.
result<void> check_empty(const std::string& data, std::string_view allowed = {}) {
  std::error_code failed;
  for (fs::directory_iterator it(data, failed), end; !failed && it != end; it.increment(failed))
    if (it->path().filename() != "lost+found" && it->path().filename() != allowed)
      return error{"directory.refused",
                   data + " is not empty. A new node needs an empty --data-dir."};
  return {};
}

/// Locks the configuration's directory. An interrupted `init` has left init.toml, and may have
/// data.
result<directory_lock> begin_init(const setup_options& o, bool from_backup) {
  const auto marker = o.config_dir + "/init.toml";
  const auto earlier = joining::read_key_file(marker);
  const bool resumed = earlier && earlier->find(toml_line("data", o.data_dir)) != std::string::npos;
  const auto empty = check_empty(o.data_dir, from_backup ? "secret-store.key" : "");
  if (!empty && !resumed) return empty.error();
  if (!empty && !from_backup && earlier->starts_with(restore_marker))
    return error{"directory.refused", o.data_dir +
                                          " has an unfinished restore. Repeat `millrace init "
                                          "--from-backup`, or empty it for a new cluster."};
  auto lock = make_directories(o);
  if (!lock) return lock;
  if (auto marked =
          replace_file(marker, (from_backup ? restore_marker : "") + toml_line("data", o.data_dir));
      !marked)
    return marked.error();
  return lock;
}

/// A restored node first runs on loopback without TLS. Old clients must not reach it yet, and the
/// backup may have a CA that ca.pem lacks.
result<std::string> first_config(const setup_options& o, const node_address& at,
                                 const std::string& cluster, first_start& start) {
  if (!start.restored) return config_text(o, at, cluster);
  const auto port = free_port();
  if (!port) return port.error();
  const auto address = "127.0.0.1:" + std::to_string(*port);
  start.url = "http://" + address;
  return restore_marker + config_text(o, at, cluster, toml_line("address", address));
}

result<configured_node> finish_init(const setup_options& o, const node_address& at,
                                    const std::string& cluster,
                                    std::optional<restored_cluster> restored,
                                    const operator_factory& create_operator) {
  const auto& dir = o.config_dir;
  const auto number = restored ? restored->node : 1;
  first_start start{dir + "/init.toml", dir + "/init.log",     "https://" + at.http(),
                    dir + "/ca.pem",    gateway::make_token(), std::move(restored)};
  const auto authority = certificate_authority::create(cluster);
  if (!authority) return authority.error();
  const auto first = first_config(o, at, cluster, start);
  if (!first) return first.error();

  const auto identity = "node = " + std::to_string(number) + "\nsecret_key_file = \"peer.key\"\n";
  const auto temporary = "\n[[tokens]]\nname = \"millrace-init\"\nsystems = [\"ops\"]\n" +
                         toml_line("sha256", sha256_hex(start.token));
  auto step = write_unless_present(dir + "/ca.key", authority->pem());
  if (step) step = write_unless_present(dir + "/peer.key", make_curve_key().secret_key + '\n');
  if (step) step = write_tls_identity(o, at);
  if (step) step = replace_file(start.config_file, *first + identity + temporary);
  if (!step) return step.error();

  const auto token = create_operator(start);
  if (!token) return token.error();
  step = replace_file(dir + "/operator.env", export_line("MILLRACE_URL", at.url()) +
                                                 export_line("MILLRACE_CA_FILE", start.ca_file) +
                                                 export_line("MILLRACE_TOKEN", *token));
  if (step) step = give_to_service_user(o);
  if (step) step = write_public(dir + "/node.toml", config_text(o, at, cluster) + identity);
  if (!step) return step.error();
  ::unlink(start.config_file.c_str());
  ::unlink(start.log_file.c_str());
  return configured_node{cluster, at.url(), dir, number};
}

}  // namespace

result<void> write_public(const std::string& file, const std::string& content) {
  if (auto written = replace_file(file, content); !written) return written;
  if (::chmod(file.c_str(), 0644) != 0)
    return error{"disk.failed", "Cannot set the mode of " + file};
  return {};
}

result<configured_node> init_node(setup_options options, const std::string& cluster,
                                  const operator_factory& create_operator) {
  if (const auto valid = check_label("--name", cluster); !valid) return valid.error();
  const auto at = check_options(options);
  if (!at) return at.error();
  const auto lock = begin_init(options, false);
  if (!lock) return lock.error();
  return finish_init(options, *at, cluster, std::nullopt, create_operator);
}

result<configured_node> init_node_from_backup(setup_options options, const data_restorer& restore,
                                              const operator_factory& create_operator) {
  const auto at = check_options(options);
  if (!at) return at.error();
  const auto lock = begin_init(options, true);
  if (!lock) return lock.error();
  const auto restored = restore(options.data_dir);
  if (!restored) return restored.error();
  return finish_init(options, *at, restored->name, *restored, create_operator);
}

result<configured_node> join_node(setup_options options, const std::string& invitation) {
  const auto token = joining::parse_token(invitation);
  if (!token) return token.error();
  if (token->ca_certificate.empty())
    return error{
        "config.invalid",
        "This cluster was not created by `millrace init` and has no certificate authority. Write "
        "node.toml and run `millrace node --config node.toml --join TOKEN`."};
  const auto at = check_options(options);
  if (!at) return at.error();
  if (is_loopback(at->ip) && !token->peers.front().consensus.starts_with("tcp://127."))
    return error{"config.invalid", "--address: The other nodes cannot connect to " + at->ip + '.'};
  const bool resumed = is_present(options.data_dir + '/' + joining::joined_file);
  if (const auto empty = check_empty(options.data_dir); !empty && !resumed) return empty.error();
  const auto lock = make_directories(options);
  if (!lock) return lock.error();

  node_config joined;
  joined.data = options.data_dir;
  joined.gateway.authority_file = options.config_dir + "/ca.key";
  joined.cluster.given = true;
  joined.cluster.join = invitation;
  joined.cluster.region = options.region;
  joined.cluster.consensus = at->consensus();
  joined.cluster.bulk = at->bulk();
  auto step = joining::enter_cluster(joined);
  if (step) step = write_tls_identity(options, *at);
  // During a rotation, the token has the next CA as well.
  if (step) step = write_public(options.config_dir + "/ca.pem", token->ca_certificate);
  if (step) step = give_to_service_user(options);
  if (step)
    step =
        write_public(options.config_dir + "/node.toml", config_text(options, *at, token->cluster));
  if (!step) return step.error();
  return configured_node{token->cluster, at->url(), options.config_dir, token->node};
}

result<std::vector<std::string>> renew_certificate(const setup_options& options) {
  const auto current = joining::read_key_file(options.config_dir + "/node.pem");
  if (!current) return current.error();
  const auto names = joining::certificate_names(*current);
  if (!names) return names.error();
  return write_certificates(options, *names);
}

}  // namespace millrace::setup
