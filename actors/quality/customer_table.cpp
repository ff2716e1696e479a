// The hold's view and close-recall both use this table, so they agree on who is open.
#include "actors/quality/customer_table.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <tuple>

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
  };
  std::map<std::tuple<std::string, std::string, std::string, std::string>, sum> sums;
  for (const auto& one : sent) {
    auto& to = sums[{one.customer, one.material, one.unit, one.plant}];
    if (one.serials.empty()) to.unnamed += one.quantity;
    to.serials.insert(one.serials.begin(), one.serials.end());
  }
  lines out;
  for (const auto& [key, total] : sums) {
    const auto& [customer, material, unit, plant] = key;
    out.push_back({plant, customer, material, unit,
                   total.unnamed + decimal::from_units(std::ssize(total.serials))});
  }
  return out;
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
    line.informed_at = row.informed_at;
    line.replied_at = row.replied_at;
    line.method = row.method;
    line.by = row.by;
    line.note = row.note;
    if (fits_one && has_its_unit(line)) line.returned_as_recorded = *row.returned;
    for (const auto& product : row.products) {
      if (product.material != line.material || product.unit != line.unit) continue;
      if (product.on_hand) line.on_hand = *product.on_hand;
      if (product.returned) line.returned_as_recorded = *product.returned;
      if (product.destroyed) line.destroyed = *product.destroyed;
    }
  }
}

}  // namespace

std::vector<customer_line> customer_table(const std::vector<customer_goods>& sent,
                                          const std::vector<customer_goods>& returned,
                                          const std::vector<customer_record>& records) {
  auto table = sum_sent(sent);
  add_returns(table, returned);
  for (const auto& one : records) {
    const auto found =
        std::ranges::equal_range(table, one.row.customer, {}, &customer_line::customer);
    add_record({found.begin(), found.end()}, one);
  }
  for (auto& line : table) {
    const auto back = std::max(line.returned, line.returned_as_recorded.value_or(decimal()));
    const auto rest = std::max(decimal(), line.sent - back);
    line.open = rest - std::min(rest, line.destroyed.value_or(decimal()));
  }
  return table;
}

}  // namespace millrace::actors
