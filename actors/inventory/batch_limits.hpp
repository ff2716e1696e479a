// What pending links and expired stock keep a lot from granting. Internal to the batch kind.
#pragma once

#include <algorithm>

#include "actors/inventory/stock.hpp"

namespace millrace::actors::batches {

/// Entries of `awaiting` with this prefix delay the status of holds, but block no stock.
inline constexpr std::string_view awaited_early_use = "early use/";

/// The first entry of `awaiting` that blocks stock, or nullptr.
[[nodiscard]] inline const std::string* blocking_wait(const lot::StateT& state) {
  const auto found = std::ranges::find_if(
      state.awaiting, [](const auto& name) { return !name.starts_with(awaited_early_use); });
  return found == state.awaiting.end() ? nullptr : &*found;
}

/// The unrestricted stock that certainly outlasts `state.expires` and is still in date at `at`.
[[nodiscard]] decimal fresh_unrestricted(const lot::StateT& state, timestamp at = {});

}  // namespace millrace::actors::batches
