// An implausible reading may be a glitch or the counter's new level. The next reading shows which:
// counting continues from the old total or from the doubtful one.
#include "nodes/adapters/kit/machines/counter.hpp"

#include <algorithm>
#include <utility>

namespace millrace::connectors::machines {
namespace {

constexpr auto usual_step_max = decimal::from_units(1'000'000);
constexpr auto small_total = decimal::from_units(10);

decimal tenth_of(decimal total) { return decimal::from_micros(total.micros() / 10); }

}  // namespace

counter_step advance_counter(counter_memory& memory, decimal reading,
                             std::optional<decimal> step_max) {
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
    memory = {reading, std::nullopt, total};
    return {total, reading, true};
  }
  memory.doubtful = reading;
  return {total, std::nullopt};
}

}  // namespace millrace::connectors::machines
