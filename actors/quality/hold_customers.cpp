// A plant's process answers for the stock that left that plant, and sees only that plant's returns.
#include "actors/quality/hold_customers.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "actors/common/by_whom.hpp"
#include "actors/quality/customer_table.hpp"

namespace millrace::actors::holds {
namespace {

namespace lot = millrace::batch;

constexpr std::size_t named_customers_max = 1'000;
/// Each look-up of a lot is journaled. Returns that a closing has not read leave a customer open.
constexpr std::size_t look_ups_max = 5'000;

template <class Row, class Visit>
void for_each_row(context& ctx, std::string_view table, Visit visit) {
  constexpr std::size_t page = 1'000;
  for (std::string after;;) {
    const auto found = ctx.rows<Row>(table, {}, after, page);
    for (const auto& one : found) visit(one.second);
    if (found.size() < page) return;
    after = found.back().first;
  }
}

/// A state of Millrace 0.1 has its escapes, and no rows.
template <class Visit>
void for_each_escape(step& s, Visit visit) {
  if (s.before.lots == 0) std::ranges::for_each(s.before.escaped, visit);
  for_each_row<process::EscapeRowT>(s.ctx, "escaped", [&](const auto& row) {
    if (row.escape) visit(*row.escape);
  });
}

bool has_escaped_to(step& s, const std::string& customer) {
  bool found = false;
  for_each_escape(s, [&](const auto& one) { found |= one.customer == customer; });
  return found;
}

/// To that customer, or with none to all. `elsewhere`: by other plants instead of this one.
std::vector<customer_goods> sent_goods(step& s, const std::string& customer = {},
                                       bool elsewhere = false) {
  std::vector<process::EscapeT> escapes;
  for_each_escape(s, [&](const process::EscapeT& one) {
    if (one.plant.empty() != elsewhere && (customer.empty() || one.customer == customer))
      escapes.push_back(one);
  });
  std::vector<customer_goods> out;
  for (const auto& one : merged_escapes(std::move(escapes))) {
    auto& goods = out.emplace_back(customer_goods{{}, one.customer, {}, {}, one.quantity});
    goods.serials = one.serials;
    if (const auto from = find_lot(s.lots, one.plant, one.batch)) {
      goods.material = from->member->material;
      goods.unit = from->member->unit;
    }
  }
  return out;
}

/// The returns that can settle an open line of `table`.
std::vector<customer_goods> booked_returns(step& s, const std::vector<customer_line>& table) {
  std::map<std::string, std::set<std::string>> awaited;  // customers, by material
  for (const auto& line : table)
    if (line.informed_at.given() && line.is_open()) awaited[line.material].insert(line.customer);
  std::vector<customer_goods> out;
  std::size_t look_ups = 0;
  for (std::uint32_t n = 1; !awaited.empty() && n <= s.next.lots && look_ups < look_ups_max; ++n) {
    const auto row = s.lots.lot(n);
    if (!row || !row->member->plant.empty() || !awaited.contains(row->member->material)) continue;
    const auto& held = *row->member;
    ++look_ups;
    const auto* state = s.ctx.look_up_state<lot::schema>(held.batch);
    if (state == nullptr || !state->last_return.given()) continue;
    for (const auto& customer : awaited[held.material]) {
      ++look_ups;
      if (const auto back = s.ctx.look_up_row<lot::schema, lot::CustomerReturnRowT>(
              held.batch, "customer_returns", customer))
        out.push_back({{}, customer, held.material, held.unit, back->quantity, back->serials});
    }
  }
  return out;
}

void name_open_customers(step& s, process::RecallClosedT& event) {
  const auto sent = sent_goods(s);
  std::vector<customer_record> records;
  for_each_row<process::CustomerRowT>(s.ctx, "customers", [&](const auto& row) {
    records.push_back({{}, row});
  });
  const auto returned = booked_returns(s, customer_table(sent, {}, records));
  std::set<std::string> open;
  for (const auto& line : customer_table(sent, returned, records))
    if (line.is_open()) open.insert(line.customer.empty() ? "(unknown)" : line.customer);
  event.open_count = static_cast<std::uint32_t>(open.size());
  std::copy_n(open.begin(), std::min(open.size(), named_customers_max),
              std::back_inserter(event.open_customers));
}

bool needs_product(const process::InformCustomerT& c) {
  return !c.material.empty() || c.on_hand || c.destroyed;
}

process::CustomerProductT& product_in(process::CustomerRowT& row, const customer_line& line) {
  const auto known = std::ranges::find_if(row.products, [&](const auto& one) {
    return one.material == line.material && one.unit == line.unit;
  });
  auto& product = known != row.products.end() ? *known : row.products.emplace_back();
  product.material = line.material;
  product.unit = line.unit;
  return product;
}

/// The first record covers all that the customer has got. A later one covers further goods only if
/// it says more than what the customer has replied about the earlier ones. True if it covers any.
bool note_informed_goods(step& s, const process::InformCustomerT& c, process::CustomerRowT& row) {
  const bool is_reply = c.replied_at.given() || c.on_hand || c.destroyed;
  const bool informs =
      c.informed_at.given() || !c.method.empty() || (!is_reply && !c.returned && c.note.empty());
  const bool is_first = !std::exchange(row.lists_products, true);
  auto sent = sent_goods(s, c.customer);
  if (sent.empty()) sent = sent_goods(s, c.customer, true);
  bool covers_more = false;
  for (const auto& line : customer_table(sent, {}, {})) {
    auto& product = product_in(row, line);
    if (is_first) product.sent = line.sent;
    if (!c.material.empty() && c.material != line.material) continue;
    const bool knows_new_product = is_reply && !c.material.empty() && product.sent.is_zero();
    if (product.sent < line.sent && (informs || knows_new_product)) {
      covers_more = true;
      product.sent = line.sent;
      product.informed_at = s.ctx.now();
      product.replied_at = {};
    }
    if (!product.informed_at.given()) continue;
    if (c.informed_at.given()) product.informed_at = c.informed_at;
    if (c.replied_at.given()) product.replied_at = c.replied_at;
    if (is_reply && !product.replied_at.given()) product.replied_at = s.ctx.now();
  }
  return covers_more;
}

/// Notes the command's quantities for the product that it means. Returns why it cannot.
std::string note_product(step& s, const process::InformCustomerT& c, process::CustomerRowT& row) {
  auto products = customer_table(sent_goods(s, c.customer), {}, {});
  std::string names;
  for (const auto& one : products)
    names += (names.empty() ? "" : ", ") + one.material + " in " + one.unit;
  std::erase_if(products, [&](const auto& one) {
    return (!c.material.empty() && one.material != c.material) || one.unit != c.unit;
  });
  if (products.size() != 1)
    return "`material` and `unit` must name one product that this plant sent to " + c.customer +
           (names.empty() ? ", and it sent none." : ": " + names + '.');
  const auto& meant = products.front();
  for (const auto& [name, quantity] :
       {std::pair{"on_hand", c.on_hand.get()}, {"destroyed", c.destroyed.get()}})
    if (quantity != nullptr && !meant.not_recorded && *quantity > meant.sent)
      return '`' + std::string(name) + "` exceeds the " + meant.sent.to_string() + ' ' +
             meant.unit + " of this hold that " + c.customer +
             " has got. If more was sent, report that first.";
  auto& product = product_in(row, meant);
  if (c.on_hand) product.on_hand = std::make_unique<decimal>(*c.on_hand);
  if (c.returned) product.returned = std::make_unique<decimal>(*c.returned);
  if (c.destroyed) product.destroyed = std::make_unique<decimal>(*c.destroyed);
  return {};
}

}  // namespace

made inform_customer(step& s, const process::InformCustomerT& c) {
  if (!in_force(s.ctx, feature::recall_records))
    return made::refuse_with("command.unknown",
                             "inform-customer needs feature level 5. Finish the upgrade first.");
  const bool by_product = in_force(s.ctx, feature::customer_replies);
  if (!by_product && (needs_product(c) || !c.method.empty() || c.replied_at.given()))
    return made::refuse_with("request.invalid",
                             "`method`, `replied_at`, `material`, `on_hand` and `destroyed` need "
                             "feature level 6. Finish the upgrade first.");
  auto known = s.ctx.row<process::CustomerRowT>("customers", c.customer);
  if (!known && !has_escaped_to(s, c.customer))
    return made::refuse(process::Refusal::customer_unknown,
                        "Customer " + c.customer + " has received no stock of this hold.");
  const bool has_quantity = c.returned || c.on_hand || c.destroyed;
  if (has_quantity && c.unit.empty())
    return made::refuse_with("request.invalid", "A quantity needs its `unit`.");
  process::CustomerInformedT event;
  event.record = std::make_unique<process::CustomerRowT>(known.value_or(process::CustomerRowT()));
  auto& row = *event.record;
  if (by_product && has_quantity)
    if (auto fault = note_product(s, c, row); !fault.empty() && needs_product(c))
      return made::refuse_with("request.invalid", std::move(fault));
  const bool covers_more = by_product && note_informed_goods(s, c, row);
  row.customer = c.customer;
  if (c.informed_at.given() && !covers_more) row.informed_at = c.informed_at;
  if (!row.informed_at.given()) row.informed_at = s.ctx.now();
  if (c.replied_at.given()) row.replied_at = c.replied_at;
  if (!row.replied_at.given() && (c.on_hand || c.destroyed)) row.replied_at = s.ctx.now();
  if (c.returned && c.material.empty()) {
    row.returned = std::make_unique<decimal>(*c.returned);
    row.unit = c.unit;
  }
  if (!c.method.empty()) row.method = c.method;
  if (!c.note.empty()) row.note = c.note;
  row.by = by_whom(s.ctx);
  s.emit(std::move(event));
  return std::move(s.d);
}

made close_recall(step& s, const process::CloseRecallT& c) {
  if (!s.next.recall)
    return made::refuse(process::Refusal::no_recall, "Nothing had left, or the recall is closed.");
  process::RecallClosedT event;
  event.reason = c.reason;
  event.person = c.person;
  event.by = s.ctx.from().on_behalf_of.empty() ? s.ctx.from().principal : s.ctx.from().on_behalf_of;
  event.kept = in_force(s.ctx, feature::recall_records);
  if (in_force(s.ctx, feature::customer_replies)) name_open_customers(s, event);
  s.emit(std::move(event));
  return std::move(s.d);
}

}  // namespace millrace::actors::holds
