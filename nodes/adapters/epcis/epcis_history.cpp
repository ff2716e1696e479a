// Statements are replayed by their event's time, so the order of files does not matter.
#include "nodes/adapters/epcis/epcis_history.hpp"

#include <algorithm>
#include <set>

#include "schemas/text.hpp"

namespace millrace::documents::epcis {
namespace {

constexpr std::size_t statements_per_command_max = 1'000;
constexpr const char* history_kind = "epcis_history";
constexpr const char* history_id = "plant";

trade_item item_in(const json_value& statement) {
  return {statement.text("product"), statement.text("lot"), statement.text("serial"),
          statement.text("other_lot")};
}

json_value statement_of(const std::string& object, const char* action,
                        const trade_item& item = {}) {
  auto out = json_value::make_object({{"object", object}, {"action", action}});
  set_given(out, "product", item.product);
  set_given(out, "lot", item.lot);
  set_given(out, "serial", item.serial);
  set_given(out, "other_lot", item.other_lot);
  return out;
}

bool departure_stands(translation& t, const json_value& statement) {
  const auto shipment = t.state("shipment", statement.text("shipment"));
  return std::ranges::any_of(items_of(shipment, "departures"), [&](const json_value& line) {
    return line.text("report") == statement.text("event") &&
           !is_one_of(line.text("status"), {"reversed", "refused"});
  });
}

std::string key_of(const content_entry& entry) {
  return entry.object.empty() ? entry.item.product + '\t' + entry.item.lot : entry.object;
}

/// Replays the statements that fill and empty a container.
struct load_replay {
  void take(timestamp then, const json_value& one) {
    const auto action = one.text("action");
    const content_entry entry{one.text("other"), item_in(one), one.text("written_quantity"),
                              one.text("written_uom"), action == "removed"};
    const auto key = key_of(entry);
    const auto event = one.text("event").substr(0, one.text("event").find('.'));
    const bool empties = action == "emptied",
               takes_all = entry.is_removed && entry.quantity.empty();
    const bool replaces = empties || action == "observed" || takes_all || !entry.object.empty();
    auto [known, end] = empties ? std::pair(inside.begin(), inside.end()) : inside.equal_range(key);
    while (known != end && replaces) {
      if (action == "observed" && entry.object.empty() && known->second.second == event) break;
      load.ever[known->first].until = then;
      known = inside.erase(known);
    }
    if (!empties && !takes_all) inside.emplace(key, std::pair(entry, event));
    if (!empties && (!entry.is_removed || !load.ever.contains(key))) load.ever[key] = entry;
    has_lost = empties || entry.is_removed;
  }
  const container_load& now() {
    load.inside.clear();
    for (const auto& [key, one] : inside) load.inside.push_back(one.first);
    return load;
  }

  container_load load;
  std::multimap<std::string, std::pair<content_entry, std::string>> inside;  // with its event
  bool has_lost = false;  // by the last statement
};

}  // namespace

json_value::array statements_in(element event, const std::string& occurred_at) {
  if (occurred_at.empty()) return {};
  const auto action = event["action"].peek();
  const auto step = term_in(event["bizStep"].peek());
  const auto parent = event.name() == "AggregationEvent" && step != "void_shipping"
                          ? object_of(event["parentID"].peek())
                          : "";
  // Senders repeat a pallet's contents when they ship or receive it, also with the action ADD.
  const bool adds =
      action == "ADD" && !is_one_of(step, {"shipping", "departing", "arriving", "receiving"});
  const auto* change = action == "DELETE" ? "removed" : adds ? "added" : "observed";
  const auto items = items_in(event, event.name() == "TransformationEvent" ? "output" : "");
  json_value::array out;
  if (!parent.empty() && items.empty() && action == "DELETE")
    out.push_back(statement_of(parent, "emptied"));
  for (const auto& [at, item, quantity, unit] : items) {
    const auto object = object_of(at.peek());
    if (!object.empty() && !item.lot.empty() && field_of(event, "ilmd"))
      out.push_back(statement_of(object, "commissioned", item));
    if (parent.empty()) continue;
    auto& content = out.emplace_back(statement_of(parent, change, item));
    set_given(content, "other", object);
    set_given(content, "written_quantity", quantity.peek());
    set_given(content, "written_uom", unit.peek());
    if (!object.empty() && action != "DELETE")
      out.push_back(statement_of(object, "packed", item).set("other", parent));
  }
  const auto id = fingerprint(field_of(event, "eventID").peek() + '\n' + occurred_at).substr(0, 16);
  std::map<std::string, int> seen;  // an event may list equal quantities of a lot
  for (auto& one : out) {
    const auto repeats = one.has("written_quantity") ? seen[one.dump()]++ : 0;
    one.set("event", id + '.' + std::to_string(repeats)).set("at", occurred_at);
  }
  return out;
}

bool is_returnable(const std::string& object) {
  return object.size() != 18 || object.find_first_not_of("0123456789") != std::string::npos;
}

json_value own_handling_unit(translation& t, const std::string& id) {
  const auto state = t.state("handling_unit", id);
  return is_one_of(state.text("status"), {"packed", "shipped"}) ? state : json_value();
}

std::string object_of(const std::string& uri) {
  const auto item = item_of(uri);
  if (uri.empty() || (!item.product.empty() && item.serial.empty())) return {};
  const auto key = item.serial.empty() ? sscc_of(uri) : item.product + '.' + item.serial;
  return is_actor_id(key) ? key : fingerprint(uri);
}

void remember(translation& t, const json_value::array& statements, sent_as how, bool withdrawn) {
  for (auto first = statements.begin(); first != statements.end();) {
    const auto end = std::ranges::next(first, statements_per_command_max, statements.end());
    auto& command = t.send(System::erp, history_kind, history_id, "record",
                           json_value::make_object({{"statements", json_value::array(first, end)},
                                                    {"withdrawn", withdrawn}}));
    command.key_suffix = fingerprint(command.body.dump());  // a retry may have found more
    command.is_stop = how == sent_as::stop;
    (how == sent_as::part_of_departure ? command.duplicate_on : command.wait_on) = {
        "command.unknown", "route.unknown"};
    first = end;
  }
}

std::string container_load::digest() const {
  std::map<std::string, decimal> totals;
  for (const auto& one : inside) {
    const auto written = decimal::parse(one.quantity);
    const auto more = written ? *written : decimal::from_units(1);
    auto& sum = totals[key_of(one) + '\t' + one.unit + (written ? "" : one.quantity)];
    sum = decimal::checked_add(sum, one.is_removed ? -more : more).value_or(sum);
  }
  std::string text;
  for (const auto& [key, sum] : totals)
    if (!sum.is_zero()) text += key + '\t' + sum.to_string() + '\n';
  return text.empty() ? text : fingerprint(text);
}

object_history::object_history(translation& t, const std::string& object) : object_(object) {
  const auto row = t.row(history_kind, history_id, "objects", object);
  for (const auto& one : items_of(row, "statements"))
    if (const auto at = timestamp::parse(one.text("at"));
        at && (!one.has("shipment") || departure_stands(t, one)))
      statements_.emplace_back(*at, one);
  std::ranges::stable_sort(statements_, {}, [](const auto& one) { return one.first; });
}

object_history object_history::after(const json_value::array& statements, bool withdrawn) const {
  const auto identity = [](const json_value& one) {
    return std::array{one.text("event"),   one.text("action"), one.text("other"),
                      one.text("product"), one.text("lot"),    one.text("written_quantity")};
  };
  std::set<std::array<std::string, 6>> given;
  for (const auto& one : statements)
    if (one.text("object") == object_) given.insert(identity(one));
  auto out = *this;
  std::erase_if(out.statements_,
                [&](const auto& one) { return given.contains(identity(one.second)); });
  for (const auto& one : statements)
    if (const auto at = timestamp::parse(one.text("at"));
        at && !withdrawn && one.text("object") == object_)
      out.statements_.emplace_back(*at, one);
  std::ranges::stable_sort(out.statements_, {}, [](const auto& one) { return one.first; });
  return out;
}

std::vector<std::pair<timestamp, json_value>> object_history::since(timestamp at,
                                                                    std::string_view action) const {
  auto out = statements_;
  std::erase_if(
      out, [&](const auto& one) { return one.first < at || one.second.text("action") != action; });
  return out;
}

trade_item object_history::commissioned_as() const {
  trade_item out;
  for (const auto& [at, one] : statements_)
    if (one.has("lot") && is_one_of(one.text("action"), {"commissioned", "packed"}))
      out = item_in(one);
  return out;
}

container_load object_history::load_at(timestamp at) const {
  load_replay replay;
  std::optional<container_load> out;  // once the replay has passed `at`
  std::optional<timestamp> left;
  for (const auto& [then, one] : statements_) {
    const auto action = one.text("action");
    if (at < then && !out) out = replay.now();
    if (action == "shipped") {
      (out ? *out : replay.load).departures.push_back(one);
      left = then;
    }
    const bool fills = is_one_of(action, {"added", "observed"});
    // Nobody need report that a returnable container has come back empty.
    if ((fills && replay.has_lost && replay.now().digest().empty()) ||
        (action == "added" && left && *left < then && is_returnable(object_))) {
      if (out) break;
      replay = {};
      left.reset();
    }
    if (fills || is_one_of(action, {"removed", "emptied"})) replay.take(then, one);
  }
  return out ? *out : replay.now();
}

bool object_history::has_moved_from(const std::string& container, timestamp at) const {
  auto last = container;
  for (const auto& [then, one] : statements_)
    if (then <= at && one.text("action") == "packed") last = one.text("other");
  return last != container;
}

}  // namespace millrace::documents::epcis
