// What an order waits for, in words for a planner. Pure.
// The order's timeline adds the deliveries and exceptions, which only the engine knows.
#pragma once

#include <string>
#include <vector>

#include "schemas/production/order_generated.h"

namespace millrace::actors {

struct order_wait {
  std::string what;
  System system = System::none;  // that has to act
  std::string exception = {}, deadletter = {};
  std::string check = {};  // of the release, if it has failed
};

[[nodiscard]] std::vector<order_wait> waits_of_order(const millrace::order::StateT& state);
/// Open holds and inspections of a lot that the order produced.
[[nodiscard]] std::vector<order_wait> waits_of_output(const std::string& id,
                                                      const millrace::batch::StateT& state);

}  // namespace millrace::actors
