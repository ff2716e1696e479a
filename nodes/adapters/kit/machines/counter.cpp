// An implausible reading may be a glitch or the counter's new level. The next reading shows which:
// counting continues from the old total or from the doubtful one.
#include "nodes/adapters/kit/machines/counter.hpp"

#include <algorithm>
#include <utility>

namespace millrace::connectors::machines {
namespace {

constexpr auto usual_step_max = decimal::from_units(1'000'000);
constexpr auto small_total = decimal::from_units(10);
/// Further from its type's limit, a counter that drops may as well have been reset.
constexpr auto certain_overflow_distance = decimal::from_units(100);

decimal tenth_of(decimal total) { return decimal::from_micros(total.micros() / 10); }

/// The width of the integer that may have overflowed between the two values; 0 if none.
int overflowed_bits(decimal total, decimal reading, std::optional<decimal> step_max) {
  for (const int bits : {15, 16, 31, 32}) {
    const auto limit = decimal::from_units(std::int64_t{1} << bits);
    const auto left = limit - total;
    const bool is_near =
        step_max ? left <= tenth_of(limit) && left + reading <= *step_max
                 : left <= std::min(decimal::from_micros(limit.micros() / 64), usual_step_max);
    if (left.is_positive() && is_near) return bits;
  }
  return 0;
}

}  // namespace

counter_step advance_counter(counter_memory& memory, decimal reading,
                             std::optional<decimal> step_max, int unsigned_bits) {
  const auto follows = [&](decimal base) {
    return reading >= base && reading - base <= step_max.value_or(std::max(usual_step_max, base));
  };
  const auto total = memory.total;
  const auto doubtful = memory.doubtful;
  // A counter that is back at its old total right after a reset has only dropped out.
  const bool returns = !step_max && memory.before_reset && *memory.before_reset > small_total &&
                       reading >= *memory.before_reset;
  const auto is_just_below = [&](decimal value) {
    return value < total && value >= total - tenth_of(total);
  };
  // After a small step back, the pieces up to the old total have been counted already.
  if (doubtful && is_just_below(*doubtful) && is_just_below(reading)) return {total, decimal()};
  const bool follows_total = follows(total) && !returns;
  if (doubtful && follows(*doubtful) && (!follows_total || *doubtful > total)) {
    memory = {reading};
    return {*doubtful, reading - *doubtful};
  }
  if (follows_total) {
    memory = {reading};
    return {total, reading - total};
  }
  if (reading <= tenth_of(total) && follows(decimal())) {
    const int bits = overflowed_bits(total, reading, step_max);
    if (bits == 0) {
      memory = {reading, std::nullopt, total};
      return {total, reading, true};
    }
    const auto left = decimal::from_units(std::int64_t{1} << bits) - total;
    // A counter that drops out reads zero too.
    const bool may_be_dropout = reading.is_zero() && left > decimal::from_units(1);
    if (bits == unsigned_bits && !may_be_dropout &&
        (step_max || left <= certain_overflow_distance)) {
      memory = {reading, std::nullopt, total};
      return {total, left + reading};
    }
  }
  memory.doubtful = reading;
  return {total, std::nullopt};
}

}  // namespace millrace::connectors::machines
