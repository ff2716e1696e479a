// Recognises a logon, maintenance or firewall page in the response to a JSON request. Such a page
// often has status 200, although the request never reached the system.
#pragma once

#include <algorithm>
#include <array>

#include "nodes/adapters/exchange/verdicts.hpp"
#include "schemas/text.hpp"

namespace millrace {

/// Some systems acknowledge with text/html, so only a page that mentions a logon, an outage or a
/// refusal counts. With "on_html": "booked" in its mapping, none does.
[[nodiscard]] inline bool is_proxy_page(const mapping& map, std::string_view content_type,
                                        std::string_view body) {
  body = trim_blanks(body);
  if (body.empty() || body.starts_with('{') || body.starts_with('[')) return false;
  if (const auto* rule = map.file().at("/defaults/on_html");
      rule != nullptr && rule->text() == "booked")
    return false;
  const auto text = fold_case(body), type = fold_case(content_type);
  if (!text.starts_with("<!doctype html") && !text.starts_with("<html") &&
      !type.starts_with("text/html") && !type.starts_with("application/xhtml"))
    return false;
  constexpr std::array signs{"password",
                             "logon",
                             "log on",
                             "login",
                             "log in",
                             "sign in",
                             "signin",
                             "samlrequest",
                             "for maintenance",
                             "under maintenance",
                             "scheduled maintenance",
                             "maintenance mode",
                             "unavailable",
                             "try again",
                             "bad gateway",
                             "gateway time",
                             "access denied",
                             "request rejected",
                             "forbidden",
                             "page not found",
                             "captcha",
                             "enable javascript"};
  return std::ranges::any_of(
      signs, [&](const char* sign) { return text.find(sign) != std::string::npos; });
}

/// Without a mapping, nothing says that the system acknowledges with a page, so any page counts.
[[nodiscard]] inline bool is_unexpected_page(const mapping& map, std::string_view content_type,
                                             std::string_view body) {
  if (is_proxy_page(map, content_type, body)) return true;
  if (&map != mapping::canonical().get() || json_value::parse(body)) return false;
  const auto text = fold_case(body);
  constexpr std::array tags{"<!doctype html", "<html", "<head>", "<h1"};
  return std::ranges::any_of(
             tags, [&](const char* tag) { return text.find(tag) != std::string::npos; }) ||
         (fold_case(content_type).starts_with("text/html") && text.find("</") != std::string::npos);
}

/// The result of a response, for deliveries and subscriptions. Without `knows_errors`, nothing says
/// how the system reports an error, so the usual forms count.
[[nodiscard]] inline attempt_result judge_response(const rest_answer& response,
                                                   std::string_view content_type,
                                                   const mapping& map,
                                                   const mapped_request& request, const attempt& a,
                                                   bool knows_errors) {
  auto out = verdict_of(response, request, a);
  if (out.what != attempt_result::verdict::acknowledged) return out;
  if (!is_unexpected_page(map, content_type, response.body)) {
    if (!knows_errors) reject_stated_failure(out, response, a);
    return out;
  }
  attempt_result unknown;
  unknown.detail = "HTTP " + std::to_string(response.status) +
                   " with an HTML page, which may be a logon page or a proxy's. Check the URL and "
                   "the credentials. If the system acknowledges in this way, set \"on_html\": "
                   "\"booked\" in the mapping's \"defaults\"";
  unknown.unknown = unknown.answered = true;
  return unknown;
}

}  // namespace millrace
