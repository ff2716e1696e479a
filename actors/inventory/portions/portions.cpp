// How much of a lot with portions a recipient can have. A hold on a quantity may mean any piece, so
// it counts against the stock outside the portions first.
#include "actors/inventory/portions/portions.hpp"

#include <algorithm>

namespace millrace::actors {

namespace {

decimal unrestricted_in(const std::vector<lot::StockLineT>& lines, std::string_view location) {
  decimal sum;
  for (const auto& line : lines)
    if (line.type == lot::StockType::unrestricted && is_reachable(line, location))
      sum += line.quantity;
  return sum;
}

/// The stock outside the portions, and what each portion's quantities leave of its own.
struct usable_stock {
  usable_stock(std::span<const lot::PortionT> portions, decimal free, std::string_view location)
      : outside(free) {
    for (const auto& one : portions) {
      const auto there = unrestricted_in(one.places, location);
      outside -= there;
      inside.push_back(within_allowance(one, there));
    }
  }

  /// Counts a grant against the portions that allow it, and its rest against the other stock.
  void grant(std::span<const lot::PortionT> portions, const recipient& to, decimal quantity) {
    for (std::size_t i = 0; i < portions.size(); ++i) {
      if (!why_excluded(portions[i], to).empty()) continue;
      const auto part = std::min(inside[i], quantity);
      inside[i] -= part;
      quantity -= part;
    }
    outside -= quantity;
  }

  [[nodiscard]] decimal open_to(std::span<const lot::PortionT> portions,
                                const recipient& to) const {
    auto sum = std::max(decimal(), outside);
    for (std::size_t i = 0; i < portions.size(); ++i)
      if (why_excluded(portions[i], to).empty()) sum += inside[i];
    return sum;
  }

  decimal outside;
  std::vector<decimal> inside;
};

}  // namespace

std::vector<lot::PortionT> portions_of(const lot::StateT& state) {
  if (!state.portions.empty() || !state.concession || state.quality == lot::Quality::released)
    return state.portions;
  lot::PortionT whole;
  auto& limit = whole.limits.emplace_back();
  limit.concession = std::make_unique<lot::ConcessionT>(*state.concession);
  limit.used = state.conceded;
  limit.ended = state.quality == lot::Quality::quarantine;
  for (const auto& line : state.stock)
    if (line.type != lot::StockType::quality_inspection) whole.places.push_back(line);
  whole.left = state.shipped + state.consumed;
  return {whole};
}

std::string why_excluded(const lot::PortionT& portion, const recipient& to) {
  for (const auto& limit : portion.limits) {
    const auto& terms = *limit.concession;
    if (terms.until.given() && (to.at.given() ? terms.until <= to.at : limit.ended))
      return "Concession " + terms.concession + " ended at " + terms.until.to_string() + '.';
    const bool to_customer = !terms.customer.empty() && terms.customer == to.customer;
    const bool for_order = !terms.order.empty() && terms.order == to.order;
    if ((!terms.customer.empty() || !terms.order.empty()) && !to_customer && !for_order)
      return "Concession " + terms.concession + " is for " +
             (terms.customer.empty() ? "order " + terms.order : "customer " + terms.customer) +
             " only.";
  }
  return {};
}

decimal within_allowance(const lot::PortionT& portion, decimal wanted) {
  for (const auto& limit : portion.limits)
    if (const auto& most = limit.concession->quantity)
      wanted = std::min(wanted, *most - limit.used);
  return std::max(decimal(), wanted);
}

decimal usable_by(const lot::StateT& state, const recipient& to, std::string_view location) {
  const auto portions = portions_of(state);
  const auto free = free_unrestricted(state);
  const auto in_lot = std::min(free, usable_stock(portions, free, {}).open_to(portions, to));
  if (location.empty()) return in_lot;
  const usable_stock there(portions, unrestricted_in(state.stock, location), location);
  return std::min(in_lot, there.open_to(portions, to));
}

decimal grantable_to(const lot::StateT& state, const recipient& to, std::string_view location) {
  const auto free = allocatable_at(state, location);
  const auto portions = portions_of(state);
  if (portions.empty()) return free;
  usable_stock rest(portions, free_unrestricted(state), {});
  for (const auto& one : state.allocations)
    rest.grant(portions, {.customer = one.customer}, one.quantity);
  for (const auto& one : state.reservations)
    rest.grant(portions, {.order = one.order}, one.quantity);
  if (state.more_reservations) rest.outside -= state.more_reservations->quantity;
  const auto in_lot = std::min({free, rest.open_to(portions, to), usable_by(state, to)});
  if (location.empty()) return in_lot;
  usable_stock there(portions, unrestricted_in(state.stock, location), location);
  for (const auto& one : state.allocations)
    if (one.location == location) there.grant(portions, {.customer = one.customer}, one.quantity);
  return std::min(in_lot, there.open_to(portions, to));
}

decimal within_portions(const lot::StateT& state, decimal free) {
  const usable_stock all(state.portions, free, {});
  auto sum = std::max(decimal(), all.outside);
  for (std::size_t i = 0; i < all.inside.size(); ++i)
    if (std::ranges::none_of(state.portions[i].limits, &lot::LimitT::ended)) sum += all.inside[i];
  return std::min(free, sum);
}

lot::StateT without_excluded_stock(lot::StateT state, const recipient& to) {
  for (const auto& portion : portions_of(state)) {
    auto excluded = portion.places;
    if (why_excluded(portion, to).empty()) {
      std::erase_if(excluded,
                    [](const auto& one) { return one.type != lot::StockType::unrestricted; });
      std::ranges::reverse(excluded);
      take_last(excluded, within_allowance(portion, quantity_in(excluded)));
    }
    for (const auto& place : excluded) withdraw(state.stock, place);
  }
  std::erase_if(state.stock, [](const auto& line) { return line.quantity.is_zero(); });
  return state;
}

}  // namespace millrace::actors
