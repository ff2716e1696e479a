// The problems are real: the simulated systems cause them, and the usual actions resolve them.
// Continuous production uses materials of its own, so the problems do not stop it.
#include "nodes/demo/live_plants.hpp"

#include "nodes/audit/audit_key.hpp"
#include "nodes/audit/drill_file.hpp"
#include "nodes/simulators/built_in_mapping.hpp"

namespace millrace::demo {
namespace {

constexpr std::string_view live_plants_text = R"(Scenario: Two plants at work
Systems: erp, mes, qms, mes-lyon (mes of lyon, speaks mes_isa95)

Plant: lyon
Chapter: A second plant uses the same supplier lot
  ops sends commission region eu, time_zone Europe/Paris
  erp does define-material plant lyon, material HOUSING, revision A, base_unit EA
  erp does define-material plant lyon, material PUMP-200, revision A, base_unit EA,
      routing [{operation 0010, work_center L-1}], components [{material HOUSING, quantity 1, unit EA, operation 0010}]
  erp does receive plant lyon, batch HSG-0002, material HOUSING, quantity 40, unit EA, supplier ACME, supplier_lot L-17
  mes-lyon does count lot HSG-0002, part HOUSING, qty 40, uom EA
  erp does create-order plant lyon, order 2000017, material PUMP-200, revision A, quantity 8, unit EA
  erp does request-release plant lyon, order 2000017
  expect orders/2000017 dispatch dispatched
  mes-lyon runs order 2000017, output_lot PMP-0002
  expect batches/PMP-0002 allocatable 8
  expect erp stock.PMP-0002.unrestricted 8
  wms sends shipments/S-2 plan customer C-12, items [{item 10, material PUMP-200, quantity 3, unit EA}]
  wms sends shipments/S-2 allocate item 10, batch PMP-0002, quantity 3, unit EA
  wms sends shipments/S-2 pick
  wms sends shipments/S-2 ship
  expect erp stock.PMP-0002.unrestricted 5
  mes-lyon does count lot PMP-0002, part PUMP-200, qty 5, uom EA
  qms does place-hold plant lyon, batch PMP-0002, hold H-20, type quality, reason Customer reports a leaking housing
  expect holds/H-20 status enforced_with_escapes
  tell QMS: Holds lot PMP-0002 in a second plant, Lyon. Three of its pumps have shipped.

Plant: hamburg
Chapter: The ERP rejects a posting
  # The simulated MES knows only what it has made and used, so people count the rest.
  mes does count lot HSG-0001, part HOUSING, qty 90, uom EA
  mes does count lot PMP-0001, part PUMP-100, qty 5, uom EA
  wms sends shipments/S-3 plan customer C-31, items [{item 10, material PUMP-100, quantity 2, unit EA}]
  wms sends shipments/S-3 allocate item 10, batch PMP-0001, quantity 2, unit EA
  erp does create-order order 1000043, material PUMP-100, revision A, quantity 20, unit EA
  erp does request-release order 1000043
  expect orders/1000043 dispatch dispatched
  erp does post-movement BWART 551, CHARG HSG-0001, MATNR HOUSING, MENGE 80, MEINS EA
  mes runs order 1000043, step 0010
  expect /v1/deadletters?plant=hamburg some items with system erp
  erp does post-movement BWART 552, CHARG HSG-0001, MATNR HOUSING, MENGE 80, MEINS EA
  tell ERP: Rejects a posting of order 1000043 after a wrong scrap booking, which is now reversed.

Chapter: Materials for continuous production
  erp does define-material material CASTING, revision A, base_unit EA
  erp does define-material material VALVE, revision A, base_unit EA,
      routing [{operation 0010, work_center WC-3}], components [{material CASTING, quantity 1, unit EA, operation 0010}]
  erp does define-material plant lyon, material CASTING, revision A, base_unit EA
  erp does define-material plant lyon, material VALVE, revision A, base_unit EA,
      routing [{operation 0010, work_center L-2}], components [{material CASTING, quantity 1, unit EA, operation 0010}]
)";

constexpr std::string_view items_mapping =
    R"({"mapping": "items", "version": 1, "inbound": {"key": "{/item}", "rules": [{"commands": [
  {"kind": "material", "id": "{/item}", "command": "define", "body": {
    "revision": "A", "base_unit": {"$from": "/unit"}, "description": {"$from": "/name"}}}]}]}})";
constexpr std::string_view item_records = R"([
  {"item": "GASKET", "name": "Flat gasket", "unit": "EA"},
  {"item": "GREASE", "name": "Bearing grease", "unit": "KGM"}])";

json_value rest_endpoint(const std::string& name, const std::string& system, json_value settings) {
  return json_value::make_object({{"name", name},
                                  {"system", system},
                                  {"connector", "rest"},
                                  {"settings", std::move(settings)}});
}

}  // namespace

result<scenario> live_plants_scenario() { return parse_scenario(live_plants_text); }

result<void> install_drill_key(world& w) {
  const auto key = audit::make_key();
  if (!key) return error{"demo.not_started", key.error().detail};
  const auto stored =
      w.platform("POST", "/v1/secrets/" + std::string(audit::drill_key_secret), "ops",
                 json_value::make_object({{"value", key->private_pem}, {"reason", "Demo"}}).dump());
  if (!stored.good())
    return error{"demo.not_started", "Drill reports are not signed: " + stored.in_short()};
  w.write_line("drill-key.pub", key->public_pem);
  return {};
}

result<void> install_endpoints(world& w, const std::vector<scenario_system>& systems) {
  result<void> out;
  const auto post = [&](const std::string& path, const std::string& body, const char* sender) {
    if (const auto got = w.platform("POST", "/v1/" + path, sender, body); out && !got.good())
      out = error{"demo.not_started", "An endpoint is missing: " + got.in_short()};
  };
  post("secrets/signing-key",
       json_value::make_object({{"value", demo_secret}, {"reason", "Demo"}}).dump(), "ops");
  for (const std::string site : {"hamburg", "lyon"}) {
    std::map<std::string, const scenario_system*> chosen;
    for (const auto& one : systems)
      if (one.plant == site || (one.plant == "*" && !chosen.contains(one.system)))
        chosen[one.system] = &one;
    for (const auto& [system, one] : chosen) {
      auto settings = json_value::make_object(
          {{"url", w.simulator_url(one->name)}, {"secrets", json_value().push("signing-key")}});
      if (!one->mapping.empty()) settings.set("mapping", simulator::built_in_mapping(one->mapping));
      post("plants/" + site + "/endpoints", rest_endpoint(system, system, settings).dump(), "ops");
      post("plants/" + site + "/bind-system",
           json_value::make_object({{"system", system}, {"adapter", "rest"}}).dump(), "ops");
    }
  }
  const auto items = json_value::make_object({{"mapping", items_mapping}});
  post("plants/hamburg/endpoints", rest_endpoint("items", "erp", items).dump(), "ops");
  post("plants/hamburg/endpoints/items/records", std::string(item_records), "erp");
  return out;
}

void advance_production(world& w, std::uint64_t step) {
  constexpr std::uint64_t first_order = 3'000'000, orders_per_supplier_lot = 6;
  const auto job = step / 2;
  const bool in_lyon = job % 2 == 1;
  const auto number = std::to_string(first_order + job);
  auto body = json_value::make_object({{"order", number}});
  if (step % 2 == 1) {
    w.simulator(in_lyon ? "mes-lyon" : "mes", "POST", "/run",
                body.set("output_lot", "VLV-" + number).dump());
    return;
  }
  const auto act = [&](const std::string& action, json_value fields) {
    w.simulator("erp", "POST", "/act/" + action,
                fields.set("plant", in_lyon ? "lyon" : "hamburg").dump());
  };
  const auto amount =
      json_value::make_object({{"quantity", std::to_string(10 + job % 7 * 5)}, {"unit", "EA"}});
  auto receipt = amount, planned = amount;
  receipt.set("batch", "CST-" + number).set("material", "CASTING").set("supplier", "FERRO");
  w.simulator(in_lyon ? "mes-lyon" : "mes", "POST", "/act/count",
              json_value::make_object({{"lot", "CST-" + number},
                                       {"part", "CASTING"},
                                       {"qty", amount.text("quantity")},
                                       {"uom", "EA"}})
                  .dump());
  act("receive",
      receipt.set("supplier_lot", "F-" + std::to_string(1 + job / orders_per_supplier_lot)));
  act("create-order", planned.set("order", number).set("material", "VALVE").set("revision", "A"));
  act("request-release", body);
  w.get("/v1/plants/" + std::string(in_lyon ? "lyon" : "hamburg") + "/orders/" + number +
        "?until=dispatch:dispatched");
}

}  // namespace millrace::demo
