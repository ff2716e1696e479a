// How others read a material: its revisions, the plan in effect, units converted.
#include "actors/masterdata/material.hpp"

namespace millrace::actors {

using namespace millrace::material;  // the kind's own tables; this file has no others

const RevisionT* find_revision(const StateT& state, std::string_view revision) {
  const std::string_view wanted = revision.empty() ? std::string_view(state.revision) : revision;
  for (const auto& one : state.revisions)
    if (one.revision == wanted) return &one;
  return nullptr;
}

const InspectionPlanT* effective_plan(const StateT& state, std::string_view material_revision,
                                      timestamp at, std::string_view plan) {
  for (auto one = state.plans.rbegin(); one != state.plans.rend(); ++one) {
    if (!plan.empty() && one->plan != plan) continue;
    if (!one->material_revision.empty() && !material_revision.empty() &&
        one->material_revision != material_revision)
      continue;
    if (one->effective_from > at || (one->effective_to.given() && one->effective_to <= at))
      continue;
    return &*one;
  }
  return nullptr;
}

std::optional<decimal> convert(const StateT& state, decimal quantity, std::string_view from,
                               std::string_view to) {
  if (from == to) return quantity;
  std::int64_t numerator = 1;
  std::int64_t denominator = 1;
  const auto factor = [&](std::string_view unit) -> bool {
    if (unit == state.base_unit) return numerator = denominator = 1, true;
    for (const auto& one : state.conversions)
      if (one.unit == unit) return numerator = one.numerator, denominator = one.denominator, true;
    return false;
  };
  if (!factor(from)) return std::nullopt;
  const auto up = numerator;
  const auto down = denominator;
  if (!factor(to)) return std::nullopt;
  std::int64_t times = 0;
  std::int64_t over = 0;
  if (!__builtin_mul_overflow(up, denominator, &times) &&
      !__builtin_mul_overflow(down, numerator, &over))
    return decimal::scaled(quantity, times, over);  // rounds once
  const auto in_base = decimal::scaled(quantity, up, down);
  return in_base ? decimal::scaled(*in_base, denominator, numerator) : std::nullopt;
}

std::optional<decimal> convert_increment(const StateT& state, decimal total, decimal quantity,
                                         std::string_view from, std::string_view to) {
  const auto alone = convert(state, quantity, from, to);
  const auto back = convert(state, total, to, from);
  if (from == to || !alone || !back) return alone;
  // The total in `from` is the number with the fewest decimal places that converts to it.
  for (std::int64_t step = decimal::from_units(1).micros(); step > 0; step /= 10) {
    const auto before = decimal::scaled(decimal::scaled(*back, 1, step).value_or(*back), step, 1);
    if (!before || convert(state, *before, from, to) != total) continue;
    const auto sum = decimal::checked_add(*before, quantity);
    const auto after = sum ? convert(state, *sum, from, to) : std::nullopt;
    return after && *after != total ? *after - total : alone;
  }
  return alone;
}

}  // namespace millrace::actors
