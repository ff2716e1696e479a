// The search only finds candidates. Each lot judges itself, and sends CheckLot before it responds,
// so the hold counts all its lots when the last response has come. One page is open at a time.
//
// The steps for one scope: a search whose result is not used, which lets decisions that have not
// seen the hold commit; the orders; the lots that it names; the lists of lots.
#include "actors/masterdata/scope_search.hpp"

#include "actors/common/paging.hpp"
#include "actors/common/scope/searches.hpp"
#include "actors/common/scope/verdict.hpp"
#include "actors/policy/plant_time.hpp"
#include "schemas/platform/plant_kind.hpp"
#include "schemas/production/order_kind.hpp"
#include "schemas/quality/supplier_containment_kind.hpp"

namespace millrace::actors::suppliers {
namespace {

enum class request_type : char { barrier = 'b', page = 'p', order = 'o', lot = 'l' };

class scope_search {
 public:
  scope_search(step& s, const sp::ContainmentT& c)
      : s_(s), id_(c.containment), home_(c.hold->home) {
    if (c.search) progress_ = *c.search;
  }

  void start(const std::vector<scopes::definition>& all, bool again) {
    if (all.size() > progress_.scopes) {
      changed_ = all;
      progress_.scopes = static_cast<std::uint32_t>(all.size());
      progress_.asks_orders = std::ranges::any_of(all, scopes::asks_orders);
    }
    if (again || progress_.failed) return repeat();
    if (progress_.open == 0) begin_scope();
    store();
  }

  /// Starts from the first scope, as soon as the open requests have ended.
  void repeat() {
    progress_.searched = 0;
    progress_.failed = false;
    progress_.begun_at = {};
    if (progress_.open == 0) begin_scope();
    store();
  }

  void take_work(const sp::WorkFoundT& c) {
    for (const auto& one : c.lots) ask_lot(one.batch, one.work.get());
    store();
  }

  void take_answer(request_type what, const answer& a) {
    --progress_.open;
    if (progress_.begun_at.given()) {
      if (!a.granted() && a.code != "actor.unknown") fail(a);
      if (what == request_type::page) take_page(a);
    }
    if (progress_.open == 0) progress_.begun_at.given() ? ask_next() : begin_scope();
    store();
  }

 private:
  [[nodiscard]] std::string tag_for(request_type what) {
    ++progress_.open;
    return std::string(scope_search_tag) + static_cast<char>(what) + id_;
  }

  void begin_scope() {
    progress_.step = 0;
    progress_.after.clear();
    progress_.begun_at = s_.ctx.now();
    if (progress_.searched < progress_.scopes)
      s_.d.find_page("batch", {}, tag_for(request_type::barrier), {}, 1, Lane::hold);
  }

  void read_plan() {
    if (asked_) return;
    given_ = s_.ctx.row<sp::ScopesRowT>("scopes", id_)->scopes.at(progress_.searched);
    asked_.emplace(given_, std::string(s_.ctx.plant()), plant_time_zone(s_.ctx));
    asked_->is_local = home_ != enterprise_plant;
    const auto* site = s_.ctx.look_up_state<millrace::plant::schema>(s_.ctx.plant());
    if (site != nullptr) asked_->add_wrong_dates(site->wrong_times);
    auto plan = scopes::searches_for(*asked_, site != nullptr && site->dated, progress_.begun_at);
    named_ = std::move(plan.lots);
    steps_ = std::move(plan.orders);
    steps_.emplace_back();  // the named lots
    steps_.insert(steps_.end(), plan.lists.begin(), plan.lists.end());
  }

  void ask_lot(std::string_view id, const millrace::batch::WorkRowT* work = nullptr) {
    millrace::batch::HeedScopesT request;
    request.hold = id_;
    if (work != nullptr) request.work = std::make_unique<millrace::batch::WorkRowT>(*work);
    s_.d.ask<millrace::batch::schema>(id, request, tag_for(request_type::lot), Lane::hold);
  }

  void end_page(std::string_view last, bool has_more) {
    progress_.after = has_more ? last : std::string_view();
    if (!has_more) ++progress_.step;
  }

  void take_page(const answer& a) {
    read_plan();
    if (progress_.step >= steps_.size()) return;  // `set-time-back` is about to repeat the search
    millrace::order::ReportWorkT request;
    request.hold = id_;
    for (const auto id : a.found) {
      if (steps_.at(progress_.step).kind == "order")
        s_.d.ask<millrace::order::schema>(id, request, tag_for(request_type::order), Lane::hold);
      else if (const auto* state = s_.ctx.look_up_state<millrace::batch::schema>(id);
               state != nullptr && (scopes::may_name(*asked_, id, state->erp_id, state->material) ||
                                    (!asked_->expires.empty() && !state->other_expiries.empty())))
        ask_lot(id);
    }
    end_page(a.found.empty() ? std::string_view() : a.found.back(),
             a.truncated && !a.found.empty());
  }

  void ask_named_lots() {
    const auto page = range_at(s_.ctx, named_.size(), progress_.after);
    for (auto n = page.begin; n < page.end; ++n) ask_lot(named_[n]);
    end_page(std::to_string(page.end), page.more);
  }

  void ask_next() {
    read_plan();
    while (progress_.open == 0 && progress_.step < steps_.size()) {
      const auto& next = steps_[progress_.step];
      std::vector<std::pair<std::string, std::string>> filters;
      if (!next.field.empty()) filters.emplace_back(next.field, next.value);
      if (next.kind.empty())
        ask_named_lots();
      else
        s_.d.find_page(next.kind, std::move(filters), tag_for(request_type::page), progress_.after,
                       page_size(s_.ctx), Lane::hold);
    }
    if (progress_.open != 0) return;
    ++progress_.searched;
    begin_scope();
  }

  /// The search goes on, but the hold is not enforced until a `retry` has succeeded.
  void fail(const answer& a) {
    if (std::exchange(progress_.failed, true)) return;
    millrace::supplier_containment::BatchesReportedT report;
    report.plant = s_.ctx.plant();
    report.failed = 1;
    report.scopes = progress_.scopes;
    report.failures = {"the search for the scope failed at " + std::string(a.from) + ": " +
                       std::string(a.code)};
    s_.d.tell<millrace::supplier_containment::schema>(id_, report, Lane::hold, home_);
  }

  void store() {
    sp::SearchAdvancedT event;
    event.containment = id_;
    event.search = std::make_unique<sp::ScopeSearchT>(progress_);
    event.scopes = std::move(changed_);
    s_.emit(std::move(event));
  }

  step& s_;
  std::string id_, home_;
  sp::ScopeSearchT progress_;
  std::vector<scopes::definition> changed_;
  scopes::definition given_;
  std::optional<scopes::scope> asked_;  // of `given_`
  scopes::names named_;
  std::vector<scopes::search> steps_;
};

}  // namespace

void search_scopes(step& s, const sp::ContainT& c, bool again) {
  if (!c.scopes.empty())
    scope_search(s, *find_containment(s.next, c.containment)).start(c.scopes, again);
}

made scope_search_answered(step& s, const answer& a) {
  const auto rest = a.tag.substr(scope_search_tag.size());
  const std::string id(rest.substr(1));
  const auto* open = find_containment(s.next, id);
  if (open == nullptr || !is_searching_scopes(*open)) return s.done();
  scope_search(s, *open).take_answer(static_cast<request_type>(rest.front()), a);
  if (const auto* now = find_containment(s.next, id); !is_searching_scopes(*now) && !now->scanning)
    ask_batches(s, id, {}, true);
  return s.done();
}

made work_found(step& s, const sp::WorkFoundT& c) {
  const auto* open = find_containment(s.next, c.containment);
  if (open == nullptr || !open->search || open->lifting) return s.done();
  if (c.lots.empty())
    scope_search(s, *open).repeat();
  else if (is_searching_scopes(*open))
    scope_search(s, *open).take_work(c);
  return s.done();
}

}  // namespace millrace::actors::suppliers
