// Reads the time zone from the plant actor's last committed state.
#include "actors/policy/plant_time.hpp"

#include "actors/policy/plant.hpp"
#include "schemas/time_zone.hpp"

namespace millrace::actors {

std::string plant_time_zone(context& ctx) {
  const auto* site = ctx.look_up<plant>(ctx.plant());
  return site == nullptr ? "UTC" : site->time_zone;
}

std::string plant_date(context& ctx, timestamp at) {
  return local_date(at.given() ? at : ctx.now(), plant_time_zone(ctx));
}

std::string posting_date_of(context& ctx, std::string_view given, timestamp occurred_at) {
  return given.empty() ? plant_date(ctx, occurred_at) : std::string(given);
}

std::optional<std::string> posting_date_fault(std::string_view given) {
  if (given.empty() || is_iso_date(given)) return std::nullopt;
  return "posting_date: \"" + std::string(given) + "\" is not a date. Use the form YYYY-MM-DD.";
}

}  // namespace millrace::actors
