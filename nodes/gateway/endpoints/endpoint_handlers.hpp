// The handlers behind the endpoint routes.
// Each runs on a thread of the endpoint service, may block, and returns the response body.
#pragma once

#include "nodes/gateway/endpoint_state/endpoint_call.hpp"

namespace millrace::gateway {

// endpoint_changes.cpp
endpoint_response add_endpoint(const endpoint_call& in);
endpoint_response update_endpoint(const endpoint_call& in);
endpoint_response remove_endpoint(const endpoint_call& in);
endpoint_response test_endpoint(const endpoint_call& in);
endpoint_response test_unsaved_endpoint(const endpoint_call& in);
/// Applies `connector`, `direction` and `settings` of a request's body.
[[nodiscard]] result<void> merge_definition(const json_value& body,
                                            endpoints::definition& endpoint);

// mapping_handlers.cpp and mapping_replay.cpp
endpoint_response show_mapping_starter(const endpoint_call& in);
endpoint_response preview_mapping(const endpoint_call& in);
endpoint_response replay_mapping(const endpoint_call& in);
/// The member `mapping` of a body, which is the file's text or its JSON object.
[[nodiscard]] std::string mapping_text_in(const json_value& body);
/// What a review finds in the endpoint's mapping, as [{pointer, detail}].
[[nodiscard]] json_value mapping_warnings(const endpoints::definition& endpoint);

// endpoint_status.cpp
endpoint_response list_endpoints(const endpoint_call& in);
endpoint_response show_endpoint(const endpoint_call& in);
endpoint_response list_endpoint_versions(const endpoint_call& in);

// endpoint_records.cpp
struct push_response {
  endpoint_response report;
  std::optional<connectors::pushed_reply> reply = {};  // it replaces `report`
  bool takes_basic = false;                            // a 401 must offer that scheme
};
push_response answer_push(const endpoint_call& in);
/// The report of `answer_push`. For released programs only.
endpoint_response push_records(const endpoint_call& in);
endpoint_response list_rejected(const endpoint_call& in);
endpoint_response show_rejected(const endpoint_call& in);
endpoint_response retry_rejected(const endpoint_call& in);
endpoint_response correct_rejected(const endpoint_call& in);
endpoint_response discard_rejected(const endpoint_call& in);

}  // namespace millrace::gateway
