// Endpoints with their settings, counters and problems.
// `cluster doctor` prints the problems, so each one says what to do next.
#include "cluster/base/sha256.hpp"
#include "nodes/adapters/authoring/connector_reference.hpp"
#include "nodes/adapters/mapping.hpp"
#include "nodes/adapters/mapping/delivery_rules.hpp"
#include "nodes/common/wall_clock.hpp"
#include "nodes/gateway/endpoint_state/last_test.hpp"
#include "nodes/gateway/endpoint_state/problem_list.hpp"
#include "nodes/gateway/endpoints/endpoint_handlers.hpp"
#include "nodes/gateway/feeds/feed_status.hpp"
#include "nodes/gateway/upkeep/cluster_facts.hpp"
#include "nodes/health/doctor.hpp"
#include "nodes/services/endpoints/endpoint_files.hpp"

namespace millrace::gateway {
namespace {

constexpr std::int64_t failing_after_ms = 10'000;   // of failed attempts, with the breaker closed
constexpr std::int64_t overdue_after_ms = 600'000;  // of a record that waits
constexpr const char* misconfigured = "endpoint_misconfigured";

json_value file_summary(const std::string& content) {
  auto out = json_value::make_object({{"bytes", content.size()}, {"sha256", sha256_hex(content)}});
  if (const auto loaded = mapping::load(content))
    out.set("version", *(*loaded)->file().find("version"));
  return out;
}

json_value definition_json(const std::string& plant, const endpoint_set::EndpointT& stored) {
  const auto& d = *stored.definition;
  auto shown = json_value::make_object(), files = json_value::make_object();
  const auto given = endpoints::values_of(d);
  if (const auto* protocol = connectors::find_connector(d.connector))
    for (const auto& declared : protocol->settings) {
      const auto values = given.list(declared.name);
      if (values.empty()) continue;
      if (declared.type == connectors::setting_type::list)
        shown.set(declared.name, json_value::array(values.begin(), values.end()));
      else
        shown.set(declared.name, values.front());
      if (declared.type == connectors::setting_type::file)
        files.set(declared.name, file_summary(values.front()));
    }
  // Those that this binary's connector does not declare, so that they can be seen and unset.
  for (const auto& [name, values] : given.values)
    if (!shown.has(name) && !values.empty())
      shown.set(name, values.size() == 1
                          ? json_value(values.front())
                          : json_value(json_value::array(values.begin(), values.end())));
  auto out = json_value::make_object({{"plant", plant}, {"name", d.name}});
  if (d.system != System::none) out.set("system", EnumNameSystem(d.system));
  out.set("connector", d.connector)
      .set("direction", connectors::direction_name({d.input, d.output}));
  if (stored.version == 0) return out;
  out.set("version", stored.version)
      .set("changed_by", stored.by)
      .set("changed_at", stored.at.to_string());
  if (!stored.reason.empty()) out.set("reason", stored.reason);
  return out.set("settings", std::move(shown)).set("files", std::move(files));
}

/// The types that change the ERP's books and that the endpoint's mapping ignores.
json_value::array ignored_postings(const endpoints::definition& endpoint) {
  json_value::array out;
  if (!endpoint.output || endpoint.system != System::erp) return out;
  const auto text = endpoints::values_of(endpoint).text("mapping");
  if (text.find("\"ignore\"") == std::string::npos) return out;
  const auto map = mapping::load(text);
  for (const auto* type :
       {"production.confirmation.post.v1", "production.confirmation.cancel.v1",
        "production.goods_movement.post.v1", "inventory.batch.movement.v1",
        "logistics.shipment.goods_issue.v1", "logistics.shipment.goods_issue_reversal.v1"})
    if (map && ignores_type((*map)->file(), type)) out.emplace_back(type);
  return out;
}

/// The status of the endpoints of one plant.
class plant_endpoints {
 public:
  plant_endpoints(const endpoint_call& in, const cluster_plant& site, endpoint_set::StateT set,
                  const std::vector<endpoint_view>& queues)
      : in_(in), site_(site), set_(std::move(set)), queues_(queues) {}

  result<void> append_to(json_value& items) {
    auto all = set_.endpoints;
    std::ranges::sort(all, {}, [](const auto& one) { return one.definition->name; });
    all.emplace_back().definition =
        std::make_unique<endpoints::definition>(endpoints::documents_definition());
    for (const auto& stored : all) {
      const auto& d = *stored.definition;
      if (!start(stored)) continue;
      if (d.input) {
        const auto ledger = endpoints::input_ledger(in_.blocking(), site_.plant, d.name).state();
        if (!ledger) return ledger.error();
        if (stored.version == 0 && ledger->received == 0 && in_.name.empty()) continue;
        add_input(*ledger, stored.cursor_epoch);
      }
      if (d.output) add_output(d.system);
      if (auto added =
              feeds::add_feed_status(in_.blocking(), site_.plant, site_.commit, stored, item_);
          !added)
        return added;
      if (stored.version != 0)
        if (auto added = add_last_test(stored.revision); !added) return added;
      check_secrets(d);
      check_settings(stored);
      if (auto warnings = mapping_warnings(d); !warnings.items().empty())
        item_.set("warnings", std::move(warnings));
      if (auto ignored = ignored_postings(d); !ignored.empty())
        item_.set("ignored_postings", std::move(ignored));
      items.push(item_);
    }
    for (const auto system : set_.file_systems)
      if (auto appended = append_file_binding(system, items); !appended) return appended;
    return {};
  }

  /// What is left over from a removed endpoint.
  void append_orphans(json_value& problems) const {
    for (const auto& one : set_.missing) {
      const std::string system = EnumNameSystem(one.system);
      problems.push(site_.plant + ": " +
                    (one.output
                         ? "nothing has been sent to " + system
                         : "the input " + one.endpoint + " of " + system + " has been gone") +
                    " since " + one.since.to_string() +
                    ". Connect it again, or declare that it is gone for good with `millrace kind "
                    "endpoint_set abandon " +
                    site_.plant + "/all system=" + system + " reason=TEXT`");
    }
    for (const auto& queue : queues_)
      if (queue.plant == site_.plant && queue.waiting > 0 &&
          !bindings::is_bound(set_, queue.system))
        problems.push(site_.plant + ": " + std::to_string(queue.waiting) + " deliveries wait for " +
                      EnumNameSystem(queue.system) +
                      ", which has no endpoint. Add one with `millrace endpoint add`, or give them "
                      "up with POST /v1/plants/" +
                      site_.plant + "/endpoint-sets/all/abandon");
  }

 private:
  /// False if the request asks for another endpoint.
  bool start(const endpoint_set::EndpointT& stored) {
    if (!in_.name.empty() && in_.name != stored.definition->name) return false;
    item_ = definition_json(site_.plant, stored);
    item_.set("problems", json_value::make_array()).set("findings", json_value::make_array());
    return true;
  }

  [[nodiscard]] std::string command(const std::string& verb) const {
    return "millrace endpoint " + verb + ' ' + health::shell_word(item_.text("name")) +
           " --plant " + site_.plant;
  }

  void add(const endpoint_problem& one) { add_problem(item_, one); }

  /// For a problem whose next step is that command for this endpoint.
  void add_with(const char* code, const std::string& finding, const std::string& verb) {
    add({code, finding + " `" + command(verb) + '`', command(verb)});
  }

  /// The reports of the nodes that may lead the plant.
  [[nodiscard]] std::vector<endpoint_set::NodeReportT> host_reports() const {
    auto hosts = site_.voters;
    hosts.insert(hosts.end(), site_.placed.standbys.begin(), site_.placed.standbys.end());
    std::ranges::sort(hosts);
    std::vector<endpoint_set::NodeReportT> out;
    for (const auto number : hosts) {
      const auto found = std::ranges::find(set_.nodes, number, &endpoint_set::NodeReportT::node);
      out.push_back(found == set_.nodes.end() ? endpoint_set::NodeReportT() : *found);
      out.back().node = number;
    }
    return out;
  }

  void add_input(const endpoint_input::StateT& s, std::uint32_t epoch) {
    auto out =
        json_value::make_object({{"received", s.received},
                                 {"committed", s.committed},
                                 {"duplicate", s.duplicate},
                                 {"filtered", s.filtered},
                                 {"rejected", s.rejected},
                                 {"waiting", s.waiting},
                                 {"discarded", s.discarded},
                                 {"cursor", s.cursor_epoch == epoch ? s.cursor : std::string()}});
    if (s.last_received_at.given()) out.set("last_received_at", s.last_received_at.to_string());
    auto unread = json_value::make_object();
    for (const auto& part : s.unread) unread.set(part.name, part.records);
    if (!s.unread.empty()) out.set("unread", std::move(unread));
    if (!s.failure.empty()) {
      out.set("error", s.failure).set("failing_since", s.failing_since.to_string());
      add_with("input_failing", "its input fails (" + s.failure + "). Run", "test");
    }
    if (const auto open = s.rejected - s.discarded - s.waiting; open > 0)
      add_with("records_kept", "rejected records need attention: " + std::to_string(open) + ". Run",
               "rejected");
    else if (s.waiting > 0)
      check_oldest_waiting();
    item_.set("input", std::move(out));
  }

  void check_oldest_waiting() {
    const auto oldest =
        endpoints::input_ledger(in_.blocking(), site_.plant, item_.text("name")).list(0, 1);
    if (!oldest || oldest->empty()) return;
    const auto& kept = oldest->front();
    if (kept.received_at.plus_ms(overdue_after_ms) < wall_clock())
      add_with("records_kept",
               "a record has waited since " + kept.received_at.to_string() + " (" + kept.reason +
                   "). Run",
               "rejected");
  }

  void add_output(System system) {
    const auto found = std::ranges::find_if(
        queues_, [&](const auto& one) { return one.plant == site_.plant && one.system == system; });
    if (found == queues_.end()) return;
    const auto& q = *found;
    auto out = json_value::make_object({{"breaker", q.breaker},
                                        {"paused", q.paused},
                                        {"waiting", q.waiting},
                                        {"dead", q.dead},
                                        {"acknowledged", q.acknowledged}});
    if (q.accepted > 0) out.set("accepted", q.accepted).set("overdue", q.overdue);
    if (q.last_success.given()) out.set("last_success", q.last_success.to_string());
    if (q.last_failure.given()) out.set("last_failure", q.last_failure.to_string());
    if (!q.last_error.empty()) out.set("last_error", endpoints::display_text(q.last_error));
    const bool stuck = q.last_failure > q.last_success && q.oldest.given() &&
                       q.oldest.plus_ms(failing_after_ms) < wall_clock();
    if (q.waiting > q.accepted && (q.breaker != "closed" || stuck))
      add_with("deliveries_failing",
               "deliveries fail (" + out.text("last_error") +
                   "); waiting: " + std::to_string(q.waiting) + ", breaker " + q.breaker + ". Run",
               "test");
    if (q.dead > 0)
      add({"dead_letters",
           "dead letters need attention: " + std::to_string(q.dead) +
               ". See GET /v1/deadletters?plant=" + site_.plant,
           "millrace dlq list --plant " + site_.plant});
    if (q.overdue > 0)
      add({"result_overdue",
           "the system has accepted messages, but their results are overdue: " +
               std::to_string(q.overdue) + ". Look them up there",
           "millrace dlq list state=accepted --plant " + site_.plant});
    item_.set("output", std::move(out));
  }

  /// A failed test is a problem until the endpoint has worked again.
  result<void> add_last_test(std::uint32_t revision) {
    const auto test = read_last_test(in_.blocking(), site_.plant, item_.text("name"), revision);
    if (!test) return test.error();
    if (test->is_null()) return {};
    const auto* worked = item_.at(item_.has("output") ? "/output/last_success"
                                  : item_.has("feed") ? "/feed/last_success"
                                                      : "/input/last_received_at");
    const auto since = timestamp::parse(worked != nullptr ? worked->text() : "");
    const auto at = timestamp::parse(test->text("at"));
    if (test->text("result") == "failed" && !(since && at && *since > *at))
      add_with(misconfigured,
               "its last test failed (" + test->text("detail") + "). Correct that, and run",
               "test");
    item_.set("last_test", *test);
    return {};
  }

  void check_secrets(const endpoints::definition& d) {
    for (const auto& report : host_reports())
      for (const auto& name : endpoints::secret_names(d))
        if (std::ranges::count(report.missing_secrets, name) > 0)
          add({"secret_missing",
               "node " + std::to_string(report.node) + " lacks the secret " + name +
                   ". Put it into that node's secrets directory",
               "millrace secret set " + health::shell_word(name), name});
    for (const auto& report : host_reports())
      for (const auto& path : endpoints::local_files(d))
        if (std::ranges::count(report.missing_secrets, endpoints::missing_file_entry(path)) > 0)
          add({misconfigured, "node " + std::to_string(report.node) + " cannot read the file " +
                                  path + ". Copy it to that node, readable for the node's user"});
  }

  void check_settings(const endpoint_set::EndpointT& stored) {
    const auto entry = endpoints::rejected_settings_entry(*stored.definition, stored.revision);
    for (const auto& report : host_reports())
      if (std::ranges::count(report.missing_secrets, entry) > 0)
        add({misconfigured,
             "the binary of node " + std::to_string(report.node) + " lacks the connector " +
                 stored.definition->connector +
                 " or rejects its settings. Install a binary that accepts them, or run `" +
                 command("update") + '`'});
  }

  void compare_files(System system) {
    auto nodes = json_value::make_object();
    std::set<std::string> variants;
    std::string listing;
    for (const auto& report : host_reports()) {
      const auto* entry = bindings::file_entry(report, system);
      const auto variant = entry != nullptr ? entry->fingerprint : "missing";
      variants.insert(variant);
      nodes.set(std::to_string(report.node), variant);
      listing +=
          (listing.empty() ? "node " : ", node ") + std::to_string(report.node) + ": " + variant;
    }
    item_.set("nodes", std::move(nodes));
    if (variants.size() > 1)
      add({misconfigured,
           "the nodes' [[endpoints]] entries differ (" + listing +
               "). Make the files equal, or replace them with `millrace endpoint add`"});
    else if (variants.contains("missing"))
      add({misconfigured,
           "the system is bound, but the entry is missing from the file of every node of "
           "the plant. Restore it, or unbind the system with `" +
               command("remove") + '`'});
  }

  result<void> append_file_binding(System system, json_value& items) {
    endpoint_set::EndpointT shown;
    shown.definition = std::make_unique<endpoints::definition>();
    shown.definition->name = std::string(endpoints::file_endpoint_prefix) + EnumNameSystem(system);
    shown.definition->system = system;
    shown.definition->connector = "rest";
    shown.definition->output = true;
    if (!start(shown)) return {};
    if (const auto* replacement = bindings::output_for(set_, system)) {
      item_.set("replaced_by", replacement->definition->name);
    } else {
      compare_files(system);
      add_output(system);
      if (auto added = add_last_test(0); !added) return added;
    }
    items.push(item_);
    return {};
  }

  const endpoint_call& in_;
  const cluster_plant& site_;
  endpoint_set::StateT set_;
  const std::vector<endpoint_view>& queues_;
  json_value item_;
};

result<std::vector<cluster_plant>> placed_sites(const endpoint_call& in) {
  if (in.g.cluster != nullptr) {
    const auto view =
        in.blocking().call<cluster_view>([&](engine_api&, auto cb) { in.g.cluster->look(cb); });
    if (!view) return view.error();
    return plants_of(*view);
  }
  const auto all = in.blocking().call<std::vector<plant_status>>(
      [](engine_api& api, auto cb) { api.plants(cb); });
  if (!all) return all.error();
  std::vector<cluster_plant> out;
  for (const auto& one : *all) {
    auto& site = out.emplace_back();
    site.plant = one.plant;
    site.leader = site.voters.emplace_back(1);
  }
  return out;
}

}  // namespace

endpoint_response list_endpoints(const endpoint_call& in) {
  const auto sites = placed_sites(in);
  if (!sites) return sites.error();
  const auto queues = in.blocking().call<std::vector<endpoint_view>>(
      [](engine_api& api, auto cb) { api.endpoints(cb); });
  if (!queues) return queues.error();
  auto items = json_value::make_array(), problems = items, missing = items;
  const auto append = [&](const cluster_plant& site) -> result<void> {
    auto set = in.blocking().state<endpoint_set::StateT>(endpoints::set_address(site.plant));
    if (!set) return set.error();
    plant_endpoints status(in, site, std::move(*set), *queues);
    status.append_orphans(problems);
    return status.append_to(items);
  };
  if (in.plant.empty()) {
    for (const auto& site : *sites)
      if (site.plant != system_plant && in.c->who.may_access(site.plant) &&
          (site.leader == 0 || !append(site)))
        missing.push(site.plant);
  } else {
    const auto site = std::ranges::find(*sites, in.plant, &cluster_plant::plant);
    if (site == sites->end()) return error{"node.not_ready", "The plant is not placed yet."};
    if (const auto appended = append(*site); !appended) return appended.error();
  }
  return json_value::make_object({{"items", std::move(items)},
                                  {"problems", std::move(problems)},
                                  {"complete", missing.items().empty()},
                                  {"missing", missing}});
}

endpoint_response show_endpoint(const endpoint_call& in) {
  const auto list = list_endpoints(in);
  if (!list) return list;
  const auto& items = list->find("items")->items();
  if (items.empty()) return in.not_found();
  return items.front();
}

endpoint_response list_endpoint_versions(const endpoint_call& in) {
  const auto limit = limit_of(in.c->target);
  if (limit < 1) return invalid_field("limit", "must be 1 to 1000");
  const auto prefix = in.name + '/';
  const std::string cursor(in.c->target.get("cursor"));
  if (cursor.size() > 10) return error{"cursor.invalid", "Use `next` of the previous page."};
  auto rows = in.blocking().rows(endpoints::set_address(in.plant), "versions", prefix + cursor,
                                 static_cast<std::uint32_t>(limit));
  if (!rows) return rows.error();
  std::erase_if(*rows, [&](const auto& one) { return !one.key.starts_with(prefix); });
  if (rows->empty() && cursor.empty()) return in.not_found();
  auto items = json_value::make_array();
  for (const auto& one : *rows)
    items.push(definition_json(
        in.plant, *endpoints::unpack_table<endpoint_set::VersionRowT>(one.row).endpoint));
  const auto next = std::ssize(*rows) == limit ? json_value(rows->back().key.substr(prefix.size()))
                                               : json_value();
  return json_value::make_object({{"items", std::move(items)}, {"next", next}});
}

}  // namespace millrace::gateway
