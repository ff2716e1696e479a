// Endpoints as the configuration gives them, checked and with everything parsed.
#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "nodes/adapters/address_guard.hpp"
#include "nodes/adapters/kit/http/guarded_client.hpp"
#include "nodes/adapters/rest/rest_adapter.hpp"
#include "nodes/adapters/webhook_signature.hpp"

namespace millrace {

namespace connectors {
class plant_reader;
}  // namespace connectors
namespace exchange {
class session;
}  // namespace exchange

struct checked_endpoint {
  rest_endpoint settings;
  std::shared_ptr<const mapping> map;
  webhook_secrets secrets;
  address_guard guard;
  std::size_t host = 0;  // the first endpoint that leads to the same one
  std::shared_ptr<guarded_client> client = {};
  bool has_lookups = false;
  bool has_request_lists = false;
  /// Of the endpoint's plant, to see whether a lot is held again before a lift frees it. May be
  /// null.
  std::shared_ptr<connectors::plant_reader> reader = {};
  /// Has no secrets and no logon, unless the caller of `check_endpoints` replaces it.
  std::shared_ptr<exchange::session> session = {};
};

/// Errors: config.invalid (URL, secret, network, header, endpoint given twice).
[[nodiscard]] result<std::vector<checked_endpoint>> check_endpoints(
    std::vector<rest_endpoint> endpoints, bool allow_loopback);

/// `rest_adapter::start` for endpoints that have been checked.
[[nodiscard]] std::unique_ptr<rest_adapter> start_rest_adapter(
    const schema_model& model, std::vector<checked_endpoint> endpoints, rest_options options);

}  // namespace millrace
