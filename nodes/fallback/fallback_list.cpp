// The list is made of what the API shows: no second truth beside it.
#include "nodes/fallback/fallback_list.hpp"

#include <chrono>
#include <functional>

#include "nodes/http/http_client.hpp"
#include "nodes/tables/output.hpp"
#include "schemas/native.hpp"

namespace millrace::fallback {
namespace {

using onboarding_file::node_client;
using taker = std::function<void(const std::string& id, const json_value& state)>;

constexpr const char* lost_holds_warning =
    "Holds may be missing after a restore or a failover. Ask quality before you use any lot.";

/// Adds the entries that a lot keeps in the rows "more-<name>" to the list `name` of its state.
result<void> add_overflow(node_client& node, const std::string& actor, const std::string& name,
                          json_value& state) {
  if (!state.has("more_" + name)) return {};
  auto all = state.has(name) ? *state.find(name) : json_value::make_array();
  const auto read =
      node.each_item(actor + "/more-" + name + "?limit=1000&", [&](const json_value& item) {
        if (const auto* entry = item.at("/row/entry")) all.push(*entry);
      });
  state.set(name, std::move(all));
  return read;
}

/// Every actor of a list, over all pages.
result<void> each(node_client& node, const std::string& path, const taker& take) {
  result<void> rows;
  const auto read = node.each_item(path + "limit=500&", [&](const json_value& item) {
    if (!item.has("state")) return;
    const auto address = item.text("address");  // plant/kind/id; the id may contain slashes
    const auto id = address.substr(address.find('/', address.find('/') + 1) + 1);
    auto state = *item.find("state");
    for (const auto* name : {"holds", "reservations"})
      if (rows)
        rows = add_overflow(node, path.substr(0, path.find('?')) + '/' + percent_encode(id), name,
                            state);
    take(id, state);
  });
  return read ? rows : read;
}

/// The reason, with the units or the operation that the hold is limited to.
std::string reason_of(const json_value& hold) {
  std::string scope;
  if (const auto* units = hold.find("serials"))
    for (const auto& one : units->items()) scope += (scope.empty() ? "units " : ", ") + one.text();
  if (hold.text("status") == "future")
    scope += (scope.empty() ? "from operation " : " from operation ") + hold.text("operation");
  return hold.text("reason") + (scope.empty() ? "" : " (" + scope + ')');
}

bool is_positive(const std::string& quantity) {
  const auto value = decimal::parse(quantity);
  return value && value->is_positive();
}

std::string quantity_of(const json_value& hold) {
  if (is_positive(hold.text("quantity"))) return hold.text("quantity");
  const auto* units = hold.find("serials");
  return units == nullptr || units->items().empty() ? std::string()
                                                    : std::to_string(units->items().size());
}

void take_holds(list& out, const std::string& subject, const json_value& state) {
  const auto* holds = state.find("holds");
  if (holds == nullptr) return;
  for (const auto& h : holds->items())
    out.held.push_back({subject, h.text("hold"), h.text("type"), quantity_of(h), state.text("unit"),
                        h.text("location"), reason_of(h), h.text("placed_by"),
                        h.text("placed_at")});
}

void take_order(list& out, const std::string& id, const json_value& state) {
  take_holds(out, "order " + id, state);
  const auto* operations = state.find("operations");
  if (operations == nullptr) return;
  for (const auto& o : operations->items())
    out.orders.push_back({id, state.text("material"), o.text("operation"), o.text("work_center"),
                          o.text("planned"), o.text("yield"), state.text("unit"), o.text("status"),
                          state.text("due")});
}

void take_lot(list& out, const std::string& id, const json_value& state) {
  take_holds(out, "lot " + id, state);
  if (state.text("expired") == "true") return;
  const auto line = [&](const std::string& quantity, const std::string& order) {
    out.usable.push_back(
        {id, state.text("material"), quantity, state.text("unit"), order, state.text("expires")});
  };
  if (is_positive(state.text("allocatable"))) line(state.text("allocatable"), {});
  if (const auto* reserved = state.find("reservations"))
    for (const auto& r : reserved->items())
      if (is_positive(r.text("quantity"))) line(r.text("quantity"), r.text("order"));
}

/// Also true if the node cannot say, because a list with a warning is better than none.
bool has_lost_work(node_client& node, const std::string& plant_path) {
  const auto gaps = node.must("ops", "GET", plant_path + "/gaps");
  if (!gaps) return gaps.error().code != "route.unknown";  // version 0.4 has no such route
  return gaps->at("/items/0") != nullptr || is_positive(gaps->text("conflicts"));
}

/// A table of text: columns as wide as their widest cell.
class table {
 public:
  explicit table(std::vector<std::string> head) { rows_.push_back(std::move(head)); }
  void add(std::vector<std::string> row) {
    for (auto& cell : row) cell = tables::single_line(cell);
    rows_.push_back(std::move(row));
  }
  [[nodiscard]] std::string text() const {
    std::vector<std::size_t> widths(rows_.front().size());
    for (const auto& row : rows_)
      for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
    std::string out;
    for (const auto& row : rows_) {
      std::string line;
      for (std::size_t i = 0; i < row.size(); ++i)
        line += row[i] + std::string(widths[i] - row[i].size() + 2, ' ');
      line.erase(line.find_last_not_of(' ') + 1);
      out += line + '\n';
    }
    return out;
  }

 private:
  std::vector<std::vector<std::string>> rows_;
};

void add_row(std::string& out, const std::vector<std::string>& fields) {
  for (std::size_t i = 0; i < fields.size(); ++i)
    out += (i == 0 ? "" : ",") + tables::csv_text_cell(fields[i]);
  out += '\n';
}

}  // namespace

result<list> read_list(node_client& node, const std::string& plant) {
  list out;
  out.plant = plant;
  out.as_of = timestamp::from_micros(std::chrono::duration_cast<std::chrono::microseconds>(
                                         std::chrono::system_clock::now().time_since_epoch())
                                         .count())
                  .to_string();
  const auto base = "/v1/plants/" + percent_encode(plant);
  for (const auto* life : {"partially_released", "released"})
    if (auto read = each(node, base + "/orders?life=" + life + '&',
                         [&](const auto& id, const auto& state) { take_order(out, id, state); });
        !read)
      return read.error();
  if (auto read = each(node, base + "/batches?",
                       [&](const auto& id, const auto& state) { take_lot(out, id, state); });
      !read)
    return read.error();
  out.may_lack_holds = has_lost_work(node, base);
  return out;
}

std::string as_text(const list& of) {
  std::string out = "Plant " + of.plant + ", as of " + of.as_of + '\n';
  if (of.may_lack_holds) out += std::string("\nWARNING: ") + lost_holds_warning + '\n';
  out += "\nHELD: neither use nor ship\n";
  table held({"what", "hold", "type", "quantity", "place", "since", "by", "reason"});
  for (const auto& h : of.held)
    held.add({h.subject, h.hold, h.type,
              h.quantity.empty() ? std::string("all") : h.quantity + ' ' + h.unit, h.location,
              h.since, h.by, h.reason});
  out += held.text() + "\nOPEN ORDERS\n";
  table orders({"order", "material", "operation", "at", "planned", "done", "unit", "due", "made"});
  for (const auto& o : of.orders)
    orders.add({o.order, o.material, o.operation, o.work_center, o.planned, o.done, o.unit, o.due,
                "__________"});
  out += orders.text() + "\nMAY BE USED\n";
  table usable({"lot", "material", "quantity", "unit", "only for", "expires", "used"});
  for (const auto& u : of.usable)
    usable.add({u.batch, u.material, u.quantity, u.unit,
                u.order.empty() ? std::string() : "order " + u.order, u.expires, "__________"});
  return out + usable.text();
}

std::string as_csv(const list& of) {
  std::string out;
  add_row(out, {"section", "id", "material", "operation", "place", "quantity", "done", "unit",
                "status", "reason", "by", "since"});
  if (of.may_lack_holds)
    add_row(out, {"warning", {}, {}, {}, {}, {}, {}, {}, "gap_open", lost_holds_warning, {}, {}});
  for (const auto& h : of.held)
    add_row(out, {"held",
                  h.subject,
                  {},
                  {},
                  h.location,
                  h.quantity,
                  {},
                  h.unit,
                  h.type,
                  h.hold + ": " + h.reason,
                  h.by,
                  h.since});
  for (const auto& o : of.orders)
    add_row(out, {"order",
                  o.order,
                  o.material,
                  o.operation,
                  o.work_center,
                  o.planned,
                  o.done,
                  o.unit,
                  o.status,
                  {},
                  {},
                  o.due});
  for (const auto& u : of.usable)
    add_row(out, {"usable",
                  u.batch,
                  u.material,
                  {},
                  {},
                  u.quantity,
                  {},
                  u.unit,
                  u.order.empty() ? std::string() : "order " + u.order,
                  {},
                  {},
                  u.expires});
  return out;
}

}  // namespace millrace::fallback
