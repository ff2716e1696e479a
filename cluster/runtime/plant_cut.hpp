// A cut through all plants at once: where each stands, such that none has heard in its cut what
// another says only after its own. Two rounds: all leaders stop listening to other plants, then
// each says where it is and listens again. Commands go on meanwhile.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cluster/api/engine.hpp"

namespace millrace {

inline constexpr std::int64_t cut_hold_us = 5'000'000;  // then a plant listens again by itself

enum class cut_round : std::uint8_t { hold, look };
/// Asks all leaders. They answer with their plants (name, generation, applied); those that cannot,
/// or did not hold under that number, are missing.
using ask_leaders = std::function<void(cut_round round, std::uint64_t token,
                                       std::function<void(std::vector<plant_status>)> cb)>;

/// `plants` have to be in it. Error: plant.not_leader, naming one that did not answer; asked again
/// it may.
void cut_through(const ask_leaders& ask, std::vector<std::string> plants,
                 done<std::vector<plant_status>> cb);

}  // namespace millrace
