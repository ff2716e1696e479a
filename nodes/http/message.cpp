// Header look-ups of requests and responses.
// Names compare as ASCII without case (RFC 9110 §5.1).
#include "nodes/http/message.hpp"

#include <algorithm>

namespace millrace::http {

bool same_name(std::string_view a, std::string_view b) {
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; };
  return a.size() == b.size() && std::equal(a.begin(), a.end(), b.begin(),
                                            [&](char x, char y) { return lower(x) == lower(y); });
}

std::string_view request::get(std::string_view name) const {
  for (const auto& h : headers)
    if (same_name(h.name, name)) return h.value;
  return {};
}

bool request::has(std::string_view name) const { return count(name) != 0; }

std::size_t request::count(std::string_view name) const {
  return static_cast<std::size_t>(std::count_if(
      headers.begin(), headers.end(), [&](const header& h) { return same_name(h.name, name); }));
}

response& response::set(std::string_view name, std::string value) {
  for (auto& h : headers)
    if (same_name(h.name, name)) {
      h.value = std::move(value);
      return *this;
    }
  headers.push_back({std::string(name), std::move(value)});
  return *this;
}

std::string_view response::get(std::string_view name) const {
  for (const auto& h : headers)
    if (same_name(h.name, name)) return h.value;
  return {};
}

std::size_t limits::body_limit(std::string_view header_block) const {
  constexpr std::string_view prefix = "POST /v1/plants/";
  if (!header_block.starts_with(prefix)) return body_bytes_max;
  auto path = header_block.substr(0, header_block.find(' ', prefix.size()));
  path = path.substr(0, path.find('?'));
  if (path.ends_with("/history")) return 4 * document_bytes_max;  // all that uploads may take
  const bool upload = path.ends_with("/documents") || path.ends_with("/records");
  return upload ? document_bytes_max : body_bytes_max;
}

}  // namespace millrace::http
