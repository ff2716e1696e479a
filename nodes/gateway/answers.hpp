// Helpers for answers that are lists.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/common/json_text.hpp"
#include "nodes/common/wall_clock.hpp"
#include "nodes/gateway/call.hpp"

namespace millrace::gateway {

/// Answers {"items":[…],"next"}; `append(item, out)` writes one item.
template <class T, class F>
void answer_items(const call_ptr& c, const std::vector<T>& items, std::string_view next, F append) {
  std::string out = "{\"items\":";
  {
    json_array all(out);
    for (const auto& i : items) append(i, all.next());
  }
  out += ",\"next\":";
  if (next.empty())
    out += "null";
  else
    append_json_string(next, out);
  out += '}';
  c->json(200, std::move(out));
}

}  // namespace millrace::gateway
