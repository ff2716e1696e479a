// Questions that only a plant's leader can answer, because its inputs keep the answer in memory.
//
//   {"ask":"inputs","plant","names":[…],"age_max_ms"}  ->  {NAME: {"current","read_until"?}}
//   {"ask":"hold","plant","hold","verify"}  ->  {"verified_at"?,"problem"?}
#pragma once

#include <chrono>

#include "nodes/common/json_value.hpp"

namespace millrace::endpoints {
class endpoint_service;
}

namespace millrace::gateway {

struct leader_answer {
  json_value body = json_value::make_object();
  bool is_final = true;  // else waiting may improve it
};

/// Starts the polls or the verification that the question needs. Repeat it with the same `asked_at`
/// until the answer is final. Does not block.
[[nodiscard]] leader_answer answer_as_leader(endpoints::endpoint_service& service,
                                             const json_value& question,
                                             std::chrono::steady_clock::time_point asked_at);

}  // namespace millrace::gateway
