// Nobody reports which lot a backflush took. If a recalled lot lay beside the one that Millrace
// chose, the shop floor may have taken the recalled one. If Millrace chose the recalled one, the
// floor may have left it in the bin.
#pragma once

#include "actors/quality/doubts/unreported_outputs.hpp"

namespace millrace::actors::doubts {

using orders_by_id = std::map<std::string, const millrace::order::StateT*>;

/// One suspect for each output and material, with the first backflush as the example.
[[nodiscard]] std::vector<suspect_output> doubted_backflushes(records& known,
                                                              const unreported_query& query,
                                                              const orders_by_id& orders);

}  // namespace millrace::actors::doubts
