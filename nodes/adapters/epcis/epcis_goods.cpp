// The plant's own records come before the history of events, because they know of later changes.
#include "nodes/adapters/epcis/epcis_goods.hpp"

#include <algorithm>
#include <set>

#include "nodes/adapters/epcis/epcis_history.hpp"
#include "nodes/adapters/kit/unread_parts.hpp"
#include "schemas/text.hpp"

namespace millrace::documents::epcis {
namespace {

constexpr std::size_t objects_per_event_max = 100'000;

/// Sums entries by lot, unit and place. A quantity that cannot be read matters only if it is
/// posted.
class amount_sums {
 public:
  explicit amount_sums(const translation& t) : values_(t.values()) {}

  /// `from` has everything but the item and its quantity.
  void add(const content_entry& entry, lot_amount from) {
    const auto& item = entry.item;
    const auto unit =
        entry.unit.empty() ? result<std::string>(from.unit) : values_.unit(entry.unit);
    from.item = item;
    from.unit = !unit ? entry.unit : unit->empty() ? "EA" : *unit;
    const auto [position, is_new] = positions_.try_emplace(
        {item.product, item.lot, from.unit, from.sscc, from.packed_in, from.left_with}, all.size());
    if (is_new) all.push_back(from);
    auto& sum = all[position->second];
    const auto more =
        !entry.quantity.empty()
            ? values_.number(entry.quantity)
            : result<decimal>(item.serial.empty() ? from.quantity : decimal::from_units(1));
    if (is_new) sum.quantity = {};
    if (!item.serial.empty()) sum.serials.emplace_back(item.serial);
    sum.is_units_only = sum.is_units_only && !item.serial.empty();
    if (!unit || !more) {
      sum.fault = !unit ? unit.error().detail : more.error().detail;
      return;
    }
    const auto total = decimal::checked_add(sum.quantity, entry.is_removed ? -*more : *more);
    if (!total || more->is_negative()) sum.fault = "the quantity is out of range.";
    if (more->is_zero()) sum.fault = "the quantity of lot " + item.lot + " is missing.";
    sum.quantity = total.value_or(sum.quantity);
  }

  std::vector<lot_amount> all;

 private:
  const connectors::value_reader& values_;
  std::map<std::array<std::string, 6>, std::size_t> positions_;
};

/// Goes from identifiers through all levels of packaging, and counts each object once.
class packaging_walk {
 public:
  packaging_walk(translation& t, lot_finder& lots, timestamp at, bool for_hold)
      : sums(t), t_(t), lots_(lots), at_(at), for_hold_(for_hold) {}

  /// Returns an object in it whose goods are not known; empty if there is none.
  std::string follow(element identifier) {
    const auto uri = identifier.peek();
    lot_amount from{.item = {}, .at = identifier, .is_units_only = true};
    if (const auto sscc = sscc_of(uri); is_actor_id(sscc)) from.sscc = sscc;
    std::string unknown;
    for (open_ = {{{object_of(uri), item_of(uri)}, ""}}; !open_.empty();) {
      const auto [entry, container] = std::move(open_.back());
      open_.pop_back();
      if (seen.size() > objects_per_event_max) {
        t_.reject("The event covers more than 100,000 units and containers. Split it.");
        break;
      }
      if (!take(entry, container, from) && unknown.empty())
        unknown = container.empty()
                      ? uri
                      : (entry.object.empty() ? entry.item.product : entry.object) + " in " + uri;
    }
    return unknown;
  }

  amount_sums sums;
  std::set<std::string> seen;

 private:
  bool take(content_entry entry, const std::string& container, lot_amount from) {
    if (entry.object.empty()) {
      if (!entry.item.lot.empty()) sums.add(entry, from);
      return !entry.item.lot.empty();
    }
    if (seen.contains(entry.object)) return true;
    const object_history history(t_, entry.object);
    if (!for_hold_ && !container.empty() && history.has_moved_from(container, at_)) return true;
    seen.insert(entry.object);
    if (entry.item.serial.empty() && take_handling_unit(entry.object, from)) return true;
    const auto contents = history.contents_at(at_, for_hold_);
    for (const auto& one : contents) open_.emplace_back(one, entry.object);
    if (!contents.empty() || entry.item.serial.empty()) return !contents.empty();
    if (entry.item.lot.empty())
      if (const auto made = history.commissioned_as(); !made.lot.empty()) entry.item = made;
    from.is_guess = lots_.material_of(entry.item.product).empty() && entry.item.lot.empty();
    auto ids = from.is_guess || !lots_.material_of(entry.item.product).empty()
                   ? lots_.lots_with_unit(entry.item)
                   : std::vector<std::string>();
    if (ids.size() > 1 && !for_hold_) return false;
    if (ids.empty() && !entry.item.lot.empty()) sums.add(entry, from);
    for (const auto& id : ids)
      sums.add({"", {entry.item.product, id, entry.item.serial, "", id}}, from);
    return !ids.empty() || !entry.item.lot.empty();
  }

  /// False unless the plant has packed that handling unit itself.
  bool take_handling_unit(const std::string& id, lot_amount from) {
    const auto outer = t_.state("handling_unit", id);
    if (!is_one_of(outer.text("status"), {"packed", "shipped"})) return false;
    for (auto open = items_of(outer, "contents"); !open.empty();) {
      const auto one = std::move(open.back());
      open.pop_back();
      if (const auto inner = one.text("handling_unit"); !inner.empty()) {
        const auto state =
            seen.insert(inner).second ? t_.state("handling_unit", inner) : json_value();
        std::ranges::copy(items_of(state, "contents"), std::back_inserter(open));
        continue;
      }
      from.left_with = one.text("shipment");
      from.packed_in = from.left_with.empty() ? id : "";
      from.unit = one.text("unit");
      trade_item item{.lot = one.text("batch"), .batch = one.text("batch")};
      if (const auto quantity = decimal::parse(one.text("quantity"))) from.quantity = *quantity;
      if (items_of(one, "serials").empty()) sums.add({"", item}, from);
      for (const auto& serial : items_of(one, "serials")) {
        item.serial = serial.text();
        sums.add({"", item}, from);
      }
    }
    return true;
  }

  translation& t_;
  lot_finder& lots_;
  timestamp at_;
  bool for_hold_;
  std::vector<std::pair<content_entry, std::string>> open_;  // with its container
};

/// Some senders list both the pallets and the quantities on them. Then the pallets count.
void add_named(std::vector<lot_amount>& packed, const std::vector<lot_amount>& named) {
  const auto count = packed.size();
  for (auto one : named) {
    std::optional<decimal> sum;
    for (const auto& other : std::span(packed).first(one.serials.empty() ? count : 0))
      if (other.item.lot == one.item.lot && is_one_of(other.item.product, {"", one.item.product}))
        sum = decimal::checked_add(sum.value_or(decimal()), other.quantity).value_or(decimal());
    if (sum && *sum == one.quantity) continue;
    if (sum)
      one.fault =
          "its containers have " + sum->to_string() + " of lot " + one.item.lot +
          ", so it is not clear whether this quantity includes them. List only one of the two.";
    packed.push_back(std::move(one));
  }
}

}  // namespace

void require_quantity(translation& t, const lot_amount& amount) {
  if (!amount.fault.empty()) t.reject(amount.at, amount.fault);
}

std::vector<lot_amount> event_goods::named(const std::string& side) {
  amount_sums sums(t_);
  for (const auto& [at, item, quantity, unit] : items_in(event_, side)) {
    at.skip();
    const bool is_class = !item.product.empty() && item.serial.empty();
    if (!item.lot.empty())
      sums.add({"", item, quantity.peek(), unit.peek()}, {.item = {}, .at = at});
    else
      without_lot_.push_back({is_class || side == "input" || at.peek().empty() ? element() : at,
                              std::string(at.parent().name()) + (is_class ? "/class" : "/unit") +
                                  " without a lot number",
                              !is_class || side != "input"});
  }
  if (sums.all.size() > lots_per_event_max) {
    t_.reject("The event has more than 1,000 lots in one list. Split it.");
    return {};
  }
  if (side == "input") {
    for (auto& entry : without_lot_) entry.was_followed = false;  // no link is made from them
    return sums.all;
  }
  if (const auto parent = event_["parentID"];
      sums.all.empty() && without_lot_.empty() && !parent.peek().empty())
    without_lot_.push_back({parent, "parentID/unit without a lot number"});
  return named_ = std::move(sums.all);
}

std::vector<lot_amount> event_goods::followed(const std::string& occurred_at, bool for_hold) {
  const auto at = timestamp::parse(occurred_at);
  packaging_walk walk(t_, lots_, at ? *at : *timestamp::parse("2200-01-01T00:00:00Z"), for_hold);
  for (const auto& one : named_)
    for (const auto& serial : one.serials) walk.seen.insert(one.item.product + '.' + serial.text());
  for (auto& entry : without_lot_) {
    entry.was_followed = static_cast<bool>(entry.at);
    if (entry.at) entry.unknown = walk.follow(entry.at);
  }
  auto out = std::move(walk.sums.all);
  // What was taken out again is no longer part of the goods.
  std::erase_if(out, [&](const auto& one) {
    return !for_hold && one.fault.empty() && !one.quantity.is_positive();
  });
  if (for_hold)
    out.insert(out.end(), named_.begin(), named_.end());
  else
    add_named(out, named_);
  return out;
}

void event_goods::report_entries_without_lot() {
  for (const auto& one : without_lot_)
    if (!one.was_followed)
      t_.leave_unread(one.name, one.is_essential);
    else if (!one.unknown.empty() && !connectors::is_ignored_part(one.name, t_.settings()))
      t_.wait("The lot of " + one.unknown + " is not known (" + one.name +
              "). Send the events that commission and pack it, or map its product in `materials`.");
}

}  // namespace millrace::documents::epcis
