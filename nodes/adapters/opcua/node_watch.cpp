// Only values and statuses are compared, because many servers give each read a new time.
#include "nodes/adapters/opcua/node_watch.hpp"

namespace millrace::connectors::opcua {

void node_watch::note(std::size_t index, const machines::reading& value) {
  auto& node = nodes_[index];
  node = {value, false, false, value.status.empty() ? 0 : node.bad_checks};
}

result<node_watch::findings> node_watch::check(session& server) {
  std::vector<std::size_t> silent;
  std::vector<std::string> ids;
  for (std::size_t index = 0; index < nodes_.size(); ++index)
    if (std::exchange(nodes_[index].is_silent, true)) {
      silent.push_back(index);
      ids.push_back(items_[index].node);
    }
  const auto values = server.read_all(ids);
  if (!values) return values.error();
  findings out{false, newly_bad_nodes()};
  for (std::size_t i = 0; i < silent.size(); ++i) {
    auto& node = nodes_[silent[i]];
    const auto& now = (*values)[i];
    const bool differs = now.status.empty() != node.last.status.empty() ||
                         (now.status.empty() && now.value != node.last.value);
    out.is_deaf |= std::exchange(node.differs, differs) && differs;
  }
  return out;
}

std::string node_watch::newly_bad_nodes() {
  std::vector<std::size_t> bad;
  for (std::size_t index = 0; index < nodes_.size(); ++index)
    if (!nodes_[index].last.status.empty() && ++nodes_[index].bad_checks == 2) bad.push_back(index);
  if (bad.empty()) return {};
  return "The server has no good values of " + names_of(items_, bad) + " (" +
         nodes_[bad.front()].last.status + "). Check its connection to the machine.";
}

}  // namespace millrace::connectors::opcua
