// Quality decides on a quantity of a stock line, and names no handling unit. Where a line has stock
// of two kinds, a pallet may have either, so it does not move as if it had the better one.
#include <algorithm>

#include "actors/inventory/packing/packing.hpp"
#include "actors/inventory/units.hpp"

namespace millrace::actors::batches {

namespace {

/// The portions and open inspections that have stock in the line, by their places. Null stands for
/// stock under none of them.
std::vector<const void*> covers_of(const lot::StateT& state, std::string_view location,
                                   lot::StockType type) {
  std::vector<const void*> out;
  auto rest = quantity_at(state.stock, location, type);
  const auto add = [&](const std::vector<lot::StockLineT>& places) {
    const auto there = quantity_at(places, location, type);
    if (there.is_positive()) out.push_back(&places);
    rest -= there;
  };
  for (const auto& one : state.lots)
    if (one.open && one.scope) add(one.scope->places);
  if (out.empty())
    for (const auto& portion : state.portions) add(portion.places);
  if (rest.is_positive()) out.push_back(nullptr);
  return out;
}

lot::Refusal code_for(lot::StockType type) {
  return type == lot::StockType::quality_inspection ? lot::Refusal::inspection_stock
                                                    : lot::Refusal::concession;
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
  const bool by_name = unit.type != lot::StockType::quality_inspection &&
                       count_of(row.serials) == row.quantity &&
                       std::ranges::all_of(state.portions, knows_units);
  if (by_name || covers_of(state, row.location, unit.type).size() < 2) return std::nullopt;
  return obstacle{code_for(unit.type),
                  "A part of the stock that " + row.handling_unit +
                      " stands with is conceded or under an inspection, and the lot cannot tell "
                      "which. Decide the inspection, or unpack the free stock, transfer it to "
                      "another location, and pack it there."};
}

std::optional<obstacle> why_mixed_at(const lot::StateT& state, const packed_unit& unit,
                                     const std::string& location) {
  const auto there = covers_of(state, location, unit.type);
  if (there.empty() ||
      (!unit.row.serials.empty() && unit.type != lot::StockType::quality_inspection) ||
      there == covers_of(state, unit.row.location, unit.type))
    return std::nullopt;
  return obstacle{code_for(unit.type), "The lot's stock at " + location +
                                           " has other limits or inspections than that in " +
                                           unit.row.handling_unit +
                                           ". Move it to another location."};
}

}  // namespace millrace::actors::batches
