// Reads and operators' acts over the cluster: about one plant to its leader, about all plants to
// all nodes, from the own copy where that is as good; and whether this node is ready for them.
#include <algorithm>
#include <tuple>

#include "cluster/api/exception_page.hpp"
#include "cluster/api/lost_time.hpp"
#include "cluster/control/placement_keeper.hpp"
#include "cluster/routing/routed_engine.hpp"

namespace millrace {

namespace {

error unknown_plant(std::string_view plant) {
  return {"plant.unknown", "There is no plant " + std::string(plant)};
}

std::string plant_of_delivery(const std::string& id) { return id.substr(0, id.rfind('~')); }

done<route_content> no_content(done<void> cb) {
  return [cb = std::move(cb)](const result<route_content>& r) {
    if (!r) return cb(r.error());
    cb({});
  };
}

}  // namespace

bool routed_engine::ready() const { return waits_for().empty(); }

std::string routed_engine::waits_for() const {
  using exclusion = placement_keeper::exclusion;
  if (stopping_) return "the node is stopping";
  const auto excluded = keeper_->excluded();
  if (excluded.is == exclusion::kind::refused || excluded.is == exclusion::kind::removed)
    return excluded.why;
  std::string waits;
  if (!keeper_->settled()) waits = "the node has not read the system group yet";
  for (const auto& plant : local_.plant_names()) {
    if (!waits.empty()) break;
    if (!local_.available(plant)) continue;
    const auto node = leader(plant).node;
    const bool has_leader = local_.leads(plant) || (node != 0 && node != self_);
    const std::scoped_lock lock(led_plants_mutex_);
    if (has_leader)
      led_plants_.insert(plant);
    else if (!was_ready_ || led_plants_.contains(plant))
      waits = "this node cannot reach a leader of plant " + plant;
  }
  if (waits.empty() && !local_.has_plant(system_plant) && leader(system_plant).node == 0)
    waits = "this node cannot reach a leader of the system group";
  if (waits.empty() && keeper_->programs().level == 0)
    waits = "the new cluster has no feature level yet";
  if (waits.empty()) was_ready_ = true;
  return waits.empty() || excluded.why.empty() ? waits : waits + ": " + excluded.why;
}

void routed_engine::ask(route_ask what, bool once, router::ask_done cb) {
  const auto plant = what.where.plant;
  if (!has_plant(plant)) return cb(unknown_plant(plant));
  exchange_.ask(std::move(what), options_.read_us_max, once, std::move(cb));
}

void routed_engine::ask_node(node_number node, route_ask what, router::ask_done cb) {
  exchange_.ask_node(node, std::move(what), options_.node_us_max, std::move(cb));
}

void routed_engine::ask_all(route_ask what, std::function<void(route_content)> cb) {
  std::vector<node_number> nodes{self_};
  for (const auto& p : local_.peers())
    if (p.up) nodes.push_back(p.node);
  struct joining {
    std::mutex mutex;
    std::size_t left;
    route_content whole;
  };
  auto all = std::make_shared<joining>();
  all->left = nodes.size();
  const auto append = [](auto& to, auto& from) {
    std::move(from.begin(), from.end(), std::back_inserter(to));
  };
  for (const auto node : nodes)
    ask_node(node, what, [all, append, cb](result<route_content> r) {
      bool last = false;
      {
        const std::scoped_lock lock(all->mutex);
        if (r) {
          append(all->whole.hops, r->hops);
          append(all->whole.exceptions, r->exceptions);
          append(all->whole.deliveries, r->deliveries);
          append(all->whole.endpoints, r->endpoints);
          append(all->whole.plants, r->plants);
        }
        last = --all->left == 0;
      }
      if (last) cb(std::move(all->whole));
    });
}

void routed_engine::read(address where, consistency c, done<actor_view> cb) {
  const bool led = leader(where.plant).node == self_;
  if (here(where.plant) && (c == consistency::local || (led && c == consistency::leader)))
    if (c == consistency::local || local_.leads_confirmed(where.plant))
      return local_.read(std::move(where), c, std::move(cb));
  route_ask a;
  a.what = asked::read;
  a.where = std::move(where);
  a.how = c;
  ask(std::move(a), false, [cb = std::move(cb)](result<route_content> r) {
    if (!r) return cb(r.error());
    if (r->actors.empty()) return cb(error{"actor.unknown", "no such actor"});
    cb(std::move(r->actors.front()));
  });
}

void routed_engine::list(list_query q, done<list_page> cb) {
  if (local_.leads_confirmed(q.plant)) return local_.list(std::move(q), std::move(cb));
  route_ask a;
  a.what = asked::list;
  a.where = {q.plant, q.kind, {}};
  a.filters = std::move(q.filters);
  a.after = std::move(q.after);
  a.limit = q.limit;
  ask(std::move(a), false, [cb = std::move(cb)](result<route_content> r) {
    if (!r) return cb(r.error());
    cb(list_page{std::move(r->actors), std::move(r->next)});
  });
}

void routed_engine::rows(address where, std::string table, std::string after, std::uint32_t limit,
                         done<std::vector<row_view>> cb) {
  const bool is_local = table == lost_time_table && after == lost_time_here && here(where.plant);
  if (is_local || local_.leads_confirmed(where.plant))
    return local_.rows(std::move(where), std::move(table), std::move(after), limit, std::move(cb));
  route_ask a;
  a.what = asked::rows;
  a.where = std::move(where);
  a.table = std::move(table);
  a.after = std::move(after);
  a.limit = limit;
  ask(std::move(a), false, [cb = std::move(cb)](result<route_content> r) {
    if (!r) return cb(r.error());
    cb(std::move(r->rows));
  });
}

/// A follower has the same journal: its own copy is read where there is one, up to what it applied.
void routed_engine::events(event_query q, done<event_page> cb) {
  if (here(q.plant)) return local_.events(std::move(q), std::move(cb));
  route_ask a;
  a.what = asked::events;
  a.where.plant = std::move(q.plant);
  a.index = q.index;
  a.ordinal = q.ordinal;
  a.type = std::move(q.type_prefix);
  a.actor = std::move(q.actor);
  a.correlation = std::move(q.correlation);
  a.types = std::move(q.types);
  a.limit = q.limit;
  a.generation = q.generation;
  ask(std::move(a), false, [cb = std::move(cb)](result<route_content> r) {
    if (!r) return cb(r.error());
    cb(std::move(r->events));
  });
}

/// Where the plant is not here, who watches is woken by time and reads what there is.
std::shared_ptr<void> routed_engine::watch(std::string plant, std::function<void()> wake) {
  if (!has_plant(plant)) return nullptr;
  auto local = here(plant) ? local_.watch(plant, wake) : nullptr;
  return watchers_.add(std::move(plant), std::move(wake), std::move(local));
}

void routed_engine::transaction(std::string correlation, done<std::vector<hop>> cb) {
  route_ask a;
  a.what = asked::transaction;
  a.correlation = correlation;
  ask_all(std::move(a), [cb = std::move(cb), correlation](route_content c) {
    // Every replica of a plant has the same journal; only its leader knows attempts.
    const auto key = [](const hop& h) {
      return std::tuple(h.at.micros(), h.index, h.sequence, h.attempt, std::string_view(h.what),
                        std::string_view(h.actor), std::string_view(h.type),
                        std::string_view(h.system), std::string_view(h.code),
                        std::string_view(h.document));
    };
    std::stable_sort(c.hops.begin(), c.hops.end(),
                     [&](const hop& x, const hop& y) { return key(x) < key(y); });
    c.hops.erase(std::unique(c.hops.begin(), c.hops.end(),
                             [&](const hop& x, const hop& y) { return key(x) == key(y); }),
                 c.hops.end());
    if (c.hops.empty()) return cb(error{"transaction.unknown", correlation});
    cb(std::move(c.hops));
  });
}

void routed_engine::exceptions(std::string plant, std::string code, std::string after,
                               std::uint32_t limit, done<std::vector<exception_view>> cb) {
  route_ask a;
  a.what = asked::exceptions;
  a.where.plant = plant;
  a.code = std::move(code);
  a.after = std::move(after);
  a.limit = limit;
  if (!plant.empty())
    return ask(std::move(a), false, [cb = std::move(cb)](result<route_content> r) {
      if (!r) return cb(r.error());
      cb(std::move(r->exceptions));
    });
  ask_all(std::move(a), [cb = std::move(cb), limit](route_content c) {
    cut_exception_page(c.exceptions, limit);
    cb(std::move(c.exceptions));
  });
}

void routed_engine::deadletters(std::string plant, std::string after, std::uint32_t limit,
                                done<std::vector<delivery_view>> cb) {
  route_ask a;
  a.what = asked::deadletters;
  a.where.plant = plant;
  a.after = std::move(after);
  a.limit = limit;
  if (!plant.empty())
    return ask(std::move(a), false, [cb = std::move(cb)](result<route_content> r) {
      if (!r) return cb(r.error());
      cb(std::move(r->deliveries));
    });
  ask_all(std::move(a), [cb = std::move(cb), limit](route_content c) {
    std::stable_sort(c.deliveries.begin(), c.deliveries.end(),
                     [](const auto& x, const auto& y) { return x.plant < y.plant; });
    if (c.deliveries.size() > limit) c.deliveries.resize(limit);
    cb(std::move(c.deliveries));
  });
}

/// A leader of the previous version ignores the key and returns its dead letters.
void routed_engine::queued_deliveries(const std::string& plant, const std::string& key,
                                      std::uint32_t limit, done<std::vector<delivery_view>> cb) {
  route_ask a;
  a.what = asked::deadletters;
  a.where.plant = plant;
  a.actor = key;
  a.limit = limit;
  ask(std::move(a), false, [key, cb = std::move(cb)](result<route_content> r) {
    if (!r) return cb(r.error());
    if (!key.starts_with(subject_key) && key != withheld_key && !key.starts_with(accepted_key))
      std::erase_if(r->deliveries, [&](const auto& one) { return one.key != key; });
    cb(std::move(r->deliveries));
  });
}

void routed_engine::deadletter(std::string id, deadletter_op op, bytes edited, principal by,
                               done<void> cb) {
  route_ask a;
  a.what = asked::deadletter;
  a.where = {plant_of_delivery(id), {}, std::move(id)};
  if (!has_plant(a.where.plant)) return cb(error{"deadletter.unknown", a.where.id});
  a.op = static_cast<std::uint8_t>(op);
  a.body = std::move(edited);
  a.principal = std::move(by.name);
  ask(std::move(a), true, no_content(std::move(cb)));
}

void routed_engine::settle_delivery(const std::string& plant, System system,
                                    const late_result& reported, const principal& by, bool dry_run,
                                    done<void> cb) {
  route_ask a;
  a.what = asked::settle;
  a.where = {plant, {}, reported.name};
  a.system = system;
  a.op = reported.booked ? 0 : 1;
  a.document = reported.document;
  a.reason = reported.reason;
  a.origin = reported.origin;
  a.principal = by.name;
  a.dry_run = dry_run;
  ask(std::move(a), true, no_content(std::move(cb)));
}

void routed_engine::endpoints(done<std::vector<endpoint_view>> cb) {
  route_ask a;
  a.what = asked::endpoints;
  ask_all(std::move(a), [cb = std::move(cb)](route_content c) {
    std::erase_if(c.endpoints, [](const auto& e) { return e.plant == system_plant; });
    std::sort(c.endpoints.begin(), c.endpoints.end(), [](const auto& x, const auto& y) {
      return std::tie(x.plant, x.system) < std::tie(y.plant, y.system);
    });
    cb(std::move(c.endpoints));
  });
}

void routed_engine::pause_endpoint(std::string plant, System system, timestamp until,
                                   std::uint32_t drain_per_s, std::string reason, principal by,
                                   done<void> cb) {
  route_ask a;
  a.what = asked::pause;
  a.where.plant = std::move(plant);
  a.system = system;
  a.until = until;
  a.drain_per_s = drain_per_s;
  a.reason = std::move(reason);
  a.principal = std::move(by.name);
  ask(std::move(a), true, no_content(std::move(cb)));
}

void routed_engine::resume_replica(std::string plant, std::uint64_t node, done<void> cb) {
  route_ask a;
  a.what = asked::resume;
  a.where.plant = std::move(plant);
  ask_node(node, std::move(a), no_content(std::move(cb)));
}

void routed_engine::plants(done<std::vector<plant_status>> cb) {
  local_.plants([this, cb = std::move(cb)](result<std::vector<plant_status>> r) {
    if (!r) return cb(std::move(r));
    std::erase_if(*r, [](const auto& p) { return p.plant == system_plant; });
    // What is elsewhere only: its name is enough for who asks all plants something.
    for (const auto& [plant, p] : keeper_->plants()) {
      if (plant == system_plant ||
          std::any_of(r->begin(), r->end(), [&](const auto& s) { return s.plant == plant; }))
        continue;
      auto& one = r->emplace_back();
      const auto at = leader(plant);
      one.plant = plant;
      one.role = "elsewhere";
      one.leader = at.node;
      one.term = at.term;
    }
    std::sort(r->begin(), r->end(), [](const auto& x, const auto& y) { return x.plant < y.plant; });
    cb(std::move(r));
  });
}

}  // namespace millrace
