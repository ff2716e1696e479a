// Answers routed queries and operators' requests from the local engine.
#include "cluster/routing/routed_engine.hpp"

namespace millrace {

namespace {

/// A plant's questions that only its leader answers.
bool for_leader(const route_ask& a) {
  switch (a.what) {
    case asked::read:
      return a.how != consistency::local;
    case asked::list:
    case asked::rows:
    case asked::events:
    case asked::deadletter:
    case asked::settle:
    case asked::pause:
      return true;
    case asked::exceptions:
    case asked::deadletters:
      return !a.where.plant.empty();
    case asked::transaction:
    case asked::endpoints:
    case asked::plants:
    case asked::hold_streams:
    case asked::cut:
    case asked::resume:
      break;
  }
  return false;
}

/// Whether the request goes through the log, which a replaced leader cannot commit.
bool uses_log(const route_ask& a) {
  return a.what == asked::deadletter || a.what == asked::settle || a.what == asked::pause ||
         (a.what == asked::read && a.how == consistency::linearizable);
}

template <class T>
done<T> into(router::ask_done cb, std::function<void(route_content&, T)> put) {
  return [cb = std::move(cb), put = std::move(put)](result<T> r) {
    if (!r) return cb(r.error());
    route_content c;
    put(c, std::move(*r));
    cb(std::move(c));
  };
}

done<void> into(router::ask_done cb) {
  return [cb = std::move(cb)](const result<void>& r) {
    if (!r) return cb(r.error());
    cb(route_content());
  };
}

template <class T>
done<T> into(router::ask_done cb, T route_content::*field) {
  return into<T>(std::move(cb), [field](route_content& c, T v) { c.*field = std::move(v); });
}

/// Keeps the items whose plant passes `keep`.
template <class T, class Keep>
done<T> into(router::ask_done cb, T route_content::*field, Keep keep) {
  return into<T>(std::move(cb), [field, keep](route_content& c, T v) {
    std::erase_if(v, [&](const auto& x) { return !keep(x.plant); });
    c.*field = std::move(v);
  });
}

}  // namespace

/// Who was just elected leads its group, but has not applied all that was acknowledged yet: it does
/// not answer for the plant before it has. A leader that was paused or partitioned may have been
/// replaced, so it waits for a majority first. If it has lost leadership, the router asks again.
void routed_engine::answer_here(route_ask a, bool only_led, router::ask_done cb) {
  const auto plant = a.where.plant;
  if (for_leader(a) && !local_.leads(plant)) return cb(local_.not_leading(plant));
  if (!for_leader(a) || uses_log(a) || local_.leads_confirmed(plant))
    return serve(std::move(a), only_led, std::move(cb));
  local_.confirm_leadership(plant, [this, a = std::move(a), only_led,
                                    cb = std::move(cb)](const result<void>& confirmed) mutable {
    if (!confirmed) return cb(confirmed.error());
    serve(std::move(a), only_led, std::move(cb));
  });
}

void routed_engine::serve(route_ask a, bool only_led, router::ask_done cb) {
  const auto led = [this, only_led](const std::string& plant) {
    return !only_led || local_.leadership(plant).first == self_;
  };
  switch (a.what) {
    case asked::read:
      return local_.read(std::move(a.where), a.how,
                         into<actor_view>(std::move(cb), [](route_content& c, actor_view v) {
                           c.actors.push_back(std::move(v));
                         }));
    case asked::list:
      return local_.list({a.where.plant, a.where.kind, a.filters, a.after, a.limit},
                         into<list_page>(std::move(cb), [](route_content& c, list_page p) {
                           c.actors = std::move(p.items);
                           c.next = std::move(p.next);
                         }));
    case asked::rows:
      return local_.rows(a.where, a.table, a.after, a.limit,
                         into(std::move(cb), &route_content::rows));
    case asked::events:
      return local_.events({a.where.plant, a.index, a.ordinal, a.type, a.actor, a.correlation,
                            a.types, a.limit, a.generation},
                           into(std::move(cb), &route_content::events));
    case asked::transaction:
      return local_.transaction(a.correlation, into(std::move(cb), &route_content::hops));
    case asked::exceptions:
      return local_.exceptions(a.where.plant, a.code, a.after, a.limit,
                               into(std::move(cb), &route_content::exceptions, led));
    case asked::deadletters:
      if (!a.actor.empty())
        return local_.queued_deliveries(a.where.plant, a.actor, a.limit,
                                        into(std::move(cb), &route_content::deliveries));
      return local_.deadletters(a.where.plant, a.after, a.limit,
                                into(std::move(cb), &route_content::deliveries, led));
    case asked::deadletter:
      return local_.deadletter(a.where.id, static_cast<deadletter_op>(a.op), std::move(a.body),
                               {a.principal, 0, {}}, into(std::move(cb)));
    case asked::endpoints:
      return local_.endpoints(into(std::move(cb), &route_content::endpoints, led));
    case asked::pause:
      return local_.pause_endpoint(a.where.plant, a.system, a.until, a.drain_per_s,
                                   std::move(a.reason), {a.principal, 0, {}}, into(std::move(cb)));
    case asked::resume:
      return local_.resume_replica(a.where.plant, self_, into(std::move(cb)));
    case asked::settle:
      return local_.settle_delivery(a.where.plant, a.system,
                                    {a.where.id, a.op == 0, a.document, a.reason, a.origin},
                                    {a.principal, 0, {}}, a.dry_run, into(std::move(cb)));
    case asked::plants:
      return local_.plants(into(std::move(cb), &route_content::plants));
    case asked::hold_streams:
      return local_.cut_round_here(cut_round::hold, a.index,
                                   into(std::move(cb), &route_content::plants));
    case asked::cut:
      return local_.cut_round_here(cut_round::look, a.index,
                                   into(std::move(cb), &route_content::plants));
  }
}

}  // namespace millrace
