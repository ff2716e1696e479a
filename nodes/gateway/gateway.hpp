// The HTTP gateway: authenticates, finds the route, answers every request of the API
// (interfaces.md).
#pragma once

#include <atomic>
#include <functional>
#include <memory>

#include "cluster/api/entry_source.hpp"
#include "nodes/gateway/admin/backups.hpp"
#include "nodes/gateway/admin/failover.hpp"
#include "nodes/gateway/core.hpp"
#include "nodes/gateway/routes/core_routes.hpp"
#include "nodes/gateway/routes/deprecations.hpp"
#include "nodes/http/message.hpp"

namespace millrace::slas {
class reader;
}

namespace millrace::gateway {

class isolation_keeper;
class rule_keeper;

class gateway final : public http::handler {
 public:
  /// `engine` and `model` must outlive the gateway.
  gateway(engine_api& engine, const schema_model& model, authenticator auth, settings options);
  ~gateway() override;
  void handle(std::shared_ptr<http::exchange> e) override;
  [[nodiscard]] result<http::body_sender> admit_large_body(
      const http::request& head, const std::function<void()>& retry) override;

  /// For registering services and hooks before the server starts.
  [[nodiscard]] core& shared() { return core_; }
  [[nodiscard]] metrics& counters() { return core_.metrics; }
  /// Figures of the server that calls this gateway, for /metrics.
  void set_server_figures(std::function<http::server_figures()> f) {
    core_.server_figures = std::move(f);
  }
  /// The cluster that the engine is part of; outlives the gateway's calls.
  void set_cluster(cluster_api* cluster, std::string name = {}) {
    core_.cluster = cluster;
    context_.cluster_name = std::move(name);
  }
  void set_identity(std::string founded, std::string upgraded) {
    context_.founded = std::move(founded);
    context_.upgraded = std::move(upgraded);
  }
  /// What the node waits for, asked when it is not ready.
  void set_waits_for(std::function<std::string()> f) { waits_for_ = std::move(f); }
  /// What an attempt would send now (the adapter's preview).
  void set_preview(std::function<result<mapped_request>(const attempt&)> f) {
    core_.preview = std::move(f);
  }
  /// Enables the endpoint routes; outlives the gateway's calls.
  void set_endpoints(endpoints::endpoint_service* service) { core_.endpoint_runtime = service; }
  /// Where audits are read; outlives the gateway's calls. Without it there are none.
  void set_journals(entry_source* journals) { core_.services.set(journals); }
  /// Where backups are made; outlives the gateway's calls. Without it there are none.
  void set_backups(backup_source backups) { backups_ = std::move(backups); }
  /// For plants whose majority is lost; outlives the gateway's calls.
  void set_failover(failover_source from) { failover_ = std::move(from); }
  /// The service levels that this node measures; the gateway keeps them going. Before the server
  /// starts.
  void set_service_levels(std::shared_ptr<slas::reader> measured);
  /// Heartbeats of live streams, adoption of rules, service levels, whether the world is there;
  /// called about once a second.
  void tick();
  /// From now on /readyz says 503; live streams end.
  void begin_stop();

 private:
  [[nodiscard]] error not_ready() const;
  void authenticate(const call_ptr& c, const route_table::match& found, bool may_defer);
  void dispatch(const call_ptr& c, const route_table::match& found);
  core core_;
  gateway_context context_;
  deprecation_tracker deprecations_;
  std::function<std::string()> waits_for_;
  backup_source backups_;
  failover_source failover_;
  std::shared_ptr<rule_keeper> keeper_;
  std::shared_ptr<isolation_keeper> isolation_;
  std::shared_ptr<slas::reader> measured_;
  std::atomic<bool> stopping_{false};
};

}  // namespace millrace::gateway
