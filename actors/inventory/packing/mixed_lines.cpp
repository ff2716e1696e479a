// Quality decides on a quantity of a stock line, and names no handling unit. Where a line has stock
// of two kinds, a pallet may have either, so it does not move as if it had the better one.
#include <algorithm>

#include "actors/inventory/packing/packing.hpp"
#include "actors/inventory/units.hpp"

namespace millrace::actors::batches {

namespace {

/// The portions that have stock in the line. Their number stands for free stock.
std::vector<std::size_t> portions_in(const lot::StateT& state, std::string_view location,
                                     lot::StockType type) {
  std::vector<std::size_t> out;
  auto free = quantity_at(state.stock, location, type);
  for (std::size_t i = 0; i < state.portions.size(); ++i) {
    const auto there = quantity_at(state.portions[i].places, location, type);
    if (there.is_positive()) out.push_back(i);
    free -= there;
  }
  if (free.is_positive()) out.push_back(state.portions.size());
  return out;
}

}  // namespace

bool is_divided(const lot::StateT& state, std::string_view location, lot::StockType type) {
  if (type == lot::StockType::unrestricted ||
      quantity_at(state.stock, location, type) >= packed_at(state, location, type))
    return false;
  return std::ranges::any_of(state.stock, [&](const auto& line) {
    return line.location == location && line.quantity > packed_at(state, location, line.type);
  });
}

std::optional<obstacle> why_mixed(const lot::StateT& state, const packed_unit& unit,
                                  lot::StockType stated) {
  const auto& row = unit.row;
  const std::string type = EnumNameStockType(unit.type);
  if (stated != unit.type && is_divided(state, row.location, unit.type))
    return obstacle{lot::Refusal::not_released,
                    "Some of the handling units with " + row.handling_unit + " have " + type +
                        " stock, and the lot cannot tell which. First move those away, with "
                        "\"stock\": \"" +
                        type + "\"."};
  const auto knows_units = [](const auto& portion) { return !portion.serials.empty(); };
  const bool by_name =
      count_of(row.serials) == row.quantity && std::ranges::all_of(state.portions, knows_units);
  if (by_name || portions_in(state, row.location, unit.type).size() < 2) return std::nullopt;
  return obstacle{lot::Refusal::concession,
                  "A part of the stock that " + row.handling_unit +
                      " stands with is conceded, and the lot cannot tell which. Unpack the free "
                      "stock, transfer it to another location, and pack it there."};
}

std::optional<obstacle> why_mixed_at(const lot::StateT& state, const packed_unit& unit,
                                     const std::string& location) {
  // An inspection finds its stock by the order of the lines, which a move would change.
  const auto has_a_part = [all = stock_of(state, unit.type)](const lot::LotT& one) {
    return one.open && one.scope && one.scope->quantity.is_positive() && one.scope->quantity < all;
  };
  if (unit.type == lot::StockType::quality_inspection &&
      std::ranges::any_of(state.lots, has_a_part))
    return obstacle{lot::Refusal::inspection_stock,
                    "An open inspection covers only a part of the lot's inspection stock, and "
                    "would lose track of it. Decide the inspection first."};
  const auto there = portions_in(state, location, unit.type);
  if (there.empty() || !unit.row.serials.empty() ||
      there == portions_in(state, unit.row.location, unit.type))
    return std::nullopt;
  return obstacle{lot::Refusal::concession,
                  "The lot's stock at " + location + " has other limits than that in " +
                      unit.row.handling_unit + ". Move it to another location."};
}

}  // namespace millrace::actors::batches
