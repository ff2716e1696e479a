#include "nodes/adapters/rest/rest_batch.hpp"

#include <curl/curl.h>

#include <algorithm>
#include <cctype>
#include <ctime>

#include "schemas/json_text.hpp"

namespace millrace {
namespace {

/// A header of one part; names are compared without regard to case.
std::string header_of(const json_value& part, std::string_view name) {
  const auto* headers = part.find("headers");
  if (headers == nullptr) return {};
  const auto same = [](unsigned char a, unsigned char b) { return std::tolower(a) == b; };
  for (const auto& [key, value] : headers->members())
    if (std::ranges::equal(key, name, same)) return value.text();
  return {};
}

rest_answer answer_of(const json_value& part) {
  rest_answer out;
  out.status = static_cast<long>(json_value(part.text("status")).integer());
  if (out.status < 100 || out.status > 599) {
    out.status = 0;
    out.failure = "the batch response has no status for this message";
    return out;
  }
  if (const auto* body = part.find("body"))
    out.body = body->is_string() ? body->text() : body->dump();
  out.replayed = header_of(part, "idempotent-replayed") == "true";
  if (const auto wait = header_of(part, "retry-after"); !wait.empty()) {
    const auto until_date = curl_getdate(wait.c_str(), nullptr) - std::time(nullptr);
    out.retry_after_s = json_value(wait).integer(std::max<std::int64_t>(until_date, 0));
  }
  return out;
}

bool concerns_all(long status) {
  return status == 0 || status == 401 || status == 403 || status == 407 || status == 408 ||
         status == 410 || status == 425 || status == 429 || (status >= 500 && status != 501);
}

}  // namespace

std::string batch_body(const std::vector<batch_part>& parts) {
  json_text out;
  out.open('{').key("requests").open('[');
  for (const auto& p : parts) {
    out.open('{').pair("id", p.id).pair("method", p.request->method);
    out.pair("url",
             std::string_view(p.request->path).substr(p.request->path.starts_with('/') ? 1 : 0));
    out.key("headers").open('{').pair("content-type", "application/json");
    for (const auto& [name, value] : p.headers) out.pair(name, value);
    out.close('}');
    if (!p.request->body.empty()) out.key("body").raw(p.request->body);
    out.close('}');
  }
  return out.close(']').close('}').take();
}

batch_answer read_batch(const rest_answer& whole, const std::vector<std::string_view>& ids) {
  if (concerns_all(whole.status)) return {batch_end::failed, {}};
  const bool fine = whole.status >= 200 && whole.status < 300;
  const auto parsed = json_value::parse(whole.body);
  const auto* list = fine && parsed ? parsed->find("responses") : nullptr;
  if (list == nullptr || !list->is_array()) return {batch_end::refused, {}};
  rest_answer none;
  none.failure = "the batch response does not name this message";
  batch_answer out{batch_end::heard, std::vector<rest_answer>(ids.size(), none)};
  out.next_link = parsed->text(parsed->has("@nextLink") ? "@nextLink" : "@odata.nextLink");
  for (std::size_t at = 0; const auto& part : list->items()) {
    // Almost always in the order of the question.
    const auto id = part.text("id");
    const auto found = at < ids.size() && ids[at] == id ? ids.begin() + static_cast<long>(at)
                                                        : std::ranges::find(ids, id);
    if (found != ids.end())
      out.parts[static_cast<std::size_t>(found - ids.begin())] = answer_of(part);
    ++at;
  }
  return out;
}

}  // namespace millrace
