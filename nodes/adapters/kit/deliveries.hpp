// For an output that builds its requests in code: a delivery as JSON, and the outcome that an HTTP
// response stands for.
#pragma once

#include "nodes/adapters/connector.hpp"
#include "nodes/adapters/kit/guarded_client.hpp"

namespace millrace::connectors {

/// The envelope that mappings read: `type`, such as "quality.hold.place.v1", the delivery's fields
/// in `data`, and the members that docs/reference/mappings.md lists. Error: mapping.unknown_type.
[[nodiscard]] result<json_value> delivery_of(const attempt& a);

/// Judges a response by its status, as the `rest` connector does (docs/operations/deliveries.md).
/// `document_pointer` names the system's own number in the body of a successful response.
[[nodiscard]] attempt_result attempt_by_status(http_outcome response, const attempt& a,
                                               std::string document_pointer);

}  // namespace millrace::connectors
