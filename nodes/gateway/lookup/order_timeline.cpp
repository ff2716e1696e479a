// GET /v1/views/order-timeline: an order's history across systems, and what it waits for.
// It merges the histories of the order's actors in journal order and appends its queued deliveries.
#include <algorithm>

#include "actors/common/paging_gaps.hpp"
#include "actors/production/order_waits.hpp"
#include "nodes/gateway/cloud_event.hpp"
#include "nodes/gateway/domain/read_group.hpp"
#include "nodes/gateway/domain/recall.hpp"
#include "nodes/gateway/endpoint_state/readiness.hpp"
#include "nodes/gateway/lookup/lookup_routes.hpp"
#include "schemas/production/order_release_generated.h"
#include "schemas/text.hpp"

namespace millrace::gateway {
namespace {

constexpr std::uint32_t timeline_related_max = 50;  // lots, runs, exceptions, deliveries of a key

json_value event_data(const schema_model& model, const event_view& e) {
  const auto* kind = model.kind(e.kind);
  std::string text;
  if (const auto* type = kind == nullptr ? nullptr : kind->event(e.member))
    table_to_json(model, *type, e.body, text);
  else
    text.assign(e.body.begin(), e.body.end());
  auto parsed = json_value::parse(text);
  return parsed ? *std::move(parsed) : json_value();
}

std::string first_text_at(const json_value& data,
                          std::initializer_list<std::string_view> pointers) {
  for (const auto pointer : pointers)
    if (const auto* found = data.at(pointer); found != nullptr && !found->text().empty())
      return found->text();
  return {};
}

std::string_view hop_name_of(std::string_view type) {
  constexpr std::string_view delivery = "platform.delivery.";
  if (type.starts_with(delivery))
    return type.substr(delivery.size(), type.rfind('.') - delivery.size());
  return type == "platform.exception.raised.v1" ? "exception" : "event";
}

void write_event_hop(std::string& out, const schema_model& model, const event_view& e) {
  const auto data = event_data(model, e);
  json_object o(out);
  o.when("at", e.stamp).text("what", hop_name_of(e.type)).text("type", e.type);
  o.text("actor", e.member == 0 ? data.text("actor") : e.kind + '/' + e.id);
  o.some("principal", e.principal).some("correlation", e.correlation).number("index", e.index);
  for (const auto* name : {"system", "document", "last_failure"}) o.some(name, data.text(name));
  if (e.member == 0) o.some("delivery", data.text("delivery"));
  o.some("code", first_text_at(data, {"/code", "/erp/status"}));
  o.some("detail", first_text_at(data, {"/detail", "/reason", "/hold/reason", "/blockers/0/reason",
                                        "/decision", "/report", "/movement/report",
                                        "/confirmation/confirmation"}));
  if (const auto* attempts = data.find("attempts"); attempts != nullptr && e.member == 0)
    o.number("attempt", static_cast<std::uint64_t>(attempts->integer()));
}

void write_delivery_hop(std::string& out, const delivery_view& d) {
  json_object o(out);
  o.when("at", std::max(d.filed_at, d.last_attempt)).text("what", "delivery").text("type", d.type);
  o.text("actor", d.actor).some("correlation", d.correlation).text("code", d.state);
  o.some("delivery", d.id);
  o.text("system", EnumNameSystem(d.system))
      .some("detail", d.last_error)
      .some("blocked_by", d.blocked_by);
  o.number("attempt", d.attempts);
  if (d.state == "retrying") o.when("next_attempt", d.next_attempt);
}

actors::order_wait wait_of_delivery(const delivery_view& d,
                                    const std::vector<endpoint_view>& queues) {
  auto text = "Delivery of " + d.type;
  if (d.state == "dead") return {text + " failed: " + d.last_error, d.system, {}, d.id};
  if (d.state == "accepted") return {text + " is accepted, and waits for its result", d.system};
  if (!d.blocked_by.empty())
    return {
        text + " waits for " + d.blocker + " (" + d.blocked_by + ')', d.system, {}, d.deadletter};
  text += d.last_error.empty() ? " is queued" : " is being retried: " + d.last_error;
  for (const auto& one : queues) {
    if (one.plant != d.plant || one.system != d.system) continue;
    if (one.paused)
      text += " (the endpoint is paused: " + one.pause_reason + ')';
    else if (one.breaker == "open" && d.last_error.empty())
      text += " (the endpoint is failing: " + one.last_error + ')';
  }
  return {text, d.system};
}

class order_timeline : public std::enable_shared_from_this<order_timeline> {
 public:
  order_timeline(core& g, call_ptr c, address where, position after, std::uint32_t limit)
      : g_(g), call_(std::move(c)), where_(std::move(where)), after_(after), limit_(limit) {}

  void start(const order::StateT& state) {
    const auto group = std::make_shared<read_group>(g_, call_);
    auto& reads = *group;
    waits_ = actors::waits_of_order(state);
    if (!state.blockers.empty()) drop_resolved_blocker(reads);
    for (const auto* kind : {"order/", "order_release/", "production_confirmation/"})
      read_history(reads, kind + where_.id);
    read_queue(reads, "order/" + where_.id);
    read_exceptions(reads, "order", where_.id);
    if (state.movements_open != 0) {
      read_parked<order::ConsumptionRowT>(reads, "consumptions");
      read_parked<order::ProductionRowT>(reads, "productions");
    }
    read_related(reads, "batch", [this, &reads](const actor_view& v) { take_output(reads, v); });
    read_related(reads, "batch_run", [this, &reads](const actor_view& v) {
      read_history(reads, "batch_run/" + v.where.id);
      read_queue(reads, "batch-run/" + v.where.id);
      read_exceptions(reads, "batch_run", v.where.id);
    });
    reads.run([self = shared_from_this(), &reads] {
      if (!self->deliveries_.empty())
        reads.endpoints([&to = self->queues_](const auto& all) { to = all; });
      reads.run([self] { self->respond(); });
    });
  }

 private:
  void note_cut(const std::string& what) {
    gaps_.push_back("only the first " + std::to_string(timeline_related_max) + ' ' + what +
                    " are included");
  }

  void read_history(read_group& reads, const std::string& actor, const std::string& type = {}) {
    event_query query;
    query.plant = where_.plant;
    query.actor = actor;
    query.type_prefix = type;
    query.generation = after_.generation;
    query.index = after_.index;
    query.ordinal = after_.ordinal;
    query.limit = limit_;
    reads.one_page(query, [this, actor](const event_page& got) {
      for (const auto& e : got.events) events_[{e.generation, e.index, e.ordinal}] = e;
      if (!got.at_head) end_page_at({got.generation, got.next_index, got.next_ordinal});
      const bool starts_late = got.events.empty() ? got.at_head : got.events.front().sequence > 1;
      if (actor.starts_with("order/") && after_.index == 0 && starts_late)
        gaps_.emplace_back("the order's first events are not in this node's journal");
    });
  }

  /// The order keeps this blocker after a retry has succeeded. Its release process has the outcome.
  void drop_resolved_blocker(read_group& reads) {
    reads.actor({where_.plant, "order_release", where_.id}, [this](const actor_view& v) {
      if (flatbuffers::GetRoot<order_release::State>(v.state.data())->erp() ==
          order_release::Call::acknowledged)
        std::erase_if(waits_, [](const auto& one) { return one.check == "erp_release"; });
    });
  }

  void end_page_at(position last) { next_ = std::min(next_.value_or(last), last); }

  void read_related(read_group& reads, const std::string& kind,
                    const read_group::visitor<actor_view>& visit) {
    reads.one_page(list_query{where_.plant, kind, {{"order", where_.id}}, {}, timeline_related_max},
                   [this, kind, visit](const list_page& got) {
                     std::ranges::for_each(got.items, visit);
                     if (!got.next.empty()) note_cut(g_.model.kind(kind)->collection);
                   });
  }

  void take_output(read_group& reads, const actor_view& view) {
    const auto state = unpack_table<batch::StateT>(view.state);
    std::ranges::move(actors::waits_of_output(view.where.id, state), std::back_inserter(waits_));
    read_history(reads, "batch/" + view.where.id, "inventory.batch.hold_");
    for (const auto& one : state.lots) read_history(reads, "inspection/" + one.inspection);
    for (const auto* key : {"batch/", "usage/"}) read_queue(reads, key + view.where.id);
    read_queue(reads, std::string(subject_key) + view.where.id);
  }

  void read_queue(read_group& reads, const std::string& key) {
    reads.queued_deliveries(where_.plant, key, timeline_related_max + 1,
                            [this, key](const auto& got) {
                              std::map<System, std::uint32_t> counts;
                              for (const auto& one : got) {
                                // Other orders and shipments post this lot too.
                                if (key.starts_with(subject_key) && one.kind != "batch") continue;
                                if (++counts[one.system] <= timeline_related_max)
                                  deliveries_.push_back(one);
                                else
                                  note_cut("queued deliveries of " + key);
                              }
                            });
  }

  void add_exception(const std::string& id, const std::string& what) {
    const auto full = id.empty() ? id : public_exception_id(where_.plant, id);
    if (full.empty() || exceptions_.insert(full).second)
      waits_.push_back({what, System::none, full});
  }

  void read_exceptions(read_group& reads, const std::string& kind, const std::string& id) {
    reads.exceptions_after(where_.plant, kind + '~' + id + '~', timeline_related_max + 1,
                           [this, actor = kind + '/' + id](const auto& got) {
                             for (std::size_t i = 0; i < got.size(); ++i) {
                               if (got[i].actor != actor) continue;
                               if (i == timeline_related_max)
                                 return note_cut("exceptions of " + actor);
                               add_exception(got[i].id,
                                             "Parked " + got[i].command + ": " + got[i].reason);
                             }
                           });
  }

  template <class Row>
  void read_parked(read_group& reads, const std::string& table) {
    reads.rows(where_, table, {}, [this](const row_view& r) {
      const auto m = unpack_table<Row>(r.row).movement;
      if (m && m->status == order::MovementStatus::parked)
        add_exception(m->exception, "Report " + m->report + " is parked: " + m->reason);
    });
  }

  void write_hops(std::string& out) const {
    json_array all(out);
    for (const auto& [at, e] : events_)
      if (!next_ || at <= *next_) write_event_hop(all.next(), g_.model, e);
    if (!next_)
      for (const auto& one : deliveries_) write_delivery_hop(all.next(), one);
  }

  void respond() {
    if (events_.size() > limit_) end_page_at(std::next(events_.begin(), limit_ - 1)->first);
    if (next_) gaps_.emplace_back(actors::more_events_follow);
    if (g_.cluster != nullptr && !connectors_in_force(g_))  // an older leader lists only dead ones
      gaps_.emplace_back("queued deliveries may be missing until the upgrade is finished");
    std::ranges::stable_sort(deliveries_, {}, &delivery_view::filed_at);
    std::set<std::pair<System, std::string>> keys;  // the rest of a key waits for its first
    for (const auto& one : deliveries_)
      if (keys.emplace(one.system, one.key).second)
        waits_.push_back(wait_of_delivery(one, queues_));
    std::string out;
    {
      json_object o(out);
      write_hops(o.key("hops"));
      o.flag("more", next_.has_value()).some("next", next_ ? next_->text() : "");
      write_completeness(o, gaps_);
      json_array all(o.key("waits_for"));
      for (const auto& one : waits_) {
        json_object i(all.next());
        i.text("what", one.what)
            .some("exception", one.exception)
            .some("deadletter", one.deadletter);
        if (one.system != System::none) i.text("system", EnumNameSystem(one.system));
      }
    }
    call_->json(200, std::move(out));
  }

  core& g_;
  call_ptr call_;
  address where_;
  position after_;
  std::uint32_t limit_;
  std::optional<position> next_;  // every history is read up to here; unset: to its end
  std::map<position, event_view> events_;
  std::vector<delivery_view> deliveries_;
  std::vector<endpoint_view> queues_;
  std::vector<actors::order_wait> waits_;
  std::set<std::string> exceptions_;
  std::vector<std::string> gaps_;
};

void get_order_timeline(core& g, const call_ptr& c) {
  const address where{std::string(c->target.get("plant")), "order",
                      std::string(c->target.get("order"))};
  if (where.plant.empty() || !is_actor_id(where.id))
    return c->fail({"request.invalid", "A timeline needs the parameters plant and order."});
  const auto limit = limit_of(c->target, 1000);
  if (bad_limit(c, limit) || unknown_plant(g, c, where.plant)) return;
  const auto after = parse_position(c->target.get("cursor"));
  if (!after) return c->fail(after.error());
  const auto view =
      std::make_shared<order_timeline>(g, c, where, *after, static_cast<std::uint32_t>(limit));
  g.engine.read(where, consistency::leader,
                on_thread_of<actor_view>(c, [c, view](const result<actor_view>& got) {
                  got ? view->start(unpack_table<order::StateT>(got->state)) : c->fail(got.error());
                }));
}

}  // namespace

void add_order_timeline_route(route_table& routes) {
  routes.type("OrderTimeline", R"({
      hops: {at: Time, what, type, actor, principal?, correlation?, index?: integer, system?, code?,
             document?, detail?, attempt?: integer "Attempts by one leader", last_failure?,
             next_attempt?: Time, blocked_by?, delivery? "Finds its attempts in /v1/messages"}[],
      waits_for: {what, system?, exception?, deadletter?}[],
      more: boolean, next?, complete: boolean, incomplete: string[]})");
  routes.add({.route = "GET /v1/views/order-timeline",
              .summary = "Show an order's history across systems and what it waits for",
              .needs = api::access::read,
              .plants = api::scope::query,
              .query = "plant, order, limit?: integer, cursor?",
              .response = "OrderTimeline",
              .label = "list"},
             get_order_timeline);
}

}  // namespace millrace::gateway
