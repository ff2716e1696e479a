// Restricted use of a lot, by its own status or by that of a lot whose part it is. The ERP sees
// held stock as blocked, so the stock changes its type only while the lot has no hold.
#include <algorithm>

#include "actors/inventory/portions/decisions.hpp"

namespace millrace::actors::batches {

namespace {

bool is_to_be_restricted(const lot::StateT& state) {
  return state.restricted != state.restriction_due;
}

bool can_change_type(const lot::StateT& state) {
  return !any_hold(state) && state.transits.empty();
}

/// A restriction from below feature level 5 is the lot's own.
std::vector<std::string> sources_of_restriction(const lot::StateT& state) {
  if (state.restricted_via.empty() && is_to_be_restricted(state)) return {std::string()};
  return state.restricted_via;
}

void restrict_for(step& s, std::vector<std::string> sources, const std::string& reason,
                  const std::string& by) {
  using enum lot::StockType;
  const bool wanted = !sources.empty();
  lot::RestrictionSetT event;
  event.due = wanted != s.next.restricted && !can_change_type(s.next);
  event.restricted = wanted != event.due;
  if (sources != std::vector{std::string()}) event.via = std::move(sources);
  for (const auto& line : s.next.stock) {
    if (event.restricted == s.next.restricted || line.type != (wanted ? unrestricted : restricted))
      continue;
    auto& one = event.moves.emplace_back();
    one.location = line.location;
    one.from = line.type;
    one.to = wanted ? restricted : unrestricted;
    one.quantity = line.quantity;
    one.movement = wanted ? "341" : "342";
  }
  event.reason = reason;
  event.by = by;
  s.emit(std::move(event));
  if (wanted) revoke_grants(s, "restricted use");
}

void change_restriction(step& s, std::vector<std::string> sources, lot::FollowQualityT notice) {
  if (sources == sources_of_restriction(s.next)) return;
  const bool before = is_to_be_restricted(s.next);
  restrict_for(s, std::move(sources), notice.reason, notice.by);
  notice.restricted = is_to_be_restricted(s.next);
  if (notice.restricted != before && (!notice.restricted || is_batch_managed(s)))
    tell_parts(s, std::move(notice));
}

}  // namespace

made set_restriction(step& s, const lot::SetRestrictionT& c) {
  if (s.next.restricted != c.restricted) {
    if (const auto why = why_not(s, {.what = purpose::change})) return refusal(*why);
    if (!s.next.transits.empty())
      return made::refuse(lot::Refusal::in_transit, "Stock of the lot is in transit.");
  }
  auto sources = c.restricted ? sources_of_restriction(s.next) : std::vector<std::string>();
  if (c.restricted && std::ranges::count(sources, "") == 0) sources.emplace_back();
  auto notice = notice_of(s, lot::QualityChange::restriction);
  notice.reason = c.reason;
  change_restriction(s, std::move(sources), std::move(notice));
  return s.done();
}

void follow_restriction(step& s, const std::string& via, const lot::FollowQualityT& c) {
  auto sources = sources_of_restriction(s.next);
  if (!c.restricted) std::erase(sources, via);
  if (c.restricted && std::ranges::count(sources, via) == 0) sources.push_back(via);
  change_restriction(s, std::move(sources), notice_of(s, c.change, &c));
}

void apply_due_restriction(step& s) {
  if (s.next.restriction_due && can_change_type(s.next))
    restrict_for(s, sources_of_restriction(s.next), "It follows the lot that it is a part of.",
                 by_whom(s.ctx));
}

}  // namespace millrace::actors::batches
