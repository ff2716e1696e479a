#include "actors/inventory/portions/same_goods.hpp"
#include "actors/inventory/facts/stopped_goods.hpp"
#include "actors/inventory/lines/draft.hpp"
#include "actors/inventory/made_from.hpp"
#include "actors/inventory/portions/transfers.hpp"
#include "actors/inventory/records/movement_keys.hpp"

namespace millrace::actors::batches {
namespace {

/// `source` is the receipt or report that gives the date. Without one, the age is not known.
void set_date(step& s, timestamp expires, const std::string* source, const std::string& reason) {
  auto notice = notice_of(s, lot::QualityChange::expiry);
  notice.expired_before = s.before.expires;
  lot::ExpiryChangedT event;
  event.dated = in_force(s.ctx, feature::scopes);
  event.expires = notice.expires = expires;
  event.undated = source == nullptr;
  if (source != nullptr) event.dated_by = *source;
  event.reason = notice.reason = reason;
  event.by = by_whom(s.ctx);
  s.emit(std::move(event));
  watch_expiry(s);
  if (expires.given()) tell_parts(s, std::move(notice));
}

void forget_date(step& s) {
  set_date(s, s.ctx.now(), nullptr, "The age of the returned goods is not known.");
}

/// The arrival that brought the goods, if the lot still tells it from others. Otherwise it is null.
marked::mark_test goods_of(step& s, const lot::LinkT& link) {
  const auto is_own = [&link,
                       own = awaited_name(s.ctx.plant(), s.ctx.id())](const marked::mark& one) {
    return one.from.batch == own &&
           (link.order.empty() ? link.report == return_report(one.from.movement)
                               : link.report.substr(0, link.report.rfind('~')) == one.from.receipt);
  };
  return ledger_of(s).at_most(is_own).is_positive() ? marked::mark_test(is_own) : nullptr;
}

/// Stock that has limits already keeps those too.
void limit_goods(step& s, lot::FollowQualityT notice, const marked::mark_test& arrival,
                 decimal quantity) {
  auto& all = ledger_of(s);
  auto limits = notice.limits;
  const auto is_goods = arrival ? arrival : marked::any_mark;
  const bool is_all_here =
      arrival && stock_total(s.next) - all.at_most(std::not_fn(is_goods)) >= quantity;
  notice.limited = std::make_unique<lot::QuantityT>();
  notice.limited->quantity = quantity;
  notice.limited->unit = s.next.unit;
  for (auto& limit : limits) limit.inspection = as_seen_here(s, limit.inspection);
  auto before = all.portions;
  before.emplace_back();
  for (auto& portion : before) {
    const auto which = [&, number = portion.number](const marked::mark& one) {
      return one.portion == number && is_goods(one);
    };
    const auto there = all.at_most(which);
    if (there.is_zero()) continue;
    for (const auto& limit : limits)
      if (std::ranges::none_of(portion.limits, [&](const auto& one) {
            return one.concession->concession == limit.concession->concession;
          }))
        portion.limits.push_back(limit);
    portion.places = {stock_line_of({}, {}, std::min(quantity, there))};
    portion.left = {};
    const auto limit = [number = add_portion(s, all.portions, portion)](marked::mark& one) {
      one.portion = number;
    };
    quantity < there ? all.divide(quantity, which, limit) : all.relabel(which, limit);
  }
  record_lines(s);
  watch_concession(s);
  // If all of the goods are still here, no part has any.
  if (!is_all_here) tell_parts(s, std::move(notice));
}

/// A loss or an ERP's issue is not counted against a concession's quantity. Such goods get some of
/// it only if it allows all pieces, so that the source and its repacked lots cannot exceed it.
decimal allowance_for(const step& s, const lot::LinkT& link, const lot::PortionT& portion) {
  const bool is_uncounted =
      !link.material.empty() && !link.order.empty() && issued_or_lost(s.next) >= link.quantity;
  if (!is_uncounted) return link.quantity;
  const auto staying = quantity_in(portion.places);
  for (const auto& limit : portion.limits)
    if (const auto& most = limit.concession->quantity; most && *most < staying + portion.left)
      return {};
  return std::max(decimal(), within_allowance(portion, staying + link.quantity) - staying);
}

}  // namespace

bool has_same_goods(step& s, const lot::LinkT& link, const std::string& output_material) {
  const bool is_return = link.order.empty() && link.operation == "651";
  return (is_return || is_made_from(link.order)) && output_material == s.next.material &&
         is_batch_managed(s) && in_force(s.ctx, feature::same_goods);
}

std::unique_ptr<lot::SourceStatusT> status_for(step& s, const lot::LinkT& link) {
  auto out = std::make_unique<lot::SourceStatusT>();
  out->expires = s.next.expires;
  out->unconfirmed = link.order.empty() && s.next.shipments == 0 && link.serials.empty();
  if (out->unconfirmed && s.next.undated) out->expires = {};
  out->restrictions = restrictions_sent(s);
  // A consumption links before it takes its stock, and then has no material in the link.
  const bool has_left = !link.material.empty();
  for (const auto& portion : s.next.portions) {
    const recipient to{link.order, {}, link.at};
    const bool may_take = !portion.places.empty() && (why_excluded(portion, to).empty() ||
                                                      usable_by(s.next, to) < link.quantity);
    const bool names_others =
        !portion.serials.empty() && !link.serials.empty() &&
        std::ranges::find_first_of(link.serials, portion.serials) == link.serials.end();
    if (names_others || (!may_take && (!has_left || portion.left.is_zero()))) continue;
    for (auto limit : portion.limits) {
      limit.inspection = with_plant(s, limit.inspection);
      if (const auto& most = limit.concession->quantity)
        limit.used = std::max(decimal(), *most - allowance_for(s, link, portion));
      out->limits.push_back(std::move(limit));
    }
  }
  for (const auto& one : s.next.lots)
    if (one.open) *out->inspections.emplace_back(*for_parts(s, one)).scope = {};
  return out;
}

void take_status(step& s, const lot::SourceStatusT& status, const lot::LinkT& link) {
  const auto via = awaited_name(link.plant, link.batch);
  // A lot that only has the same number can make the return stricter, but does not prove its age.
  if (s.next.undated
          ? !status.unconfirmed
          : status.expires.given() && (!s.next.expires.given() || status.expires < s.next.expires))
    set_date(s, status.expires, &link.report, "It has goods of lot " + via + '.');
  lot::TakeInT as_part;
  as_part.batch = via;
  as_part.restrictions = status.restrictions;
  as_part.inspections = status.inspections;
  take_restrictions(s, as_part);
  take_inspections(s, as_part, via, {});
  if (status.limits.empty()) return;
  auto limited = notice_of(s, lot::QualityChange::limited);
  limited.limits = status.limits;
  limit_goods(s, std::move(limited), goods_of(s, link),
              in_lot_unit(s, link.quantity, link.unit).value_or(link.quantity));
}

void follow_limits(step& s, const lot::FollowQualityT& c, decimal taken) {
  const auto at_most = in_lot_unit(s, c.limited->quantity, c.limited->unit).value_or(taken);
  limit_goods(s, c, nullptr, std::min(taken, at_most));
}

void drop_status(step& s, const lot::LinkT& link) {
  leave_source(s, link.plant, link.batch, link.quantity);
  if (s.ctx.scan_rows("movements", movement_key::sources, {}, 2).size() > 1) return;
  if (!s.ctx.has_row("movements", movement_key::receipt(s.next.dated_by)))
    withdraw_date(s, s.next.dated_by);
  // The source's retest no longer reaches this lot, so its own may end those limits.
  for (auto& portion : ledger_of(s).portions)
    for (auto& limit : portion.limits)
      if (const auto* by = find_inspection(s.next, limit.inspection);
          by == nullptr || !by->via.empty())
        limit.inspection.clear();
}

void withdraw_date(step& s, const std::string& source) {
  if (!source.empty() && source == s.next.dated_by && !s.next.undated) forget_date(s);
}

bool date_return(step& s, const millrace::material::StateT& material, const lot::ReceiveT& c) {
  if (s.before.undated && c.expires.given()) {
    set_date(s, c.expires, &c.receipt, "A receipt has given the lot's date.");
    return true;
  }
  if (c.stock != lot::Into::returns || c.expires.given() || !s.before.material.empty() ||
      material.shelf_life_days == 0 || !material.batch_managed ||
      !in_force(s.ctx, feature::same_goods))
    return false;
  forget_date(s);
  return true;
}

void put_same_goods(evolution& evo, const lot::LinkT& link, bool up, bool ended) {
  const auto key = (up ? movement_key::source : movement_key::follower)(
      end_name(link.plant, link.batch), link.report);
  if (ended) return evo.erase_row("movements", key);
  lot::MovementRowT row;
  row.what = parts_of(key)[0];
  row.quantity = link.quantity;
  row.batch = link.batch;
  row.plant = link.plant;
  row.at = evo.stamp();
  evo.put_row("movements", key, row);
}

}  // namespace millrace::actors::batches
