// The hold's view and close-recall both use this table, so they agree on who is open.
#include "actors/quality/customer_table.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <tuple>

#include "actors/inventory/units.hpp"

namespace millrace::actors {
namespace {

using lines = std::vector<customer_line>;

constexpr auto product_of = [](const auto& one) {
  return std::tie(one.customer, one.material, one.unit);
};

lines sum_sent(const std::vector<customer_goods>& sent) {
  struct sum {
    decimal unnamed;
    std::set<std::string> serials;  // a hold can learn of a unit twice
    bool not_recorded = false;
  };
  std::map<std::tuple<std::string, std::string, std::string, std::string>, sum> sums;
  for (const auto& one : sent) {
    auto& to = sums[{one.customer, one.material, one.unit, one.plant}];
    if (one.serials.empty()) to.unnamed += one.quantity;
    to.not_recorded |= one.serials.empty() && one.quantity.is_zero();
    to.serials.insert(one.serials.begin(), one.serials.end());
  }
  lines out;
  for (const auto& [key, total] : sums) {
    const auto& [customer, material, unit, plant] = key;
    out.push_back({plant, customer, material, unit,
                   total.unnamed + decimal::from_units(std::ssize(total.serials))});
    out.back().not_recorded = total.not_recorded;
  }
  return out;
}

/// A customer who got only named units of the hold can also return units that are not held.
std::vector<customer_goods> without_other_units(std::vector<customer_goods> returned,
                                                const std::vector<customer_goods>& sent) {
  std::map<std::tuple<std::string, std::string, std::string>, std::set<std::string>> units;
  for (const auto& one : sent)
    units[product_of(one)].insert(one.serials.begin(), one.serials.end());
  for (const auto& one : sent)
    if (one.serials.empty()) units.erase(product_of(one));
  for (auto& one : returned)
    if (const auto held = units.find(product_of(one)); held != units.end())
      for (const auto& unit : one.serials)
        if (!held->second.contains(unit)) one.quantity -= decimal::from_units(1);
  return returned;
}

void add_returns(lines& table, std::vector<customer_goods> returned) {
  const auto lines_for = [&](const customer_goods& one) {
    return std::ranges::equal_range(table, product_of(one), {}, product_of);
  };
  const auto book = [](customer_line& line, customer_goods& one) {
    const auto part = std::min(one.quantity, line.sent - line.returned);
    line.returned += part;
    one.quantity -= part;
  };
  for (auto& one : returned)
    for (auto& line : lines_for(one))
      if (line.plant == one.plant) book(line, one);
  for (auto& one : returned)
    for (auto& line : lines_for(one)) book(line, one);
  // A customer can return more than the hold knows of.
  for (const auto& one : returned)
    if (const auto found = lines_for(one); !found.empty()) found.front().returned += one.quantity;
}

/// `of_customer` has the customer's lines of all plants.
void add_record(std::span<customer_line> of_customer, const customer_record& record) {
  const auto& row = record.row;
  const auto has_its_unit = [&](const customer_line& line) {
    return line.plant == record.plant && line.unit == row.unit;
  };
  const bool fits_one = row.returned && std::ranges::count_if(of_customer, has_its_unit) == 1;
  // A plant of the origins also lists what other plants have shipped, and takes records for that.
  const bool has_shipped =
      std::ranges::count(of_customer, record.plant, &customer_line::plant) != 0;
  for (auto& line : of_customer) {
    if (line.plant != record.plant && (has_shipped || line.informed_at.given())) continue;
    const auto found = std::ranges::find_if(row.products, [&](const auto& one) {
      return one.material == line.material && one.unit == line.unit;
    });
    const auto product = found == row.products.end() ? millrace::hold::CustomerProductT() : *found;
    if (fits_one && has_its_unit(line)) line.returned_as_recorded = *row.returned;
    if (product.on_hand) line.on_hand = *product.on_hand;
    if (product.returned) line.returned_as_recorded = *product.returned;
    if (product.destroyed) line.destroyed = *product.destroyed;
    line.note = row.note;
    // Nobody has told the customer about goods that the hold has reached since.
    decimal sent;
    for (const auto& one : of_customer)
      if (product_of(one) == product_of(line) && (!has_shipped || one.plant == record.plant))
        sent += one.sent;
    const bool is_new = line.not_recorded && found == row.products.end();
    if (row.lists_products && (is_new || product.sent < sent)) continue;
    const bool is_later = product.informed_at.given();
    line.informed_at = is_later ? product.informed_at : row.informed_at;
    line.replied_at = is_later ? product.replied_at : row.replied_at;
    line.method = row.method;
    line.by = row.by;
  }
}

}  // namespace

std::vector<millrace::hold::EscapeT> merged_escapes(std::vector<millrace::hold::EscapeT> all) {
  using text = std::string;
  std::map<std::tuple<text, text, text, text, text, timestamp>, std::size_t> positions;
  std::vector<millrace::hold::EscapeT> out;
  for (auto& one : all) {
    const std::tuple key{one.plant, one.batch, one.shipment, one.item, one.report, one.at};
    const auto position =
        one.identified ? positions.try_emplace(key, out.size()).first->second : out.size();
    if (position == out.size()) {
      out.push_back(std::move(one));
      continue;
    }
    auto& known = out[position];
    known.quantity = std::max<decimal>(known.quantity, one.quantity);
    if (one.serials.empty()) known.serials.clear();
    if (!known.serials.empty()) add_serials(known.serials, one.serials);
  }
  return out;
}

std::vector<customer_line> customer_table(const std::vector<customer_goods>& sent,
                                          const std::vector<customer_goods>& returned,
                                          const std::vector<customer_record>& records) {
  auto table = sum_sent(sent);
  add_returns(table, without_other_units(returned, sent));
  for (const auto& one : records) {
    const auto found =
        std::ranges::equal_range(table, one.row.customer, {}, &customer_line::customer);
    add_record({found.begin(), found.end()}, one);
  }
  for (auto& line : table) {
    const auto back = std::max(line.returned, line.returned_as_recorded.value_or(decimal()));
    const auto out =
        line.not_recorded ? std::max(line.sent, line.on_hand.value_or(decimal())) : line.sent;
    const auto rest = std::max(decimal(), out - back);
    line.open = rest - std::min(rest, line.destroyed.value_or(decimal()));
  }
  return table;
}

}  // namespace millrace::actors
