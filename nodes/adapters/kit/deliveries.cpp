// Both functions use the code of the `rest` connector, so that a custom output behaves like it.
#include "nodes/adapters/kit/deliveries.hpp"

#include "nodes/adapters/rest/rest_message.hpp"
#include "schemas/model.hpp"

namespace millrace::connectors {

result<json_value> delivery_of(const attempt& a) {
  const auto text = envelope_of(schema_model::built_in(), a);
  if (!text) return text.error();
  return json_value::parse(*text);
}

attempt_result attempt_by_status(http_outcome response, const attempt& a,
                                 std::string document_pointer) {
  mapped_request request;
  request.document_pointer = std::move(document_pointer);
  return verdict_of(rest_answer_of(std::move(response)), request, a);
}

}  // namespace millrace::connectors
