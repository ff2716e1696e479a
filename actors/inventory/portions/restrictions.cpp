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

std::string own_name(const step& s) { return awaited_name(s.ctx.plant(), s.ctx.id()); }

/// Begins or ends the restrictions that the notice names, and passes on those that have changed.
void change_restrictions(step& s, lot::FollowQualityT notice) {
  auto sources = sources_of_restriction(s.next);
  std::erase_if(notice.restrictions, [&](const std::string& name) {
    const auto source = name == own_name(s) ? std::string() : name;
    if (!notice.restricted) return std::erase(sources, source) == 0;
    if (std::ranges::count(sources, source) != 0) return true;
    sources.push_back(source);
    return false;
  });
  if (notice.restrictions.empty()) return;
  restrict_for(s, std::move(sources), notice.reason, notice.by);
  if (!notice.restricted || is_batch_managed(s)) tell_parts(s, std::move(notice));
}

}  // namespace

made set_restriction(step& s, const lot::SetRestrictionT& c) {
  if (s.next.restricted != c.restricted) {
    if (const auto why = why_not(s, {.what = purpose::change})) return refusal(*why);
    if (!s.next.transits.empty())
      return made::refuse(lot::Refusal::in_transit, "Stock of the lot is in transit.");
  }
  auto notice = notice_of(s, lot::QualityChange::restriction);
  notice.reason = c.reason;
  notice.restricted = c.restricted;
  notice.restrictions = c.restricted ? std::vector{own_name(s)} : restrictions_sent(s);
  change_restrictions(s, std::move(notice));
  return s.done();
}

std::vector<std::string> restrictions_sent(const step& s) {
  auto out = sources_of_restriction(s.next);
  std::ranges::replace(out, std::string(), own_name(s));
  return out;
}

void take_restrictions(step& s, const lot::TakeInT& c) {
  auto notice = notice_of(s, lot::QualityChange::restriction);
  notice.reason = "Restricted stock has arrived from lot " + c.batch + '.';
  notice.restricted = true;
  notice.restrictions = c.restrictions;
  std::erase(notice.restrictions, own_name(s));
  change_restrictions(s, std::move(notice));
}

void follow_restriction(step& s, const lot::FollowQualityT& c, bool only_source) {
  auto notice = notice_of(s, c.change, &c);
  // A lot that lifts another lot's restriction speaks only for its own stock.
  std::erase_if(notice.restrictions, [&](const std::string& name) {
    return name == own_name(s) || (!c.restricted && name != c.origin && !only_source);
  });
  change_restrictions(s, std::move(notice));
}

void apply_due_restriction(step& s) {
  if (s.next.restriction_due && can_change_type(s.next))
    restrict_for(s, sources_of_restriction(s.next), "It follows the lot that it is a part of.",
                 by_whom(s.ctx));
}

}  // namespace millrace::actors::batches
