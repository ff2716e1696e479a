// Recognises a web page in the response to a JSON request. A logon page or a proxy's error page
// often has status 200, although the request never reached the system.
#pragma once

#include "nodes/adapters/mapping.hpp"
#include "schemas/text.hpp"

namespace millrace {

/// Many web frameworks label every response as text/html, so JSON, "ok" and an empty body are not
/// pages. With "on_html": "booked" in its mapping, a system's page is an ordinary response.
[[nodiscard]] inline bool is_unexpected_page(const mapping& map, std::string_view content_type,
                                             std::string_view body) {
  body = trim_blanks(body);
  if (body.empty() || body.starts_with('{')) return false;
  if (const auto* rule = map.file().at("/defaults/on_html");
      rule != nullptr && rule->text() == "booked")
    return false;
  constexpr std::string_view doctype = "<!doctype html";
  const auto start = fold_case(body.substr(0, doctype.size())), type = fold_case(content_type);
  if (start == doctype || start.starts_with("<html")) return true;
  return (type.starts_with("text/html") || type.starts_with("application/xhtml")) &&
         start != "ok" && !json_value::parse('[' + std::string(body) + ']');
}

}  // namespace millrace
