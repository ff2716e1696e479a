// An actor cannot list the child rows of another, so it requests the list from their owner. The
// list arrives in `on_answer` like the result of a search. Needs feature::stock_facts.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/decision.hpp"

namespace millrace::actors {

/// Starts the tag under which a lot's release requests the orders that have made the lot.
inline constexpr std::string_view making_orders_tag = "orders";

/// Sends one page to the actor `to` ("kind/id"). With `more`, the next page follows unrequested.
template <class Schema>
void send_ids(decision<Schema>& d, std::string_view to, std::string_view tag,
              std::vector<std::string> ids, bool more) {
  engine::MessageT page;
  page.to = to;
  page.ask = tag;
  page.answer = true;
  page.found = std::move(ids);
  page.truncated = more;
  page.lane = Lane::release;
  d.effects.emplace_back().Set(std::move(page));
}

}  // namespace millrace::actors
