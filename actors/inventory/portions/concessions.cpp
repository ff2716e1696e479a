// Concessions: which stock one covers, whether it allows a use, and how it goes to another lot.
#include <algorithm>

#include "actors/inventory/portions/decisions.hpp"
#include "actors/inventory/unit_places.hpp"
#include "actors/inventory/units.hpp"

namespace millrace::actors::batches {

namespace {

constexpr std::size_t listed_units_max = 5'000;

bool has_stock_at(const lot::PortionT& portion, std::string_view location) {
  return std::ranges::any_of(portion.places, [&](const auto& line) {
    return line.type == lot::StockType::unrestricted && is_reachable(line, location);
  });
}

bool may_contain(const lot::PortionT& portion, const use& wanted) {
  if (portion.serials.empty()) return has_stock_at(portion, wanted.location);
  return std::ranges::find_first_of(wanted.serials, portion.serials) != wanted.serials.end();
}

/// Why the recipient cannot have `quantity` of the portion; empty if it can.
std::string why_limited(const lot::StateT& state, const lot::PortionT& portion, const recipient& to,
                        decimal quantity) {
  if (auto why = why_excluded(portion, to); !why.empty()) return why;
  const auto left = within_allowance(portion, quantity);
  for (const auto& limit : portion.limits)
    if (const auto& most = limit.concession->quantity;
        left < quantity && most && *most - limit.used <= left)
      return "Concession " + limit.concession->concession + " is for " + text_of(*most, state) +
             ", of which this lot has " + text_of(left, state) + " left.";
  return {};
}

/// How many of the portion's units the use names, and other shipments have been promised.
decimal units_claimed(const lot::StateT& state, const lot::PortionT& portion, const use& wanted) {
  const serial_set own(portion.serials.begin(), portion.serials.end());
  serial_set claimed;
  const auto claim = [&](std::span<const std::string> units) {
    for (const auto& unit : units)
      if (own.contains(unit)) claimed.insert(unit);
  };
  claim(wanted.serials);
  if (wanted.what == purpose::allocate)
    for (const auto& one : state.allocations) claim(one.serials);
  return decimal::from_units(std::ssize(claimed));
}

bool has_limit_of(const lot::LimitT& limit, const std::vector<std::string>& retested) {
  return !retested.empty() &&
         (limit.inspection.empty() || std::ranges::count(retested, limit.inspection) != 0);
}

/// Whether the decision is also about the portion's stock.
bool is_covered(const lot::PortionT& portion, const decided_stock& what) {
  return std::ranges::any_of(portion.limits,
                             [&](const auto& one) { return has_limit_of(one, what.retested); }) ||
         std::ranges::any_of(portion.places, [&](const auto& place) {
           return quantity_at(what.lines, place.location, place.type).is_positive();
         });
}

/// The units in inspection stock, if they are known to be just that many.
std::vector<std::string> units_in_inspection(step& s, decimal quantity) {
  std::vector<std::string> out;
  if (!s.next.places_units || quantity > decimal::from_units(listed_units_max)) return out;
  for (const auto& [unit, row] : s.ctx.scan_rows("serials", {}, {}, 10 * listed_units_max))
    if (place_of(s, {&unit, 1}).type == lot::StockType::quality_inspection) out.push_back(unit);
  if (count_of(out) != quantity) out.clear();
  return out;
}

/// Makes one portion of the decision's stock and of the portions that it overlaps, so that all
/// their limits apply to it.
lot::PortionT join_covered(step& s, std::vector<lot::PortionT>& all, const decided_stock& what) {
  lot::PortionT out;
  out.takes_output = what.takes_output;
  std::erase_if(all, [&](const lot::PortionT& one) {
    if (!is_covered(one, what)) return false;
    if (what.lines.empty()) out.serials = out.limits.empty() ? one.serials : serials();
    out.limits.insert(out.limits.end(), one.limits.begin(), one.limits.end());
    for (const auto& place : one.places) deposit(out.places, place);
    out.left += one.left;
    out.takes_output |= one.takes_output;
    return true;
  });
  if (what.whole_lot) out.left = s.next.shipped + s.next.consumed + s.next.issued;
  for (auto line : what.lines) {
    line.quantity -= quantity_at(out.places, line.location, line.type);
    deposit(out.places, line);
  }
  if (std::ranges::all_of(out.places, [](const auto& line) {
        return line.type == lot::StockType::quality_inspection;
      }))
    out.serials = units_in_inspection(s, quantity_in(out.places));
  return out;
}

/// The stock of a line cannot be told apart, so a decision is taken to free the portions' first. It
/// blocks theirs last, unless it has just conceded that stock.
void apply_moves(lot::UsageDecidedT& event, std::vector<lot::StockLineT> outside) {
  auto& all = event.portions;
  for (const auto& one : all)
    for (const auto& place : one.places) withdraw(outside, place);
  for (const auto& move : event.moves) {
    decimal rest = move.quantity;
    if (move.to == lot::StockType::blocked && !event.concession)
      rest -= std::min(rest, quantity_at(outside, move.location, move.from));
    for (auto one = all.rbegin(); one != all.rend(); ++one) {
      const auto part = std::min(rest, quantity_at(one->places, move.location, move.from));
      withdraw(one->places, stock_line_of(move.location, move.from, part));
      deposit(one->places, stock_line_of(move.location, move.to, part));
      std::erase_if(one->places, [](const auto& line) { return line.quantity.is_zero(); });
      rest -= part;
    }
  }
}

bool has_same_limits(const lot::PortionT& a, const lot::PortionT& b) {
  return std::ranges::equal(a.limits, b.limits, [](const auto& x, const auto& y) {
    return x.inspection == y.inspection && pack_table(*x.concession) == pack_table(*y.concession);
  });
}

}  // namespace

recipient recipient_of(const step& s, const use& wanted) {
  const bool has_happened = wanted.what == purpose::consume && wanted.at.given();
  return {wanted.order, wanted.customer, has_happened ? wanted.at : s.ctx.now()};
}

std::optional<obstacle> why_not_conceded(step& s, const lot::StateT& state, const use& wanted) {
  if (!state.concession && state.portions.empty()) return std::nullopt;
  const auto to = recipient_of(s, wanted);
  const bool grants = wanted.what == purpose::reserve || wanted.what == purpose::allocate;
  const auto usable =
      grants ? grantable_to(state, to, wanted.location) : usable_by(state, to, wanted.location);
  const bool enough =
      wanted.partial ? usable.is_positive() : usable >= wanted.quantity - wanted.from_own_hold;
  for (const auto& portion : portions_of(state)) {
    std::string why;
    if (!wanted.serials.empty() && may_contain(portion, wanted))
      why = why_limited(state, portion, to, units_claimed(state, portion, wanted));
    // A report that is late may have taken stock that the books have issued since.
    const bool in_reach = has_stock_at(portion, wanted.location) ||
                          (wanted.what == purpose::consume && portion.left.is_positive());
    if (why.empty() && !enough && in_reach)
      why = why_limited(
          state, portion, to,
          wanted.quantity + (grants ? reserved_total(state) + allocated_total(state) : decimal()));
    if (why.empty()) continue;
    if (usable.is_positive() && !enough) why += ' ' + text_of(usable, state) + " may be used.";
    return obstacle{lot::Refusal::concession, std::move(why)};
  }
  return std::nullopt;
}

std::optional<obstacle> why_departure_not_conceded(step& s, const lot::ShippedRowT& row) {
  const auto before = portions_of(s.before), after = portions_of(s.next);
  for (std::size_t i = 0; i < after.size() && i < before.size(); ++i) {
    // When it is tried again, the lot no longer knows which stock the departure took.
    const bool took_it =
        after[i].left > before[i].left || (s.ctx.reposting() && after[i].left.is_positive());
    auto why = took_it ? why_excluded(after[i], {{}, row.customer, row.at}) : std::string();
    for (const auto& limit : after[i].limits)
      if (const auto& most = limit.concession->quantity;
          took_it && why.empty() && most && limit.used > *most)
        why = "Concession " + limit.concession->concession + " is for " + text_of(*most, s.next) +
              ", used are " + text_of(limit.used, s.next) + '.';
    if (!why.empty()) return obstacle{lot::Refusal::concession, std::move(why)};
  }
  return std::nullopt;
}

decimal decide_portions(step& s, decided_stock what, lot::UsageDecidedT& event) {
  if (!in_force(s.ctx, feature::quality_portions)) return {};
  event.by_portion = true;
  auto& all = event.portions = portions_of(s.next);
  if (event.decision == lot::Decision::reject) what.retested.clear();
  if (what.whole_lot)
    for (const auto& line : s.next.stock)
      if (line.type != lot::StockType::quality_inspection) deposit(what.lines, line);
  if (event.concession) all.push_back(join_covered(s, all, what));
  for (auto& one : all)
    std::erase_if(one.limits,
                  [&](const auto& limit) { return has_limit_of(limit, what.retested); });
  decimal spare;
  if (event.concession) {
    auto& limit = all.back().limits.emplace_back();
    limit.inspection = event.inspection;
    limit.concession = std::make_unique<lot::ConcessionT>(*event.concession);
    if (const auto& most = event.concession->quantity) {
      const auto allowance = what.allowance.value_or(*most);
      if (has_parts(s)) spare = std::max(decimal(), allowance - quantity_in(all.back().places));
      limit.used = *most - allowance + spare;
    }
  }
  std::erase_if(all, [](const auto& one) { return one.limits.empty(); });
  if (!all.empty()) apply_moves(event, s.next.stock);
  return spare;
}

std::vector<lot::PortionT> portions_sent(const step& s, const std::vector<std::string>& units) {
  std::vector<lot::PortionT> out;
  for (std::size_t i = 0; i < s.before.portions.size(); ++i) {
    const auto& whole = s.before.portions[i];
    const auto quantity = s.next.portions[i].left - whole.left;
    if (!quantity.is_positive()) continue;
    auto& part = out.emplace_back();
    part.limits = whole.limits;
    part.places = {stock_line_of({}, {}, quantity)};
    for (const auto& unit : units)
      if (std::ranges::count(whole.serials, unit) != 0) part.serials.push_back(unit);
    for (auto& limit : part.limits) {
      // A regraded lot is no part, so a retest of its own ends the limit.
      limit.inspection = s.next.transits.back().is_part ? with_plant(s, limit.inspection) : "";
      const auto& most = limit.concession->quantity;
      limit.used = most ? *most - within_allowance(whole, quantity) : decimal();
    }
  }
  return out;
}

std::vector<lot::PortionT> portions_with(const step& s, const lot::TakeInT& c,
                                         const lot::StockLineT& arriving) {
  if (c.portions.empty()) return {};
  auto all = portions_of(s.next);
  const auto in_lot_unit = [&](decimal quantity) {
    return decimal::proportion(quantity, arriving.quantity, c.quantity).value_or(quantity);
  };
  for (auto part : c.portions) {
    const auto quantity = in_lot_unit(quantity_in(part.places));
    part.places = {stock_line_of(arriving.location, arriving.type, quantity)};
    for (auto& limit : part.limits) {
      limit.inspection = as_seen_here(s, limit.inspection);
      limit.used = in_lot_unit(limit.used);
      if (auto& most = limit.concession->quantity) *most = in_lot_unit(*most);
    }
    const auto same =
        std::ranges::find_if(all, [&](const auto& one) { return has_same_limits(one, part); });
    if (same == all.end()) {
      all.push_back(std::move(part));
      continue;
    }
    deposit(same->places, part.places.front());
    same->left -= std::min<decimal>(same->left, quantity);
    if (part.serials.empty()) same->serials.clear();
    if (!same->serials.empty()) add_serials(same->serials, part.serials);
    for (auto& limit : same->limits)
      if (const auto& most = limit.concession->quantity)
        limit.used = std::max(
            decimal(), std::min<decimal>(limit.used, *most) - within_allowance(part, quantity));
  }
  return all;
}

}  // namespace millrace::actors::batches
