// The outbox: delivery queues per plant and system,
// and dead letters.
#include "schemas/api/areas.hpp"

namespace millrace::api {
namespace {

void declare_queues(description& out) {
  out.types["DeliveryQueue"] = R"({id, plant, system, breaker: `closed`|`open`|`half_open`,
      paused: boolean, paused_until?: Time, pause_reason?, drain_per_s?: integer,
      hold_wait_s?: integer "The longest time that a hold has gone without a delivery attempt",
      accepted?: integer "Of `waiting`, those that the system has, and whose result is to come",
      overdue?: integer "Of `accepted`, those whose result is overdue",
      waiting: integer, dead: integer, acknowledged: integer, attempts: integer,
      failures: integer, oldest?: Time, last_success?: Time, last_failure?: Time, last_error?})";
  out.add({.route = "GET /v1/endpoints",
           .summary = "List delivery queues with backlog and circuit breaker",
           .needs = access::read,
           .plants = scope::filtered,
           .query = "plant?",
           .response = "{items: DeliveryQueue[], next: string|null, missing?: string[]}"});
  out.add({.route = "GET /v1/endpoints/{plant}/{system}",
           .summary = "Show one delivery queue",
           .needs = access::read,
           .plants = scope::path,
           .response = "DeliveryQueue"});
  out.add({.route = "POST /v1/endpoints/{plant}/{system}/pause",
           .summary = "Pause deliveries until a time; without a time, resume",
           .needs = access::operator_write,
           .plants = scope::path,
           .request = "{until?: Time, reason?, drain_per_s?: integer}",
           .response = R"({plant, system, paused: boolean, paused_until?: Time,
             drain_per_s?: integer})"});
  out.add({.route = "POST /v1/endpoints/{plant}/{system}/preview",
           .summary = "Preview the mapped request without sending it",
           .needs = access::operator_read,
           .plants = scope::path,
           .request = "{deadletter}|{type, data?: map<any>, actor?, key?, correlation?}",
           .response = "{method, path, headers?: map<any>, body: any}"});
}

void declare_dead_letters(description& out) {
  out.types["DeadLetter"] = R"({id, plant, system, key, type, state, actor?, correlation?,
      attempts: integer, filed_at?: Time, last_attempt?: Time, next_attempt?: Time,
      last_error?, outcome_unknown?: boolean "The system may have booked this dead letter",
      reference? "Of an accepted delivery", accepted_at?: Time, result_due?: Time,
      document? "The ticket of an accepted delivery", blocked_by?, blocker?, deadletter?, body?: map<any>})";
  out.add({.route = "GET /v1/deliveries",
           .summary = "List the open deliveries of a lot or a key, or the accepted ones",
           .needs = access::read,
           .plants = scope::filtered,
           .query = "plant, batch?, key?, state?: `accepted`, cursor?, limit?: integer",
           .response = "{items: DeadLetter[], truncated: boolean, next?}"});
  out.add({.route = "GET /v1/deadletters",
           .summary = "List dead letters; a filtered page may be empty and still have `next`",
           .needs = access::read,
           .plants = scope::filtered,
           .query = "plant?, endpoint?, code?, ...Paging",
           .response = "{items: DeadLetter[], next: string|null, missing?: string[]}"});
  out.add({.route = "POST /v1/deadletters/{id}/retry",
           .summary = "Deliver again, optionally with an edited body",
           .needs = access::operator_write,
           .plants = scope::id,
           .request = "{body?: map<any>}",
           .response = "{id, state: `waiting`}"});
  out.add({.route = "POST /v1/deadletters/{id}/discard",
           .summary = "Discard a dead letter",
           .needs = access::operator_write,
           .plants = scope::id,
           .request = "{reason?}",
           .response = "{id, state: `discarded`}"});
  out.add({.route = "POST /v1/deadletters/retry",
           .summary = "Deliver all matching dead letters again",
           .needs = access::operator_write,
           .plants = scope::cluster,
           .query = "endpoint?, code?",
           .request = "{}",
           .response = "{retried: integer, failed: integer, missing?: string[]}"});
}

}  // namespace

void describe_deliveries(description& out) {
  declare_queues(out);
  declare_dead_letters(out);
}

}  // namespace millrace::api
