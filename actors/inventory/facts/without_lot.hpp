// Gives the uses and arrivals of stock without a lot their numbers (see movement_order.hpp).
// Internal to the batch kind.
#pragma once

#include "actors/inventory/batch_step.hpp"

namespace millrace::actors::batches {

/// For a use that the lot's stock covers now.
[[nodiscard]] std::uint64_t number_of_use(step& s);
/// For a link that is asked for apart from its use, which may not have been posted.
[[nodiscard]] std::uint64_t number_of_use(step& s, const lot::LinkT& link);
/// For the arrival that is emitted next. An undated one may have been reported late, and one that
/// is not dated after a use may have supplied it, so neither gets a number. With only today's
/// posting date, the order of booking is all that is known.
[[nodiscard]] std::uint64_t number_of_arrival(step& s, timestamp occurred_at,
                                              const std::string& posting_date);

/// The time of the report, else the start of its posting date if that has passed.
[[nodiscard]] timestamp stated_time(step& s, timestamp occurred_at,
                                    const std::string& posting_date);
/// That time, or else now. Below feature level 6, a posting date does not count.
[[nodiscard]] timestamp start_of_shelf_life(step& s, timestamp occurred_at,
                                            const std::string& posting_date);

}  // namespace millrace::actors::batches
