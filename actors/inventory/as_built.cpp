// The tree is walked with an explicit stack, because a chain of lots can be of any length.
#include "actors/inventory/as_built.hpp"

#include <algorithm>

namespace millrace::actors {

std::vector<built_part> as_built(const genealogy_result& inputs) {
  std::vector<std::vector<const genealogy_edge*>> into(inputs.nodes.size());
  for (const auto& edge : inputs.edges)
    if (edge.to_node != genealogy_edge::nowhere) into[edge.to_node].push_back(&edge);
  std::vector<bool> listed(into.size());  // units share lots, and rework makes cycles
  std::vector<built_part> out, stack;
  const auto expand = [&](std::size_t n, std::size_t level) {
    listed[n] = true;
    for (auto it = into[n].rbegin(); it != into[n].rend(); ++it) stack.push_back({*it, level});
  };
  if (!into.empty()) expand(0, 0);
  while (!stack.empty()) {
    auto part = stack.back();
    stack.pop_back();
    const auto from = part.edge->from_node;
    const bool known = from != genealogy_edge::nowhere;
    if (known && part.edge->order.empty()) {
      if (!listed[from]) expand(from, part.level);
      continue;
    }
    if (known && !into[from].empty()) (listed[from] ? part.expanded_above : part.expanded) = true;
    if (part.expanded) expand(from, part.level + 1);
    out.push_back(part);
  }
  return out;
}

std::string_view hold_scope(const millrace::batch::HoldEntryT& entry, std::string_view serial) {
  if (entry.status == millrace::batch::HoldStatus::future) return {};
  if (std::ranges::find(entry.serials, serial) != entry.serials.end()) return "unit";
  if (!entry.serials.empty() || (entry.quantity && entry.quantity->is_zero())) return {};
  return entry.quantity || !entry.location.empty() ? "part of lot" : "lot";
}

}  // namespace millrace::actors
