// Decisions and events of an input's ledger.
// A rejected record that arrives again counts as a duplicate and as a retry of the kept record.
#include "actors/platform/endpoint_input.hpp"

#include <algorithm>

#include "actors/common/row_keys.hpp"
#include "cluster/feature_level.hpp"

namespace millrace::actors {
namespace {

namespace epi = millrace::endpoint_input;
using ledger_decision = decision<epi::schema>;

constexpr std::size_t unread_names_max = 200;

bool stays_open(epi::Status status) {
  return status == epi::Status::rejected || status == epi::Status::waiting;
}

template <class Event>
ledger_decision ledger_event(Event event) {
  return std::move(ledger_decision().emit(std::move(event)));
}

ledger_decision settle_record(epi::SettleT c, context& ctx) {
  if (!c.outcome || c.record.empty() || c.outcome->status == epi::Status::none ||
      (stays_open(c.outcome->status) && !(c.rejection && c.rejection->current)))
    return ledger_decision::refuse_with("request.invalid", "The outcome is incomplete.");
  const auto before = ctx.row<epi::RecordRowT>("records", c.record).value_or(epi::RecordRowT());
  if (!c.received && !stays_open(before.status))
    return ledger_decision::refuse(epi::Refusal::not_open,
                                   "The record has been resolved or discarded.");
  // Another node has discarded the kept record while this repeat of it was being processed.
  if (before.status == epi::Status::discarded && stays_open(c.outcome->status) &&
      c.rejection->number != 0 && c.outcome->digest == before.digest) {
    c.outcome->status = epi::Status::filtered;
    c.rejection.reset();
  }
  epi::SettledT event;
  event.record = std::move(c.record);
  event.outcome = std::move(c.outcome);
  event.received = c.received;
  event.rejection = std::move(c.rejection);
  event.subject = std::move(c.subject);
  event.version = std::move(c.version);
  event.note = std::move(c.note);
  if (in_force(ctx, feature::stock_facts)) event.unread = std::move(c.unread);
  return ledger_event(std::move(event));
}

ledger_decision settle_commits(const epi::SettleAllT& c, context& ctx) {
  ledger_decision d;
  for (const auto& commit : c.records) {
    epi::SettledT event;
    event.record = commit.record;
    event.outcome = std::make_unique<epi::RecordRowT>();
    const auto before = ctx.row<epi::RecordRowT>("records", commit.record);
    const bool repeated = before && before->status == epi::Status::committed;
    event.outcome->status = repeated ? epi::Status::duplicate : epi::Status::committed;
    event.outcome->digest = commit.digest;
    event.received = true;
    event.note = commit.note;
    if (in_force(ctx, feature::stock_facts)) event.unread = commit.unread;
    d.emit(std::move(event));
  }
  return d;
}

ledger_decision move_cursor(const epi::StateT& state, const epi::MoveCursorT& c) {
  if (c.replaces != state.cursor_version)
    return ledger_decision::refuse(epi::Refusal::cursor_moved,
                                   "Another node has polled this endpoint in the meantime.");
  epi::CursorMovedT event;
  event.cursor = c.cursor;
  event.epoch = c.epoch;
  return ledger_event(std::move(event));
}

ledger_decision look_up_rows(const epi::LookUpT& c, context& ctx) {
  epi::FoundT found;
  auto number = c.number;
  if (!c.record.empty())
    if (auto row = ctx.row<epi::RecordRowT>("records", c.record)) {
      number = row->number;
      found.record = std::make_unique<epi::RecordRowT>(std::move(*row));
    }
  if (number != 0)
    if (auto row = ctx.row<epi::RejectedRowT>("rejected", actors::number_key(number)))
      found.rejection = std::make_unique<epi::RejectedRowT>(std::move(*row));
  if (!c.subject.empty())
    if (auto row = ctx.row<epi::SubjectRowT>("subjects", c.subject)) found.version = row->version;
  if (!c.content.empty())
    if (auto row = ctx.row<epi::ContentRowT>("content", c.content))
      found.base64 = std::move(row->base64);
  for (const auto& id : c.records)
    if (const auto row = ctx.row<epi::RecordRowT>("records", id)) {
      found.known.emplace_back().record = id;
      if (row->status == epi::Status::committed) found.known.back().digest = row->digest;
    }
  return ledger_event(std::move(found));
}

void count_outcome(epi::StateT& state, epi::Status status) {
  switch (status) {
    case epi::Status::committed:
      ++state.committed;
      break;
    case epi::Status::duplicate:
      ++state.duplicate;
      break;
    case epi::Status::filtered:
      ++state.filtered;
      break;
    case epi::Status::rejected:
    case epi::Status::waiting:
    case epi::Status::discarded:
      ++state.rejected;
      break;
    case epi::Status::none:
      break;
  }
  if (status == epi::Status::waiting) ++state.waiting;
  if (status == epi::Status::discarded) ++state.discarded;
}

void count_unread(epi::StateT& state, const std::vector<std::string>& names) {
  const std::string others = "(others)";
  bool counted_others = false;
  for (const auto& name : names) {
    const bool fits = state.unread.size() < unread_names_max ||
                      std::ranges::count(state.unread, name, &epi::UnreadPartT::name) > 0;
    if (!fits && std::exchange(counted_others, true)) continue;
    auto part = std::ranges::find(state.unread, fits ? name : others, &epi::UnreadPartT::name);
    if (part == state.unread.end()) {
      part = state.unread.emplace(part);
      part->name = fits ? name : others;
    }
    ++part->records;
  }
}

/// Erases the bytes of a rejected record, except for those that `kept` still refers to.
void erase_content(const epi::RejectedRowT& old, const epi::RejectedRowT* kept, evolution& evo) {
  for (const auto* content : {old.original.get(), old.current.get()}) {
    if (kept != nullptr &&
        (content->digest == kept->original->digest || content->digest == kept->current->digest))
      continue;
    for (std::uint32_t part = 0; part < content->parts; ++part) {
      const auto key = endpoint_input::content_key(old.record, content->digest, part);
      if (!evo.row<epi::ContentRowT>("content", key)) break;
      evo.erase_row("content", key);
    }
  }
}

/// Returns the number of the record's RejectedRow, or 0 if it no longer has one.
std::uint32_t update_rejection(epi::StateT& state, const epi::SettledT& e, std::uint32_t number,
                               evolution& evo) {
  std::optional<epi::RejectedRowT> old;
  if (number != 0) old = evo.row<epi::RejectedRowT>("rejected", actors::number_key(number));
  if (!stays_open(e.outcome->status)) {
    if (old) erase_content(*old, nullptr, evo);
    if (old) evo.erase_row("rejected", actors::number_key(number));
    return 0;
  }
  auto row = *e.rejection;
  row.number = old ? number : ++state.last_number;
  row.record = e.record;
  row.waiting = e.outcome->status == epi::Status::waiting;
  row.original = std::make_unique<epi::ContentT>(old ? *old->original : *row.current);
  row.received_at = old ? old->received_at : evo.stamp();
  if (old) erase_content(*old, &row, evo);
  evo.put_row("rejected", actors::number_key(row.number), row);
  return row.number;
}

void raise_subject_version(const epi::SettledT& e, evolution& evo) {
  auto row = evo.row<epi::SubjectRowT>("subjects", e.subject).value_or(epi::SubjectRowT());
  if (e.version <= row.version) return;
  row.version = e.version;
  evo.put_row("subjects", e.subject, row);
}

void apply_outcome(epi::StateT& state, const epi::SettledT& e, evolution& evo) {
  const auto before = evo.row<epi::RecordRowT>("records", e.record).value_or(epi::RecordRowT());
  if (e.received) {
    ++state.received;
    state.last_received_at = evo.stamp();
  }
  if (before.status == epi::Status::committed) return count_outcome(state, epi::Status::duplicate);
  if (stays_open(before.status)) {
    --state.rejected;
    if (before.status == epi::Status::waiting) --state.waiting;
    if (e.received) ++state.duplicate;
  }
  auto row = *e.outcome;
  count_outcome(state, row.status);
  if (!before.unread_counted) count_unread(state, e.unread);
  row.unread_counted = before.unread_counted || !e.unread.empty();
  if (row.status == epi::Status::filtered && !stays_open(before.status)) return;
  row.number = update_rejection(state, e, before.number, evo);
  // Two nodes may retry at once. Both lists only grow, so the longer one is the later one.
  if (row.applied.size() < before.applied.size()) row.applied = before.applied;
  if (row.refused.size() < before.refused.size()) row.refused = before.refused;
  if (row.status == epi::Status::committed || row.status == epi::Status::duplicate) {
    row.status = epi::Status::committed;
    row.applied.clear();
    row.refused.clear();
  }
  // A partly applied snapshot outdates earlier ones too.
  if (!e.subject.empty() && (row.status == epi::Status::committed || !row.applied.empty()))
    raise_subject_version(e, evo);
  evo.put_row("records", e.record, row);
}

}  // namespace

std::string endpoint_input::content_key(const std::string& record, const std::string& digest,
                                        std::uint32_t part) {
  return record + '/' + digest + '/' + std::to_string(part);
}

decision<endpoint_input::schema> endpoint_input::decide(const schema::state& state,
                                                        const schema::command& command,
                                                        context& ctx) {
  switch (command.type) {
    case epi::Command::Settle:
      return settle_record(*command.AsSettle(), ctx);
    case epi::Command::SettleAll:
      return settle_commits(*command.AsSettleAll(), ctx);
    case epi::Command::MoveCursor:
      return move_cursor(state, *command.AsMoveCursor());
    case epi::Command::LookUp:
      return look_up_rows(*command.AsLookUp(), ctx);
    case epi::Command::StoreContent: {
      epi::ContentStoredT event;
      event.key = command.AsStoreContent()->key;
      event.base64 = command.AsStoreContent()->base64;
      return ledger_event(std::move(event));
    }
    case epi::Command::ReportFailure: {
      epi::FailureReportedT event;
      event.failure = command.AsReportFailure()->failure;
      return ledger_event(std::move(event));
    }
    case epi::Command::NONE:
      break;
  }
  return ledger_decision::fault("a command without a type");
}

result<void> endpoint_input::evolve(schema::state& state, const schema::event& event,
                                    evolution& evo) {
  switch (event.type) {
    case epi::Event::Settled:
      apply_outcome(state, *event.AsSettled(), evo);
      return {};
    case epi::Event::ContentStored: {
      epi::ContentRowT row;
      row.base64 = event.AsContentStored()->base64;
      evo.put_row("content", event.AsContentStored()->key, row);
      return {};
    }
    case epi::Event::CursorMoved:
      state.cursor = event.AsCursorMoved()->cursor;
      state.cursor_epoch = event.AsCursorMoved()->epoch;
      ++state.cursor_version;
      return {};
    case epi::Event::FailureReported:
      if (state.failure.empty()) state.failing_since = evo.stamp();
      state.failure = event.AsFailureReported()->failure;
      if (state.failure.empty()) state.failing_since = {};
      return {};
    case epi::Event::Found:
      return {};
    case epi::Event::NONE:
      break;
  }
  return error{"kind.fault", "an event without a type"};
}

}  // namespace millrace::actors
