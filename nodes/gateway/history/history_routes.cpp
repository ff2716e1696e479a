// Each request brings its files, so any node can serve it, and a preview leaves nothing behind.
#include "actors/quality/doubts/history_start.hpp"
#include "nodes/common/wall_clock.hpp"
#include "nodes/gateway/domain/read_records.hpp"
#include "nodes/gateway/domain/read_systems.hpp"
#include "nodes/gateway/domain/recall.hpp"
#include "nodes/gateway/history/history_service.hpp"
#include "nodes/gateway/routes/route_table.hpp"
#include "nodes/history/review.hpp"
#include "nodes/history/sample.hpp"
#include "nodes/history/store.hpp"
#include "nodes/http/form_data.hpp"
#include "schemas/platform/plant_generated.h"
#include "schemas/text.hpp"

namespace millrace::gateway {
namespace {

using history_import::Status;

struct upload_request {
  std::vector<past::uploaded_file> files;
  json_value::array choices;
};

result<upload_request> upload_in(const http::request& r) {
  constexpr std::size_t name_bytes_max = 200;
  const auto parts = http::read_form_data(r.get("Content-Type"), r.body);
  if (!parts) return parts.error();
  upload_request out;
  for (const auto& part : *parts) {
    if (part.name == "choices") {
      const auto given = json_value::parse(part.content);
      if (!given) return given.error();
      out.choices = given->items();
    } else if (part.file_name.empty() || part.file_name.size() > name_bytes_max ||
               !is_utf8(part.file_name)) {
      return error{"request.invalid", "Each file needs a name of at most 200 bytes of UTF-8."};
    } else {
      out.files.push_back({part.file_name, part.content});
    }
  }
  if (out.files.empty()) return error{"request.invalid", "Send at least one file."};
  return out;
}

/// The request's own choices come first, and then those of the newest import with such a table.
void add_earlier_choices(json_value::array& choices, const history_import::StateT& state) {
  for (auto one = state.imports.rbegin(); one != state.imports.rend(); ++one) {
    const auto saved = json_value::parse(one->columns);
    const auto known = choices;
    for (auto table : saved ? saved->items() : json_value::array())
      if (std::ranges::none_of(known, [&](const json_value& other) {
            return other.has("headings") ? *other.find("headings") == *table.find("headings")
                                         : other.text("name") == table.text("name");
          }))
        choices.push_back(table.set("earlier", true));
  }
}

result<json_value> import_history(endpoints::blocking_engine& engine, const call& c,
                                  upload_request given, timestamp reports_from) {
  past::text_pool texts;
  const past::history_store store(engine, c.param("plant"), texts);
  const auto state = store.state();
  if (!state) return state.error();
  auto site = store.picture();
  if (!site) return site.error();
  auto stored = store.movements_without(*state, Status::removing);
  if (!stored) return stored.error();
  site->stored = std::move(*stored);
  site->reports_from = reports_from;
  for (const auto& one : state->imports)
    if (one.unread != 0) site->incomplete[one.number] = one.columns;
  add_earlier_choices(given.choices, *state);
  const auto read = past::read_upload(given.files, given.choices, *site, texts);
  if (!read) return read.error();
  auto out = past::preview_of(*read, *site);
  using level = past::remarks::level;
  const bool is_doubted =
      read->noted.count(level::unread) + read->noted.count(level::ambiguous) != 0;
  const bool has_problem =
      std::ranges::any_of(read->sheets, [](const auto& one) { return !one.problem.empty(); });
  if (c.target.get("dry_run") == "true") return out.set("outcome", "previewed");
  if (has_problem || (read->rows.empty() && read->new_materials.empty()) ||
      (is_doubted && c.target.get("accept") != "true"))
    return out.set("outcome", "refused");
  const auto number = store.add(*read, *site, *state, c.who.who);
  if (!number) return number.error();
  return *number == 0 ? out.set("outcome", "unchanged")
                      : out.set("outcome", "started").set("import", *number);
}

history_service* service_for(core& g, const call_ptr& c) {
  auto* service = g.services.get<history_service>();
  if (service == nullptr)
    c->fail({"route.unknown", "This node keeps no history."});
  else if (g.in_force && !g.in_force(feature::history))
    c->fail(
        {"command.unknown", "History needs feature level 5. Finish the cluster upgrade first."});
  else
    return service;
  return nullptr;
}

void post_history(core& g, const call_ptr& c) {
  auto* service = service_for(g, c);
  if (service == nullptr) return;
  const auto& owned = *g.model.kind("history_import")->command("remove");
  if (speaking_system(c->who.who.systems, owned.owners, owned.any_owner) == 0)
    return c->fail({"command.not_authorised",
                    "An import needs a token for one of: " + system_names(owned.owners) + '.'});
  const auto given = upload_in(c->request());
  if (!given) return c->fail(given.error());
  struct start {
    actors::doubts::plant_systems systems;
    actors::doubts::records known = {};
    timestamp at = {};
  };
  const auto found = std::make_shared<start>(start{{.plant = c->param("plant")}});
  const auto reads = std::make_shared<read_group>(g, c);
  read_systems(*reads, found->systems);
  read_history_start(*reads, found->systems);
  reads->after([found, &group = *reads] {
    feed_search(group, found->known, [found] {
      found->at = start_of_reports(found->known, found->systems.plant, found->systems.history);
    });
  });
  reads->run([service, c, found, files = *given] {
    service->run(c, [c, files, from = found->at](auto& engine) {
      return import_history(engine, *c, files, from);
    });
  });
}

result<json_value> review_history(const core& g, endpoints::blocking_engine& engine,
                                  const call& c) {
  past::text_pool texts;
  const auto id = c.param("plant");
  const past::history_store store(engine, id, texts);
  const auto state = store.state();
  if (!state) return state.error();
  if (actors::history_import::is_changing(*state))
    return error{"history_import.busy",
                 "An import is under way. Review the history when it has finished."};
  const auto site = store.picture();
  if (!site) return site.error();
  auto stored = store.movements_without(*state, Status::removing);
  if (!stored) return stored.error();
  const auto rules = engine.state<plant::StateT>({id, "plant", id});
  if (!rules) return rules.error();
  past::review_terms terms{
      tolerances_of(g, *rules).count_percent, {}, static_cast<std::size_t>(limit_of(c.target))};
  auto unread = state->failed;
  if (unread != 0) terms.unread_materials.emplace();
  for (const auto& one : state->imports) {
    unread += one.unread;
    terms.unread_materials.insert(one.unread_materials.begin(), one.unread_materials.end());
    if (one.unread != 0 && one.unread_materials.empty()) terms.unread_materials.emplace();
  }
  const past::ledger history(std::move(*stored), past::is_opened(*state, Status::removing));
  return past::review_of(history, *site, terms).set("unread", unread);
}

void get_history_review(core& g, const call_ptr& c) {
  if (bad_limit(c, limit_of(c->target))) return;
  if (auto* service = service_for(g, c))
    service->run(c, [&g, c](auto& engine) { return review_history(g, engine, *c); });
}

void get_history_sample(core&, const call_ptr& c) {
  auto book = tables::write_workbook(past::sample_sheets(wall_clock()));
  if (!book) return c->fail(book.error());
  c->answer({200, {{"Content-Type", tables::workbook_media_type}}, std::move(*book)});
}

void declare_history_types(route_table& routes) {
  routes.type("HistoryChoices",
              R"({name, headings?: string[] "Later tables with these headings are read alike",
      content?: `none`|`materials`|`receipts`|`production`|`shipments`|`stock`|`blocks`|`movements`|
                `customer_returns`|`supplier_returns`|`scrap`,
      columns?: map<string> "The heading of each field",
      values?: map<map<string>> "By field: what each value means",
      further_inputs?: boolean "Read pairs of columns such as Flour lot and Flour kg",
      decimal_comma?: boolean, date_order?, encoding?, as_of? "The date of a stock list"})");
  routes.type("HistoryPreview",
              R"({outcome: `previewed`|`refused`|`unchanged`|`started`, import?: integer,
      tables: {choices: HistoryChoices, rows: integer, problem?, fields: {field, title}[],
               samples: string[], further_inputs: string[],
               codes: {field, distinct: integer, options: string[],
                       values: {value, meaning, rows: integer}[]}[]}[],
      totals: {action, movements: integer, lots: integer,
               quantities: {quantity: DecimalString, unit}[]}[],
      movements: integer, known: integer "Of them, those that earlier imports have",
      replaces: integer[], new_materials: {material, unit}[], first_at?: Time, last_at?: Time,
      unread: integer, ambiguous: integer,
      remarks: {level: `unread`|`ambiguous`, table, row: integer, cause}[] "The first 5,000",
      left_out: {cause, rows: integer}[]})");
  routes.type("HistoryGapCause",
              "`missing`|`untraced`|`excess`|`other_plant`|`unconfirmed`|`returned`|`unread`");
  routes.type("HistoryReview",
              R"({lots: integer, older_lots: integer "Without a receipt or production",
      supplier_lots: integer, accounted: integer, unread: integer, stock_confirmed: boolean,
      first_at?: Time, last_at?: Time,
      months: {month, supplier_lots: integer, accounted: integer}[],
      causes: {cause: HistoryGapCause, supplier_lots: integer}[],
      gaps: {supplier, supplier_lot, batch, material, description, unit, received_at?: Time,
             cause: HistoryGapCause,
             where: {batch, material, description, unit, quantity: DecimalString,
                     percent: integer}}[] "The worst first",
      incident_counts: {used_blocked: integer, shipped_blocked: integer, used_expired: integer,
                        shipped_expired: integer, same_day: integer},
      incidents: {kind: `used_blocked`|`shipped_blocked`|`used_expired`|`shipped_expired`,
                  certain: boolean "False on the day of the block", batch, material, description,
                  unit, quantity: DecimalString, at: Time, movements: integer, stopped_batch,
                  since: Time, reason, customers: string[]}[] "The newest first"})");
}

}  // namespace

void add_history_routes(route_table& routes) {
  declare_history_types(routes);
  routes.add(
      {.route = "POST /v1/plants/{plant}/history",
       .summary = "Preview or import CSV and xlsx files as multipart/form-data. The part `choices` "
                  "lists HistoryChoices",
       .needs = api::access::write,
       .plants = api::scope::path,
       .query = R"(dry_run?: boolean, accept?: boolean "Import despite unread and ambiguous rows")",
       .request = "bytes",
       .response = "HistoryPreview",
       .tag = "traceability"},
      post_history);
  routes.add(
      {.route = "GET /v1/plants/{plant}/history/review",
       .summary = "Show which supplier lots of the history are accounted for, and its incidents",
       .needs = api::access::read,
       .plants = api::scope::path,
       .query = R"(limit?: integer "Of each list")",
       .response = "HistoryReview",
       .tag = "traceability"},
      get_history_review);
  routes.add({.route = "GET /v1/history-sample",
              .summary = "Get a workbook with a year of a small bakery",
              .needs = api::access::read,
              .plants = api::scope::none,
              .other_responses = {{200, "bytes", tables::workbook_media_type}},
              .tag = "traceability"},
             get_history_sample);
}

}  // namespace millrace::gateway
