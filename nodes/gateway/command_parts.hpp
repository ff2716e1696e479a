// What commands one by one and in bulks have in common: from a request's text to the engine's, and
// from its reply to JSON. Inside of the gateway; not for others.
#pragma once

#include <string_view>

#include "nodes/common/json_text.hpp"
#include "nodes/gateway/core.hpp"

namespace millrace::gateway {

/// Error unless the body is application/json, any +json, nothing at all, or what `curl -d` claims
/// when told nothing.
[[nodiscard]] result<void> check_media_type(const http::request& r);
/// Error: request.malformed.
[[nodiscard]] result<void> check_key(std::string_view key);
/// "wait=N" of Prefer (RFC 7240), in milliseconds; the fallback when absent.
[[nodiscard]] std::uint32_t deadline_of(const http::request& r, const settings& s);
/// The command's table from JSON text, an empty body is {}; of a `signed` command the member
/// `signature` {meaning, reason} goes into the request.
[[nodiscard]] result<bytes> take_body(const core& g, const table_model& command,
                                      std::string_view body, request& r);
[[nodiscard]] inline bool is_fine(const reply& r) {
  return r.outcome == engine::Outcome::accepted && r.code.empty();
}
/// The members that every outcome but a refusal has.
void append_outcome(const core& g, const kind_model& kind, const address& to, const reply& r,
                    json_object& o);

}  // namespace millrace::gateway
