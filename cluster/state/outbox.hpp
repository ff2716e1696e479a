// The outbox of a plant: deliveries to outer systems, in journal order per (system, key), at least
// once. What is filed and how it ended is journaled; attempts, backoff and breakers belong to the
// leader of the moment.
//
//   waiting -> sending -> settling -> gone (acknowledged | discarded)
//                 |           |  `-> accepted -> gone | dead | waiting (retried)
//                 v           v
//             retrying      dead -> waiting (retried, edited) | gone (discarded)
//
// A key never has more than one delivery under way, and a dead one stops its own key and the
// deliveries whose bookings wait for its booking. So does an accepted one, but copies of the holds
// behind it are sent ahead. Its attempts only ask for the result, and go through the same phases.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/api/engine.hpp"
#include "cluster/base/row.hpp"
#include "cluster/base/set_hash.hpp"
#include "cluster/journal/generations.hpp"
#include "cluster/raft/log_entry.hpp"
#include "cluster/state/acceptances.hpp"
#include "cluster/state/bookings.hpp"
#include "cluster/state/endpoint_gate.hpp"
#include "cluster/storage/write_batch.hpp"

namespace millrace {

/// Code of the journaled order that an endpoint rests for a while.
inline constexpr std::string_view endpoint_pause_code = "endpoint.pause";

struct outbox_limits {
  std::uint64_t deliveries_max =
      2'000'000;  // an endpoint's budget: alarm at 80 %, refusal at 100 %
  std::uint64_t bytes_max = 4ull * 1024 * 1024 * 1024;
  std::uint32_t reserve_percent = 5;  // of the budget, for lane `hold` only
  std::size_t resident_bytes_max =
      64 * 1024 * 1024;  // bodies in memory; what is in a checkpoint may leave it
  std::uint32_t attempts_max =
      10;  // answered, while others were acknowledged: then it is a dead letter
  std::int64_t outage_us_max =
      72ll * 3600 * 1'000'000;  // unanswered for so long since it was filed: a dead letter
  std::int64_t backoff_first_us = 200'000;
  std::int64_t backoff_us_max = 60'000'000;
  std::uint32_t attempt_timeout_ms =
      30'000;  // the adapter's; the outbox waits twice as long for its answer
  endpoint_limits endpoint;
};

/// Where the journal has a delivery.
struct delivery_origin {
  journal_index index = 0;   // of the entry that filed it, 0 = not known
  std::uint32_t place = 0;   // among the deliveries of that entry, from 0
  journal_index edited = 0;  // of the entry that edited it last, 0 = none
};

/// One delivery as it is filed.
struct filing {
  System system = System::none;
  std::string key, tag, actor, correlation, causation, kind;
  std::uint8_t member = 0;
  Lane lane = Lane::rest;
  timestamp filed_at;
  std::shared_ptr<const bytes> body;
  delivery_origin origin;
  std::string booking = {};  // as in engine::Delivery; read only when it is filed
  bool keeps_booking = false;
  std::string fact = {};  // as in engine::Delivery
};

/// What ends a delivery: to be journaled by the host, with the actor's on_delivered.
struct delivery_end {
  std::uint64_t number = 0;
  std::string actor, tag;
  System system = System::none;
  Lane lane = Lane::rest;
  engine::DeliveryEnd end = engine::DeliveryEnd::acknowledged;
  std::string document, detail, correlation, by;
  bool unknown = false, pending = false, not_sent = false;  // as in attempt_result
  std::uint32_t attempts = 0;
  std::string last_failure = {};
  bool overtook = false;
  bool refused = false;
  std::string result_origin = {};
  /// If it is set, the delivery does not end: this is to be journaled instead.
  std::optional<engine::AcceptanceT> acceptance = {};
};

/// Pure, not thread-safe; all times are microseconds of business time, handed in.
class outbox {
 public:
  using random = std::function<std::uint64_t()>;  // the Random seam: uniform 64 bits
  /// Where the content of a delivery comes from when it is not in memory: its row in the state
  /// environment; where that is damaged, the journal.
  struct fetch {
    std::function<std::shared_ptr<const bytes>(std::uint64_t number)> row;
    std::function<std::shared_ptr<const filing>(std::uint64_t number, const delivery_origin& from)>
        effect = {};
  };

  outbox(std::string plant, outbox_limits limits, random rnd);

  // ---- journaled, in journal order ----
  std::uint64_t file(filing f);
  /// Opens, refuses or closes a booking. Opening takes a number.
  void book(engine::BookingT what, std::string_view actor, timestamp at);
  /// Messages that close bookings in other plants, for what has closed since the last call.
  [[nodiscard]] std::vector<engine::MessageT> take_notices() { return std::exchange(notices_, {}); }
  /// Ends as a record says. False when the record means nothing (no such delivery, or not in that
  /// state).
  /// `index`: the record's entry. `refused`: as in engine::DeliveryDone.
  bool end(std::uint64_t number, engine::DeliveryEnd how, std::string_view document,
           std::string_view detail, const bytes* edited, timestamp at, journal_index index = 0,
           bool refused = false);
  /// The system has the delivery, and its result comes later. `index`: the record's entry.
  void accept(const engine::AcceptanceT& what, timestamp at, journal_index index,
              const fetch& load);
  /// Applies Delivery.replaces to the delivery of `f.key` that has `f.tag`. Member 0 removes it,
  /// wherever it is queued. Otherwise a dead letter takes the new body and keeps its place and
  /// reference; one that an operator has retried meanwhile stays as it is. False when `f` still has
  /// to be filed.
  [[nodiscard]] bool replace(const filing& f, const fetch& load);

  /// The node's time. A delivery is due at once even if its entry's stamp lies ahead of it.
  void set_time(timestamp now) { now_ = now; }

  // ---- the leader's ----
  /// Reads each endpoint's limits again when they are a second old.
  void configure(timestamp now, const std::function<delivery_limits(System)>& limits_of);
  /// Attempts to be made now. `load` brings a body that left memory. One whose content neither its
  /// row nor the journal has any more ends as a dead letter, in `ended`.
  [[nodiscard]] std::vector<attempt> poll(timestamp now, const fetch& load, std::size_t limit,
                                          std::vector<delivery_end>& ended);
  /// The adapter's verdict. What it ends has to be journaled: in `ended` (at most one).
  void verdict(std::uint64_t number, std::uint32_t attempt, const attempt_result& r, timestamp now,
               std::vector<delivery_end>& ended);
  /// Attempts whose adapter never answered count as failed; deliveries that are too old end.
  void expire(timestamp now, std::vector<delivery_end>& ended);
  /// The end was not journaled (lost proposal): it is tried again.
  void unsettle(std::uint64_t number);
  /// Forgets all that is the leader's.
  void restart();
  /// Tells which deliveries set a state, by kind and member. Without it, none does.
  void classify_by(std::function<bool(std::string_view kind, std::uint8_t member)> sets_state) {
    sets_state_ = std::move(sets_state);
  }
  /// Tells which of those end a hold. Without it, none does.
  void recognize_releases_by(std::function<bool(std::string_view, std::uint8_t)> releases) {
    releases_ = std::move(releases);
  }

  // ---- late results: outbox_results.cpp ----
  /// The end that a reported result means. Errors: those of engine_api::settle_delivery.
  [[nodiscard]] result<delivery_end> match(System system, const late_result& reported,
                                           const fetch& load) const;
  /// A result with this late_result::origin has ended a delivery.
  void remember_result(std::string_view origin);
  /// Stops asking for a result, because an end is being journaled; unsettle() takes that back.
  /// False if another end is.
  [[nodiscard]] bool reserve(std::uint64_t number);

  // ---- a planned change of leader: outbox_handover.cpp ----
  /// Until resume_attempts() or restart(), only deliveries that set a state are attempted.
  void suspend_attempts() { suspended_ = true; }
  void resume_attempts();
  /// Deliveries whose attempt is under way, or whose end is not journaled yet.
  [[nodiscard]] std::vector<std::uint64_t> unfinished() const;
  [[nodiscard]] bool is_unfinished(std::uint64_t number) const;
  /// How long the outbox waits for an attempt at its slowest endpoint.
  [[nodiscard]] std::int64_t attempt_ms_max() const;
  /// What the next leader needs to know. It stays true while attempts are suspended.
  [[nodiscard]] engine::HandoverT handover() const;
  /// After restart(): lifts the doubt from the deliveries that the previous leader has not sent.
  void take_over(const engine::HandoverT& previous);

  /// When poll or expire may have work again; not given = not before something is filed or
  /// answered.
  [[nodiscard]] timestamp next_wake(timestamp now) const;
  /// A maintenance window: nothing leaves before its end, and then what has waited at `drain_per_s`
  /// (0 = at once). Holds and what is filed later are not slowed. Journaled.
  void pause(System system, timestamp until, std::string reason, std::uint32_t drain_per_s = 0);
  void limit_rate(System system, double per_second, double burst);

  // ---- budgets and views ----
  /// endpoint.backlog when the endpoint's budget is used up for that lane.
  [[nodiscard]] bool has_room(System system, Lane lane, std::size_t deliveries,
                              std::size_t bytes) const;
  /// Whether the endpoint would stay within that share of its budget.
  [[nodiscard]] bool within(System system, std::uint32_t percent, std::size_t deliveries,
                            std::size_t size) const;
  [[nodiscard]] bool alarm(System system) const;
  [[nodiscard]] endpoint_view view(System system, timestamp now) const;
  [[nodiscard]] std::vector<System> systems() const;
  [[nodiscard]] bool view(std::uint64_t number, const fetch& load, delivery_view& out) const;
  /// The oldest entry of the journal that a waiting or dead delivery was filed or edited by; 0 =
  /// none is known.
  [[nodiscard]] journal_index oldest_index() const;
  /// Dead ones above `after`, in order of their numbers.
  [[nodiscard]] std::vector<std::uint64_t> dead(std::uint64_t after, std::size_t limit) const;
  /// The first `limit` deliveries to each system under that key, in order.
  [[nodiscard]] std::vector<std::uint64_t> queued(std::string_view key, std::size_t limit) const;
  /// What is open on the subject's accounts, in the form of decision::find_bookings.
  [[nodiscard]] std::vector<std::string> open_changes(std::string_view subject) const;
  /// True while a delivery of that key, tag and time of filing waits.
  [[nodiscard]] bool holds(System system, std::string_view key, std::string_view tag,
                           timestamp filed_at) const;
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::size_t booking_count() const { return bookings_.size(); }
  [[nodiscard]] std::size_t dead_count() const { return dead_.size(); }
  [[nodiscard]] std::uint64_t next_number() const { return next_; }
  /// "msg_<plant>_<generation>_<number>", of the generation that it was filed in. A dead letter
  /// that was edited, or sent again after a refusal, goes on as "<that>-<generation>-<index>" of
  /// the entry that says so: systems that honour ids would repeat their refusal of the old one.
  /// A delivery that names its fact starts with "msg_<plant>_<fact>" instead, which is only known
  /// while its content is in memory, as it is during an attempt.
  [[nodiscard]] std::string message_id(std::uint64_t number) const;
  /// The id without that suffix.
  [[nodiscard]] std::string reference(std::uint64_t number) const;
  /// A dead letter's reason, worded so that versions below feature::connectors derive the same id
  /// for its retry.
  [[nodiscard]] static std::string compatible_reason(std::string reason);
  void name_by(const generations& all) { generations_ = all; }

  // ---- rows ----
  /// (number, row); an empty row = erase. Clears what is dirty. A delivery that was filed and has
  /// ended since the last call is left out.
  [[nodiscard]] std::vector<std::pair<std::uint64_t, bytes>> take_dirty();
  /// The rows of all deliveries below `below` are in the state environment: their bodies may leave
  /// memory.
  void rows_written(std::uint64_t below);
  /// Takes a row back, in the order of the numbers. Error: state.damaged.
  [[nodiscard]] result<void> load(std::uint64_t number, bytes_view row);
  /// Brings a delivery's body into memory, before it ends or is edited; false when there is none
  /// such.
  bool bring_back(std::uint64_t number, const fetch& load);
  void set_next(std::uint64_t next) { unsaved_from_ = next_ = next; }
  [[nodiscard]] std::uint64_t hash() const;

 private:
  enum class phase : std::uint8_t { waiting, sending, settling, dead };
  struct item {
    std::uint32_t queue = 0;
    std::uint64_t behind = 0;  // the next of the same key, 0 = none
    Lane lane = Lane::rest;
    phase state = phase::waiting;
    bool damaged = false;     // its content is lost: `what` says only where it belongs
    bool others_pass = true;  // something was acknowledged there since its last attempt
    bool in_doubt = false;    // an earlier attempt may have been booked
    bool inherited = false;   // that may have been an attempt of a former leader
    bool unbooked = false;    // in doubt only if it sets a state, by the handover record
    bool withheld = false;    // its last attempt was, see attempt_result
    bool keeps_booking = false;
    bool accepted = false;       // it is not sent again; never with phase::dead
    bool refused = false;        // with phase::dead: see engine::DeliveryDone
    bool is_resent = false;      // an operator has retried it after an acceptance
    bool is_copy = false;        // its current attempt sends a copy ahead of an accepted delivery
    bool sent_ahead = false;     // since the last acceptance of its key
    bool overtook = false;       // when one of its attempts began
    std::uint16_t attempts = 0;  // all of this leader
    std::uint16_t answered = 0;  // those that count towards attempts_max
    std::uint32_t size = 0;
    std::uint32_t place = 0;
    journal_index index = 0;
    std::uint64_t booking = 0;  // 0 = none
    timestamp due_from;         // filed_at, or when this node first saw it if that was earlier
    timestamp filed_at, retried_at, last_attempt,
        next_attempt;                    // next_attempt: not given while others go first
    timestamp unknown_at;                // when the last attempt with an unknown outcome ended
    std::shared_ptr<const filing> what;  // null: only on disk
    std::string last_error;
  };
  struct key_queue {
    System system = System::none;
    std::string key;
    std::uint64_t front = 0;  // the only one that may be under way; the others hang on item::behind
    std::uint64_t back = 0;
  };
  using ready_set = std::set<std::pair<std::int64_t, std::uint64_t>>;
  struct endpoint {
    std::map<std::uint64_t, item> items;
    std::set<std::uint64_t> holds;  // the items of lane hold
    std::uint64_t dead = 0, bytes = 0, acknowledged = 0, attempts = 0, failures = 0;
    timestamp last_success, last_failure;
    std::string last_error;
    ready_set ready,            // (when, number): fronts of keys that may go;
        ready_holds,            // those of lane hold go first and have attempts of their own;
        ready_waited;           // those that a maintenance window has kept back leave at its rate
    ready_set ready_questions;  // accepted deliveries whose result can be asked for
    bool asks_results = false;
    std::map<std::uint64_t, timestamp> under_way;  // number -> when its answer is overdue
    timestamp overdue_from;                        // none of them is before
    timestamp success_started;                     // the latest start of an acknowledged attempt
    /// Holds that back off because the endpoint was down, with the time that its Retry-After named.
    std::map<std::uint64_t, timestamp> holds_in_outage;
    timestamp withheld_at;  // when a delivery was last withheld
    timestamp configured_until;
    std::uint32_t timeout_ms = 0;  // 0 = attempt_timeout_ms
    endpoint_gate gate;
    explicit endpoint(const endpoint_limits& limits) : gate(limits) {}
  };

  /// Of (system, key): where the keys of one endpoint begin with the same byte.
  [[nodiscard]] static std::string queue_name(System system, std::string_view key);
  struct place {
    endpoint* where = nullptr;
    item* what = nullptr;
  };
  [[nodiscard]] endpoint& at(System system);
  [[nodiscard]] const endpoint* find(System system) const;
  [[nodiscard]] place find(std::uint64_t number);
  [[nodiscard]] std::shared_ptr<const filing> content(std::uint64_t number, const item& i,
                                                      const fetch& load,
                                                      bool* rebuilt = nullptr) const;
  [[nodiscard]] delivery_origin origin_of(std::uint64_t number, const item& i) const;
  void take_content(std::uint64_t number, item& i, std::shared_ptr<const filing> f, bool rebuilt);
  void enqueue(std::uint64_t number, System system, std::string_view key, item i);
  [[nodiscard]] static ready_set& ready_of(endpoint& e, const item& i);
  static void unready(endpoint& e, std::uint64_t number, const item& i);
  [[nodiscard]] std::uint64_t hash_of(std::uint64_t number, const item& i) const;
  void make_ready(endpoint& e, std::uint64_t number, item& i, timestamp when);
  void on_recovery(endpoint& e, timestamp now);
  void remove(endpoint& e, std::uint64_t number);
  void fail(endpoint& e, std::uint64_t number, const attempt_result& r, timestamp now,
            std::vector<delivery_end>& ended);
  void settle(std::uint64_t number, item& i, engine::DeliveryEnd how, const attempt_result& r,
              std::vector<delivery_end>& ended);
  [[nodiscard]] std::int64_t backoff(std::uint32_t attempts);
  [[nodiscard]] std::uint32_t timeout_ms_of(const endpoint& e) const {
    return e.timeout_ms > 0 ? e.timeout_ms : limits_.attempt_timeout_ms;
  }
  [[nodiscard]] bool sets_state(const filing& f) const {
    return sets_state_ && sets_state_(f.kind, f.member);
  }
  void add_doubt(std::uint64_t number, item& i, timestamp now, attempt& to) const;
  [[nodiscard]] attempt begin(System system, endpoint& e, std::uint64_t number, item& i,
                              std::shared_ptr<const filing> f, timestamp now);
  void keep(item& i, std::shared_ptr<const filing> f);
  void drop(item& i);

  // outbox_results.cpp
  void propose_acceptance(std::uint64_t number, item& i, const attempt_result& r,
                          std::vector<delivery_end>& ended);
  void take_answer(endpoint& e, std::uint64_t number, item& i, const attempt_result& r,
                   timestamp now, std::vector<delivery_end>& ended);
  [[nodiscard]] delivery_end end_by_result(std::uint64_t number, const filing& f,
                                           const late_result& reported) const;
  [[nodiscard]] std::uint64_t dead_in_doubt(System system, std::string_view name,
                                            const fetch& load) const;
  [[nodiscard]] bool may_accept_soon(System system) const;
  [[nodiscard]] bool waits_for_result(std::uint64_t number) const;
  /// Makes the holds ready that stand behind the accepted deliveries in `holds_behind_`.
  void ready_copies(const fetch& load);
  void take_copy_verdict(endpoint& e, std::uint64_t number, item& i, const attempt_result& r,
                         timestamp now);
  void name_copy(item& i, attempt& a);

  // outbox_bookings.cpp. A `number` is a delivery's, or that of a booking without one.
  [[nodiscard]] std::string id_of(std::uint64_t number) const {
    return plant_ + '~' + std::to_string(number);
  }
  [[nodiscard]] const item* item_of(std::uint64_t number) const;
  /// The booking's first delivery, or the booking itself if it has none.
  [[nodiscard]] std::uint64_t carrier_of(std::uint64_t booking) const;
  /// What it waits for directly; 0 = nothing.
  [[nodiscard]] std::uint64_t awaited_by(std::uint64_t number) const;
  /// Where the chain of waits ends: at `number` if it waits for nothing, or for itself.
  [[nodiscard]] std::uint64_t cause_of(std::uint64_t number) const;
  [[nodiscard]] bool is_refused(std::uint64_t number) const;
  /// Of the first delivery of a key.
  [[nodiscard]] bool must_wait(std::uint64_t number, const item& i) const;
  /// Takes a ready delivery out of its set if it must wait, until wake().
  [[nodiscard]] bool hold_back(endpoint& e, std::uint64_t number, item& i);
  void wake(std::uint64_t number);
  void wake_yielding();
  /// Whether it is a hold, or a hold's wait for postings, that a withheld delivery would delay.
  /// A hold also passes an accepted one.
  [[nodiscard]] bool passes_withheld(std::uint64_t number, const item& i) const;
  void wake_passing_holds(timestamp now);
  void note_wait_of_hold(const item& i);
  [[nodiscard]] std::vector<std::uint64_t> withheld(std::size_t limit) const;
  void close_booking(std::uint64_t number);
  void end_booking(std::uint64_t number, const item& i);
  void name_blocker(std::uint64_t number, const fetch& load, delivery_view& out) const;
  [[nodiscard]] bool view_booking(std::uint64_t number, const fetch& load,
                                  delivery_view& out) const;
  [[nodiscard]] std::vector<std::uint64_t> of_subject(std::string_view subject,
                                                      std::size_t limit) const;

  std::string plant_;
  generations generations_;
  outbox_limits limits_;
  random random_;
  std::function<bool(std::string_view, std::uint8_t)> sets_state_, releases_;
  bool suspended_ = false;
  std::set<std::uint64_t> suspended_holds_;  // taken out of ready_holds meanwhile
  timestamp took_over_;                      // the first poll since restart()
  timestamp now_ = timestamp::from_micros(timestamp::last_us);
  std::uint64_t next_ = 1;
  std::uint64_t unsaved_from_ = 1;  // deliveries from this number on have no row yet
  std::size_t size_ = 0;
  std::map<System, endpoint> endpoints_;
  std::vector<key_queue> queues_;
  std::vector<std::uint32_t> free_queues_;
  std::map<std::string, std::uint32_t> queue_of_;  // system as a character, key
  std::set<std::uint64_t> dead_;
  std::set<std::uint64_t> dirty_;
  std::map<std::uint64_t, journal_index> edits_;    // entries of the last edits
  std::map<std::uint64_t, journal_index> retries_;  // entries of the last retries after a refusal
  bookings bookings_;
  acceptances acceptances_;
  std::set<std::uint64_t> holds_behind_;  // accepted deliveries whose keys may need copies
  std::vector<engine::MessageT> notices_;
  std::set<std::uint64_t> held_back_;  // fronts of keys that wait for a booking
  std::set<std::uint64_t> yielding_;   // of those, the ones that a refusal lets go
  /// By subject, the holds whose wait has passed a withheld delivery since the last booked change.
  /// The wait that follows the repeat must stay, or the hold would be repeated without end. The
  /// value is true until that wait is filed.
  std::map<std::string, std::map<std::string, bool>> repeated_holds_;
  timestamp holds_woken_at_;
  std::size_t resident_bytes_ = 0;
  set_hash hash_;
};

}  // namespace millrace
