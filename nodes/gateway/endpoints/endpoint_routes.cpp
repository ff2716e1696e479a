// One table of paths, methods and access rules.
// Handlers run off the HTTP thread, because connectors block.
#include "nodes/gateway/endpoints/endpoint_routes.hpp"

#include "nodes/adapters/connector_reference.hpp"
#include "nodes/gateway/endpoints/endpoint_handlers.hpp"

namespace millrace::gateway {
namespace {

enum class endpoint_access : std::uint8_t { any_token, operators, sender };

struct endpoint_route {
  std::string_view method;
  std::string_view path;  // after /v1/; P is the plant, N the name and R the rejected record
  endpoint_access access;
  endpoint_response (*handler)(const endpoint_call&);
};

endpoint_response describe_connectors(const endpoint_call& in) {
  if (in.name.empty()) return connectors::connectors_json();
  const auto* protocol = connectors::find_connector(in.name);
  if (protocol == nullptr) return error{"route.unknown", "There is no connector " + in.name + '.'};
  return connectors::connector_json(*protocol);
}

endpoint_response push_documents(const endpoint_call& in) {
  return push_records({in.g, in.c, in.plant, endpoints::documents_endpoint, {}});
}

std::span<const endpoint_route> endpoint_routes() {
  using enum endpoint_access;
  static constexpr endpoint_route table[] = {
      {"GET", "connectors", any_token, describe_connectors},
      {"GET", "connectors/N", any_token, describe_connectors},
      {"GET", "cluster/endpoints", any_token, list_endpoints},
      {"POST", "plants/P/documents", sender, push_documents},
      {"GET", "plants/P/endpoints", any_token, list_endpoints},
      {"POST", "plants/P/endpoints", operators, add_endpoint},
      {"GET", "plants/P/endpoints/N", any_token, show_endpoint},
      {"PATCH", "plants/P/endpoints/N", operators, update_endpoint},
      {"DELETE", "plants/P/endpoints/N", operators, remove_endpoint},
      {"GET", "plants/P/endpoints/N/versions", any_token, list_endpoint_versions},
      {"POST", "plants/P/endpoints/N/test", operators, test_endpoint},
      {"POST", "plants/P/endpoints/N/records", sender, push_records},
      {"GET", "plants/P/endpoints/N/rejected", any_token, list_rejected},
      {"GET", "plants/P/endpoints/N/rejected/R", any_token, show_rejected},
      {"POST", "plants/P/endpoints/N/rejected/R/retry", operators, retry_rejected},
      {"POST", "plants/P/endpoints/N/rejected/R/correct", operators, correct_rejected},
      {"POST", "plants/P/endpoints/N/rejected/R/discard", operators, discard_rejected},
  };
  return table;
}

bool match_endpoint_path(std::string_view pattern, endpoint_call& in) {
  for (const auto& segment : std::span(in.c->target.segments).subspan(1)) {
    const auto part = pattern.substr(0, pattern.find('/'));
    pattern.remove_prefix(std::min(part.size() + 1, pattern.size()));
    if (part == "P")
      in.plant = segment;
    else if (part == "N")
      in.name = segment;
    else if (part == "R")
      in.record = segment;
    else if (part != segment)
      return false;
  }
  return pattern.empty();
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

void dispatch_endpoint_call(const endpoint_route& to, const endpoint_call& in) {
  const auto& c = in.c;
  const bool anonymous = c->who.who.name.empty();
  if (to.access == endpoint_access::operators && refused_for_operators(c)) return;
  if (!anonymous && unknown_plant(in.g, c, in.plant)) return;
  if (!in.name.empty() && !is_plant_name(in.name)) return c->fail(in.not_found());
  if (to.handler != describe_connectors && !in.g.endpoint_runtime->enabled())
    return respond_later(in, error{"endpoint_set.upgrade_needed", bindings::upgrade_advice});
  using enum endpoints::job_class;
  const auto type = to.access != endpoint_access::sender ? operations
                    : anonymous                          ? anonymous_push
                                                         : push;
  const auto started = in.g.endpoint_runtime->run(
      type, [in, handler = to.handler] { respond_later(in, handler(in)); });
  if (!started) c->fail(started.error(), {}, 1);
}

}  // namespace

bool is_endpoint_push(const call_ptr& c) {
  const auto& s = c->target.segments;
  return c->request().method == "POST" && s.size() == 6 && s[1] == "plants" &&
         s[3] == "endpoints" && s[5] == "records";
}

bool serve_endpoints(core& g, const call_ptr& c) {
  const auto& s = c->target.segments;
  if (g.endpoint_runtime == nullptr) return false;
  if (s.size() > 3 && s[3] != "endpoints" && s[3] != "documents") return false;  // most commands
  const auto& method = c->request().method;
  std::string allowed;
  for (const auto& candidate : endpoint_routes()) {
    endpoint_call in{g, c, {}, {}, {}};
    if (!match_endpoint_path(candidate.path, in)) continue;
    c->route = route::operations;
    if (candidate.method == method || (candidate.method == "GET" && method == "HEAD")) {
      dispatch_endpoint_call(candidate, in);
      return true;
    }
    allowed += (allowed.empty() ? "" : ", ") + std::string(candidate.method);
  }
  if (allowed.empty()) return false;
  c->code = "request.method";
  auto refusal = http::problem({c->code, method + " is not allowed here: use " + allowed},
                               {c->target.path, c->correlation, {}});
  refusal.set("Allow", allowed);
  c->answer(std::move(refusal));
  return true;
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
