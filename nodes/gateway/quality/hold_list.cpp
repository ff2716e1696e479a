// GET /v1/views/holds: each hold once, whatever the number of its plants.
// A released hold stays in the list while its recall is open.
#include <algorithm>

#include "nodes/gateway/lists/choice.hpp"
#include "nodes/gateway/lists/ordered_page.hpp"
#include "nodes/gateway/quality/hold_search.hpp"
#include "nodes/gateway/quality/quality_routes.hpp"

namespace millrace::gateway {
namespace {

constexpr std::string_view hold_problem_names =
    "`not_enforced`|`recall_open`|`not_notified`|`release_unfinished`|`plant_unavailable`|"
    "`in_doubt`";
constexpr std::string_view hold_selections = "`open`|`closed`|`all`";
constexpr std::string_view hold_sort_fields = "`placed_at`|`hold`|`status`|`reason`";

bool is_selected(const whole_hold& whole, const found_holds& found, const call& c) {
  const auto& query = c.target;
  const auto show = query.get("show"), problem = query.get("problem");
  const auto problems = whole.problems(c.who, found.unavailable);
  const bool open = whole.is_open(c.who) || !problems.empty();
  if (show != "all" && open == (show == "closed")) return false;
  if (!query.get("plant").empty() && !whole.is_in(std::string(query.get("plant")))) return false;
  if (problem == "any") return !problems.empty();
  return problem.empty() || std::ranges::count(problems, problem) != 0;
}

void respond_with_holds(const call_ptr& c, const list_order& order, const found_holds& found) {
  ordered_page<const whole_hold*> page(order);
  std::size_t total = 0;
  for (const auto& whole : found.holds) {
    const auto& first = *whole.first_for(c->who);
    if (!order.covers(first.placed_at) || !is_selected(whole, found, *c)) continue;
    ++total;
    list_place place{0, first.id, first.plant, first.id};
    if (order.field == "placed_at") place.number = first.placed_at.micros();
    if (order.field == "status") place.text = whole.status(found.unavailable);
    if (order.field == "reason") place.text = first.reason;
    page.offer(std::move(place), &whole);
  }
  json_value::array items;
  for (const auto* whole : page.items()) items.push_back(whole->summary(c->who, found.unavailable));
  auto missing = found.unavailable;
  std::erase_if(missing, [&](const auto& site) { return !c->who.may_access(site); });
  const auto next = page.next();
  c->json(200, json_value::make_object({{"items", std::move(items)},
                                        {"total", total},
                                        {"missing", json_texts(missing)},
                                        {"next", next.empty() ? json_value() : json_value(next)}})
                   .dump());
}

void get_hold_list(core& g, const call_ptr& c, const std::shared_ptr<last_hold_search>& last) {
  const auto order = list_order_of(c->target, "placed", "-placed_at");
  if (!order) return c->fail(order.error());
  for (const auto& ok : {check_choice("sort", order->field, hold_sort_fields),
                         check_choice("show", c->target.get("show"), hold_selections),
                         check_choice("problem", c->target.get("problem"),
                                      "`any`|" + std::string(hold_problem_names))})
    if (!ok) return c->fail(ok.error());
  if (unknown_plant(g, c, c->target.get("plant"))) return;
  const auto respond = [c, asked = *order](const found_holds& found) {
    respond_with_holds(c, asked, found);
  };
  const auto show = c->target.get("show");
  show.empty() || show == "open" ? find_open_holds(g, c, last, respond)
                                 : find_holds(g, c, {}, respond);
}

}  // namespace

void add_hold_list_route(route_table& routes) {
  routes.type("HoldProblem", std::string(hold_problem_names));
  routes.type("HoldSummary", R"({hold, plant "A plant that has it, for `plant=` of the hold's view",
      status: `requested`|`placing`|`contained`|`enforced`|`enforced_with_escapes`|
      `partially_enforced`|`partly_released`|`releasing`|`released`|`unknown`,
      problems: HoldProblem[], type, reason, placed_by?, placed_at?: Time, supplier_lot?, supplier?,
      material?, location?, covers? "Its scopes in words; the hold's view has them in full",
      plants: string[] "Those with lots or orders of the hold", waits_for: string[], not_notified: string[],
      doubt_causes: string[] "Why it may not reach everything; see GET /v1/doubt-causes",
      by_plant: {plant, problems: HoldProblem[], waits_for: string[], not_notified: string[]}[]
        "The same for each readable plant on its own"})");
  routes.add({.route = "GET /v1/views/holds",
              .summary = "List open holds and recalls, each once for all its plants",
              .needs = api::access::read,
              .plants = api::scope::filtered,
              .query = "plant?, show?: " + std::string(hold_selections) +
                       R"(, problem?: `any`|HoldProblem, placed_from?: Time, placed_before?: Time,
                       sort? "placed_at, hold, status or reason; a leading - reverses it", ...Paging)",
              .response = R"({items: HoldSummary[], total: integer, next: string|null,
                missing: string[] "Plants that could not be read"})",
              .tag = "quality",
              .label = "list"},
             [last = std::make_shared<last_hold_search>()](core& g, const call_ptr& c) {
               get_hold_list(g, c, last);
             });
}

}  // namespace millrace::gateway
