// Envelopes out of attempts, verdicts out of answers; no network here.
#include "nodes/adapters/rest/rest_message.hpp"

#include <algorithm>

#include "cluster/base/sha256.hpp"
#include "schemas/json_text.hpp"

namespace millrace {
namespace {

std::string shortened(std::string text) {
  if (text.size() <= detail_bytes_max) return text;
  std::size_t end = detail_bytes_max;
  while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xC0) == 0x80)
    --end;  // not inside a UTF-8 character
  text.resize(end);
  return text + "…";
}

// The reason that an answer gives: problem+json, common error bodies, else its text.
std::string reason_of(const std::string& body) {
  const auto parsed = json_value::parse(body);
  if (parsed) {
    for (const char* pointer :
         {"/detail", "/error/message/value", "/error/message", "/error", "/message", "/title"})
      if (const auto* found = parsed->at(pointer);
          found != nullptr && found->is_string() && !found->text().empty())
        return shortened(found->text());
    return {};
  }
  std::string printable;
  for (const char c : body.substr(0, detail_bytes_max))
    if (static_cast<unsigned char>(c) >= 0x20 && static_cast<unsigned char>(c) < 0x7f)
      printable += c;
  return printable;
}

std::string document_of(const rest_answer& answer, std::string_view pointer) {
  if (pointer.empty()) return {};
  const auto parsed = json_value::parse(answer.body);
  if (!parsed) return {};
  const auto* found = parsed->at(pointer);
  return found != nullptr ? shortened(found->text()) : std::string();
}

// Some systems answer a message that they have with 409 and the document of the first time. Without
// it, or with a reason, the first answer was a refusal.
bool has_it_already(const rest_answer& answer, std::string_view document_pointer) {
  return answer.status == 409 && answer.replayed &&
         !document_of(answer, document_pointer).empty() && reason_of(answer.body).empty();
}

result<std::string> envelope_of(const schema_model& model, const attempt& a) {
  const auto* kind = model.kind(a.kind);
  const auto* type = kind != nullptr ? kind->delivery(a.member) : nullptr;
  if (type == nullptr || !a.body)
    return error{"mapping.unknown_type",
                 "kind \"" + a.kind + "\" has no delivery " + std::to_string(a.member)};
  if (!verify_table(model, *type, *a.body))
    return error{"mapping.unknown_type", "the body of " + type->wire_name + " is damaged"};
  std::string data;
  table_to_json(model, *type, *a.body, data);
  json_text out;
  out.open('{').pair("id", a.id).pair("type", type->wire_name).pair("plant", a.plant);
  out.pair("actor", a.actor).pair("key", a.key).pair("correlation", a.correlation);
  out.pair("causation", a.causation).pair("timestamp", a.filed_at.to_string());
  return out.key("data").raw(data).close('}').take();
}

}  // namespace

std::string short_hash(std::string_view text, std::size_t bytes_wanted) {
  return sha256_hex(text).substr(0, 2 * bytes_wanted);
}

result<mapped_request> request_of(const schema_model& model, const attempt& a, const mapping& map) {
  auto envelope = envelope_of(model, a);
  if (!envelope) return std::move(envelope).error();
  if (&map == mapping::canonical().get()) {
    // The envelope as it is: nothing to read, nothing to write again.
    static const auto form = *mapping::canonical()->apply(json_value::make_object());
    return mapped_request{form.method, form.path, *std::move(envelope), form.document_pointer};
  }
  const auto parsed = json_value::parse(*envelope);
  if (!parsed) return parsed.error();
  return map.apply(*parsed);
}

std::string traceparent_of(const attempt& a) {
  return "00-" + short_hash(a.correlation, 16) + '-' +
         short_hash(a.id + '/' + std::to_string(a.attempt), 8) + "-01";
}

attempt_result verdict_of(const rest_answer& answer, std::string_view document_pointer) {
  using verdict = attempt_result::verdict;
  attempt_result out;
  const long status = answer.status;
  if (status == 0) {
    out.detail = shortened(answer.failure);
    return out;
  }
  if ((status >= 200 && status < 300) || has_it_already(answer, document_pointer)) {
    out.what = verdict::acknowledged;
    out.document = document_of(answer, document_pointer);
    return out;
  }
  const auto reason = reason_of(answer.body);
  out.detail = "HTTP " + std::to_string(status);
  if (answer.replayed) out.detail += " again";
  if (!reason.empty()) out.detail += ": " + reason;
  if (status == 410) {
    out.what = verdict::gone;
  } else if (status < 400 || status >= 500 || status == 408 || status == 425 || status == 429) {
    out.what = verdict::retry;
    const auto wait_s = std::clamp<std::int64_t>(answer.retry_after_s, 0, retry_after_s_max);
    out.retry_after_ms = static_cast<std::uint32_t>(wait_s * 1000);
    out.answered = status == 500 || status == 501;
  } else {
    out.what = verdict::dead;
  }
  return out;
}

}  // namespace millrace
