// What a mapped request has beyond plain JSON: formats, headers, conditions and secrets. Pure.
// docs/reference/mappings.md has the grammar.
#pragma once

#include <functional>

#include "nodes/adapters/format/format.hpp"
#include "nodes/adapters/mapping/mapping_template.hpp"

namespace millrace {

/// The method of a request whose path is an SQL statement, and whose body lists the parameters.
inline constexpr std::string_view statement_method = "SQL";

/// What follows when the system has only accepted a delivery.
struct late_rules {
  bool is_polled = false;         // the rule has a "result"
  bool stored_is_booked = false;  // the system never confirms
  std::uint32_t within_s = 0;     // 0 = the default
  std::string ticket = {};        // empty = the response's document
};

/// Like the request itself, this has `hidden_value` in place of each secret and token. So both can
/// be shown and logged.
struct request_details {
  bool has_links = false;       // its response may link to further pages
  bool is_listed = false;       // it is one of a rule's "requests"
  std::string media_type = {};  // of the body; empty = JSON
  std::vector<std::pair<std::string, std::string>> headers = {};
  json_value::array parameters = {};  // of a statement
  formats::format_ptr format = {};    // of the body; null = JSON
  formats::format_ptr response_format = {};
  json_value decode = {};
  json_value booked = {}, rejected = {}, accepted = {}, reason = {};  // null = not given
  late_rules late = {};
  /// Renders the request again with these values. Null if it reads none.
  std::function<result<mapped_request>(const json_value& file, const private_values&)> reveal = {};
  std::string hidden_path = {}, hidden_body = {};  // with `reveal`: as they were rendered
};

/// Those of plain JSON if the request has none.
[[nodiscard]] const request_details& details_of(const mapped_request& request);

/// Its Content-Type and headers as an object, for previews. Null if it has none of its own.
[[nodiscard]] json_value shown_headers(const request_details* details);

/// The request to send, with its secrets and tokens. Keeps what a caller has put before the path,
/// and a path or body that it has replaced. Errors: mapping.*, which quote no value.
[[nodiscard]] result<mapped_request> revealed(const json_value& file, mapped_request request,
                                              const private_values& values);

/// The tree of a response, with the documents in its fields. Null if it is empty. Errors: those of
/// `format::decode`.
[[nodiscard]] result<json_value> decode_response(const mapped_request& request,
                                                 std::string_view body);

/// A request that books nothing, such as a poll: a GET, a POST if `node` has a "body", or a
/// statement. It takes "content", "namespace", "action", "response_content", "headers" and "decode"
/// from "defaults". Its templates read `message`.
[[nodiscard]] result<mapped_request> render_query(const json_value& file, const json_value& node,
                                                  const json_value& message,
                                                  const mapping_context& context);

/// The same for the mapping's "login", and for the "logout" in it.
[[nodiscard]] result<mapped_request> render_login(const json_value& file, const std::string& plant);
[[nodiscard]] result<mapped_request> render_logout(const json_value& file,
                                                   const std::string& plant);

/// The request that asks for the result of an accepted delivery. Error: mapping.no_delivery if the
/// envelope's rule has no "result", and those of rendering.
[[nodiscard]] result<mapped_request> render_result(const json_value& file,
                                                   const json_value& envelope,
                                                   const mapping_context& context,
                                                   const std::string& ticket);

}  // namespace millrace
