// The members that describe a request beyond plain JSON, and what a validated mapping uses of them.
#pragma once

#include <array>
#include <set>

#include "nodes/common/json_value.hpp"

namespace millrace {

inline constexpr std::array<std::string_view, 6> format_members{
    "content", "namespace", "action", "response_content", "headers", "decode"};
inline constexpr std::array<std::string_view, 4> outcome_members{"booked", "rejected", "accepted",
                                                                 "reason"};
inline constexpr std::array<std::string_view, 4> late_members{"result", "result_within_s",
                                                              "on_stored", "ticket"};
inline constexpr std::array<std::string_view, 2> statement_members{"sql", "parameters"};

/// Where templates read the endpoint's secrets, and conditions the headers of a response.
inline constexpr std::string_view secrets_pointer = "/millrace/secrets/";
inline constexpr std::string_view headers_pointer = "/millrace/headers/";

/// Whether the node has any of these members, or takes its document from a header.
[[nodiscard]] bool has_detail_member(const json_value& node);
/// The "sql" of a node, which is a string or a list of lines.
[[nodiscard]] std::string statement_of(const json_value& node);

/// The pointer of the first of these members in "login", "defaults", the rules of deliveries and
/// events, or their requests. Empty if there is none.
[[nodiscard]] std::string find_request_member(const json_value& file,
                                              std::initializer_list<std::string_view> names);
/// The same for a request in a list that is a search or has a lookup.
[[nodiscard]] std::string find_listed_question(const json_value& file);
/// The pointer of a member that keeps a message out of a JSON batch; empty if there is none.
[[nodiscard]] std::string member_against_batches(const json_value& file);
/// The names of the secrets that its templates read.
[[nodiscard]] std::set<std::string> secrets_read_by(const json_value& file);
/// The pointer of a part that versions before feature level 7 cannot load; empty if there is none.
[[nodiscard]] std::string member_of_level_7(const json_value& file);

}  // namespace millrace
