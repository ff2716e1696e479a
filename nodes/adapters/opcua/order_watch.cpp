// The mapping's rule for the hold says what the machine must show, so no setting repeats that.
#include "nodes/adapters/opcua/order_watch.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "cluster/base/sha256.hpp"
#include "nodes/adapters/opcua/instructions.hpp"
#include "nodes/common/wall_clock.hpp"
#include "schemas/json.hpp"

namespace millrace::connectors::opcua {
namespace {

constexpr int orders_per_step = 50, event_pages_per_step = 10;
constexpr std::chrono::seconds pause_after_failed_check{5};

bool is_held_at_machine(const json_value& order) {
  const auto is_any = [](const std::string& text, std::initializer_list<std::string_view> names) {
    return std::ranges::count(names, text) > 0;
  };
  const auto* holds = order.find("holds");
  return holds != nullptr && !holds->items().empty() &&
         is_any(order.text("life"), {"partially_released", "released"}) &&
         is_any(order.text("dispatch"), {"dispatched", "ready", "running", "held", "suspended"});
}

/// The delivery that holds the order.
result<attempt> hold_delivery(const endpoint_context& context, const std::string& id,
                              const json_value& order) {
  const auto& holds = order.find("holds")->items();
  json_value::array names;
  for (const auto& one : holds) names.emplace_back(one.text("hold"));
  const auto data = json_value::make_object({{"order", id},
                                             {"mes_id", order.text("mes_id")},
                                             {"held", true},
                                             {"holds", std::move(names)},
                                             {"reason", holds.front().text("reason")}});
  attempt a;
  a.plant = context.plant;
  a.system = context.system;
  a.kind = "order_release";
  a.actor = a.kind + '/' + id;
  a.key = "order/" + id;
  a.filed_at = gateway::wall_clock();
  const auto& model = schema_model::built_in();
  const auto& table =
      *std::ranges::find(model.kind(a.kind)->deliveries, order_hold_type, &table_model::wire_name);
  a.member = table.member;
  auto body = json_to_table(model, table, data.dump());
  if (!body) return error{"config.invalid", "The hold on order " + id + " is not valid."};
  a.body = std::make_shared<const bytes>(*std::move(body));
  return a;
}

}  // namespace

result<void> order_watch::step(const session_source& server, std::vector<std::string>& lapses) {
  if (steady::now() < next_attempt_) return outcome_;
  outcome_ = check_some(server, lapses);
  if (!outcome_) next_attempt_ = steady::now() + pause_after_failed_check;
  return outcome_;
}

/// A hold may still be on its way at the first reading. The readings between two reports double,
/// because each report adds a delivery, which may wait behind a dead letter.
result<void> order_watch::check_some(const session_source& server,
                                     std::vector<std::string>& lapses) {
  if (context_.is_input_only) return {};  // the machine receives no holds
  if (auto read = position_ ? watch_changed_orders() : watch_open_orders(); !read) return read;
  if (due_.empty()) load_due_orders();
  for (int left = orders_per_step; left > 0 && !due_.empty(); --left, due_.pop_front()) {
    const auto& order = due_.front();
    const auto unmet = unmet_for(order, server);
    if (!unmet) return unmet.error();
    if (unmet->empty())
      misses_.erase(order);
    else if (const auto count = ++misses_[order]; count == 1)
      next_second_reading_ =
          steady::now() +
          std::chrono::milliseconds(2 * context_.settings.integer("confirm_timeout_ms"));
    else if (std::has_single_bit(count))
      lapses.push_back(send_again(order, *unmet));
  }
  return {};
}

/// No index lists the held orders. So the open ones are read once, and then only after a change.
result<void> order_watch::watch_open_orders() {
  const auto head = context_.reader->changes({});
  if (!head) return head.error();
  for (const auto* life : {"partially_released", "released"}) {
    const auto found = context_.reader->find("order", "life", life);
    if (!found) return found.error();
    watched_.insert(found->begin(), found->end());
  }
  position_ = head->next;
  return {};
}

result<void> order_watch::watch_changed_orders() {
  for (int left = event_pages_per_step; left > 0; --left) {
    const auto changed = context_.reader->changes(std::exchange(position_, std::nullopt));
    if (!changed) return changed.error();  // the journal may no longer have the position
    position_ = changed->next;
    for (const auto& [kind, id] : changed->actors)
      if (kind == "order") watched_.insert(id);
    if (!changed->more) break;
  }
  return {};
}

void order_watch::load_due_orders() {
  const auto now = steady::now();
  if (now < next_pass_) {
    for (const auto& [order, count] : misses_)
      if (count == 1 && now >= next_second_reading_) due_.push_back(order);
    return;
  }
  due_.assign(watched_.begin(), watched_.end());
  next_pass_ = now + std::chrono::seconds(context_.settings.integer("verify_interval_s"));
}

result<std::string> order_watch::unmet_for(const std::string& order, const session_source& server) {
  const auto state = context_.reader->state("order", order);
  if (!state && state.error().code.starts_with("actor.")) return std::string();
  if (!state) return state.error();
  if (!is_held_at_machine(*state)) {
    watched_.erase(order);
    return std::string();
  }
  const auto delivery = hold_delivery(context_, order, *state);
  const auto request = delivery ? rules_->render(*delivery) : delivery.error();
  const auto steps = request ? read_instructions(request->body) : request.error();
  // The delivery itself was ignored or is a dead letter.
  if (!steps && steps.error().code.starts_with("mapping.")) return std::string();
  if (!steps) return steps.error();
  for (const auto& one : steps->expected.empty() ? steps->writes : steps->expected) {
    const auto open = server();
    const auto actual = open ? (*open)->read(one.node) : open.error();
    if (!actual) return actual.error();
    if (!actual->status.empty())
      return one.describe() + " (the node has the status " + actual->status + ')';
    if (!one.is_met_by(actual->value)) return one.describe();
  }
  return std::string();
}

std::string order_watch::send_again(const std::string& order, const std::string& unmet) {
  const auto body = json_value::make_object({{"cause", "The machine has lost the hold."}});
  const auto sent =
      context_.submit({"order_release", order, "recheck", body},
                      sha256_hex(order + '\n' + gateway::wall_clock().to_string()).substr(0, 32));
  const auto text =
      "The hold on order " + order + " has lapsed: the machine does not show that " + unmet + ". " +
      (sent ? "It is sent again." : "It cannot be sent again: " + sent.error().detail);
  spdlog::warn("plant={} endpoint={} {}", context_.plant, context_.name, text);
  return text + " Check what the order has made meanwhile, then discard this record.";
}

}  // namespace millrace::connectors::opcua
