// Decides from a response what has become of a request, for every transport and format. Pure.
// It applies the mapping's conditions, and leaves the rest to verdicts.hpp.
#pragma once

#include "nodes/adapters/exchange/verdicts.hpp"
#include "nodes/adapters/mapping/request_details.hpp"
#include "nodes/adapters/transport/transport.hpp"

namespace millrace::exchange {

/// A response as a mapping sees it.
struct reading {
  transports::response::outcome what = transports::response::outcome::answered;
  rest_answer answer = {};  // its body is JSON if the response could be decoded
  std::string content_type = {};
  // Only for a request with details, or with `needs_tree`:
  json_value tree = {};
  json_value headers = {};      // an object by name, without those that hold credentials
  std::string unreadable = {};  // why there is no tree
  std::optional<formats::fault> fault = {};
};

[[nodiscard]] reading read_response(const transports::response& response,
                                    const mapped_request& request, bool needs_tree = false);
/// For one part of the response to a batch.
[[nodiscard]] reading read_part(const rest_answer& part, const mapped_request& request);

/// False if the condition is null, or its Lua fails.
[[nodiscard]] bool meets(const json_value& file, const reading& response,
                         const json_value& condition);
/// Whether it meets `booked`, `rejected` or `accepted`.
[[nodiscard]] bool states_outcome(const json_value& file, const reading& response,
                                  const mapped_request& request);

/// The mapping's `reason`, else a fault's, else the explanation in one of the usual members.
[[nodiscard]] std::string reason_of_response(const reading& response, const json_value& file,
                                             const mapped_request& request);

/// The verdict on a write or a logon. `knows_errors` is as for `judge_response`.
[[nodiscard]] attempt_result judge(const reading& response, const mapping& map,
                                   const mapped_request& request, const attempt& a,
                                   bool knows_errors = true);

/// Acknowledged if a search has worked, whether or not it has found a document.
[[nodiscard]] attempt_result judge_search(const reading& response, const mapping& map,
                                          const mapped_request& request, const attempt& a);
/// Whether it meets the mapping's `not_found`, which may also describe a fault.
[[nodiscard]] bool states_absence(const reading& response, const json_value& file,
                                  const mapped_request& asked);

/// `request.lookup` as a request of its own.
[[nodiscard]] mapped_request lookup_of(const mapped_request& request);
/// Nothing if the system lacks what the lookup or search `asked` looks for. Acknowledged if it has
/// it, and retry if the response does not tell.
[[nodiscard]] std::optional<attempt_result> judge_presence(const reading& response,
                                                           const json_value& file,
                                                           const mapped_request& asked);
/// The same for the lookup of `request`. What it finds may be only accepted.
[[nodiscard]] std::optional<attempt_result> judge_lookup(const reading& response,
                                                         const json_value& file,
                                                         const mapped_request& request);

/// Acknowledged or dead if the response has the result of an accepted delivery, accepted if there
/// is none yet, and retry if the question has failed.
[[nodiscard]] attempt_result judge_result(const reading& response, const json_value& file,
                                          const mapped_request& asked);

}  // namespace millrace::exchange
