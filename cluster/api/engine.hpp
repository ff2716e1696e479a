// The engine's front: everything that gateways, adapters and tools may ask of a node. Thread-safe.
// Callbacks run on engine threads: they must not block, and hand over to their own executor.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/address.hpp"
#include "cluster/decision.hpp"
#include "schemas/result.hpp"

namespace millrace {

/// A command on its way in. `body` must have been verified against the command's table.
struct request {
  address to;
  std::uint8_t command = 0;  // member number in the kind's Command union
  bytes body;
  std::string key;  // idempotency key as the client gave it; empty = none (the engine makes an id)
  principal from;
  System system = System::none;  // the owning system that it speaks for here
  std::string correlation;       // empty = the engine makes a UUIDv7
  std::string causation;
  std::string if_match;  // "g.sequence", empty = none
  std::uint32_t deadline_ms =
      10'000;             // until then the reply waits for answers; then 202 command.deadline
  std::uint64_t tag = 0;  // the caller's own number, echoed
  std::string
      exception;  // retry or correct (with body) or discard of this parked fact, by exception_op
  enum class exception_op : std::uint8_t { none, retry, correct, discard } op = exception_op::none;
  std::string reason;  // with op discard
  std::string
      signature_meaning;  // of a command marked `signed`: both are given, or signature.missing
  std::string signature_reason;
  bool dry_run = false;      // decide, answer, journal nothing
  bool wants_state = false;  // fill reply::state
  /// A valid W3C traceparent, followed by a space and the tracestate if there is one.
  std::string trace_context = {};
};

/// An event as readers see it.
struct event_view {
  std::string type;  // public name
  std::string kind;
  std::string id;
  std::uint64_t index = 0;     // journal position
  std::uint32_t ordinal = 0;   // within the entry, counting events
  std::uint64_t sequence = 0;  // of the actor, after its record
  timestamp stamp;
  std::uint8_t member = 0;  // in the kind's Event union; 0 for the platform's own events
  bytes body;               // FlatBuffer; for the platform's own events: JSON text
  std::string correlation;
  std::string causation;
  std::string principal;
  std::string on_behalf_of;
  std::uint32_t generation = 1;  // of the plant, when its entry was written
};

struct reply {
  std::uint64_t tag = 0;
  engine::Outcome outcome = engine::Outcome::accepted;
  std::string code;  // empty = fine
  std::string detail;
  std::uint32_t generation = 1;
  std::uint64_t sequence = 0;
  std::uint64_t index = 0;     // journal index of the outcome, 0 when nothing was journaled
  std::vector<packed> events;  // of this decision
  bool replayed = false;
  std::string exception;  // parked: its id
  std::string correlation;
  std::uint32_t retry_after_s = 0;  // with 429 and 503
  std::uint64_t leader = 0;  // with plant.not_leader: the node that is thought to lead, 0 = unknown
  /// With request::wants_state: the actor's State at `sequence`. Empty if it is not available.
  bytes state = {};
};

/// Takes replies in batches, in any order; called from engine threads.
class reply_sink {
 public:
  virtual ~reply_sink() = default;
  virtual void on_replies(std::vector<reply> replies) = 0;
};

enum class consistency : std::uint8_t { leader, linearizable, local };

struct actor_view {
  address where;
  std::uint32_t generation = 1;
  std::uint64_t sequence = 0;
  timestamp stamp;
  bytes state;  // FlatBuffer of the kind's State
  std::string quarantined;
};

struct list_query {
  std::string plant;
  std::string kind;
  std::vector<std::pair<std::string, std::string>> filters;  // indexed field -> value
  std::string after;                                         // id, exclusive
  std::uint32_t limit = 50;                                  // 1..1000
};
struct list_page {
  std::vector<actor_view> items;
  std::string next;
};

struct event_query {
  std::string plant;
  std::uint64_t index = 0;  // first position wanted: strictly after (index, ordinal)
  std::uint32_t ordinal = 0;
  std::string type_prefix;         // empty = all
  std::string actor;               // "kind/id", empty = all
  std::string correlation;         // empty = all
  std::vector<std::string> types;  // exact names; empty = all
  std::uint32_t limit = 100;       // 1..1000
  std::uint32_t generation = 0;    // in which the position was given out, 0 = whichever
};
struct event_page {
  std::vector<event_view> events;
  std::uint64_t next_index = 0;
  std::uint32_t next_ordinal = 0;
  bool at_head = false;
  std::uint32_t generation = 1;  // of next_index
};

struct row_view {
  std::string key;
  bytes row;
};

/// A fact that waits as an exception.
struct exception_view {
  std::string id, plant, actor, code, reason, principal, correlation, command;
  bytes body;
  timestamp raised_at;
};

/// One filed delivery with its attempts.
struct delivery_view {
  std::string id;  // "plant~number"
  /// `state`: waiting, sending, retrying, blocked, accepted, dead, acknowledged, discarded
  std::string plant, key, type, tag, actor, correlation, state;
  System system = System::none;
  std::uint32_t attempts = 0;
  timestamp filed_at, last_attempt, next_attempt;
  std::string last_error, document;
  std::uint8_t member = 0;
  std::string kind;
  bytes body;
  std::string blocked_by = {};  // id of what it waits for,
  std::string blocker = {};     // that in words,
  std::string deadletter = {};  // and the id of the dead letter that causes the wait, if one does
  /// Only in the state `accepted`, in which `document` is the ticket.
  std::string reference = {};
  timestamp accepted_at = {}, result_due = {};
};
/// The key under which queued_deliveries lists the accepted deliveries, oldest first.
inline constexpr std::string_view accepted_key = "_accepted";
/// With a subject appended, the key under which queued_deliveries lists that subject's bookings.
/// One that has no delivery is in the state `expected` or `refused`.
inline constexpr std::string_view subject_key = "_subject/";

struct endpoint_view {
  std::string plant;
  System system = System::none;
  std::string breaker;  // closed, open, half_open
  bool paused = false;
  timestamp paused_until;
  std::string pause_reason;
  std::uint64_t waiting = 0, dead = 0, acknowledged = 0, attempts = 0, failures = 0;
  timestamp oldest, last_success, last_failure;
  std::string last_error;
  std::uint32_t drain_per_s = 0;  // what waits for the end of a pause leaves at that rate
  std::uint64_t hold_wait_s = 0;  // the longest time that a hold has gone without an attempt
  /// Of `waiting`, those that the system has accepted; and of these, those whose result is overdue.
  std::uint64_t accepted = 0, overdue = 0;
};

/// What a system reports later about a delivery that it has accepted.
struct late_result {
  std::string name;  // the delivery's id, reference, short reference or ticket
  bool booked = true;
  std::string document = {};  // if it is booked
  std::string reason = {};    // if it is rejected
  /// The same whenever this result is reported again, and different for every other result. Without
  /// it, a repeat would end the next delivery that has the same ticket.
  std::string origin = {};
};

/// One hop of a transaction.
struct hop {
  timestamp at;
  std::string what;  // command, event, message, delivery, attempt, acknowledged, timer, exception
  std::string actor, type, principal, code, detail, system, document;
  std::uint64_t index = 0;
  std::uint64_t sequence = 0;
  std::uint32_t attempt = 0;
  std::string plant = {};  // empty if it comes from a node of an earlier version
};

/// A member of a plant's group as one of its nodes sees it.
struct plant_member {
  std::uint64_t node = 0;
  std::string role;           // voter, standby, spare
  std::uint64_t match = 0;    // the journal there holds up to this index; only its leader knows
  bool up = false;            // this node, or heard from lately
  std::uint64_t differs = 0;  // it has another state than most have, seen at this index; 0: as far
                              // as is known it has not
};

/// Entries of an earlier generation that the plant does not know: a node keeps them sealed.
struct sealed_branch {
  std::uint32_t generation = 0;       // that took them
  std::uint64_t after = 0, last = 0;  // the last entry in common, and of the branch
};

/// A failure that a supervisor handled.
struct restart_record {
  timestamp at;
  std::string actor;  // "kind/id"; empty if the plant itself failed
  std::string cause;
};

/// Supervision of one replica since its process started.
struct supervision_status {
  std::string state = "running";  // running, restarting, quarantined
  std::string cause;              // unless running
  timestamp since;                // unless running
  std::uint64_t actor_restarts = 0, plant_restarts = 0;
  std::vector<restart_record> recent;  // newest first
};

struct plant_status {
  std::string plant;
  std::uint32_t generation = 1;
  std::uint64_t term = 0, commit = 0, applied = 0, checkpoint = 0;
  std::uint64_t resident = 0, in_flight = 0, parked = 0, timers = 0, quarantined = 0;
  std::string chain_head;    // hex of the hash chain at `applied`
  std::string role;          // of this node: leader, follower, candidate
  std::uint64_t leader = 0;  // node, 0 = unknown
  bool silent = false;       // it leads, and answers nothing: its lease has run out
  std::vector<sealed_branch> branches;
  std::vector<plant_member> members;
  std::vector<std::pair<std::string, std::string>>
      quarantined_actors;  // "kind/id" and why it cannot be loaded; the first hundred
  supervision_status supervision = {};
  std::string damage = {};    // unrepaired damage in this replica's storage; empty = none known
  std::uint64_t repairs = 0;  // of this replica since the node started
  std::uint64_t scrubs = 0;   // complete background checks of this replica since then
  /// Why this replica should not lead (unfitness::code and detail); empty if it is fit.
  std::string unfit = {}, unfit_detail = {};
};

template <class T>
using done = std::function<void(result<T>)>;

class engine_api {
 public:
  virtual ~engine_api() = default;
  /// Takes a batch; every request gets exactly one reply. Order per actor is the order in the
  /// batch.
  virtual void submit(std::vector<request> batch, std::shared_ptr<reply_sink> sink) = 0;
  virtual void read(address where, consistency c, done<actor_view> cb) = 0;  // actor.unknown
  virtual void list(list_query q, done<list_page> cb) = 0;
  virtual void rows(address where, std::string table, std::string after, std::uint32_t limit,
                    done<std::vector<row_view>> cb) = 0;
  virtual void events(event_query q,
                      done<event_page> cb) = 0;  // cursor.expired, cursor.superseded
  /// Calls `wake` (no arguments, cheap) after every commit of the plant until the returned handle
  /// is released.
  virtual std::shared_ptr<void> watch(std::string plant, std::function<void()> wake) = 0;
  virtual void transaction(std::string correlation,
                           done<std::vector<hop>> cb) = 0;  // over all plants
  virtual void exceptions(std::string plant, std::string code, std::string after,
                          std::uint32_t limit, done<std::vector<exception_view>> cb) = 0;
  virtual void deadletters(std::string plant, std::string after, std::uint32_t limit,
                           done<std::vector<delivery_view>> cb) = 0;
  /// The first `limit` deliveries to each system that are in the outbox under this ordering key.
  virtual void queued_deliveries(const std::string& /*plant*/, const std::string& /*key*/,
                                 std::uint32_t /*limit*/, done<std::vector<delivery_view>> cb) {
    cb(error{"node.not_ready", "This engine does not list queued deliveries."});
  }
  enum class deadletter_op : std::uint8_t { retry, discard };
  virtual void deadletter(std::string id, deadletter_op op, bytes edited, principal by,
                          done<void> cb) = 0;
  /// Ends the delivery to `system` that the result names, and responds after the commit. Errors:
  /// result.repeated or result.conflict if it has ended before, result.early if the result may fit
  /// a delivery later, and result.unknown.
  virtual void settle_delivery(const std::string& /*plant*/, System, const late_result&,
                               const principal& /*by*/, bool /*dry_run*/, done<void> cb) {
    cb(error{"node.not_ready", "This engine does not settle deliveries."});
  }
  virtual void endpoints(done<std::vector<endpoint_view>> cb) = 0;
  /// Nothing leaves before `until`, then what has waited at `drain_per_s` (0 = at once); holds are
  /// not slowed. Without `until` it goes on now, at the rate that the pause had.
  virtual void pause_endpoint(std::string plant, System system, timestamp until,
                              std::uint32_t drain_per_s, std::string reason, principal by,
                              done<void> cb) = 0;
  virtual void plants(done<std::vector<plant_status>> cb) = 0;
  [[nodiscard]] virtual bool has_plant(std::string_view plant) const = 0;
  /// Creates the plant's group when it does not exist (called before the first `commission`).
  virtual void create_plant(std::string plant, done<void> cb) = 0;
  [[nodiscard]] virtual bool ready() const = 0;
  /// Lifts the quarantine of the plant's replica on that node, which then restarts. Does nothing
  /// to a replica that is not quarantined.
  virtual void resume_replica(std::string plant, std::uint64_t /*node*/, done<void> cb) {
    cb(error{"plant.unknown", "There is no plant " + std::move(plant)});
  }
};

// ---- outgoing side: the seam to adapters ----

/// One attempt that the outbox wants made.
struct attempt {
  std::string plant;
  System system = System::none;
  std::uint64_t number = 0;  // of the delivery in its plant's outbox
  std::string id;  // idempotency key for the outer system: stable over attempts ("msg_...")
  std::string key, tag, correlation, causation, actor, kind;
  std::uint8_t member = 0;  // in the kind's Delivery union
  Lane lane = Lane::rest;
  std::shared_ptr<const bytes> body;
  std::uint32_t attempt = 1;
  timestamp filed_at;
  /// The endpoint's timeout. The outbox abandons the whole attempt after twice this time.
  std::uint32_t timeout_ms = 30'000;
  /// `id` without the suffix that an edit adds. Store and look up the booking under this.
  std::string reference = {};
  /// An earlier attempt, by this leader or another, may have been booked: look it up first.
  bool may_repeat = false;
  /// With `may_repeat`: time since that attempt ended. While it is short, the other system may
  /// still be processing the earlier request. A former leader's attempt counts as lasting for twice
  /// the timeout after this leader took over, unless the message `sets_state`.
  std::uint32_t repeat_age_ms = 0;
  /// Of the request that caused the delivery; empty if it had none.
  std::string trace_context = {};
  /// A hold that overtakes postings of its lot. It is sent again after them, so the connector need
  /// not wait for their stock.
  bool overtakes = false;
  /// `reference` is derived from the posted fact, so it is the same in every generation.
  bool names_fact = false;
  /// With `names_fact`: an earlier generation may have booked it, so look it up first. Unlike
  /// `may_repeat`, this implies no request that could still be running.
  bool after_restore = false;
  /// The message sets a state, as a hold does, so a repeat changes nothing. Any other message may
  /// book a quantity or create a record, whatever its lane.
  bool sets_state = false;
  /// The system has accepted the message, so do not send it: only ask for its result. Such an
  /// attempt needs both `attempt_result::polled` and `delivery_limits::asks_results`.
  bool accepted = false;
  std::string ticket = {};  // with `accepted`: the `document` of the accepting response
  /// An operator wants it sent again although it was accepted, and no attempt since can have
  /// arrived.
  bool is_resent = false;
};
struct attempt_result {
  enum class verdict : std::uint8_t {
    acknowledged,
    retry,
    dead,
    gone,     // 410, endpoint disabled
    accepted  // the system has it, and its result comes later; `document` is the ticket, if any
  } what = verdict::retry;
  std::string document;
  std::string detail;
  std::uint32_t retry_after_ms = 0;
  /// The outer system answered (HTTP 500); false: not reached, timed out, 503. Only answered
  /// attempts count towards the limit of attempts, so that an outage makes no dead letters.
  bool answered = false;
  /// False: it says nothing about the endpoint, whose breaker takes no notice. It never left, since
  /// all connections were busy, or it went in a batch and what became of that is told elsewhere.
  bool tried = true;
  /// With `retry` or `dead`: the request may have been booked (timeout, lost or unreadable
  /// response). Such a delivery is never reported as refused.
  bool unknown = false;
  /// With `acknowledged`: accepted but not booked yet. The delivery leaves the outbox, and its
  /// sender keeps waiting for the system's own report.
  bool pending = false;
  /// With `retry`: the failure concerns every message (credentials, wrong URL). Opens the breaker
  /// and does not count towards the limit of attempts.
  bool endpoint_failure = false;
  /// With `retry`: `retry_after_ms` applies to every delivery of the endpoint except holds.
  bool throttled = false;
  /// With `acknowledged`: no system was notified (none is bound, or the plant is not live).
  bool not_sent = false;
  /// With `retry`: the node keeps it back on purpose, so this counts as no attempt. It is offered
  /// again after `retry_after_ms`, without a back-off or a time limit.
  bool withheld = false;
  /// With `dead`: the system has rejected it for certain, so an operator's retry gets a new id.
  bool refused = false;
  /// With `accepted`: later attempts ask for the result, with a back-off or after `retry_after_ms`.
  bool polled = false;
  /// With `accepted`: when the result is overdue. Zero selects one hour.
  std::uint32_t result_within_s = 0;
};
/// Per-endpoint settings that the outbox enforces. Zero selects the default.
struct delivery_limits {
  std::uint32_t timeout_ms = 0;
  double rate_per_s = 0;          // default: unlimited
  std::uint32_t concurrency = 0;  // attempts at the same time; holds get some extra
  bool asks_results = false;      // the sink understands `attempt::accepted`
};
/// Sink seam: makes attempts; `cb` is called exactly once, from any thread.
class sink {
 public:
  virtual ~sink() = default;
  virtual void attempt_delivery(attempt a, std::function<void(attempt_result)> cb) = 0;
  /// Thread-safe and non-blocking. Polled about once a second while deliveries wait.
  [[nodiscard]] virtual delivery_limits limits(std::string_view /*plant*/, System) const {
    return {};
  }
};

}  // namespace millrace
