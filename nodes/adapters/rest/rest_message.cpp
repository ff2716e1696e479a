// Envelopes out of attempts, verdicts out of answers; no network here.
#include "nodes/adapters/rest/rest_message.hpp"

#include <algorithm>

#include "cluster/base/sha256.hpp"
#include "nodes/adapters/kit/http/guarded_client.hpp"
#include "nodes/common/trace_context.hpp"
#include "schemas/text.hpp"

namespace millrace {

rest_answer rest_answer_of(http_outcome outcome) {
  const auto mark = outcome.header("idempotent-replayed");
  return {outcome.status,          std::move(outcome.failure),
          std::move(outcome.body), curl_strequal(mark.c_str(), "true") != 0,
          outcome.retry_after_s,   outcome.sent,
          outcome.login_failed};
}

std::string short_hash(std::string_view text, std::size_t bytes_wanted) {
  const auto digest = sha256(text);
  return to_hex(std::span(digest).first(std::min(bytes_wanted, digest.size())));
}

std::string traceparent_of(const attempt& a) {
  const auto span = short_hash(a.id + '/' + std::to_string(a.attempt), 8);
  if (!a.trace_context.empty()) return child_traceparent(a.trace_context, span);
  return "00-" + short_hash(a.correlation, 16) + '-' + span + "-01";
}

std::string tracestate_of(const attempt& a) { return std::string(tracestate_in(a.trace_context)); }

}  // namespace millrace
