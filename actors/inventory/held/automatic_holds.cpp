// The ids and reasons are stored, and users know the prefixes.
#include "actors/inventory/held/automatic_holds.hpp"

#include <algorithm>

#include "cluster/base/sha256.hpp"

namespace millrace::actors::batches {

namespace {

/// In `reason`, {0} to {2} stand for the subjects.
struct automatic_hold_row {
  std::string_view prefix, source_kind, reason;
};

/// In the order of `hold_cause`.
constexpr auto automatic_holds = std::to_array<automatic_hold_row>({
    {"unreleased-", "batch/", "Order {1} used lot {0} without a release. {2}"},
    {"expired-", "batch/", "Order {1} used lot {0} after its expiry date."},
    {"scrapped-", "batch/", "Serial number {1} had been scrapped."},
    {"found-", "hold/", "This may be the stock that hold {0} has lost at {1}."},
    {"reversed-", "hold/", "Posting {1}, a disposition of hold {0}, was reversed."},
    {"surplus-", "batch/",
     "A count found {1} more than the books had. This may be the held stock that was booked as "
     "scrapped or returned."},
    {"unreleased-", "batch/", "This return may be stock that left lot {0} without a release."},
    {"found-", "hold/", "This return may be the stock that left despite hold {0}."},
});

const automatic_hold_row& row_of(hold_cause cause) {
  return automatic_holds.at(static_cast<std::size_t>(cause));
}

std::string reason_with(std::string_view text, std::initializer_list<std::string_view> subjects) {
  std::string out;
  for (auto gap = text.find('{'); gap != std::string_view::npos; gap = text.find('{')) {
    out.append(text.substr(0, gap)).append(*std::next(subjects.begin(), text[gap + 1] - '0'));
    text.remove_prefix(gap + 3);
  }
  return out.append(text);
}

}  // namespace

std::string automatic_hold_id(hold_cause cause, std::string_view key) {
  return std::string(row_of(cause).prefix) + sha256_hex(key).substr(0, 12);
}

bool has_cause(const lot::HoldEntryT& hold, hold_cause cause) {
  return hold.hold.starts_with(row_of(cause).prefix);
}

void raise_automatic_hold(step& s, hold_cause cause, lot::HoldEntryT entry,
                          std::initializer_list<std::string_view> subjects) {
  entry.source = std::string(row_of(cause).source_kind).append(*subjects.begin());
  entry.reason = reason_with(row_of(cause).reason, subjects);
  if (entry.placed_by.empty()) entry.placed_by = by_whom(s.ctx);
  raise_hold(s, std::move(entry));
}

void hold_output(step& s, const lot::ProduceT& c) {
  for (auto entry : c.holds) {
    const auto* open = find_hold(s, entry.hold);
    if (open && is_active(*open) && !is_part(*open) && comes_from(*open, s.ctx.id(), {})) continue;
    // An entry without units becomes a hold on the whole lot, and the systems must be told so.
    if (!open || !open->serials.empty()) entry.serials = c.serials;
    raise_hold(s, std::move(entry));
  }
  if (!c.holds.empty()) units_come_back(s, c.serials);
}

void hold_surplus_after_disposal(step& s) {
  if (!s.next.disposed.is_positive() || !in_force(s.ctx, feature::doubts)) return;
  const auto surplus_in = [&](const lot::StateT& state) {
    return std::clamp<decimal>(state.counted, decimal(), s.next.disposed);
  };
  const auto quantity = surplus_in(s.next) - surplus_in(s.before);
  if (!quantity.is_positive()) return;
  const auto count =
      *std::ranges::find(s.d.events, lot::Event::StockAdjusted, &lot::EventUnion::type)
           ->AsStockAdjusted();
  if (!count.serials.empty()) return;  // a unit that was scrapped is held by its number
  if (held_at(s.next, count.location)) return;
  lot::HoldEntryT entry;
  entry.hold =
      automatic_hold_id(hold_cause::surplus_after_disposal,
                        key_of(s.ctx.plant(), s.ctx.id(), std::to_string(s.next.movements)));
  entry.location = count.location;
  if (count.location.empty()) entry.quantity = std::make_unique<decimal>(quantity);
  raise_automatic_hold(s, hold_cause::surplus_after_disposal, std::move(entry),
                       {s.ctx.id(), text_of(quantity, s.next)});
}

}  // namespace millrace::actors::batches
