// Reads the response to a poll or to "read_blocks", in any format. Pure.
#pragma once

#include "nodes/adapters/kit/http/guarded_client.hpp"
#include "nodes/adapters/mapping/mapping_inbound.hpp"

namespace millrace::connectors {

/// The response with the JSON text of its tree as its body. `failure` tells of a SOAP fault, or of
/// a successful response that cannot be read. A JSON response without "decode" stays as it is.
[[nodiscard]] http_outcome with_json_body(const mapped_request& request, http_outcome response);

/// True if the records in the response to this request are XML elements.
[[nodiscard]] bool has_xml_records(const mapped_request& request);

/// The error that a 2xx response has at the pointer, or without one in the usual places. Empty if
/// it has none.
[[nodiscard]] std::string error_in_success(const http_outcome& response, const json_value* pointer);

/// Why a 2xx response with this tree meets the request's "rejected"; empty if it does not.
[[nodiscard]] std::string stated_rejection(const json_value& file, const mapped_request& request,
                                           const http_outcome& response, const json_value& body);

struct polled_page {
  json_value body;
  json_value::array records = {};
  std::string record_format = {};  // for `input_record::format`
};

/// `response` is a 2xx from `with_json_body`. An error is never an empty page.
[[nodiscard]] result<polled_page> read_polled_page(const json_value& file,
                                                   const mapped_request& request,
                                                   const http_outcome& response);

}  // namespace millrace::connectors
