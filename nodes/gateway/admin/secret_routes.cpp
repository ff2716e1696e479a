// The handlers wait for other nodes, so they run on the threads for blocking calls.
#include "nodes/gateway/admin/secret_routes.hpp"

#include <algorithm>

#include "actors/system/client_set.hpp"
#include "actors/system/secret_set.hpp"
#include "nodes/audit/audit_key.hpp"
#include "nodes/audit/drill_file.hpp"
#include "nodes/common/utf8.hpp"
#include "nodes/gateway/operator_request.hpp"
#include "nodes/gateway/routes/route_table.hpp"
#include "nodes/services/endpoints/endpoint_service.hpp"
#include "nodes/services/secrets/certificate_keeper.hpp"

namespace millrace::gateway {
namespace {

constexpr std::size_t secret_bytes_max = 16 * 1024;
constexpr std::size_t secret_reason_bytes_max = 1'000;

struct secret_call {
  secrets::secret_store& store;
  const secrets::certificate_keeper& certificates;
  std::string name;
  json_value body;
  request envelope;             // the caller and its headers, without a command
  bool can_change_key = false;  // by the feature level

  /// A command with a random nonce differs on each attempt, so it cannot use an idempotency key.
  template <class Command>
  result<secrets::secret_state> commit(Command command, bool use_key) const {
    command.reason = body.text("reason");
    auto change = envelope;
    change.command = static_cast<std::uint8_t>(secret_set::schema::command_member<Command>());
    change.body = pack_table(command);
    if (!use_key) change.key.clear();
    return store.change(std::move(change));
  }
};
using secret_handler = result<json_value> (*)(const secret_call&, const secret_set::StateT&);

error bad_secret_field(const std::string& field, const std::string& problem) {
  return {"request.invalid", "The field " + field + ' ' + problem + '.', {{'/' + field, problem}}};
}

/// The nodes that are down, or have not read the latest change.
json_value unconfirmed_nodes(const std::vector<secrets::holder>& all) {
  auto out = json_value::make_array();
  for (const auto& one : all)
    if (!one.holdings || one.holdings->version < all.front().holdings->version) out.push(one.node);
  return out;
}

json_value nodes_without_key(const std::vector<secrets::holder>& all, const std::string& key_id) {
  auto out = json_value::make_array();
  for (const auto& one : all)
    if (one.holdings && !one.holdings->key_ids.contains(key_id)) out.push(one.node);
  return out;
}

result<json_value> list_secrets(const secret_call& in, const secret_set::StateT& state) {
  const auto all = in.store.exchange().holders();
  auto items = json_value::make_array();
  for (const auto& one : state.secrets)
    items.push(
        json_value::make_object({{"name", one.name},
                                 {"changed_by", one.changed_by},
                                 {"changed_at", one.changed_at.to_string()},
                                 {"key_missing_on", nodes_without_key(all, one.value->key_id)}}));
  return json_value::make_object({{"items", items}, {"unconfirmed_nodes", unconfirmed_nodes(all)}});
}

result<json_value> set_secret(const secret_call& in, const secret_set::StateT& state) {
  if (!is_plant_name(in.name))
    return error{"request.invalid",
                 "A secret's name has 1 to 40 letters, digits, '.', '_' and '-'."};
  const auto value = in.body.text("value");
  if (value.empty() || value.size() > secret_bytes_max || value.find('\0') != std::string::npos)
    return bad_secret_field("value", "must have 1 to 16384 bytes and no null character");
  const auto key = in.store.usual_key(state);
  if (!key) return key.error();
  secret_set::PutT command;
  command.name = in.name;
  command.value =
      std::make_unique<secret_set::EncryptedT>(in.store.ring().encrypt(*key, value, in.name));
  if (const auto changed = in.commit(std::move(command), false); !changed) return changed.error();
  const bool new_key = std::ranges::none_of(
      state.secrets, [&](const auto& one) { return one.value->key_id == *key; });
  return json_value::make_object(
      {{"name", in.name},
       {"new_key", new_key},
       {"key_file", in.store.ring().file().string()},
       {"unconfirmed_nodes", unconfirmed_nodes(in.store.exchange().holders())}});
}

/// An existing key stays, because auditors verify earlier reports with it.
result<json_value> create_drill_key(const secret_call& in, const secret_set::StateT& state) {
  auto put = in;
  put.name = audit::drill_key_secret;
  if (std::ranges::any_of(state.secrets, [&](const auto& one) { return one.name == put.name; }))
    return json_value::make_object({{"name", put.name}, {"created", false}});
  const auto key = audit::make_key();
  if (!key) return error{"config.invalid", key.error().detail};
  put.body.set("value", key->private_pem);
  auto stored = set_secret(put, state);
  if (stored) stored->set("created", true);
  return stored;
}

/// As "plant/endpoint".
result<std::vector<std::string>> endpoints_using(const secret_call& in) {
  auto& plant_access = in.store.engine();
  const auto sites = plant_access.call<std::vector<plant_status>>(
      [](engine_api& api, auto cb) { api.plants(cb); });
  if (!sites) return sites.error();
  std::vector<std::string> out;
  for (const auto& site : *sites) {
    const auto set = plant_access.state<endpoint_set::StateT>(endpoints::set_address(site.plant));
    if (!set)
      return error{set.error().code, "Cannot check whether plant " + site.plant +
                                         " uses the secret; --force skips this check. " +
                                         set.error().detail};
    for (const auto& one : set->endpoints)
      if (std::ranges::count(endpoints::secret_names(*one.definition), in.name) > 0)
        out.push_back(site.plant + '/' + one.definition->name);
  }
  return out;
}

result<json_value> remove_secret(const secret_call& in, const secret_set::StateT&) {
  if (!is_plant_name(in.name)) return error{"secret_set.unknown", "No secret has that name."};
  secret_set::RemoveT command;
  command.name = in.name;
  if (in.body.text("force") != "true") {
    auto users = endpoints_using(in);
    if (!users) return users.error();
    command.used_by = std::move(*users);
  }
  if (const auto changed = in.commit(std::move(command), true); !changed) return changed.error();
  return json_value::make_object(
      {{"name", in.name}, {"unconfirmed_nodes", unconfirmed_nodes(in.store.exchange().holders())}});
}

/// The former keys stay in the file, because older backups need them.
result<json_value> rotate_key(const secret_call& in, const secret_set::StateT& state) {
  constexpr std::size_t nonce_characters = 32;
  if (!in.can_change_key)
    return error{"secret_set.not_enabled", actors::secret_set::key_change_needs};
  const auto key = in.store.new_key();
  if (!key) return key.error();
  secret_set::ChangeKeyT command;
  for (const auto& id : in.store.ring().saved_ids())
    if (id != *key) command.retired_keys.push_back(id);
  for (const auto& one : secrets::encrypted_values(state)) {
    const auto plain = in.store.ring().decrypt(*one.value, one.label);
    if (!plain)
      return error{"request.invalid",
                   "No node can decrypt " + (one.is_authority ? "the rotated CA" : one.label) +
                       ", so nothing was changed. `millrace cluster doctor` has the remedy."};
    auto& changed = *command.values.emplace_back(std::make_unique<secret_set::ReencryptedT>());
    changed.replaces = one.value->text.substr(0, nonce_characters);
    changed.value =
        std::make_unique<secret_set::EncryptedT>(in.store.ring().encrypt(*key, *plain, one.label));
  }
  const auto count = command.values.size();
  if (const auto changed = in.commit(std::move(command), false); !changed) return changed.error();
  return json_value::make_object(
      {{"values", count},
       {"key_file", in.store.ring().file().string()},
       {"unconfirmed_nodes", unconfirmed_nodes(in.store.exchange().holders())}});
}

json_value authority_json(const std::string& certificate) {
  const auto facts = joining::inspect_certificate(certificate);
  if (!facts) return {};
  return json_value::make_object(
      {{"fingerprint", facts->fingerprint}, {"expires", facts->expires.to_string()}});
}

result<json_value> show_authority(const secret_call& in, const secret_set::StateT& state) {
  const auto root = in.certificates.authority_certificate();
  const auto trusted = in.certificates.trusted_certificates();
  if (!root || !trusted) return root ? trusted.error() : root.error();
  const auto current = authority_json(*root);
  auto nodes = json_value::make_array();
  for (const auto& one : in.store.exchange().holders()) {
    const auto issuer = one.holdings ? one.holdings->issuer : std::string();
    const auto* word = issuer.empty()                          ? "unknown"
                       : issuer == current.text("fingerprint") ? "current"
                       : issuer == secrets::issuer_external    ? secrets::issuer_external
                                                               : secrets::issuer_earlier;
    nodes.push(json_value::make_object({{"node", one.node}, {"issuer", word}}));
  }
  auto out = json_value::make_object({{"certificates", *trusted},
                                      {"current", current},
                                      {"key_file", in.store.ring().file().string()},
                                      {"nodes", nodes}});
  if (state.next_authority) out.set("next", authority_json(state.next_authority->certificate));
  return out;
}

/// The authority gets a key of its own, which a machine that was retired before does not have.
result<json_value> start_rotation(const secret_call& in, const secret_set::StateT& state) {
  if (auto shown = show_authority(in, state);
      !shown || (state.next_authority && in.certificates.open(*state.next_authority)))
    return shown;
  const auto key = in.store.new_key();
  if (!key) return key.error();
  // Clients trust both authorities for a while, and some tell them apart by name only.
  const auto next = joining::certificate_authority::create(*key);
  if (!next) return next.error();
  secret_set::StartRotationT command;
  command.authority = std::make_unique<secret_set::AuthorityT>();
  command.authority->certificate = next->certificate();
  command.authority->private_key = std::make_unique<secret_set::EncryptedT>(
      in.store.ring().encrypt(*key, next->pem(), next->certificate()));
  // `new_key` has collected the peers' keys, so a key that is still missing is lost.
  if (state.next_authority && !in.certificates.open(*state.next_authority))
    command.replaces = state.next_authority->certificate;
  const auto changed = in.commit(std::move(command), false);
  if (!changed) return changed.error();
  return show_authority(in, **changed);
}

result<json_value> finish_rotation(const secret_call& in, const secret_set::StateT& state) {
  if (state.next_authority)
    if (const auto usable = in.certificates.open(*state.next_authority); !usable)
      return usable.error();
  const auto changed = in.commit(secret_set::FinishRotationT(), true);
  if (!changed) return changed.error();
  return show_authority(in, **changed);
}

result<void> check_secret_body(const json_value& body,
                               const std::vector<std::string_view>& fields) {
  for (const auto& [name, value] : body.members()) {
    if (std::ranges::count(fields, name) == 0) return bad_secret_field(name, "is unknown");
    if (name == "force" ? !value.is_bool() : !value.is_string())
      return bad_secret_field(name, name == "force" ? "must be true or false" : "must be a string");
  }
  const auto reason = body.text("reason");
  if (reason.size() > secret_reason_bytes_max || has_control_characters(reason))
    return bad_secret_field("reason", "must be one line of at most 1000 bytes");
  return {};
}

result<json_value> run_secret_handler(secret_handler handler, const secret_call& in) {
  if (!in.store.is_enabled()) return handler(in, {});
  const auto state = in.store.read();
  if (!state) return state.error();
  return handler(in, **state);
}

void dispatch_secret_call(core& g, const call_ptr& c, secret_handler handler,
                          const std::vector<std::string_view>& fields) {
  auto* store = g.services.get<secrets::secret_store>();
  const auto* keeper = g.services.get<secrets::certificate_keeper>();
  if (store == nullptr || keeper == nullptr || g.endpoint_runtime == nullptr ||
      (!store->is_enabled() && !g.engine.ready()))
    return c->fail({"node.not_ready", "This node cannot manage secrets yet."});
  secret_call in{
      *store,
      *keeper,
      c->param("name"),
      {},
      operator_request<secret_set::schema>(g, c, store->home(), secret_set::FinishRotationT())};
  in.can_change_key = !g.in_force || g.in_force(feature::recovery);
  if (c->request().method == "POST") {
    if (!store->is_enabled())
      return c->fail({"secret_set.not_enabled", "Run `millrace cluster upgrade --finish` first."},
                     title_of(g.model, "secret_set.not_enabled"));
    auto body = object_in(c);
    if (!body || !apply_headers(g, c, in.envelope)) return;
    if (const auto valid = check_secret_body(*body, fields); !valid) return c->fail(valid.error());
    in.body = std::move(*body);
    in.envelope.from.systems |= actors::client_set::administrator;
  }
  const auto respond = on_thread_of<json_value>(c, [&g, c](const result<json_value>& response) {
    if (response) return c->json(200, response->dump());
    auto problem = response.error();
    if (problem.code == "config.invalid") problem.code = "request.invalid";
    c->fail(problem, title_of(g.model, problem.code));
  });
  const auto started =
      g.endpoint_runtime->run(endpoints::job_class::operations,
                              [in, handler, respond] { respond(run_secret_handler(handler, in)); });
  if (!started) c->fail(started.error(), {}, 1);
}

/// `fields`: those that the request's body may have.
route_handler secret_route(secret_handler handler, std::vector<std::string_view> fields = {}) {
  return [handler, allowed = std::move(fields)](core& g, const call_ptr& c) {
    dispatch_secret_call(g, c, handler, allowed);
  };
}

void add_authority_routes(route_table& routes) {
  routes.type("CertificateAuthority", R"({
      certificates: string "The CA certificates that clients should trust, as PEM",
      current: {fingerprint, expires: Time}, next?: {fingerprint, expires: Time}, key_file,
      nodes: {node: integer, issuer: `current`|`earlier`|`external`|`unknown`}[]})");
  routes.add({.route = "GET /v1/certificate-authority",
              .summary = "Show the cluster's CA, and which CA issued each node's certificate",
              .needs = api::access::operator_read,
              .response = "CertificateAuthority",
              .tag = "access"},
             secret_route(show_authority));
  routes.add({.route = "POST /v1/certificate-authority/start-rotation",
              .summary = "Create the next CA, so that clients can trust it in advance",
              .request = "{reason?}",
              .response = "CertificateAuthority",
              .tag = "access"},
             secret_route(start_rotation, {"reason"}));
  routes.add({.route = "POST /v1/certificate-authority/finish-rotation",
              .summary = "Switch all nodes to certificates from the next CA",
              .request = "{reason?}",
              .response = "CertificateAuthority",
              .tag = "access"},
             secret_route(finish_rotation, {"reason"}));
}

}  // namespace

void add_secret_routes(route_table& routes) {
  routes.add({.route = "GET /v1/secrets",
              .summary = "List the cluster's secrets, without their values",
              .needs = api::access::operator_read,
              .response = R"({items: {name, changed_by, changed_at: Time,
                  key_missing_on: integer[] "Nodes whose key file cannot decrypt it"}[],
                  unconfirmed_nodes: integer[] "Nodes that are down or lack the last change"})",
              .tag = "access"},
             secret_route(list_secrets));
  routes.add({.route = "POST /v1/secrets/{name}",
              .summary = "Store or replace a secret on all nodes",
              .request = "{value, reason?}",
              .response = R"({name, new_key: boolean "Keep a new copy of the key file", key_file,
                  unconfirmed_nodes: integer[]})",
              .tag = "access"},
             secret_route(set_secret, {"value", "reason"}));
  routes.add({.route = "POST /v1/secrets/{name}/remove",
              .summary = "Remove a secret from all nodes",
              .request = R"({force?: boolean "Even if an endpoint uses it", reason?})",
              .response = "{name, unconfirmed_nodes: integer[]}",
              .tag = "access"},
             secret_route(remove_secret, {"force", "reason"}));
  routes.add({.route = "POST /v1/secret-key/rotate",
              .summary = "Encrypt the secrets and a rotated CA with a new key",
              .request = "{reason?}",
              .response = "{values: integer, key_file, unconfirmed_nodes: integer[]}",
              .tag = "access"},
             secret_route(rotate_key, {"reason"}));
  routes.add({.route = "POST /v1/recall-drill-key",
              .summary = "Create the key that signs drill reports, unless the cluster has one",
              .request = "{reason?}",
              .response = R"({name, created: boolean, key_file?, unconfirmed_nodes?: integer[],
                  new_key?: boolean "Keep a new copy of the key file"})",
              .tag = "access"},
             secret_route(create_drill_key, {"reason"}));
  add_authority_routes(routes);
}

}  // namespace millrace::gateway
