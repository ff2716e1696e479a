// Every report becomes one delivery under the order's key, so that the ERP gets them in the order
// they were accepted. What the ERP says is kept on the transaction and told to the order.
#include "actors/production/production_confirmation.hpp"

#include <algorithm>
#include <charconv>
#include <memory>
#include <string>
#include <utility>

#include "actors/common/fact_key.hpp"
#include "actors/common/ignored_delivery.hpp"
#include "actors/policy/dual_run.hpp"
#include "actors/policy/plant_time.hpp"
#include "cluster/feature_level.hpp"
#include "schemas/inventory/batch_kind.hpp"
#include "schemas/production/order_kind.hpp"

namespace millrace::actors {

namespace {

namespace pc = millrace::production_confirmation;
namespace po = millrace::order;
using made = decision<pc::schema>;
using po::PostingStatus;
using po::ReportKind;

constexpr std::string_view table = "transactions";

using maybe_transaction = std::optional<pc::TransactionT>;

/// Finds only transactions that were accepted at feature level 3 or later.
maybe_transaction find_indexed(ReportKind kind, std::string_view report, context& ctx) {
  const auto latest = ctx.row<pc::ReportRowT>("reports", posting_report_key(kind, report));
  if (!latest) return std::nullopt;
  return ctx.row<pc::TransactionT>(table, std::to_string(latest->number));
}

maybe_transaction if_open(maybe_transaction t) {
  if (t && is_finished(*t)) t.reset();
  return t;
}

maybe_transaction find_open(const pc::StateT& state, ReportKind kind, std::string_view report,
                            context& ctx) {
  for (const auto& one : state.open)
    if (one.kind == kind && one.report == report) return one;
  return if_open(find_indexed(kind, report, ctx));
}

maybe_transaction find_open(const pc::StateT& state, std::uint64_t number, context& ctx) {
  const auto at = std::ranges::find(state.open, number, &pc::TransactionT::number);
  if (at != state.open.end()) return *at;
  return if_open(ctx.row<pc::TransactionT>(table, std::to_string(number)));
}

/// Posted with a reason in place of a document, as after a 202: the ERP may still reject it.
maybe_transaction find_unconfirmed(ReportKind kind, std::string_view report, context& ctx) {
  auto t = find_indexed(kind, report, ctx);
  if (t && (t->status != PostingStatus::posted || t->reason.empty())) t.reset();
  return t;
}

std::string outbox_key(const context& ctx) { return "order/" + std::string(ctx.id()); }

/// Removes the transaction's delivery, which would be sent again or block the order's later ones.
void withdraw(made& d, std::uint64_t number, const context& ctx) {
  if (!in_force(ctx, feature::connectors)) return;
  engine::DeliveryT nothing;
  nothing.system = System::erp;
  nothing.key = outbox_key(ctx);
  nothing.tag = std::to_string(number);
  nothing.replaces = true;
  d.effects.emplace_back().Set(std::move(nothing));
}

/// Postings that need this one's stock go once it is booked or given up, and wait while it is
/// refused.
void settle_booking(made& d, const pc::TransactionT& t, PostingStatus status) {
  if (t.booking.empty()) return;
  d.close_booking(System::erp, t.booking);
  if (status != PostingStatus::posted && status != PostingStatus::cancelled)
    d.effects.back().AsBooking()->step = engine::BookingStep::refuse;
}

made refuse_unresolved() {
  return made::refuse(pc::Refusal::not_refused,
                      "The ERP may have booked this posting. Check it there and send "
                      "report-posting with the result, or retry its dead letter.");
}

bool is_reversal(ReportKind kind) {
  return kind >= ReportKind::cancel_confirmation && kind != ReportKind::return_consumption;
}

/// SAP's movement type of a goods movement of the order.
std::string movement_type(ReportKind kind, const po::MovementT* movement) {
  const bool by_product =
      movement != nullptr && movement->use == millrace::batch::MaterialUse::by_product;
  switch (kind) {
    case ReportKind::consumption:
      return "261";
    case ReportKind::reverse_consumption:
    case ReportKind::return_consumption:
      return "262";
    case ReportKind::production:
      return by_product ? "531" : "101";
    case ReportKind::reverse_production:
      return by_product ? "532" : "102";
    case ReportKind::confirmation:
    case ReportKind::cancel_confirmation:
      break;
  }
  return {};
}

void send(made& d, const pc::PostingT& posting, std::uint64_t number, context& ctx) {
  const auto key = outbox_key(ctx);
  const auto tag = std::to_string(number);
  if (posting.kind == ReportKind::confirmation) {
    pc::PostConfirmationT out;
    out.order = ctx.id();
    out.erp_id = posting.erp_id;
    out.number = number;
    out.material = posting.order_material;
    if (posting.confirmation)
      out.confirmation = std::make_unique<po::ConfirmationT>(*posting.confirmation);
    d.deliver(System::erp, key, out, tag, Lane::confirmation);
  } else if (posting.kind == ReportKind::cancel_confirmation) {
    pc::CancelConfirmationT out;
    out.order = ctx.id();
    out.erp_id = posting.erp_id;
    out.number = number;
    out.confirmation = posting.report;
    if (const auto original = find_indexed(ReportKind::confirmation, posting.report, ctx))
      out.document = original->document;
    out.reason = posting.reason;
    if (posting.confirmation) out.posting_date = posting.confirmation->posting_date;
    d.deliver(System::erp, key, out, tag, Lane::confirmation);
  } else {
    pc::PostGoodsMovementT out;
    out.order = ctx.id();
    out.erp_id = posting.erp_id;
    out.number = number;
    out.material = posting.order_material;
    out.movement_type = movement_type(posting.kind, posting.movement.get());
    if (posting.movement) out.movement = std::make_unique<po::MovementT>(*posting.movement);
    if (is_reversal(posting.kind)) out.reversal_of = posting.report;
    // An accepted delivery may not be booked yet, so end() closes the booking.
    d.deliver(System::erp, key, out, tag, Lane::confirmation).booking(posting.booking, true);
  }
  pc::PostingSentT sent;
  sent.number = number;
  d.emit(std::move(sent));
}

const millrace::erp_migration::StateT* migration(context& ctx) {
  return ctx.look_up_state<millrace::erp_migration::schema>(erp_migration_id);
}

/// The plant that migrates to another ERP compares what both made of it.
void tell_migration(made& d, const pc::TransactionT& t, PostingStatus status,
                    std::string_view document, std::string_view reason, context& ctx) {
  if (status == PostingStatus::sent) return;
  if (t.mirrored_for.empty() && !awaits_answers(migration(ctx))) return;
  millrace::erp_migration::NoteT note;
  note.order = ctx.id();
  note.kind = t.kind;
  note.report = t.report;
  note.answer = std::make_unique<millrace::erp_migration::AnswerT>();
  note.answer->status = status;
  note.answer->document = document;
  note.answer->reason = reason;
  d.tell<millrace::erp_migration::schema>(erp_migration_id, note, Lane::confirmation,
                                          t.mirrored_for);
}

void tell_order(made& d, const pc::TransactionT& t, PostingStatus status, std::string_view document,
                std::string_view reason, timestamp posted_at, context& ctx) {
  tell_migration(d, t, status, document, reason, ctx);
  if (!t.mirrored_for.empty()) return;  // the order is another plant's, and hears of its own ERP
  po::MarkPostedT tell;
  tell.kind = t.kind;
  tell.report = t.report;
  tell.erp = std::make_unique<po::ErpT>();
  tell.erp->status = status;
  tell.erp->document = document;
  tell.erp->reason = reason;
  tell.erp->posted_at = posted_at;
  d.tell<po::schema>(ctx.id(), tell, Lane::rest);
}

/// The transaction's number is no part of it, because a restored plant assigns it again.
fact_key key_of_report(const pc::PostingT& posting, const context& ctx) {
  fact_key key(ctx, "order");
  key.add(posting.mirrored_for, static_cast<std::uint64_t>(posting.kind), posting.report);
  if (const auto* c = posting.confirmation.get())
    key.add(c->operation, c->yield, c->scrap, c->rework, c->unit, c->serials, c->output_batch,
            c->labour, c->machine_time, static_cast<std::uint64_t>(c->final));
  if (const auto* m = posting.movement.get()) {
    key.add(movement_type(posting.kind, m), m->material, m->batch, m->quantity, m->unit, m->serials,
            m->consumption)
        .add_lines(m->places);
  }
  return key;
}

/// Sends it, and its copy where the plant runs two ERPs.
void send_first(made& d, const pc::PostingT& posting, std::uint64_t number, context& ctx) {
  send(d, posting, number, ctx);
  if (posting.first_of_report)
    d.effects.back().AsDelivery()->fact = key_of_report(posting, ctx).to_string();
  if (posting.mirrored_for.empty() && runs_dual(migration(ctx))) {
    millrace::erp_migration::MirrorT mirror;
    mirror.order = ctx.id();
    mirror.posting = std::make_unique<pc::PostingT>(posting);
    mirror.posting->after_final = false;
    mirror.posting->booking.clear();
    d.tell<millrace::erp_migration::schema>(erp_migration_id, mirror, Lane::confirmation);
  }
  if (!may_wait(posting)) return;  // the order has it as sent from the start
  pc::TransactionT t;
  t.mirrored_for = posting.mirrored_for;
  t.kind = posting.kind;
  t.report = posting.report;
  tell_order(d, t, PostingStatus::sent, {}, {}, {}, ctx);
}

bool waits_for_final(const pc::TransactionT& t) {
  return t.after_final && t.status == PostingStatus::accepted;
}

made post(const pc::StateT& state, const pc::PostT& c, context& ctx) {
  made d;
  const auto number = state.last_number + 1;
  pc::PostingAcceptedT event;
  event.posting = std::make_unique<pc::PostingT>(*c.posting);
  event.number = number;
  event.indexed = in_force(ctx, feature::plant_data);
  // What takes a waiting receipt back follows it.
  const auto before = c.posting->kind == ReportKind::reverse_production
                          ? find_open(state, ReportKind::production, c.posting->report, ctx)
                          : std::nullopt;
  event.posting->after_final |= before && waits_for_final(*before);
  event.posting->first_of_report =
      in_force(ctx, feature::fact_keys) &&
      !ctx.has_row("reports", posting_report_key(c.posting->kind, c.posting->report));
  d.emit(std::move(event));
  const auto& accepted = *d.events.back().AsPostingAccepted()->posting;
  if (!accepted.after_final)
    send_first(d, accepted, number, ctx);  // evolve relies on this being one decision
  return d;
}

/// The order's receipts go out with its final confirmation, so many in one decision.
made send_waiting(const pc::StateT& state, std::uint64_t after, context& ctx) {
  constexpr std::size_t page = 100;
  std::vector<std::uint64_t> numbers;
  for (const auto& t : state.open)
    if (waits_for_final(t)) numbers.push_back(t.number);
  for (auto number = std::max(state.unlisted_from, after + 1);
       state.unlisted > 0 && number <= state.last_number && numbers.size() <= page; ++number)
    numbers.push_back(number);
  made d;
  for (std::size_t i = 0; i < std::min(page, numbers.size()); ++i) {
    const auto row = ctx.row<pc::TransactionT>(table, std::to_string(numbers[i]));
    if (!row || !row->posting) return made::fault("a transaction without its row");
    if (waits_for_final(*row)) send_first(d, *row->posting, row->number, ctx);
  }
  if (numbers.size() > page) {
    pc::SendWaitingT next;
    next.after = std::max(after, numbers[page - 1]);
    d.tell<pc::schema>(ctx.id(), next, Lane::confirmation);
  }
  return d;
}

void leave_unresolved(made& d, const pc::TransactionT& t, std::string_view reason, context& ctx) {
  if (in_force(ctx, feature::connectors)) {
    pc::PostingUnresolvedT event;
    event.number = t.number;
    event.reason = reason;
    d.emit(std::move(event));
  }
  tell_order(d, t, PostingStatus::sent, {}, reason, {}, ctx);
}

/// The order takes a booked reversal to end the original. One that the ERP rejected stays open.
void keep_rejected_original(made& d, const pc::TransactionT& reversal, context& ctx) {
  const auto kind = reversal.kind == ReportKind::cancel_confirmation   ? ReportKind::confirmation
                    : reversal.kind == ReportKind::reverse_consumption ? ReportKind::consumption
                                                                       : ReportKind::production;
  const auto t = find_indexed(kind, reversal.report, ctx);
  if (t && (t->status == PostingStatus::refused || t->status == PostingStatus::partly_posted))
    tell_order(d, *t, t->status, t->document, t->reason, {}, ctx);
}

void end(made& d, const pc::TransactionT& t, PostingStatus status, const std::string& document,
         const std::string& reason, context& ctx) {
  const auto at = status == PostingStatus::posted ? ctx.now() : timestamp();
  if (status == PostingStatus::posted) {
    pc::PostingPostedT event;
    event.number = t.number;
    event.document = document;
    event.posted_at = at;
    if (document.empty() && in_force(ctx, feature::connectors)) event.reason = reason;
    d.emit(std::move(event));
  } else if (status == PostingStatus::partly_posted) {
    pc::PostingPartlyPostedT event;
    event.number = t.number;
    event.document = document;
    event.reason = reason;
    d.emit(std::move(event));
  } else if (status == PostingStatus::cancelled) {
    pc::PostingCancelledT event;
    event.number = t.number;
    event.reason = reason;
    d.emit(std::move(event));
  } else {
    pc::PostingRefusedT event;
    event.number = t.number;
    event.reason = reason;
    d.emit(std::move(event));
  }
  settle_booking(d, t, status);
  tell_order(d, t, status, document, reason, at, ctx);
  if (status == PostingStatus::posted && is_reversal(t.kind)) keep_rejected_original(d, t, ctx);
}

/// Whether the ERP only repeats what has ended that transaction. Of those without a row in
/// `reports`, the last ones are looked at, once.
bool is_repeated(const pc::StateT& state, const pc::ReportPostingT& c, context& ctx) {
  constexpr std::uint64_t looked_at_max = 500;
  if (const auto known = find_indexed(c.kind, c.report, ctx)) return known->status == c.status;
  if (ctx.reposting()) return false;
  const auto oldest = state.last_number - std::min(state.last_number, looked_at_max);
  for (auto number = state.last_number; number > oldest; --number) {
    const auto row = ctx.row<pc::TransactionT>(table, std::to_string(number));
    if (row && row->kind == c.kind && row->report == c.report) return row->status == c.status;
  }
  return false;
}

made report_posting(const pc::StateT& state, const pc::ReportPostingT& c, context& ctx) {
  if (c.status != PostingStatus::posted && c.status != PostingStatus::partly_posted &&
      c.status != PostingStatus::refused)
    return made::refuse(pc::Refusal::status_invalid,
                        "The ERP reports posted, partly_posted or refused.");
  auto t = find_open(state, c.kind, c.report, ctx);
  if (!t && c.status != PostingStatus::posted) t = find_unconfirmed(c.kind, c.report, ctx);
  if (!t && is_repeated(state, c, ctx)) return {};
  if (!t)
    return made::park(pc::Refusal::posting_unknown,
                      "No open transaction for report " + c.report + '.');
  made d;
  end(d, *t, c.status, c.document, c.reason, ctx);
  withdraw(d, t->number, ctx);
  return d;
}

/// The places of a movement override its `location`, so a corrected location replaces theirs too.
void move_places(po::MovementT& movement, const std::string& location) {
  for (auto& place : std::exchange(movement.places, {})) {
    place.location = location;
    auto& all = movement.places;
    const auto same = std::ranges::find(all, place.type, &millrace::batch::StockLineT::type);
    if (same == all.end())
      all.push_back(std::move(place));
    else
      same->quantity += place.quantity;
  }
}

/// Has the lot book the movement at the corrected location too. Call before `move_places`.
void relocate_stock(made& d, const pc::PostingT& posting, const pc::CorrectT& c,
                    const context& ctx) {
  if (!posting.mirrored_for.empty()) return;
  const bool issues =
      posting.kind == ReportKind::consumption || posting.kind == ReportKind::reverse_production;
  for (const auto& place : posting.movement->places) {
    if (place.location == c.location) continue;
    if (posting.kind == ReportKind::production && in_force(ctx, feature::quality_portions)) {
      millrace::batch::CorrectLocationT rest;
      rest.booked = std::make_unique<millrace::batch::StockLineT>(place);
      rest.unit = posting.movement->unit;
      rest.location = c.location;
      rest.reason = c.reason;
      d.tell<millrace::batch::schema>(posting.movement->batch, rest, Lane::confirmation);
      continue;
    }
    millrace::batch::TransferStockT move;
    move.quantity = place.quantity;
    move.unit = posting.movement->unit;
    move.from_location = issues ? c.location : place.location;
    move.to_location = issues ? place.location : c.location;
    move.from_stock = move.to_stock = place.type;
    move.reason = c.reason;
    d.tell<millrace::batch::schema>(posting.movement->batch, move, Lane::confirmation);
  }
}

made correct(const pc::StateT& state, const pc::CorrectT& c, context& ctx) {
  if (auto fault = posting_date_fault(c.posting_date))
    return made::refuse_with("request.invalid", *std::move(fault));
  const auto t = find_open(state, c.kind, c.report, ctx);
  if (!t)
    return made::refuse(pc::Refusal::posting_unknown,
                        "No open transaction for report " + c.report + '.');
  if (t->outcome_unknown) return refuse_unresolved();
  if (t->status != PostingStatus::refused && t->status != PostingStatus::partly_posted)
    return made::refuse(pc::Refusal::not_refused,
                        "Only a posting that the ERP did not book in full can be corrected.");
  auto row = ctx.row<pc::TransactionT>(table, std::to_string(t->number));
  if (!row || !row->posting) return made::fault("a transaction without its row");
  made d;
  auto& posting = *row->posting;
  const auto put = [&](auto& report) {
    if (!c.posting_date.empty()) report.posting_date = c.posting_date;
    if (!c.location.empty()) report.location = c.location;
  };
  if (posting.confirmation) put(*posting.confirmation);
  if (posting.movement) put(*posting.movement);
  if (posting.movement && !c.location.empty()) {
    relocate_stock(d, posting, c, ctx);
    move_places(*posting.movement, c.location);
  }
  if (posting.first_of_report) ++posting.corrections;
  pc::PostingCorrectedT event;
  event.number = t->number;
  event.posting = std::make_unique<pc::PostingT>(posting);
  event.reason = c.reason;
  d.emit(std::move(event));
  send(d, posting, t->number, ctx);
  d.effects.back().AsDelivery()->replaces = in_force(ctx, feature::connectors);
  // Used only if there is no dead letter to replace: that one keeps its reference.
  if (posting.first_of_report)
    d.effects.back().AsDelivery()->fact = key_of_report(posting, ctx)
                                              .add(posting.corrections, c.posting_date, c.location)
                                              .to_string();
  tell_order(d, *t, PostingStatus::sent, {}, c.reason, {}, ctx);
  return d;
}

/// An operator retries the dead letter. Until its outcome, it cannot be corrected or cancelled.
void mark_retried(made& d, const pc::TransactionT& t, context& ctx) {
  if (t.status != PostingStatus::refused && !t.outcome_unknown) return;
  pc::PostingSentT sent;
  sent.number = t.number;
  d.emit(std::move(sent));
  tell_order(d, t, PostingStatus::sent, {}, {}, {}, ctx);
}

std::string why_no_document(const delivered& in) {
  if (in.not_sent) return "No ERP was notified: none is bound, or the plant is not live.";
  return std::string(in.document.empty() ? in.detail : "");
}

made cancel(const pc::StateT& state, const pc::CancelT& c, context& ctx) {
  const auto t = find_open(state, c.kind, c.report, ctx);
  if (!t)
    return made::refuse(pc::Refusal::posting_unknown,
                        "No open transaction for report " + c.report + '.');
  if (t->outcome_unknown) return refuse_unresolved();
  if (t->status != PostingStatus::refused && t->status != PostingStatus::partly_posted)
    return made::refuse(pc::Refusal::not_refused,
                        "Only a posting that the ERP did not book in full can be discarded.");
  made d;
  end(d, *t, PostingStatus::cancelled, t->document, c.reason, ctx);
  withdraw(d, t->number, ctx);
  return d;
}

}  // namespace

decision<production_confirmation::schema> production_confirmation::decide(
    const schema::state& state, const schema::command& command, context& ctx) {
  using pc::Command;
  switch (command.type) {
    case Command::Post:
      return post(state, *command.AsPost(), ctx);
    case Command::ReportPosting:
      return report_posting(state, *command.AsReportPosting(), ctx);
    case Command::Correct:
      return correct(state, *command.AsCorrect(), ctx);
    case Command::Cancel:
      return cancel(state, *command.AsCancel(), ctx);
    case Command::SendWaiting:
      return send_waiting(state, command.AsSendWaiting()->after, ctx);
    case Command::NONE:
      break;
  }
  return made::fault("a command without a type");
}

decision<production_confirmation::schema> production_confirmation::on_delivered(
    const schema::state& state, const delivered& in, context& ctx) {
  std::uint64_t number = 0;
  std::from_chars(in.tag.data(), in.tag.data() + in.tag.size(), number);
  const auto t = find_open(state, number, ctx);
  if (!t) return {};  // finished meanwhile by the ERP's own word
  made d;
  switch (in.end) {
    case engine::DeliveryEnd::acknowledged:
      if (is_ignored(in))
        end(d, *t, PostingStatus::cancelled, {}, std::string(in.detail), ctx);
      else
        end(d, *t, PostingStatus::posted, std::string(in.document), why_no_document(in), ctx);
      // A correction from below feature level 3 waits behind the delivery that is now booked.
      if (t->attempts > 1) withdraw(d, t->number, ctx);
      break;
    case engine::DeliveryEnd::dead:
      if (in.unknown)
        leave_unresolved(d, *t, in.detail, ctx);
      else
        end(d, *t, PostingStatus::refused, {}, std::string(in.detail), ctx);
      break;
    case engine::DeliveryEnd::discarded:
      end(d, *t, PostingStatus::cancelled, {}, std::string(in.detail), ctx);
      break;
    case engine::DeliveryEnd::retried:
    case engine::DeliveryEnd::edited:
      if (in.unknown) mark_retried(d, *t, ctx);
      break;
  }
  return d;
}

}  // namespace millrace::actors
