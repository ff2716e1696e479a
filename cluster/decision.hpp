// What a kind's pure functions see (context, evolution, signals) and what they return (decision).
// command -> decide -> events + effects + asks | refusal | parked; event -> evolve -> state.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/address.hpp"
#include "schemas/common_generated.h"
#include "schemas/engine/journal_generated.h"
#include "schemas/native.hpp"

namespace millrace {

/// The calling thread's builder, empty: so that packing allocates nothing but its result.
[[nodiscard]] flatbuffers::FlatBufferBuilder& packing_room();

/// One event or command body as it stands in the journal: member number and FlatBuffer.
struct packed {
  std::uint8_t type = 0;
  bytes body;
};

/// A table as the journal and the rows have it.
template <class T>
[[nodiscard]] bytes pack_table(const T& native) {
  auto& builder = packing_room();
  builder.Finish(T::TableType::Pack(builder, &native));
  return bytes(builder.GetBufferPointer(), builder.GetBufferPointer() + builder.GetSize());
}

/// The reverse of pack_table. `table` must be trusted or verified.
template <class T>
[[nodiscard]] T unpack_table(bytes_view table) {
  T out;
  flatbuffers::GetRoot<typename T::TableType>(table.data())->UnPackTo(&out);
  return out;
}

/// Child rows with their keys, in key order.
template <class Row>
using keyed_rows = std::vector<std::pair<std::string, Row>>;

/// A command that waits as an open exception.
template <class CommandT>
struct parked_command {
  std::string exception;
  std::string code;
  CommandT command;
};

/// The caller of the input under decision.
struct caller {
  std::string_view principal;  // "dev-mes"; of a message: the sender's "plant/kind/id"
  system_set systems = 0;      // 0 for messages and timers
  bool is_actor = false;
  std::string_view from;        // message: sender "kind/id"
  std::string_view from_plant;  // message: sender's plant
  std::string_view on_behalf_of;
  timestamp signed_in_at = {};  // see principal
  std::string_view signature_meaning = {};
  [[nodiscard]] bool speaks_for(System s) const {
    return (systems >> static_cast<unsigned>(s)) & 1u;
  }
};

/// Everything from outside that a decision may depend on. Single-threaded, lives for one decision.
class context {
 public:
  virtual ~context() = default;
  [[nodiscard]] virtual timestamp now()
      const = 0;  // stamp of the entry that this decision goes into
  [[nodiscard]] virtual std::string_view plant() const = 0;
  [[nodiscard]] virtual std::string_view id() const = 0;     // of this actor, without its kind
  [[nodiscard]] virtual std::uint64_t sequence() const = 0;  // before this decision
  [[nodiscard]] virtual const caller& from() const = 0;
  [[nodiscard]] virtual std::string_view correlation() const = 0;
  [[nodiscard]] virtual hash128 command_id() const = 0;
  /// True when an endpoint for that system is bound at this plant; where none is, the platform
  /// acknowledges for it.
  [[nodiscard]] virtual bool bound(System system) const = 0;
  /// A setting of the business rules in force here ("release.timeout_s"), or the fallback.
  [[nodiscard]] virtual std::string rule(std::string_view name,
                                         std::string_view fallback) const = 0;
  /// True when this input is a parked fact that is tried again.
  [[nodiscard]] virtual bool reposting() const = 0;
  /// The code that it is parked with; empty when it is none.
  [[nodiscard]] virtual std::string_view parked_as() const = 0;

  /// Last committed state of a referenced kind in this plant, nullptr when there is none. The
  /// version used is journaled.
  template <class Kind>
  [[nodiscard]] const typename Kind::schema::state* look_up(std::string_view id) {
    return look_up_state<typename Kind::schema>(id);
  }
  /// The same by schema, for a kind whose header the caller's folder may not include.
  template <class Schema>
  [[nodiscard]] const typename Schema::state* look_up_state(std::string_view id) {
    return static_cast<const typename Schema::state*>(look_up_raw(Schema::name, id));
  }
  /// Child row of this actor, nullopt when there is none.
  template <class Row>  // Row: native row table, e.g. order::ConfirmationRowT
  [[nodiscard]] std::optional<Row> row(std::string_view table, std::string_view key) {
    const auto found = row_raw(table, key);
    if (!found) return std::nullopt;
    return unpack_table<Row>(*found);
  }
  [[nodiscard]] virtual bool has_row(std::string_view table, std::string_view key) = 0;
  [[nodiscard]] std::optional<bytes> row_bytes(std::string_view table, std::string_view key) {
    return row_raw(table, key);
  }
  /// Up to `limit` child rows whose key starts with `prefix` and sorts after the full key `after`
  /// (empty: from the first).
  template <class Row>
  [[nodiscard]] keyed_rows<Row> rows(std::string_view table, std::string_view prefix,
                                     std::string_view after, std::size_t limit) {
    keyed_rows<Row> out;
    for (auto& [key, body] : scan_rows(table, prefix, after, limit))
      out.emplace_back(std::move(key), unpack_table<Row>(body));
    return out;
  }
  [[nodiscard]] virtual keyed_rows<bytes> scan_rows(std::string_view /*table*/,
                                                    std::string_view /*prefix*/,
                                                    std::string_view /*after*/,
                                                    std::size_t /*limit*/) {
    return {};
  }
  /// A committed child row of a referenced kind. It may be newer than the state that look_up gave.
  template <class Schema, class Row>
  [[nodiscard]] std::optional<Row> look_up_row(std::string_view id, std::string_view table,
                                               std::string_view key) {
    const auto found = look_up_row_raw(Schema::name, id, table, key);
    if (!found) return std::nullopt;
    return unpack_table<Row>(*found);
  }

  /// How many commands of this type are parked at this actor, not counting the one being retried.
  template <class Schema, class CommandT>
  [[nodiscard]] std::size_t parked_count() const {
    return parked_count_raw(static_cast<std::uint8_t>(Schema::template command_member<CommandT>()));
  }
  /// The oldest `limit` of those commands.
  template <class Schema, class CommandT>
  [[nodiscard]] std::vector<parked_command<CommandT>> parked(std::size_t limit = SIZE_MAX) const {
    const auto member = static_cast<std::uint8_t>(Schema::template command_member<CommandT>());
    std::vector<parked_command<CommandT>> out;
    for (const auto* fact : parked_raw(member, limit))
      out.push_back({fact->exception, fact->code, unpack_table<CommandT>(fact->body)});
    return out;
  }

 protected:
  virtual std::vector<const engine::ParkedT*> parked_raw(std::uint8_t /*command*/,
                                                         std::size_t /*limit*/) const {
    return {};
  }
  virtual std::size_t parked_count_raw(std::uint8_t command) const {
    return parked_raw(command, SIZE_MAX).size();
  }
  virtual std::optional<bytes> look_up_row_raw(std::string_view /*kind*/, std::string_view /*id*/,
                                               std::string_view /*table*/,
                                               std::string_view /*key*/) {
    return std::nullopt;
  }
  virtual const void* look_up_raw(std::string_view kind, std::string_view id) = 0;
  virtual std::optional<bytes> row_raw(std::string_view table, std::string_view key) = 0;
};

/// What evolve may see and touch besides the state. All of it comes from the record, so every
/// replica does the same.
class evolution {
 public:
  virtual ~evolution() = default;
  [[nodiscard]] virtual std::uint64_t sequence() const = 0;  // after this event
  [[nodiscard]] virtual timestamp stamp() const = 0;  // of the record: the `now` of its decision
  /// Counts the sequence up: called by the adapter before each event's evolve, never by a kind.
  virtual void begin_event() {}
  /// Child rows: what grows without bound (confirmations, movements, genealogy).
  template <class Row>
  void put_row(std::string_view table, std::string_view key, const Row& row) {
    put_row_raw(table, key, pack_table(row));
  }
  template <class Row>
  [[nodiscard]] std::optional<Row> row(std::string_view table, std::string_view key) {
    const auto found = row_raw(table, key);
    if (!found) return std::nullopt;
    return unpack_table<Row>(*found);
  }
  virtual void erase_row(std::string_view table, std::string_view key) = 0;

 protected:
  virtual void put_row_raw(std::string_view table, std::string_view key, bytes row) = 0;
  virtual std::optional<bytes> row_raw(std::string_view table, std::string_view key) = 0;
};

/// The answer to an ask. `tag` is the ask's.
struct answer {
  std::string_view tag;
  engine::Outcome outcome = engine::Outcome::accepted;  // accepted, refused or parked
  std::string_view code;
  std::string_view detail;
  std::string_view exception;
  std::string_view from;  // who answers, "kind/id"
  std::string_view from_plant;
  const std::vector<packed>* events = nullptr;  // what the asked actor's decision yielded
  std::vector<std::string_view> found;          // of a find
  bool truncated = false;
  hash128 origin;  // the pending command of ours that made us ask (may be unset)
  [[nodiscard]] bool granted() const { return outcome == engine::Outcome::accepted; }
  /// First event of that type among `events`, of the asked kind's Event union.
  template <class Schema, class EventT>
  [[nodiscard]] std::optional<EventT> event() const {
    for (const auto& e : *events)
      if (e.type == static_cast<std::uint8_t>(Schema::template event_member<EventT>())) {
        EventT out;
        flatbuffers::GetRoot<typename EventT::TableType>(e.body.data())->UnPackTo(&out);
        return out;
      }
    return std::nullopt;
  }
};

/// How a delivery to an outer system ended.
struct delivered {
  std::string_view tag;
  System system = System::none;
  engine::DeliveryEnd end =
      engine::DeliveryEnd::acknowledged;  // acknowledged, dead (may come back) or discarded
  std::string_view document;              // the outer system's number, may be empty
  std::string_view detail;
  bool unknown = false;   // dead: the system may have booked it
  bool not_sent = false;  // acknowledged: no system was notified
  bool overtook = false;  // acknowledged: see engine::Booking::overtakes
};

/// Work that an earlier decision left for this one (decision::continue_with).
struct continuation {
  std::string_view task;
  std::string_view cursor;
  hash128 origin;  // the command that started the work (may be unset)
};

/// What a kind decides. `Schema` is the kind's generated traits (order::schema): see
/// schemas/README.md.
template <class Schema>
class decision {
 public:
  using event_union = typename Schema::event;

  /// An event: the only thing that changes state. Several are evolved in this order.
  template <class EventT>
  decision& emit(EventT&& event) {
    static_assert(!std::is_lvalue_reference_v<EventT>, "an event is moved in");
    event_union u;
    u.Set(std::move(event));
    events.push_back(std::move(u));
    return *this;
  }
  /// Sends a command to another actor (kind of TargetSchema) and does not look back.
  template <class TargetSchema, class CommandT>
  decision& tell(std::string_view id, const CommandT& command, Lane lane = Lane::rest,
                 std::string_view plant = {}) {
    return send<TargetSchema>(id, command, {}, lane, plant);
  }
  /// Sends a command and wants the answer, which comes to `on_answer` with this tag.
  template <class TargetSchema, class CommandT>
  decision& ask(std::string_view id, const CommandT& command, std::string_view tag,
                Lane lane = Lane::rest, std::string_view plant = {}) {
    return send<TargetSchema>(id, command, tag, lane, plant);
  }
  /// Asks the host for the ids of a kind whose indexed fields have these values; the answer comes
  /// to `on_answer`. Advisory: the actors found decide for themselves.
  decision& find(std::string_view kind, std::vector<std::pair<std::string, std::string>> filters,
                 std::string_view tag, std::uint32_t limit = 100) {
    return find_page(kind, std::move(filters), tag, {}, limit);
  }
  /// The same for the ids after `after`. If the answer is truncated, ask again after its last id.
  /// The first filter drives the scan. A cursor needs feature::plant_data.
  decision& find_page(std::string_view kind,
                      std::vector<std::pair<std::string, std::string>> filters,
                      std::string_view tag, std::string_view after, std::size_t limit,
                      Lane lane = Lane::rest) {
    engine::MessageT m;
    m.to = "_find/" + std::string(kind);
    for (auto& [field, value] : filters) {
      m.filters.push_back(std::move(field));
      m.filters.push_back(std::move(value));
    }
    m.ask = tag;
    m.cursor = after;
    m.limit = static_cast<std::uint32_t>(limit);
    m.lane = lane;
    return effect(std::move(m));
  }
  /// Continues in a later decision: `on_continue` gets `task` (not empty) and `cursor` exactly
  /// once, also after a failover. Other inputs may come first. Needs feature::plant_data.
  decision& continue_with(std::string_view task, std::string_view cursor = {},
                          Lane lane = Lane::rest) {
    engine::MessageT m;  // the cell addresses it
    m.answer = true;
    m.continuation = true;
    m.ask = task;
    m.cursor = cursor;
    m.lane = lane;
    return effect(std::move(m));
  }
  /// Arms the actor's timer of that name (moves it when armed); on_timer comes not before `due`.
  decision& timer(std::string_view name, timestamp due) {
    engine::TimerT t;
    t.name = name;
    t.due = due;
    return effect(std::move(t));
  }
  decision& cancel_timer(std::string_view name) { return timer(name, timestamp()); }
  /// Files a message (a table of the kind's Delivery union) for an outer system; order is kept per
  /// (system, key).
  template <class DeliveryT>
  decision& deliver(System system, std::string_view key, const DeliveryT& message,
                    std::string_view tag, Lane lane = Lane::rest) {
    engine::DeliveryT d;
    d.system = system;
    d.key = key;
    d.type = static_cast<std::uint8_t>(Schema::template delivery_member<DeliveryT>());
    d.body = pack_table(message);
    d.tag = tag;
    d.lane = lane;
    return effect(std::move(d));
  }
  /// Announces a change that an external system has to book. Some actor must deliver or close it.
  /// Needs feature::posting_order.
  decision& open_booking(engine::BookingT what) { return effect(std::move(what)); }
  /// The delivery that was just added carries that booking; an empty name does nothing. With
  /// `keep_open`, the end of the delivery does not close the booking.
  decision& booking(std::string_view name, bool keep_open = false) {
    auto& carrier = *effects.back().AsDelivery();
    carrier.booking = name;
    carrier.keeps_booking = keep_open && !name.empty();
    return *this;
  }
  /// The system has booked it, or never will; an empty name does nothing.
  decision& close_booking(System system, std::string_view name) {
    if (name.empty()) return *this;
    engine::BookingT b;
    b.system = system;
    b.name = name;
    b.step = engine::BookingStep::close;
    return effect(std::move(b));
  }
  /// Asks the host what is open on the accounts of those subjects. The response's `found` has, with
  /// \x1f between the fields: subject, quantity, "open" or "refused", account.
  decision& find_bookings(const std::vector<std::string>& subjects, std::string_view tag) {
    engine::MessageT m;
    m.to = "_find/_bookings";
    m.filters = subjects;
    m.ask = tag;
    return effect(std::move(m));
  }
  /// The caller's answer waits: a later decision settles it (or its deadline passes: 202).
  decision& wait() {
    outcome = engine::Outcome::pending;
    return *this;
  }
  /// Answers an earlier pending command of this actor (context::command_id then, answer::origin
  /// now).
  decision& settle(hash128 id) { return settle(id, engine::Outcome::accepted, {}, {}, {}); }
  decision& settle_refused(hash128 id, std::string_view code_, std::string_view detail_) {
    return settle(id, engine::Outcome::refused, code_, detail_, {});
  }
  decision& settle_parked(hash128 id, std::string_view code_, std::string_view detail_,
                          std::string_view exception) {
    return settle(id, engine::Outcome::parked, code_, detail_, exception);
  }
  decision& settle(hash128 id, engine::Outcome o, std::string_view code_, std::string_view detail_,
                   std::string_view exception) {
    engine::SettleT s;
    s.id = id;
    s.outcome = o;
    s.code = code_;
    s.detail = detail_;
    s.exception = exception;
    settles.push_back(std::move(s));
    return *this;
  }

  /// A request that may not be: nothing changes; the caller gets `<kind>.<name>` with 409.
  [[nodiscard]] static decision refuse(typename Schema::refusal why, std::string detail) {
    return refuse_with(std::string(Schema::name) + '.' + Schema::refusal_name(why),
                       std::move(detail));
  }
  /// Refuses with a code of the catalogue or another actor's code, e.g. command.not_owner.
  [[nodiscard]] static decision refuse_with(std::string code, std::string detail) {
    decision d;
    d.outcome = engine::Outcome::refused;
    d.code = std::move(code);
    d.detail = std::move(detail);
    return d;
  }
  /// A fact that cannot be posted now: kept as an exception (202), tried again after every change
  /// of this actor. May carry events and effects (a link in the genealogy, an alert), which stand.
  [[nodiscard]] static decision park(typename Schema::refusal why, std::string reason) {
    decision d;
    d.outcome = engine::Outcome::parked;
    d.code = std::string(Schema::name) + '.' + Schema::refusal_name(why);
    d.detail = std::move(reason);
    return d;
  }
  /// A broken invariant of the kind's own code.
  [[nodiscard]] static decision fault(std::string what) {
    return refuse_with("kind.fault", std::move(what));
  }

  // What the cell reads.
  engine::Outcome outcome = engine::Outcome::accepted;
  std::string code;
  std::string detail;
  std::vector<event_union> events;
  std::vector<engine::EffectUnion> effects;
  std::vector<engine::SettleT> settles;

 private:
  template <class E>
  decision& effect(E&& e) {
    effects.emplace_back().Set(std::forward<E>(e));
    return *this;
  }
  template <class TargetSchema, class CommandT>
  decision& send(std::string_view id, const CommandT& command, std::string_view tag, Lane lane,
                 std::string_view plant) {
    engine::MessageT m;
    m.plant = plant;
    m.to = std::string(TargetSchema::name) + '/' + std::string(id);
    m.lane = lane;
    m.command = static_cast<std::uint8_t>(TargetSchema::template command_member<CommandT>());
    m.body = pack_table(command);
    m.ask = tag;
    return effect(std::move(m));
  }
};

}  // namespace millrace
