// What the endpoint service needs to know about the node that it runs on.
// Every call is thread-safe and does not block.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cluster/api/bindings.hpp"
#include "schemas/result.hpp"

namespace millrace::endpoints {

struct local_node {
  std::uint64_t number = 1;
  /// The plants with a replica here.
  std::function<std::vector<std::string>()> plants;
  std::function<bool(std::string_view plant)> leads;
  /// Whether the cluster's feature level includes replicated endpoints.
  std::function<bool()> enabled;
  /// `node_engine::endpoints_in_memory`.
  std::function<result<std::shared_ptr<const endpoint_set::StateT>>(std::string_view plant)> set_of;
  bool clustered = false;
};

}  // namespace millrace::endpoints
