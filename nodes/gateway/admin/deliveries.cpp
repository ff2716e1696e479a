// Dead letters and endpoints: what waits for outer systems, and what operators do about it.
// Acting needs platform operations; a preview shows what a mapping makes of a message and sends
// nothing.
#include <algorithm>

#include "cluster/api/unknown_outcome.hpp"
#include "nodes/adapters/mapping/request_details.hpp"
#include "nodes/common/json_text.hpp"
#include "nodes/common/json_value.hpp"
#include "nodes/gateway/access/plant_pages.hpp"
#include "nodes/gateway/answers.hpp"
#include "nodes/gateway/core.hpp"
#include "nodes/gateway/endpoints/endpoint_routes.hpp"
#include "nodes/ingress/named_person.hpp"

namespace millrace::gateway {
namespace {

// How fast what has waited for the end of a pause leaves, when the pause does not say.
constexpr std::uint32_t drain_per_s_default = 100;
constexpr std::int64_t drain_per_s_max = 10'000;

void append_delivery(const core& g, const delivery_view& d, std::string& out) {
  json_object o(out);
  const auto* kind = g.model.kind(d.kind);
  const auto* type = kind == nullptr ? nullptr : kind->delivery(d.member);
  o.text("id", d.id)
      .text("plant", d.plant)
      .text("system", EnumNameSystem(d.system))
      .text("key", d.key)
      .text("type", type == nullptr ? d.type : type->wire_name);
  o.text("state", d.state)
      .some("actor", d.actor)
      .some("correlation", d.correlation)
      .number("attempts", d.attempts);
  o.when("filed_at", d.filed_at).when("last_attempt", d.last_attempt);
  if (d.state != "dead") o.when("next_attempt", d.next_attempt);
  o.some("last_error", d.last_error).some("document", d.document);
  o.some("reference", d.reference)
      .when("accepted_at", d.accepted_at)
      .when("result_due", d.result_due);
  if (has_unknown_outcome(d.last_error)) o.key("outcome_unknown") += "true";
  o.some("blocked_by", d.blocked_by).some("blocker", d.blocker).some("deadletter", d.deadletter);
  if (type != nullptr && !d.body.empty()) table_to_json(g.model, *type, d.body, o.key("body"));
}

void append_endpoint(const endpoint_view& e, std::string& out) {
  json_object o(out);
  o.text("id", e.plant + '~' + EnumNameSystem(e.system))
      .text("plant", e.plant)
      .text("system", EnumNameSystem(e.system));
  o.text("breaker", e.breaker.empty() ? "closed" : e.breaker)
      .flag("paused", e.paused)
      .when("paused_until", e.paused_until);
  o.some("pause_reason", e.pause_reason);
  if (e.drain_per_s != 0) o.number("drain_per_s", e.drain_per_s);
  if (e.hold_wait_s != 0) o.number("hold_wait_s", e.hold_wait_s);
  o.number("waiting", e.waiting).number("dead", e.dead);
  if (e.accepted != 0) o.number("accepted", e.accepted).number("overdue", e.overdue);
  o.number("acknowledged", e.acknowledged)
      .number("attempts", e.attempts)
      .number("failures", e.failures);
  o.when("oldest", e.oldest)
      .when("last_success", e.last_success)
      .when("last_failure", e.last_failure);
  o.some("last_error", e.last_error);
}

/// "plant~system" or "system"; false (and answered) when it is neither.
bool split_endpoint(core& g, const call_ptr& c, std::string_view text, std::string& plant,
                    std::string& system) {
  const auto tilde = text.find('~');
  if (tilde != std::string_view::npos) plant = text.substr(0, tilde);
  system = tilde == std::string_view::npos ? text : text.substr(tilde + 1);
  if (system_number(system)) return !unknown_plant(g, c, plant);
  c->fail({"endpoint.unknown", "an endpoint is named <plant>~<system>"});
  return false;
}

void get_accepted(core& g, const call_ptr& c) {
  const auto limit = limit_of(c->target, 100);
  const auto plant = std::string(c->target.get("plant"));
  if (c->target.get("state") != "accepted" || plant.empty() || !c->target.get("batch").empty() ||
      !c->target.get("key").empty())
    return c->fail({"request.invalid", "Use state=accepted with a plant, and no batch or key."});
  if (bad_limit(c, limit) || unknown_plant(g, c, plant)) return;
  const auto size = static_cast<std::uint32_t>(limit);
  const auto cursor = c->target.get("cursor");
  const auto answer = [&g, c, size](auto found) {
    if (!found) return c->fail(found.error());
    std::string out;
    {
      json_object o(out);
      o.flag("truncated", found->size() >= size);
      if (found->size() >= size) o.text("next", found->back().id);
      json_array items(o.key("items"));
      for (const auto& d : *found) append_delivery(g, d, items.next());
    }
    c->json(200, std::move(out));
  };
  g.engine.queued_deliveries(plant,
                             std::string(accepted_key).append(cursor.substr(cursor.rfind('~') + 1)),
                             size, on_thread_of<std::vector<delivery_view>>(c, answer));
}

}  // namespace

void get_deliveries(core& g, const call_ptr& c) {
  const auto limit = limit_of(c->target, 100);
  const auto plant = std::string(c->target.get("plant"));
  const auto batch = c->target.get("batch"), key = c->target.get("key");
  if (!c->target.get("state").empty()) return get_accepted(g, c);
  if (plant.empty() || batch.empty() == key.empty())
    return c->fail({"request.invalid", "Name a plant, and one of batch, key and state=accepted."});
  if (bad_limit(c, limit) || unknown_plant(g, c, plant)) return;
  const auto size = static_cast<std::uint32_t>(limit);
  const auto wanted = key.empty() ? std::string(subject_key).append(batch) : std::string(key);
  g.engine.queued_deliveries(plant, wanted, size,
                             on_thread_of<std::vector<delivery_view>>(c, [&g, c, size](auto found) {
                               if (!found) return c->fail(found.error());
                               std::string out;
                               {
                                 json_object o(out);
                                 o.flag("truncated", found->size() >= size);
                                 o.key("items") += '[';
                                 for (const auto& d : *found) {
                                   if (out.back() != '[') out += ',';
                                   append_delivery(g, d, out);
                                 }
                                 out += ']';
                               }
                               c->json(200, std::move(out));
                             }));
}

void get_deadletters(core& g, const call_ptr& c) {
  const auto limit = limit_of(c->target, 100);
  const auto plant = std::string(c->target.get("plant"));
  if (bad_limit(c, limit) || unknown_plant(g, c, plant)) return;
  std::string site, system;
  const auto endpoint = c->target.get("endpoint");
  if (!endpoint.empty() && !split_endpoint(g, c, endpoint, site, system)) return;
  const auto unwanted = [c, site, system](const delivery_view& d) {
    return (!site.empty() && d.plant != site) ||
           (!system.empty() && system != EnumNameSystem(d.system)) ||
           d.last_error.find(c->target.get("code")) == std::string::npos;
  };
  const auto size = static_cast<std::uint32_t>(limit);
  read_plant_pages<delivery_view>(
      g, c, plant,
      [&g, c, size](std::string name, auto cb) {
        g.engine.deadletters(std::move(name), std::string(c->target.get("cursor")), size, cb);
      },
      [&g, c, size, unwanted](auto found, const missing_plants& missing) {
        if (found.size() > size) found.resize(size);
        const auto next = found.size() == size ? found.back().id : std::string();
        std::erase_if(found, unwanted);
        answer_plant_items(c, found, next, missing,
                           [&](const auto& d, std::string& out) { append_delivery(g, d, out); });
      });
}

namespace {

/// Sends the operator's word on a dead letter; `edited` empty = as it is.
void act_on_deadletter(core& g, const call_ptr& c, const std::string& id,
                       engine_api::deadletter_op op, bytes edited) {
  g.engine.deadletter(id, op, std::move(edited), recorded_principal(c->who),
                      on_thread_of<void>(c, [c, id, op](result<void> r) {
                        if (!r) return c->fail(r.error());
                        std::string out;
                        {
                          json_object o(out);
                          o.text("id", id).text("state", op == engine_api::deadletter_op::retry
                                                             ? "waiting"
                                                             : "discarded");
                        }
                        c->json(200, std::move(out));
                      }));
}

/// Looks one dead letter up over all pages and hands it to `then`, or answers 404.
struct deadletter_search : std::enable_shared_from_this<deadletter_search> {
  core& g;
  call_ptr c;
  std::string plant, id, after;
  std::function<void(const delivery_view&)> then;
  explicit deadletter_search(core& g_) : g(g_) {}
  void step() {
    g.engine.deadletters(
        plant, after, 1000,
        on_thread_of<std::vector<delivery_view>>(c, [self = shared_from_this()](auto found) {
          if (!found) return self->c->fail(found.error());
          self->take(*found);
        }));
  }
  void take(const std::vector<delivery_view>& found) {
    for (const auto& d : found)
      if (d.id == id && c->who.may_access(d.plant)) return then(d);
    if (found.size() < 1000) return c->fail({"deadletter.unknown", "no dead letter " + id});
    after = found.back().id;
    step();
  }
};

void find_deadletter(core& g, const call_ptr& c, const std::string& id,
                     std::function<void(const delivery_view&)> then) {
  auto s = std::make_shared<deadletter_search>(g);
  s->c = c;
  s->plant = split_public(id).first;
  s->id = id;
  s->then = std::move(then);
  if (!s->plant.empty() && !g.engine.has_plant(s->plant))
    return c->fail({"deadletter.unknown", "no dead letter " + id});
  s->step();
}

/// The new body of a dead letter as the table of its type.
result<bytes> edited_table(const core& g, const delivery_view& d, std::string_view body) {
  const auto* kind = g.model.kind(d.kind);
  const auto* type = kind == nullptr ? nullptr : kind->delivery(d.member);
  if (type == nullptr)
    return error{"deadletter.unknown", "the type of the dead letter is not known"};
  return json_to_table(g.model, *type, body);
}

}  // namespace

void post_deadletter(core& g, const call_ptr& c, const std::string& id, const std::string& verb) {
  if (verb != "retry" && verb != "discard")
    return c->fail({"route.unknown", "a dead letter can be retried or discarded"});
  if (refused_for_operators(c)) return;
  if (verb == "discard") return act_on_deadletter(g, c, id, engine_api::deadletter_op::discard, {});
  const auto body = object_in(c);
  if (!body) return;
  for (const auto& m : body->members())
    if (m.key != "body")
      return c->fail({"request.invalid", "retry takes body", {{'/' + m.key, "unknown field"}}});
  const auto* edited = body->find("body");
  if (edited == nullptr) return act_on_deadletter(g, c, id, engine_api::deadletter_op::retry, {});
  find_deadletter(g, c, id, [&g, c, id, text = edited->dump()](const delivery_view& d) {
    auto table = edited_table(g, d, text);
    if (!table) return c->fail(table.error());
    act_on_deadletter(g, c, id, engine_api::deadletter_op::retry, std::move(*table));
  });
}

namespace {

/// Delivers many again, page by page: those of one endpoint, or whose last error names a code, or
/// both.
struct retry_many : std::enable_shared_from_this<retry_many> {
  core& g;
  call_ptr c;
  std::string plant, system, code, after;
  std::vector<std::string> wanted;
  missing_plants missing;
  std::size_t at = 0, retried = 0, failed = 0;
  explicit retry_many(core& g_) : g(g_) {}
  void collect() {
    const auto self = shared_from_this();
    read_plant_pages<delivery_view>(
        g, c, plant,
        [self](std::string name, auto cb) {
          self->g.engine.deadletters(std::move(name), self->after, 1000, cb);
        },
        [self](auto found, const missing_plants& unread) {
          self->missing.insert(unread.begin(), unread.end());
          if (found.size() > 1000) found.resize(1000);
          self->take(found);
        });
  }
  void take(const std::vector<delivery_view>& found) {
    for (const auto& d : found) {
      const bool here = system.empty() || system == EnumNameSystem(d.system);
      if (here && c->who.may_access(d.plant) &&
          (code.empty() || d.last_error.find(code) != std::string::npos))
        wanted.push_back(d.id);
    }
    if (found.size() < 1000) return step();
    after = found.back().id;
    collect();
  }
  void step() {
    if (at >= wanted.size()) return finish();
    g.engine.deadletter(wanted[at], engine_api::deadletter_op::retry, {},
                        recorded_principal(c->who),
                        on_thread_of<void>(c, [self = shared_from_this()](result<void> r) {
                          r ? ++self->retried : ++self->failed;
                          ++self->at;
                          self->step();
                        }));
  }
  void finish() {
    std::string out;
    {
      json_object o(out);
      o.number("retried", retried).number("failed", failed);
      append_missing_plants(o, missing);
    }
    c->json(200, std::move(out));
  }
};

}  // namespace

void post_deadletters_retry(core& g, const call_ptr& c) {
  if (refused_for_operators(c)) return;
  const auto endpoint = c->target.get("endpoint");
  auto all = std::make_shared<retry_many>(g);
  all->c = c;
  all->code = c->target.get("code");
  if (endpoint.empty() && all->code.empty())
    return c->fail(
        {"request.invalid", "name an endpoint, a code or both", {{"/endpoint", "missing"}}});
  if (!endpoint.empty() && !split_endpoint(g, c, endpoint, all->plant, all->system)) return;
  all->collect();
}

void get_endpoints(core& g, const call_ptr& c) {
  if (unknown_plant(g, c, c->target.get("plant"))) return;
  g.engine.endpoints(on_thread_of<std::vector<endpoint_view>>(c, [&g, c](auto found) {
    if (!found) return c->fail(found.error());
    const std::string plant(c->target.get("plant"));
    std::set<std::string> seen;
    for (const auto& e : *found) seen.insert(e.plant);
    std::vector<endpoint_view> wanted;
    for (auto& e : *found)
      if ((plant.empty() || e.plant == plant) && c->who.may_access(e.plant))
        wanted.push_back(std::move(e));
    find_missing_plants(g, c, plant, seen, [c, wanted](const missing_plants& missing) {
      answer_plant_items(c, wanted, {}, missing, append_endpoint);
    });
  }));
}

void get_endpoint(core& g, const call_ptr& c, const std::string& plant, const std::string& system) {
  if (!system_number(system)) return c->fail({"endpoint.unknown", "no system " + system});
  if (unknown_plant(g, c, plant)) return;
  g.engine.endpoints(
      on_thread_of<std::vector<endpoint_view>>(c, [&g, c, plant, system](auto found) {
        if (!found) return c->fail(found.error());
        for (const auto& e : *found)
          if (e.plant == plant && system == EnumNameSystem(e.system)) {
            std::string out;
            append_endpoint(e, out);
            return c->json(200, std::move(out));
          }
        find_missing_plants(g, c, plant, {}, [c, plant, system](const missing_plants&) {
          c->fail({"endpoint.unknown", plant + " has no endpoint for " + system});
        });
      }));
}

namespace {

void answer_preview(core& g, const call_ptr& c, const attempt& a) {
  preview_attempt(g, c, a, [c](const result<mapped_request>& request) {
    if (!request) return c->fail(request.error());
    std::string out;
    {
      json_object o(out);
      o.text("method", request->method).text("path", request->path);
      if (const auto headers = shown_headers(request->details.get()); !headers.is_null())
        o.raw("headers", headers.dump());
      if (request->body.empty())
        o.raw("body", "null");
      else if (const auto json = json_value::parse('[' + request->body + ']');
               json && json->items().size() == 1)
        o.raw("body", request->body);
      else
        o.text("body", request->body);
    }
    c->json(200, std::move(out));
  });
}

/// The attempt that would carry a message of that type and data.
result<attempt> attempt_of(const core& g, const json_value& message) {
  for (const auto& m : message.members())
    if (m.key != "type" && m.key != "data" && m.key != "actor" && m.key != "key" &&
        m.key != "correlation")
      return error{"request.invalid",
                   "preview takes deadletter, or type, data, actor, key and correlation",
                   {{'/' + m.key, "unknown field"}}};
  const auto* data = message.find("data");
  for (const auto& kind : g.model.kinds())
    for (const auto& type : kind.deliveries) {
      if (type.wire_name.empty() || type.wire_name != message.text("type")) continue;
      auto table = json_to_table(g.model, type, data == nullptr ? std::string("{}") : data->dump());
      if (!table) return table.error();
      attempt a;
      a.kind = kind.name;
      a.member = type.member;
      a.actor = message.text("actor");
      a.key = message.text("key");
      a.correlation = message.text("correlation");
      a.body = std::make_shared<const bytes>(std::move(*table));
      return a;
    }
  return error{"request.invalid", "no delivery of that type", {{"/type", "unknown value"}}};
}

}  // namespace

void post_preview(core& g, const call_ptr& c, const std::string& plant, const std::string& system) {
  if (refused_for_operators(c)) return;
  const auto number = system_number(system);
  if (!number) return c->fail({"endpoint.unknown", "no system " + system});
  if (unknown_plant(g, c, plant)) return;
  const auto body = object_in(c);
  if (!body) return;
  const auto place = [plant, number](attempt a) {
    a.plant = plant;
    a.system = static_cast<System>(*number);
    a.id = "msg_preview";
    a.filed_at = wall_clock();
    return a;
  };
  if (!body->has("deadletter")) {
    auto a = attempt_of(g, *body);
    return a ? answer_preview(g, c, place(std::move(*a))) : c->fail(a.error());
  }
  find_deadletter(g, c, body->text("deadletter"), [&g, c, place](const delivery_view& d) {
    attempt a;
    a.kind = d.kind;
    a.member = d.member;
    a.actor = d.actor;
    a.key = d.key;
    a.correlation = d.correlation;
    a.body = std::make_shared<const bytes>(d.body);
    answer_preview(g, c, place(std::move(a)));
  });
}

namespace {

/// The rate that a pause names: 0 where it names none; nullopt = it is not one.
std::optional<std::uint32_t> drain_in(const json_value& body) {
  const auto* rate = body.find("drain_per_s");
  if (rate == nullptr) return 0;
  const auto wanted = rate->integer();
  if (wanted < 1 || wanted > drain_per_s_max) return std::nullopt;
  return static_cast<std::uint32_t>(wanted);
}

}  // namespace

void post_pause(core& g, const call_ptr& c, const std::string& plant, const std::string& system) {
  if (refused_for_operators(c)) return;
  const auto number = system_number(system);
  if (!number) return c->fail({"endpoint.unknown", "no system " + system});
  if (unknown_plant(g, c, plant)) return;
  const auto body = object_in(c);
  if (!body) return;
  for (const auto& m : body->members())
    if (m.key != "until" && m.key != "reason" && m.key != "drain_per_s")
      return c->fail({"request.invalid",
                      "pause takes until, reason and drain_per_s",
                      {{'/' + m.key, "unknown field"}}});
  auto drain = drain_in(*body);
  if (!drain)
    return c->fail({"request.invalid",
                    "must be 1 to 10000 deliveries per second",
                    {{"/drain_per_s", "not a rate"}}});
  timestamp until;  // absent = resume now
  if (body->has("until")) {
    const auto parsed = timestamp::parse(body->text("until"));
    if (!parsed)
      return c->fail({"request.invalid", parsed.error().detail, {{"/until", parsed.error().code}}});
    until = *parsed;
  }
  if (until.given() && *drain == 0) drain = drain_per_s_default;
  const auto reason = body->text("reason");
  if (until.given() && reason.empty())
    return c->fail({"request.invalid", "a pause needs a reason", {{"/reason", "missing"}}});
  if (reason.size() > 1000)
    return c->fail(
        {"request.invalid", "the reason is too long", {{"/reason", "longer than 1000 bytes"}}});
  g.engine.pause_endpoint(
      plant, static_cast<System>(*number), until, *drain, reason, recorded_principal(c->who),
      on_thread_of<void>(c, [c, plant, system, until, drain = *drain](result<void> r) {
        if (!r) return c->fail(r.error());
        std::string out;
        {
          json_object o(out);
          o.text("plant", plant).text("system", system).flag("paused", until > wall_clock());
          o.when("paused_until", until);
          if (drain != 0) o.number("drain_per_s", drain);
        }
        c->json(200, std::move(out));
      }));
}

}  // namespace millrace::gateway
