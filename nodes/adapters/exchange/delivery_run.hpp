// One attempt at a delivery, over any sender: its lookup, its requests or its late result.
// Nothing is kept between attempts, so a new leader needs no state.
#pragma once

#include "nodes/adapters/exchange/sender_output.hpp"
#include "nodes/adapters/exchange/session.hpp"
#include "nodes/adapters/mapping/lift_guard.hpp"
#include "nodes/adapters/mapping/mapping_requests.hpp"

namespace millrace::exchange {

/// What an attempt will send.
struct delivery_plan {
  mapped_request request = {};  // the first of a list; for an accepted delivery, its `result`
  std::shared_ptr<request_list> list = {};
  std::shared_ptr<const connectors::freed_stock> freed = {};  // not sent while this has a hold
};

/// Does not block. `has_lists` is `has_request_lists` of the mapping. Errors: mapping.*.
[[nodiscard]] result<delivery_plan> plan_delivery(const schema_model& model, const mapping& map,
                                                  const attempt& a, const std::string& time_zone,
                                                  bool has_lists, bool guards_lifts);
/// For an accepted delivery whose `result` cannot be rendered. It stays accepted.
[[nodiscard]] attempt_result unasked_result(const error& why);

/// Whether a further attempt after an unknown outcome could book the message a second time.
[[nodiscard]] bool lacks_repeat_guard(const json_value& file, const mapped_request& request,
                                      const request_list* list);
/// Whether the attempt has to ask the system before it sends `request`.
[[nodiscard]] bool needs_lookup(const mapped_request& request, const attempt& a);
/// Until shortly before the outbox abandons an attempt that began at `since`.
[[nodiscard]] long remaining_ms(const attempt& a, std::chrono::steady_clock::time_point since);
/// True while the system may still be booking an earlier attempt. 0 is the default of `settle_ms`.
[[nodiscard]] bool is_settling(const attempt& a, std::uint32_t settle_ms);

/// The way to a system. Everything outlives the attempt.
struct route {
  session& with;
  transports::sender& through;
  connectors::plant_reader* plant = nullptr;  // needed for a plan with `freed`
  std::uint32_t settle_ms = 0;
  const transports::transport* over = nullptr;  // null = HTTP
  const output_preset* preset = nullptr;
};

/// Applies the transport's method and the preset to a request and its lookup.
[[nodiscard]] result<void> adapt(mapped_request& request, const transports::transport& over,
                                 const output_preset& preset);

/// These block, and note their exchanges in the thread's transcript.
[[nodiscard]] attempt_result run_delivery(const route& to, const delivery_plan& plan, attempt a,
                                          std::chrono::steady_clock::time_point since);
/// Only the lookup. A verdict if the request must not be sent now; else `a` is no longer a repeat.
[[nodiscard]] std::optional<attempt_result> look_up(const route& to, const mapped_request& request,
                                                    attempt& a, std::string* response = nullptr);

}  // namespace millrace::exchange
