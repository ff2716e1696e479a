// Statements are replayed by their event's time, so the order of files does not matter.
#include "nodes/adapters/epcis/epcis_history.hpp"

#include <algorithm>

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

json_value::array statements_in(element event) {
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
  return out;
}

}  // namespace

std::string object_of(const std::string& uri) {
  const auto item = item_of(uri);
  if (uri.empty() || (!item.product.empty() && item.serial.empty())) return {};
  const auto key = item.serial.empty() ? sscc_of(uri) : item.product + '.' + item.serial;
  return is_actor_id(key) ? key : fingerprint(uri);
}

void remember(translation& t, element event, const std::string& occurred_at) {
  auto statements = statements_in(event);
  if (statements.empty() || occurred_at.empty()) return;
  const auto id = fingerprint(field_of(event, "eventID").peek() + '\n' + occurred_at).substr(0, 16);
  std::map<std::string, int> seen;  // an event may list equal quantities of a lot
  for (auto& one : statements) {
    const auto repeats = one.has("written_quantity") ? seen[one.dump()]++ : 0;
    one.set("event", id + '.' + std::to_string(repeats)).set("at", occurred_at);
  }
  for (auto first = statements.begin(); first != statements.end();) {
    const auto end = std::ranges::next(first, statements_per_command_max, statements.end());
    t.send(System::erp, history_kind, history_id, "record",
           json_value::make_object(
               {{"statements", json_value::array(first, end)},
                {"withdrawn", static_cast<bool>(field_of(event, "errorDeclaration"))}}))
        .duplicate_on = {"command.unknown"};  // below feature level 5
    first = end;
  }
}

object_history::object_history(translation& t, const std::string& object) {
  const auto row = t.row(history_kind, history_id, "objects", object);
  for (const auto& one : items_of(row, "statements"))
    if (const auto at = timestamp::parse(one.text("at"))) statements_.emplace_back(*at, one);
  std::ranges::stable_sort(statements_, {}, [](const auto& one) { return one.first; });
}

trade_item object_history::commissioned_as() const {
  trade_item out;
  for (const auto& [at, one] : statements_)
    if (one.has("lot") && is_one_of(one.text("action"), {"commissioned", "packed"}))
      out = item_in(one);
  return out;
}

std::vector<content_entry> object_history::contents_at(timestamp at, bool or_last) const {
  std::multimap<std::string, std::pair<content_entry, std::string>> inside;  // with its event
  std::vector<content_entry> out;
  for (const auto& [then, one] : statements_) {
    const auto action = one.text("action");
    if (at < then || is_one_of(action, {"commissioned", "packed"})) continue;
    const content_entry entry{one.text("other"), item_in(one), one.text("written_quantity"),
                              one.text("written_uom"), action == "removed"};
    const auto key =
        entry.object.empty() ? entry.item.product + '\t' + entry.item.lot : entry.object;
    const auto event = one.text("event").substr(0, one.text("event").find('.'));
    const bool takes_all = entry.is_removed && entry.quantity.empty();
    const bool replaces = takes_all || action == "observed" || !entry.object.empty();
    if (action != "emptied" && !entry.is_removed && inside.empty()) out.clear();
    auto [known, end] =
        action == "emptied" ? std::pair(inside.begin(), inside.end()) : inside.equal_range(key);
    while (known != end && (replaces || action == "emptied")) {
      if (action == "observed" && entry.object.empty() && known->second.second == event) break;
      if (or_last) out.push_back(known->second.first);
      known = inside.erase(known);
    }
    if (action != "emptied" && !takes_all) inside.emplace(key, std::pair(entry, event));
  }
  if (!inside.empty()) out.clear();
  for (const auto& [key, one] : inside) out.push_back(one.first);
  return out;
}

bool object_history::has_moved_from(const std::string& container, timestamp at) const {
  auto last = container;
  for (const auto& [then, one] : statements_)
    if (then <= at && one.text("action") == "packed") last = one.text("other");
  return last != container;
}

}  // namespace millrace::documents::epcis
