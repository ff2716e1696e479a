// The plant's calendar for decisions. Call these in `decide` and put the result into the event or
// delivery: `evolve` must not depend on a node's time zone database.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "cluster/decision.hpp"

namespace millrace::actors {

/// The plant's time zone, for the functions of schemas/time_zone.hpp; "UTC" before commissioning.
[[nodiscard]] std::string plant_time_zone(context& ctx);

/// The plant's day at `at` (now, if `at` is not given): "2026-12-01".
[[nodiscard]] std::string plant_date(context& ctx, timestamp at = {});

/// The day that an ERP posts under: `given` unless it is empty, else the plant's day at
/// `occurred_at`.
[[nodiscard]] std::string posting_date_of(context& ctx, std::string_view given,
                                          timestamp occurred_at);

/// The detail of a request.invalid rejection, unless `given` is empty or a valid date.
[[nodiscard]] std::optional<std::string> posting_date_fault(std::string_view given);

}  // namespace millrace::actors
