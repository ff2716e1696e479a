// The pure half of the rest adapter: an attempt as the envelope that mappings read, and an HTTP
// answer as a verdict.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "cluster/api/engine.hpp"
#include "nodes/adapters/mapping.hpp"

namespace millrace {

/// What an attempt sends by a mapping, which reads the envelope {id, type, plant, actor, key,
/// correlation, causation, timestamp, data}: data is the delivery's table as canonical JSON.
/// Errors: mapping.unknown_type when the attempt names no delivery of the schemas, or its body is
/// damaged; those of mapping::apply.
[[nodiscard]] result<mapped_request> request_of(const schema_model& model, const attempt& a,
                                                const mapping& map);

/// The first bytes of the SHA-256 of a text, as lower-case hexadecimal digits.
[[nodiscard]] std::string short_hash(std::string_view text, std::size_t bytes_wanted);

/// W3C traceparent: the trace is the correlation's, the span this attempt's.
[[nodiscard]] std::string traceparent_of(const attempt& a);

/// What came back from an endpoint.
struct rest_answer {
  long status = 0;        // 0 = none: connection, name, time
  std::string failure;    // why there is no answer
  std::string body;       // cut at the size limit
  bool replayed = false;  // Idempotent-Replayed: true
  std::int64_t retry_after_s = 0;
};

/// 2xx: acknowledged with the document at `document_pointer` of the answer. 409 with the mark of a
/// replay: likewise, if it has that document and gives no reason; else it repeats a refusal. 410:
/// gone. No answer, 3xx, 408, 425, 429 and 5xx: retry, not before Retry-After; 500 and 501 count
/// towards the limit of attempts, since they may come of the message itself. Other 4xx: dead with
/// the answer's reason. The outbox reads in it whether the message was refused for certain: 422, or
/// an answer that is repeated ("HTTP 409 again: why").
[[nodiscard]] attempt_result verdict_of(const rest_answer& answer,
                                        std::string_view document_pointer);

inline constexpr std::int64_t retry_after_s_max = 3600;
inline constexpr std::size_t detail_bytes_max = 500;

}  // namespace millrace
