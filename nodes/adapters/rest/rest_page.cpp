// Other formats become JSON first, so that paging and the tests for errors exist only once.
#include "nodes/adapters/rest/rest_page.hpp"

#include "nodes/adapters/exchange/message_decoder.hpp"
#include "nodes/adapters/exchange/response_judge.hpp"
#include "nodes/adapters/kit/envelopes.hpp"
#include "nodes/adapters/kit/record_list.hpp"
#include "nodes/adapters/mapping/mapping_rules.hpp"
#include "nodes/adapters/mapping/request_details.hpp"
#include "nodes/adapters/mapping/xml_lists.hpp"
#include "nodes/adapters/rest/rest_message.hpp"

namespace millrace::connectors {
namespace {

error failed_poll(const std::string& why) {
  return {"client.connection", "Polling failed: " + why};
}

/// Paging needs the page as a whole, so its limits are checked before it is kept in memory.
result<json_value> parse_page(std::string_view text, const std::string& pointer) {
  std::size_t count = 0;
  const auto rest = read_json_records(
      text, pointer, [&](const json_value&) { return check_record_count(++count); });
  if (!rest && rest.error().code == "request.too_large")
    return error{"mapping.too_large",
                 "The page has more than 200,000 records, or a record with more than 1,000,000 "
                 "values. Ask for smaller pages."};
  auto body = rest ? json_value::parse(text) : rest;
  if (!body) return error{body.error().code, "The page is not valid JSON: " + body.error().detail};
  const auto* list = pointer.empty() ? nullptr : rest->at(pointer);
  if (list != nullptr && (list->is_array() || list->is_null())) note_envelope(*rest);
  return body;
}

/// Nothing if the page itself is the record.
result<std::optional<std::span<const json_value>>> list_in_page(const json_value& body,
                                                                const std::string& pointer,
                                                                bool is_xml) {
  using list = std::optional<std::span<const json_value>>;
  if (body.is_array()) return list(body.items());
  if (pointer.empty()) return list();
  if (const auto elements = is_xml ? xml_list_at(body, pointer) : list()) return elements;
  const auto* found = body.at(pointer);
  if (found == nullptr) return error{"mapping.missing", "the document has nothing at " + pointer};
  if (!found->is_array() && !found->is_null())
    return error{"mapping.not_a_list", "the document has no list at " + pointer};
  return list(found->items());
}

}  // namespace

http_outcome with_json_body(const mapped_request& request, http_outcome response) {
  const auto& details = details_of(request);
  const auto& format = details.response_format;
  if ((!format && details.decode.is_null()) || response.status == 0 || response.status == 204 ||
      response.truncated)
    return response;
  auto tree = decode_response(request, response.body);
  if (!tree) {
    if (response.ok()) response.failure = "the response cannot be read: " + tree.error().detail;
    return response;
  }
  if (const auto fault = format ? format->fault_in(*tree) : std::nullopt)
    response.failure =
        "HTTP " + std::to_string(response.status) + " with a fault: " + fault->reason;
  else if (!response.ok())
    return response;
  const bool is_table = format && (format->name() == "csv" || format->name() == "fixed");
  if (tree->is_null() && !is_table) response.failure = "the response is empty.";
  if (tree->is_string()) *tree = json_value::make_object({{"#text", tree->text()}});
  response.body = tree->is_null() ? "[]" : tree->dump();
  return response;
}

bool has_xml_records(const mapped_request& request) {
  const auto& details = details_of(request);
  return (details.response_format && is_xml_content(details.response_format->name())) ||
         std::ranges::any_of(details.decode.members(), is_xml_content, &json_value::member::value);
}

std::string error_in_success(const http_outcome& response, const json_value* pointer) {
  for (const auto& place : pointer != nullptr
                               ? std::vector{pointer->text()}
                               : std::vector<std::string>{"/error", std::string(success_flag)}) {
    mapped_request request;
    request.response.error_pointer = place;
    const auto judged = verdict_of(rest_answer_of(response), request, {});
    if (judged.what == attempt_result::verdict::dead) return judged.detail;
  }
  return {};
}

std::string stated_rejection(const json_value& file, const mapped_request& request,
                             const http_outcome& response, const json_value& body) {
  const auto& condition = details_of(request).rejected;
  if (condition.is_null()) return {};
  exchange::reading read{.answer = rest_answer_of(response), .tree = body};
  for (const auto& [name, value] : response.headers)
    if (!is_credential_header(name)) read.headers.set(name, value);
  if (!exchange::meets(file, read, condition)) return {};
  return "the response meets \"rejected\": " + exchange::reason_of_response(read, file, request);
}

result<polled_page> read_polled_page(const json_value& file, const mapped_request& request,
                                     const http_outcome& response) {
  if (response.truncated)
    return error{"mapping.too_large", "The page exceeds 16 MiB. Ask for smaller pages."};
  if (!response.failure.empty()) return failed_poll(response.failure);
  const auto& poll = *file.at("/inbound/poll");
  const auto pointer = (poll.has("records") ? poll : *file.find("inbound")).text("records");
  auto body = parse_page(response.status == 204 ? "[]" : std::string_view(response.body), pointer);
  if (!body) return body.error();
  if (const auto why = stated_rejection(file, request, response, *body); !why.empty())
    return failed_poll(why);
  const bool is_xml = has_xml_records(request);
  const auto list = list_in_page(*body, pointer, is_xml);
  // Unless the poll names its own "error", only a page without records can have one.
  const bool has_records =
      list && (*list ? !(**list).empty() : request.body.empty() && !body->has("success"));
  if (body->is_object() && (poll.has("error") || !has_records)) {
    const auto* named = poll.has("error") ? poll.find("error") : file.at("/defaults/error");
    if (const auto reason = error_in_success(response, named); !reason.empty())
      return failed_poll(reason);
  }
  if (!list) return list.error();
  polled_page out{{}, {}, is_xml ? std::string(exchange::xml_record_format) : ""};
  for (const auto& one : list->value_or(std::span(&std::as_const(*body), 1)))
    out.records.push_back(is_xml && !one.is_object() ? json_value().set("#text", one) : one);
  out.body = *std::move(body);
  return out;
}

}  // namespace millrace::connectors
