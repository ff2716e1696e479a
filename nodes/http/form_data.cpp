//   body = [preamble CRLF] *("--" boundary CRLF headers CRLF CRLF content CRLF) "--" boundary "--"
#include "nodes/http/form_data.hpp"

#include <algorithm>

namespace millrace::http {
namespace {

/// The value of `; name=value` or `; name="value"`.
std::string parameter_in(std::string_view text, const std::string& name) {
  for (const auto* before : {"; ", ";"}) {
    const auto key = before + name + '=';
    const auto at = text.find(key);
    if (at == std::string_view::npos) continue;
    text.remove_prefix(at + key.size());
    const bool quoted = text.starts_with('"');
    if (quoted) text.remove_prefix(1);
    return std::string(text.substr(0, text.find_first_of(quoted ? "\"\r" : "; \r")));
  }
  return {};
}

}  // namespace

result<std::vector<form_part>> read_form_data(std::string_view content_type,
                                              std::string_view body) {
  constexpr std::size_t parts_max = 1'000;
  const auto boundary = parameter_in(content_type, "boundary");
  if (!content_type.starts_with("multipart/form-data") || boundary.empty())
    return error{"request.malformed", "Send the files as multipart/form-data."};
  const auto delimiter = "\r\n--" + boundary;
  std::vector<form_part> out;
  for (auto at = body.find(delimiter.substr(2)); at != std::string_view::npos; at += 2) {
    body.remove_prefix(at + delimiter.size() - 2);
    if (body.starts_with("--")) return out;
    const auto head = body.find("\r\n\r\n");
    at = body.find(delimiter, head);
    if (at == std::string_view::npos || at < head + 4) break;
    if (out.size() == parts_max)
      return error{"request.too_large", "An upload has at most 1,000 files."};
    const auto headers = body.substr(0, head);
    out.push_back({parameter_in(headers, "name"), parameter_in(headers, "filename"),
                   body.substr(head + 4, at - head - 4)});
  }
  return error{"request.malformed", "The multipart body is incomplete."};
}

std::string write_form_data(const std::vector<form_part>& parts, const std::string& boundary) {
  std::string out;
  for (auto [name, file_name, content] : parts) {
    std::ranges::replace_if(
        file_name, [](char c) { return c == '"' || c == '\r' || c == '\n'; }, '_');
    out += "--" + boundary + "\r\nContent-Disposition: form-data; name=\"" + name + '"';
    out += (file_name.empty() ? "" : "; filename=\"" + file_name + '"') + "\r\n\r\n";
    out.append(content).append("\r\n");
  }
  return out += "--" + boundary + "--\r\n";
}

}  // namespace millrace::http
