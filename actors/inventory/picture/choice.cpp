// Which stock a movement takes. Each kind of claim ranks the lot's lines by place, stock type and
// depth, and takes them in that order. Lines of equal rank go oldest first.
#include <algorithm>
#include <array>
#include <span>

#include "actors/inventory/picture/stock_picture.hpp"

namespace millrace::actors {

namespace {

using depth = stock_picture::depth;

/// The lines that a claim with a location may take. The named location always comes first.
enum class place_range : std::uint8_t { named, named_or_unplaced, anywhere };
enum class criterion : std::uint8_t { place, type, reach };

struct preference {
  place_range places;
  bool named_type_first;
  std::span<const lot::StockType> types;  // after the named one
  std::span<const depth> depths;
  std::array<criterion, 3> order;
  bool empty_location_is_a_place = false;
};

namespace preference_table {
using enum lot::StockType;
using enum place_range;
using by = criterion;
constexpr std::array usable_first{unrestricted, quality_inspection, restricted, returns, blocked};
constexpr std::array blocked_first{blocked, unrestricted, quality_inspection, restricted, returns};
constexpr std::array unheld_only{depth::free, depth::present, depth::unheld};
constexpr std::array present_first{depth::present, depth::unheld};
constexpr std::array unheld_first{depth::unheld, depth::all};
constexpr std::array held_only{depth::held}, any_stock{depth::all};

/// In the order of `claim_kind`. A reversal that took blocked stock in place of usable stock would
/// leave the blocked pieces usable.
constexpr auto rows = std::to_array<preference>({
    {named_or_unplaced, true, {}, unheld_only, {by::place, by::reach, by::type}},
    {named, false, blocked_first, present_first, {by::reach, by::type, by::place}},
    {named_or_unplaced, true, usable_first, unheld_first, {by::place, by::type, by::reach}},
    {named_or_unplaced, true, {}, unheld_first, {by::place, by::reach, by::type}, true},
    {named_or_unplaced, false, usable_first, held_only, {by::place, by::type, by::reach}},
    {anywhere, true, usable_first, any_stock, {by::type, by::place, by::reach}, true},
});
}  // namespace preference_table

std::optional<std::size_t> place_rank(const preference& rule, const lot::StockLineT& line,
                                      std::string_view location) {
  if (location.empty() && !rule.empty_location_is_a_place) return 0;
  if (line.location == location) return 0;
  const bool may_take = rule.places == place_range::anywhere ||
                        (rule.places != place_range::named && is_reachable(line, location));
  return may_take ? std::optional<std::size_t>(1) : std::nullopt;
}

std::optional<std::size_t> type_rank(const preference& rule, const lot::StockLineT& line,
                                     lot::StockType named) {
  if (rule.named_type_first && line.type == named) return 0;
  const auto found = std::ranges::find(rule.types, line.type);
  if (found == rule.types.end()) return std::nullopt;
  return 1 + static_cast<std::size_t>(found - rule.types.begin());
}

}  // namespace

/// Other stock stands in for the hold's own only if nobody else has a claim to it.
decimal stock_picture::disposable(lot::StockType type, const claim& wanted, depth limit) const {
  if (type == lot::StockType::unrestricted) {
    auto free = free_unrestricted(state_) - reserved_total(state_) - allocated_total(state_);
    for (const auto& one : lines_)
      if (one.line->type == type && limit == depth::present) free -= one.absent;
    return free;
  }
  const bool is_barred = type == lot::StockType::quality_inspection
                             ? is_inspected(state_)
                             : type == lot::StockType::blocked && wanted.blocks;
  return is_barred ? decimal() : wanted.quantity;
}

std::vector<lot::StockLineT> stock_picture::choose(const claim& wanted) {
  struct candidate {
    std::array<std::size_t, 3> rank;
    marked_line* from;
    depth limit;
  };
  const auto& rule = preference_table::rows.at(static_cast<std::size_t>(wanted.kind));
  std::vector<candidate> candidates;
  for (auto& one : lines_) {
    const auto place = place_rank(rule, *one.line, wanted.location);
    const auto type = type_rank(rule, *one.line, wanted.type);
    for (std::size_t level = 0; place && type && level < rule.depths.size(); ++level) {
      const std::array by_criterion{*place, *type, level};
      // A sender that names the place knows better than the lot what is there.
      const auto least = wanted.location.empty() ? depth::free : depth::unheld;
      auto& added =
          candidates.emplace_back(candidate{{}, &one, std::max(rule.depths[level], least)});
      std::ranges::transform(rule.order, added.rank.begin(), [&](criterion by) {
        return by_criterion.at(static_cast<std::size_t>(by));
      });
    }
  }
  std::ranges::stable_sort(candidates, {}, &candidate::rank);

  const bool disposes = wanted.kind == claim_kind::disposition;
  auto rest = disposes ? std::min(wanted.quantity, movable_) : wanted.quantity;
  std::array<decimal, preference_table::usable_first.size()> taken_by_type{};
  std::vector<lot::StockLineT> out;
  for (const auto& [rank, from, limit] : candidates) {
    if (!rest.is_positive()) break;
    auto& of_type = taken_by_type.at(static_cast<std::size_t>(from->line->type));
    auto part = std::min(rest, from->left_within(limit));
    if (disposes) part = std::min(part, disposable(from->line->type, wanted, limit) - of_type);
    if (!part.is_positive()) continue;
    from->chosen += part;
    of_type += part;
    rest -= part;
    deposit(out, stock_line_of(from->line->location, from->line->type, part));
  }
  return out;
}

std::optional<std::vector<lot::StockLineT>> stock_picture::choose_all(const claim& wanted) {
  auto lines = choose(wanted);
  if (quantity_in(lines) < wanted.quantity) return std::nullopt;
  return lines;
}

}  // namespace millrace::actors
