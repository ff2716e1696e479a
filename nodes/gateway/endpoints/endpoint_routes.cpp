// Binds the operations that schemas/api/endpoints.cpp declares.
// Handlers run off the HTTP thread, because connectors block.
#include "nodes/gateway/endpoints/endpoint_routes.hpp"

#include "nodes/adapters/authoring/connector_reference.hpp"
#include "nodes/adapters/mapping/script_allowance.hpp"
#include "nodes/gateway/endpoint_state/refusal_note.hpp"
#include "nodes/gateway/endpoints/endpoint_handlers.hpp"
#include "nodes/gateway/endpoints/hold_verification.hpp"
#include "nodes/gateway/endpoints/server_routes.hpp"
#include "nodes/gateway/routes/route_table.hpp"
#include "nodes/http/problem.hpp"

namespace millrace::gateway {
namespace {

using endpoint_handler = endpoint_response (*)(const endpoint_call&);

endpoint_response describe_connectors(const endpoint_call& in) {
  if (in.name.empty()) return connectors::connectors_json();
  const auto* protocol = connectors::find_connector(in.name);
  if (protocol == nullptr) return error{"route.unknown", "There is no connector " + in.name + '.'};
  return connectors::connector_json(*protocol);
}

endpoint_response list_with_refusals(const endpoint_call& in) {
  return with_refusals(in, list_endpoints(in));
}

endpoint_response show_with_refusals(const endpoint_call& in) {
  return with_refusals(in, show_endpoint(in));
}

void respond_later(const endpoint_call& in, endpoint_response response) {
  if (response)
    return in.c->later(
        [c = in.c, text = response->dump()]() mutable { c->json(200, std::move(text)); });
  auto problem = std::move(response).error();
  if (problem.code == "config.invalid") problem.code = "request.invalid";
  problem.detail = endpoints::display_text(problem.detail);
  in.c->later([in, problem] { in.c->fail(problem, title_of(in.g.model, problem.code)); });
}

void respond_to_push(const endpoint_call& in) {
  auto [report, reply, takes_basic] = answer_push(in);
  const bool asks_for_password = takes_basic && !report && report.error().code == "auth.invalid";
  if (!reply && !asks_for_password) return respond_later(in, std::move(report));
  auto out = report ? http::response()
                    : http::problem(report.error(), {in.c->target.path, in.c->correlation, {}});
  if (reply) {
    out.status = reply->status;
    out.body = std::move(reply->body);
    out.set("Content-Type", std::move(reply->media_type));
  }
  if (asks_for_password) out.set("WWW-Authenticate", R"(Basic realm="millrace", charset="UTF-8")");
  in.c->later([c = in.c, code = report ? "" : report.error().code, out = std::move(out)]() mutable {
    c->code = code;
    c->answer(std::move(out));
  });
}

/// Runs `respond` on a thread that may block.
void run_endpoint_job(const endpoint_call& in, bool needs_runtime,
                      std::function<void(const endpoint_call&)> respond) {
  const auto& c = in.c;
  const bool anonymous = c->who.who.name.empty();
  if (in.g.endpoint_runtime == nullptr)
    return c->fail({"route.unknown", "This node runs no connectors."});
  if (!in.name.empty() && !is_plant_name(in.name)) return c->fail(in.not_found());
  if (needs_runtime && !in.g.endpoint_runtime->enabled())
    return respond_later(in, error{"endpoint_set.upgrade_needed", bindings::upgrade_advice});
  using enum endpoints::job_class;
  const auto type = c->matched->needs != api::access::write ? operations
                    : anonymous                             ? anonymous_push
                                                            : push;
  const auto started = in.g.endpoint_runtime->run(type, [in, job = std::move(respond)] {
    const script_allowance scripts(in.c->request().body.size(),
                                   [&in] { return in.c->exchange->abandoned(); });
    job(in);
  });
  if (!started) c->fail(started.error(), {}, 1);
}

void dispatch_endpoint_call(endpoint_handler handler, const endpoint_call& in) {
  run_endpoint_job(in, handler != describe_connectors,
                   [handler](const endpoint_call& same) { respond_later(same, handler(same)); });
}

}  // namespace

void bind_endpoint_routes(route_table& routes) {
  const auto bind = [&](const std::string& method_and_path, endpoint_handler handler) {
    routes.bind(method_and_path, [handler](core& g, const call_ptr& c) {
      dispatch_endpoint_call(handler, {g, c, c->param("plant"), c->param("name"), c->param("id")});
    });
  };
  const std::string one = "/v1/plants/{plant}/endpoints/{name}";
  bind("GET /v1/connectors", describe_connectors);
  bind("GET /v1/connectors/{name}", describe_connectors);
  bind("GET /v1/cluster/endpoints", list_with_refusals);
  routes.bind("POST /v1/plants/{plant}/documents", [](core& g, const call_ptr& c) {
    run_endpoint_job({g, c, c->param("plant"), endpoints::documents_endpoint, {}}, true,
                     respond_to_push);
  });
  bind("GET /v1/plants/{plant}/endpoints", list_with_refusals);
  bind("POST /v1/plants/{plant}/endpoints", add_endpoint);
  bind("GET " + one, show_with_refusals);
  bind("PATCH " + one, update_endpoint);
  bind("DELETE " + one, remove_endpoint);
  bind("GET " + one + "/versions", list_endpoint_versions);
  bind("POST " + one + "/test", test_endpoint);
  bind("POST /v1/plants/{plant}/test-endpoint", test_unsaved_endpoint);
  bind("GET /v1/mappings/new", show_mapping_starter);
  bind("POST /v1/plants/{plant}/mappings/preview", preview_mapping);
  bind("POST " + one + "/replay", replay_mapping);
  routes.bind("POST " + one + "/records", [](core& g, const call_ptr& c) {
    run_endpoint_job({g, c, c->param("plant"), c->param("name"), {}}, true, respond_to_push);
  });
  bind("GET " + one + "/rejected", list_rejected);
  bind("GET " + one + "/rejected/{id}", show_rejected);
  bind("POST " + one + "/rejected/{id}/retry", retry_rejected);
  bind("POST " + one + "/rejected/{id}/correct", correct_rejected);
  bind("POST " + one + "/rejected/{id}/discard", discard_rejected);
  add_hold_verification_routes(routes);
  add_server_routes(routes, dispatch_endpoint_call);
}

void preview_attempt(core& g, const call_ptr& c, attempt a, done<mapped_request> then) {
  if (g.preview) return then(g.preview(a));
  if (g.endpoint_runtime == nullptr)
    return then(error{"endpoint.unknown", "this node has no adapters"});
  const auto started = g.endpoint_runtime->run(
      endpoints::job_class::operations, [&g, a, respond = on_thread_of<mapped_request>(c, then)] {
        respond(g.endpoint_runtime->preview(a));
      });
  if (!started) then(started.error());
}

}  // namespace millrace::gateway
