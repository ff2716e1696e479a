// A parked fact is tried again whenever its actor changes. If it depends on another actor, the kind
// sets this timer, and the engine then tries all parked facts without calling `on_timer`.
#pragma once

#include <string_view>

namespace millrace::actors {

inline constexpr std::string_view retry_parked = "~parked";

}  // namespace millrace::actors
