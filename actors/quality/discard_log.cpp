// The log only records. Whether a report was sent again is judged in doubts/discarded_reports.cpp.
#include "actors/quality/discard_log.hpp"

#include <algorithm>

#include "actors/common/discards.hpp"

namespace millrace::actors {
namespace {

using discard_row = millrace::discard_log::ReportRowT;

template <class Names>
std::string discard_key(const Names& names) {
  return discards::row_key(names.source, names.subject, names.report);
}

template <class Reversal>
auto selected_by(const Reversal& reversal) {
  return [&reversal](const discards::entry& one) {
    return (reversal.item.empty() || reversal.item == one.item) &&
           (reversal.batch.empty() || reversal.batch == one.batch);
  };
}

}  // namespace

decision<discard_log::schema> discard_log::decide(const schema::state&,
                                                  const schema::command& command, context& ctx) {
  decision<schema> d;
  if (const auto* c = command.AsRecord(); c != nullptr && !c->entries.empty()) {
    millrace::discard_log::RecordedT event;
    event.entries = c->entries;
    d.emit(std::move(event));
    return d;
  }
  const auto* c = command.AsReverse();
  if (c == nullptr) return decision<schema>::fault("a discard log has no such command");
  const auto row = ctx.row<discard_row>("reports", discard_key(*c));
  if (!row || std::ranges::none_of(row->entries, selected_by(*c))) return d;
  millrace::discard_log::ReversedT event;
  event.source = c->source;
  event.subject = c->subject;
  event.report = c->report;
  event.item = c->item;
  event.batch = c->batch;
  event.reason = c->reason;
  event.by = c->by;
  d.emit(std::move(event));
  return d;
}

result<void> discard_log::evolve(schema::state& state, const schema::event& event, evolution& evo) {
  const auto* added = event.AsRecorded();
  const auto* reversed = event.AsReversed();
  if (added != nullptr ? added->entries.empty() : reversed == nullptr)
    return error{"kind.fault", "an event without its content"};
  const auto key = added != nullptr ? discard_key(added->entries.front()) : discard_key(*reversed);
  auto row = evo.row<discard_row>("reports", key).value_or(discard_row());
  state.entries -= row.entries.size();
  if (added != nullptr)
    row.entries.insert(row.entries.end(), added->entries.begin(), added->entries.end());
  else
    std::erase_if(row.entries, selected_by(*reversed));
  state.entries += row.entries.size();
  row.entries.empty() ? evo.erase_row("reports", key) : evo.put_row("reports", key, row);
  return {};
}

}  // namespace millrace::actors
