// The default tolerance is above the delays of queues, and below the smallest zone offset.
#include "nodes/adapters/kit/servers/clocks.hpp"

namespace millrace::connectors {

setting clock_tolerance_setting() {
  return {.name = "clock_tolerance_s",
          .type = setting_type::integer,
          .default_value = "120",
          .help = "How far the other system's times may be from Millrace's clock",
          .min = 1};
}

std::string clock_disagreement(timestamp server, timestamp own, const setting_values& given) {
  const auto ahead_s = (server.micros() - own.micros()) / timestamp::scale_us;
  if (!server.given() || std::abs(ahead_s) <= given.integer("clock_tolerance_s")) return {};
  return "the server's clock is " + std::to_string(std::abs(ahead_s)) +
         (ahead_s > 0 ? " s ahead of" : " s behind") + " Millrace's";
}

}  // namespace millrace::connectors
