// What a status and a body of JSON mean for a delivery. Pure.
#pragma once

#include <optional>

#include "cluster/api/engine.hpp"
#include "nodes/adapters/mapping.hpp"

namespace millrace {

/// What came back from an endpoint.
struct rest_answer {
  long status = 0;        // 0 = none: connection, name, time
  std::string failure;    // why there is no answer
  std::string body;       // cut at the size limit
  bool replayed = false;  // Idempotent-Replayed: true
  std::int64_t retry_after_s = 0;
  bool sent = true;  // without a status: the request may have arrived
  bool login_failed = false;
  std::string reason = {};      // as the mapping or the format finds it; empty = look in `body`
  bool has_only_texts = false;  // `body` is made from a format without numbers, such as XML
  bool is_http = true;
};

/// The result by HTTP status; docs/operations/deliveries.md has the table. The outbox reads in the
/// detail whether the message was refused for certain: "HTTP 422", "HTTP 409 again" for a replayed
/// response, or "HTTP 200 rejected".
[[nodiscard]] attempt_result verdict_of(const rest_answer& answer,
                                        std::string_view document_pointer);

/// The same, refined by the mapping's response rules and by whether the attempt may be a repeat.
[[nodiscard]] attempt_result verdict_of(const rest_answer& answer, const mapped_request& request,
                                        const attempt& a);
/// For a response that is known to be a rejection, whatever its status.
[[nodiscard]] attempt_result verdict_of_rejection(const rest_answer& answer,
                                                  const mapped_request& request, const attempt& a);
/// For an endpoint without a mapping, where nothing says how its system reports an error. The usual
/// forms, such as `"success": false`, turn the acknowledgement into a rejection.
void reject_stated_failure(attempt_result& acknowledged, const rest_answer& answer,
                           const attempt& a);
/// Reads the response to `request.lookup`: acknowledged if the booking exists, nothing if it does
/// not, and retry if the response does not tell.
[[nodiscard]] std::optional<attempt_result> verdict_of_lookup(const rest_answer& answer,
                                                              const mapped_request& request);
/// The same with the "not_found" of the mapping's `file`.
[[nodiscard]] std::optional<attempt_result> verdict_of_lookup(const rest_answer& answer,
                                                              const mapped_request& request,
                                                              const json_value& file);
/// Whether a 2xx has no document, and meets the "not_found" of the mapping's `file`.
[[nodiscard]] bool says_not_found(const rest_answer& answer, const json_value& file,
                                  std::string_view document_pointer);

/// Retries that say nothing about the endpoint. The last two are for a request that has too little
/// time left, and for one whose earlier attempt may still be running.
[[nodiscard]] attempt_result postponed_attempt(std::string why);
[[nodiscard]] attempt_result late_attempt();
[[nodiscard]] attempt_result unsettled_attempt();

inline constexpr std::int64_t retry_after_s_max = 3600;
inline constexpr std::size_t detail_bytes_max = 500;

}  // namespace millrace
