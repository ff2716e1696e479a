// The views are the documented interface. The tables behind them have typed columns, so that
// neither database needs JSON functions and quantities stay exact.
#include "nodes/adapters/sql_feed/tables.hpp"

#include "nodes/adapters/feed/feed_sink.hpp"

namespace millrace::connectors::sql_feed {
namespace {

using enum column_type;

table view_table(std::string table_name, std::size_t key_width, std::vector<column> columns) {
  columns.insert(columns.begin(), {"plant", name});
  columns.push_back({"copy_run", integer});
  return {std::move(table_name), key_width, std::move(columns)};
}

void define_feed_tables(feed_tables& out) {
  // clang-format off
  out.feeds = {"feeds", 1, {
      {"plant", name}, {"endpoint", name}, {"stream_id", name}, {"start_id", name},
      {"write_token", name}, {"last_position", name}, {"written_at", time}, {"with_views", integer},
      {"copy_run", integer}, {"copy_after", text}, {"last_event", name}, {"mark", integer}}, true};
  out.events = {"events", 4, {
      {"plant", name}, {"generation", integer}, {"entry", integer}, {"ordinal", integer},
      {"event_id", name}, {"type", text}, {"kind", text}, {"actor_id", text}, {"sequence", integer},
      {"occurred_at", time}, {"correlation_id", text}, {"causation_id", text}, {"principal", text},
      {"on_behalf_of", text}, {"data", json}, {"superseded", flag}}, true};
  out.gaps = {"gaps", 3, {
      {"plant", name}, {"after_position", name}, {"resumed_position", name}, {"found_at", time}},
      true};
  // clang-format on
}

void define_view_tables(feed_tables& out) {
  // clang-format off
  out.orders = view_table("order_rows", 2, {
      {"order_id", name}, {"material", text, "/material"}, {"revision", text, "/revision"},
      {"type", name, "/type"}, {"life", name, "/life"}, {"confirmation", name, "/confirmation"},
      {"delivery", name, "/delivery"}, {"dispatch", name, "/dispatch"}, {"unit", text, "/unit"},
      {"quantity", quantity, "/quantity"}, {"released_quantity", quantity, "/released_quantity"},
      {"yield", quantity, "/yield"}, {"scrap", quantity, "/scrap"}, {"rework", quantity, "/rework"},
      {"delivered", quantity, "/delivered"}, {"confirmations", integer, "/confirmations"},
      {"postings_open", integer, "/postings_open"},
      {"postings_refused", integer, "/postings_refused"}, {"start_at", time, "/start"},
      {"due_at", time, "/due"}, {"released_at", time, "/released_at"}, {"erp_id", text, "/erp_id"},
      {"mes_id", text, "/mes_id"}, {"hold_id", text, "/holds/0/hold"}});
  out.lots = view_table("lot_rows", 2, {
      {"lot_id", name}, {"material", text, "/material"}, {"quality", name, "/quality"},
      {"unit", text, "/unit"}, {"allocatable", quantity, "/allocatable"},
      {"arrived", quantity, "/arrived"}, {"issued", quantity, "/issued"},
      {"consumed", quantity, "/consumed"}, {"shipped", quantity, "/shipped"},
      {"supplier", text, "/supplier"}, {"supplier_lot", text, "/supplier_lot"},
      {"order_id", text, "/order"}, {"received_at", time, "/received_at"},
      {"expires_at", time, "/expires"}, {"expired", flag, "/expired"}, {"erp_id", text, "/erp_id"},
      {"mes_id", text, "/mes_id"}, {"inputs", integer, "/inputs"}});
  out.stock = view_table("stock_rows", 3, {
      {"lot_id", name}, {"line", integer}, {"location", text, "/location"}, {"type", name, "/type"},
      {"quantity", quantity, "/quantity"}});
  out.lot_holds = view_table("lot_hold_rows", 3, {
      {"lot_id", name}, {"hold_id", name}, {"type", name, "/entry/type"},
      {"status", name, "/entry/status"}, {"source", text, "/entry/source"},
      {"placed_at", time, "/entry/placed_at"}, {"cleared_at", time, "/entry/cleared_at"},
      {"released_at", time, "/released_at"}, {"released_by", text, "/released_by"}});
  out.holds = view_table("hold_rows", 2, {
      {"hold_id", name}, {"status", name, "/status"}, {"type", name, "/type"},
      {"reason", text, "/reason"}, {"source", text, "/source"}, {"lot_id", text, "/batch"},
      {"placed_by", text, "/placed_by"}, {"asked_at", time, "/asked_at"},
      {"contained_at", time, "/contained_at"}, {"enforced_at", time, "/enforced_at"},
      {"released_at", time, "/released_at"}, {"released_by", text, "/released_by"},
      {"release_reason", text, "/release_reason"}, {"lots", integer, "/lots"},
      {"escapes", integer, "/escapes"}, {"systems_open", integer, "/systems_open"},
      {"systems_failed", integer, "/systems_failed"}, {"overdue", flag, "/overdue"},
      {"recall", flag, "/recall"}});
  out.links = view_table("link_rows", 3, {
      {"lot_id", name}, {"link_number", integer}, {"input_plant", name, "/link/plant"},
      {"input_lot_id", name, "/link/batch"}, {"input_material", text, "/link/material"},
      {"quantity", quantity, "/link/quantity"}, {"unit", text, "/link/unit"},
      {"order_id", text, "/link/order"}, {"operation", text, "/link/operation"},
      {"report", text, "/link/report"}, {"basis", name, "/link/basis"},
      {"linked_at", time, "/link/at"}, {"removed_at", time, "/removed_at"}});
  out.unreadable = view_table("unreadable_rows", 3, {{"kind", name}, {"actor_id", name}});
  // clang-format on
}

std::string sql_type(const column& of, dialect form) {
  const bool postgres = form == dialect::postgres;
  switch (of.type) {
    case name:
      return postgres ? "text" : "varchar(200)";
    case text:
      return postgres ? "text" : "longtext";
    case integer:
      return "bigint";
    case quantity:
      return "numeric(19, 6)";
    case time:
      return postgres ? "timestamptz" : "datetime(6)";
    case flag:
      return "boolean";
    case json:  // MariaDB's `json` has a collation that cannot be compared with the other columns'
      return postgres ? "jsonb" : "longtext CHECK (JSON_VALID(" + of.name + "))";
  }
  return {};
}

std::string joined_names(std::span<const column> columns) {
  std::string out;
  for (const auto& one : columns) out += (out.empty() ? "" : ", ") + one.name;
  return out;
}

/// Without `copy_run`.
std::string shown_columns(const table& of) {
  return joined_names(std::span(of.columns).first(of.columns.size() - 1));
}

/// PostgreSQL can store U+0000 neither in text nor in jsonb.
std::string without_nul(std::string value, bool is_json) {
  if (!is_json) {
    for (auto at = value.find('\0'); at != std::string::npos; at = value.find('\0', at))
      value.replace(at, 1, "\uFFFD");
    return value;
  }
  for (auto at = value.find('\\'); at != std::string::npos; at = value.find('\\', at + 2))
    if (value.compare(at + 1, 5, "u0000") == 0) value.replace(at + 2, 4, "fffd");
  return value;
}

}  // namespace

std::vector<const table*> feed_tables::all() const {
  auto out = of_views();
  out.insert(out.begin(), {&feeds, &events, &gaps});
  return out;
}

const feed_tables& tables() {
  static const feed_tables defined = [] {
    feed_tables out;
    define_feed_tables(out);
    define_view_tables(out);
    return out;
  }();
  return defined;
}

std::vector<view> views(const std::string& prefix) {
  const auto& t = tables();
  const auto from = [&](const table& source) { return " FROM " + prefix + source.name; };
  const auto select = [](const table& source) { return "SELECT " + shown_columns(source); };
  const std::string of_lot = " x WHERE x.plant = l.plant AND x.lot_id = l.lot_id";
  const std::string in_force = "released_at IS NULL AND cleared_at IS NULL AND status <> 'future'";
  const auto no_marks = std::string(" WHERE plant NOT LIKE '") + mark_prefix + "%'";
  return {
      {"orders", select(t.orders) + from(t.orders) + no_marks},
      {"lots", select(t.lots) + ", (SELECT COALESCE(SUM(x.quantity), 0)" + from(t.stock) + of_lot +
                   ") AS on_hand, EXISTS (SELECT 1" + from(t.lot_holds) + of_lot + " AND " +
                   in_force + ") AS held" + from(t.lots) + " l" + no_marks},
      {"stock", "SELECT plant, lot_id, location, type, quantity" + from(t.stock) + no_marks},
      {"holds", select(t.holds) + from(t.holds) + no_marks},
      {"lot_holds",
       select(t.lot_holds) + ", (" + in_force + ") AS in_force" + from(t.lot_holds) + no_marks},
      {"genealogy",
       "SELECT plant, lot_id, COALESCE(input_plant, plant) AS input_plant, input_lot_id, "
       "input_material, quantity, unit, order_id, operation, report, basis, linked_at" +
           from(t.links) + no_marks + " AND removed_at IS NULL"},
      {"unreadable", select(t.unreadable) + from(t.unreadable) + no_marks},
      {"status",
       "SELECT plant, endpoint, last_position, written_at, (with_views = 1 AND copy_after IS NULL "
       "AND NOT EXISTS (SELECT 1" +
           from(t.unreadable) + " x WHERE x.plant = f.plant)) AS views_complete" + from(t.feeds) +
           " f"}};
}

std::string column_list(const table& of) { return joined_names(of.columns); }

std::vector<std::string> create_table(const table& which, const std::string& prefix, dialect form) {
  const auto full_name = prefix + which.name;
  auto create = "CREATE TABLE IF NOT EXISTS " + full_name + " (";
  for (const auto& one : which.columns) create += one.name + ' ' + sql_type(one, form) + ", ";
  create += "PRIMARY KEY (" + joined_names(std::span(which.columns).first(which.key_width)) + "))";
  // MariaDB's default collation would take the lots `a`, `A` and `a ` for one.
  if (form == dialect::mariadb)
    create += " ENGINE = InnoDB CHARACTER SET utf8mb4 COLLATE utf8mb4_nopad_bin";
  std::vector out{create};
  if (&which == &tables().links)
    out.push_back("CREATE INDEX IF NOT EXISTS " + full_name + "_input ON " + full_name +
                  " (input_lot_id)");
  // Without it, a restore of the plant would scan all events within one statement's time limit.
  if (&which == &tables().events)
    out.push_back("CREATE INDEX IF NOT EXISTS " + full_name + "_superseded ON " + full_name +
                  (form == dialect::postgres ? " (plant) WHERE superseded" : " (superseded)"));
  return out;
}

std::string insert_text(const table& into, std::size_t rows, const std::string& prefix,
                        dialect form) {
  auto out = "INSERT INTO " + prefix + into.name + " (" + column_list(into) + ") VALUES ";
  const auto row = '(' + sql::placeholders(into.columns.size()) + ')';
  for (std::size_t i = 0; i < rows; ++i) out.append(i == 0 ? "" : ", ").append(row);
  const bool postgres = form == dialect::postgres;
  const std::span all(into.columns);
  out += postgres ? " ON CONFLICT (" + joined_names(all.first(into.key_width)) + ") DO "
                  : " ON DUPLICATE KEY UPDATE ";
  if (into.keeps_first) return out + (postgres ? "NOTHING" : "plant = plant");
  if (postgres) out += "UPDATE SET ";
  for (const auto& one : all.subspan(into.key_width))
    out += one.name + (postgres ? " = excluded." + one.name : " = VALUES(" + one.name + ')') +
           (&one == &all.back() ? "" : ", ");
  return out;
}

json_value stored_value(json_value value, column_type type, dialect form) {
  if (!value.is_string()) return value;
  auto content = value.text();
  if (content.empty()) return {};
  if (type != time) return without_nul(well_formed(std::move(content)), type == json);
  if (form == dialect::postgres) return content;
  content.pop_back();  // the Z: datetime has no zone, and holds UTC
  return content.replace(10, 1, " ");
}

}  // namespace millrace::connectors::sql_feed
