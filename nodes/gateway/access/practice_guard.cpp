// A joined node would deliver, an endpoint's test can write, and a backup of the practice would be
// the newest one for a real restore.
#include "nodes/gateway/access/practice_guard.hpp"

#include <algorithm>
#include <array>

#include "nodes/gateway/core.hpp"
#include "schemas/api/operation.hpp"

namespace millrace::gateway {
namespace {

constexpr auto routes_closed_in_practice = std::to_array<std::string_view>(
    {"POST /v1/cluster/invitations", "POST /v1/cluster/join", "POST /v1/cluster/backups",
     "POST /v1/plants/{plant}/endpoints/{name}/test", "POST /v1/plants/{plant}/test-endpoint",
     "POST /v1/plants/{plant}/endpoints/{name}/browse"});

}  // namespace

void install_practice_guard(core& g) {
  g.admit = [admit = std::move(g.admit)](const call_ptr& c) {
    if (std::ranges::count(routes_closed_in_practice, std::string_view(c->matched->route)) == 0)
      return admit(c);
    c->fail({"node.practice",
             "A practice node takes no backups, adds no nodes and tests no endpoints. Use the live "
             "cluster, or restore again without --practice."});
    return false;
  };
}

}  // namespace millrace::gateway
