// Commands of this node to the system group, and the states of its actors. Included by
// placement_*.cpp only.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cluster/api/each_reply.hpp"
#include "cluster/control/placement_keeper.hpp"
#include "schemas/system/node_kind.hpp"
#include "schemas/system/placement_kind.hpp"

namespace millrace {

template <class CommandT>
void placement_keeper::send(address to, std::uint8_t command, const CommandT& table,
                            std::function<void(reply)> cb) {
  constexpr std::uint32_t deadline_ms = 10'000;
  request r;
  r.to = std::move(to);
  r.command = command;
  r.body = pack_table(table);
  r.from.name = "millrace-node-" + std::to_string(self_);
  r.from.systems = static_cast<system_set>(1u << static_cast<unsigned>(System::ops));
  r.system = System::ops;
  r.deadline_ms = deadline_ms;
  submit_one(around_.cluster, std::move(r), std::move(cb));
}

}  // namespace millrace
