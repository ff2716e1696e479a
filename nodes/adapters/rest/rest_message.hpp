// The pure half of the rest adapter: an attempt as the envelope that mappings read, and an HTTP
// answer as a verdict.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/api/engine.hpp"
#include "nodes/adapters/exchange/verdicts.hpp"
#include "nodes/adapters/kit/delivery_json.hpp"
#include "nodes/adapters/mapping.hpp"
#include "nodes/adapters/mapping/mapped_attempt.hpp"

namespace millrace {

struct http_outcome;

/// The first bytes of the SHA-256 of a text, as lower-case hexadecimal digits.
[[nodiscard]] std::string short_hash(std::string_view text, std::size_t bytes_wanted);

/// W3C traceparent: the trace is the request's, or else the correlation's; the span is this
/// attempt's.
[[nodiscard]] std::string traceparent_of(const attempt& a);
/// The request's W3C tracestate; empty if it had none.
[[nodiscard]] std::string tracestate_of(const attempt& a);

[[nodiscard]] rest_answer rest_answer_of(http_outcome outcome);

}  // namespace millrace
