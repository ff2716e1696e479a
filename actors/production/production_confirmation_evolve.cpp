// How a production confirmation's transactions and their rows follow from its events. A finished
// one leaves the state; its row stays.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "actors/production/production_confirmation.hpp"

namespace millrace::actors {

namespace {

namespace pc = millrace::production_confirmation;
using millrace::order::PostingStatus;
using millrace::order::ReportKind;

constexpr std::string_view table = "transactions";

/// Changes the open transaction and its row; a finished one leaves the state.
result<void> change(pc::StateT& state, evolution& evo, std::uint64_t number, const auto& edit) {
  const auto at =
      std::ranges::find_if(state.open, [&](const auto& t) { return t.number == number; });
  auto row = evo.row<pc::TransactionT>(table, std::to_string(number));
  if (at == state.open.end() || !row)
    return error{"kind.fault", "no transaction " + std::to_string(number)};
  edit(*at);
  auto posting = std::move(row->posting);
  *row = *at;
  row->posting = std::move(posting);
  evo.put_row(table, std::to_string(number), *row);
  if (at->status == PostingStatus::posted) ++state.posted;
  if (at->status == PostingStatus::cancelled) ++state.cancelled;
  if (at->status == PostingStatus::posted || at->status == PostingStatus::cancelled)
    state.open.erase(at);
  return {};
}

result<void> accept(pc::StateT& state, const pc::PostingAcceptedT& e, evolution& evo) {
  if (!e.posting) return error{"kind.fault", "PostingAccepted without a posting"};
  auto& t = state.open.emplace_back();
  t.number = e.number;
  t.kind = e.posting->kind;
  t.report = e.posting->report;
  t.status = PostingStatus::accepted;
  t.accepted_at = evo.stamp();
  t.mirrored_for = e.posting->mirrored_for;
  t.after_final = e.posting->after_final;
  if (const auto* movement = e.posting->movement.get()) {
    const bool adds = t.kind == ReportKind::production || t.kind == ReportKind::reverse_consumption;
    t.batch = movement->batch;
    t.quantity = adds ? movement->quantity : -movement->quantity;
    t.unit = movement->unit;
  }
  state.last_number = e.number;
  if (!e.posting->erp_id.empty()) state.erp_id = e.posting->erp_id;
  auto row = t;
  row.posting = std::make_unique<pc::PostingT>(*e.posting);
  evo.put_row(table, std::to_string(e.number), row);
  return {};
}

result<void> take_correction(pc::StateT& state, const pc::PostingCorrectedT& e, evolution& evo) {
  auto row = evo.row<pc::TransactionT>(table, std::to_string(e.number));
  if (!row || !e.posting) return error{"kind.fault", "no transaction " + std::to_string(e.number)};
  row->posting = std::make_unique<pc::PostingT>(*e.posting);
  evo.put_row(table, std::to_string(e.number), *row);
  return change(state, evo, e.number, [&](auto& t) {
    t.status = PostingStatus::corrected;
    t.reason = e.reason;
  });
}

/// What lists and the stock's reconciliation find it by.
pc::Backlog backlog_of(const pc::StateT& state) {
  const bool refused = std::ranges::any_of(
      state.open, [](const auto& t) { return t.status == PostingStatus::refused; });
  if (refused) return pc::Backlog::refused;
  return state.open.empty() ? pc::Backlog::none : pc::Backlog::open;
}

result<void> take(pc::StateT& state, const pc::EventUnion& event, evolution& evo) {
  using pc::Event;
  switch (event.type) {
    case Event::PostingAccepted:
      return accept(state, *event.AsPostingAccepted(), evo);
    case Event::PostingSent:
      return change(state, evo, event.AsPostingSent()->number, [](auto& t) {
        t.status = PostingStatus::sent;
        ++t.attempts;
      });
    case Event::PostingPosted: {
      const auto& e = *event.AsPostingPosted();
      return change(state, evo, e.number, [&](auto& t) {
        t.status = PostingStatus::posted;
        t.document = e.document;
        t.posted_at = e.posted_at;
        t.reason.clear();
      });
    }
    case Event::PostingPartlyPosted: {
      const auto& e = *event.AsPostingPartlyPosted();
      return change(state, evo, e.number, [&](auto& t) {
        t.status = PostingStatus::partly_posted;
        t.document = e.document;
        t.reason = e.reason;
      });
    }
    case Event::PostingRefused: {
      const auto& e = *event.AsPostingRefused();
      return change(state, evo, e.number, [&](auto& t) {
        t.status = PostingStatus::refused;
        t.reason = e.reason;
      });
    }
    case Event::PostingCorrected:
      return take_correction(state, *event.AsPostingCorrected(), evo);
    case Event::PostingCancelled: {
      const auto& e = *event.AsPostingCancelled();
      return change(state, evo, e.number, [&](auto& t) {
        t.status = PostingStatus::cancelled;
        t.reason = e.reason;
      });
    }
    case Event::NONE:
      break;
  }
  return error{"kind.fault", "an event without a type"};
}

}  // namespace

result<void> production_confirmation::evolve(schema::state& state, const schema::event& event,
                                             evolution& evo) {
  auto done = take(state, event, evo);
  state.backlog = backlog_of(state);
  return done;
}

}  // namespace millrace::actors
