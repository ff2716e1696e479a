// Who is refused, from what all nodes say of each other: leaders first.
#include "cluster/api/refused_member.hpp"

namespace millrace {

std::map<node_number, std::string> refused_nodes(const cluster_view& view) {
  std::map<node_number, std::string> by_leaders;
  for (const auto& n : view.nodes)
    for (const auto& r : n.replicas)
      for (const auto& m : r.members)
        if (r.role == "leader" && is_refused(m.role)) by_leaders.emplace(m.node, m.role);
  auto out = by_leaders;
  for (const auto& n : view.nodes)
    for (const auto& r : n.replicas)
      for (const auto& m : r.members)
        if (is_refused(m.role) && !by_leaders.contains(n.node.node)) out.emplace(m.node, m.role);
  return out;
}

}  // namespace millrace
