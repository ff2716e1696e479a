// The rules for a status and a body of JSON. response_judge.cpp adds formats and conditions.
#include "nodes/adapters/exchange/verdicts.hpp"

#include <algorithm>

#include "nodes/adapters/exchange/explanations.hpp"
#include "nodes/adapters/format/tree.hpp"
#include "nodes/adapters/kit/redaction.hpp"
#include "nodes/adapters/mapping/mapping_rules.hpp"
#include "schemas/text.hpp"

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

std::string reason_of(const rest_answer& answer) {
  if (!answer.reason.empty()) return shortened(answer.reason);
  return answer.has_only_texts ? explanation_of(answer) : reason_of(answer.body);
}

bool is_no_error(const json_value& value) {
  return !formats::is_container(value) &&
         (value.text().empty() || value.text() == "0" || fold_case(value.text()) == "false");
}

/// XML may repeat an element on the way. The first value that says something then counts.
const json_value* value_at(const rest_answer& answer, const json_value& body,
                           std::string_view pointer) {
  if (!answer.has_only_texts) return body.at(pointer);
  const auto all = formats::values_at(body, pointer);
  const auto telling =
      std::ranges::find_if(all, [](const auto* one) { return !is_no_error(*one); });
  return telling != all.end() ? *telling : all.empty() ? nullptr : all.front();
}

std::string document_of(const rest_answer& answer, std::string_view pointer) {
  if (pointer.empty()) return {};
  const auto parsed = json_value::parse(answer.body);
  if (!parsed) return {};
  const auto* found = value_at(answer, *parsed, pointer);
  // Some systems write false for "none".
  if (found == nullptr || (found->is_bool() && !found->truth())) return {};
  return shortened(found->text());
}

// Some systems answer a message that they have with 409 and the document of the first time. Without
// it, or with a reason, the first answer was a refusal.
bool has_it_already(const rest_answer& answer, std::string_view document_pointer) {
  return answer.status == 409 && answer.replayed &&
         !document_of(answer, document_pointer).empty() && reason_of(answer.body).empty();
}

bool is_flag(std::string_view pointer) {
  return pointer == success_flag || pointer == "/success" || pointer == "/ok";
}

bool is_lowered_flag(const json_value::member& one) {
  return is_flag('/' + fold_case(one.key)) &&
         (fold_case(one.value.text()) == "false" || one.value.text() == "0");
}

std::string lowered_flag(const json_value& response, const std::string& body) {
  const auto flag = std::ranges::find_if(response.members(), is_lowered_flag);
  if (flag == response.members().end()) return {};
  const auto reason = reason_of(body);
  return reason.empty() ? flag->key + " is false" : reason;
}

bool is_empty_result(const json_value& value) {
  return value.items().empty() && value.members().empty() &&
         (value.text().empty() || value.text() == "false");
}

/// Whether a value has any content apart from false, zero and empty values.
bool has_content(const json_value& value) {
  if (!value.is_object()) return !is_empty_result(value) && value.text() != "0";
  return std::ranges::any_of(value.members(),
                             [](const auto& one) { return has_content(one.value); });
}

/// A value that says only that there is an error.
bool is_raised_flag(const json_value& value) {
  constexpr std::array forms{"true", "yes", "y", "x", "1"};
  return std::ranges::count(forms, fold_case(value.text())) != 0;
}

/// The error at `pointer`. Null, false, 0 and empty values are no error.
std::string reported_error(const rest_answer& answer, std::string_view pointer) {
  if (pointer.empty()) return {};
  const auto parsed = json_value::parse(answer.body);
  if (parsed && is_flag(pointer)) return lowered_flag(*parsed, answer.body);
  const auto* found = parsed ? value_at(answer, *parsed, pointer) : nullptr;
  if (found == nullptr) return {};
  if (fold_case(found->text()) == "false" || (answer.has_only_texts && found->text() == "0"))
    return {};
  if (is_raised_flag(*found)) {
    const auto* parent = parsed->at(pointer.substr(0, pointer.rfind('/')));
    const auto beside = parent != nullptr ? explanation_in(*parent) : std::string();
    return beside.empty() || !reason_of(answer.body).empty() ? explanation_of(answer) : beside;
  }
  if (found->is_string()) return shortened(found->text());
  const auto text = found->dump();
  for (const char* none : {"null", "false", "0", "[]", "{}"})
    if (text == none) return {};
  for (const auto* source : {&text, &answer.body})
    if (auto reason = reason_of(*source); !reason.empty() && reason != text) return reason;
  return shortened(text);
}

/// Some systems report an empty search as a bare lack of success. Anything more in the response may
/// be the reason of a failure, and only the mapping can tell that from "nothing found".
std::string error_of_lookup(const rest_answer& answer, const std::string& pointer,
                            const json_value& file) {
  if (pointer != success_flag) return reported_error(answer, pointer.empty() ? "/error" : pointer);
  const auto body = json_value::parse(answer.body);
  if (body && (has_content(*body) || file.at(not_found_pointer) != nullptr))
    if (auto reason = lowered_flag(*body, answer.body); !reason.empty()) return reason;
  return reported_error(answer, "/error");
}

/// As in "ERROR: locked", "Delivery failed with error 429" or <Status>Error</Status>. A body may
/// echo the request or count its errors, so the word alone is not enough.
bool is_text_of_failure(const std::string& body) {
  const auto text = fold_case(trim_blanks(body));
  const auto states_one = [](std::string_view rest) {
    const auto words = connectors::split_at_any(rest, " :=\r\n\t");
    constexpr std::array none{"0", "no", "none", "false"};
    return words.size() > 1 || (words.size() == 1 && std::ranges::count(none, words[0]) == 0);
  };
  if (!text.starts_with('<')) {
    const auto end = std::min(text.find_first_of(" :=\r\n"), text.size());
    const bool is_alone = text.find_first_not_of(" \r\n", end) == std::string::npos;
    return (text.substr(0, end) == "error" && (is_alone || states_one(text.substr(end)))) ||
           text.find("delivery failed") != std::string::npos;
  }
  constexpr std::string_view tag = "<error>";
  const auto start = text.find(tag);
  const auto content = start == std::string::npos ? "" : text.substr(start + tag.size());
  return text.find(">error</") != std::string::npos ||
         states_one(content.substr(0, content.find("</error>")));
}

/// The failure that a body states in one of the usual ways; empty if it states none.
std::string stated_failure(const rest_answer& answer) {
  const auto parsed = json_value::parse(answer.body);
  if (!parsed) return is_text_of_failure(answer.body) ? reason_of(answer.body) : std::string();
  std::string failure = lowered_flag(*parsed, answer.body), error;
  bool states_success = false;
  for (const auto& [key, value] : parsed->members()) {
    const auto name = fold_case(key), text = fold_case(value.text());
    states_success |= is_flag('/' + name) && text == "true";
    constexpr std::array failures{"false", "error", "fail", "failed", "failure"};
    if ((name == "status" || name == "result") && std::ranges::count(failures, text) != 0)
      failure = key + " is " + value.text();
    if (name == "errcode" && !text.empty() && text != "0") failure = key + " is " + value.text();
    if (error.empty() && (name == "error" || name == "errors"))
      error = reported_error(answer, '/' + key);
  }
  if (failure.empty()) return states_success ? "" : error;
  if (error.empty()) error = reason_of(answer.body);
  return error.empty() ? failure : error;
}

/// A sign-in page or truncated JSON, either of which may hide an error. A plain "ok" is neither.
bool is_unreadable(const std::string& body) {
  return body.find_first_of("<{[") != std::string::npos && !json_value::parse(body);
}

/// Whether the system can report the outcome later by a command of its own.
bool is_reported_later(const attempt& a) {
  return a.kind == "production_confirmation" || a.kind == "stock_reconciliation";
}

void reject_success(attempt_result& out, const rest_answer& answer, const std::string& reason) {
  out.what = attempt_result::verdict::dead;
  out.detail =
      answer.is_http ? status_label(answer) + " rejected: " : "The receiver rejected the message: ";
  out.detail += answer.reason.empty() ? reason : shortened(answer.reason);
  out.unknown = !out.document.empty();  // the response contradicts itself
  out.refused = !out.unknown && !answer.is_http;
}

void check_success(attempt_result& out, const rest_answer& answer, const response_rules& rules,
                   const attempt& a) {
  const auto status = status_label(answer);
  if (const auto reason = reported_error(answer, rules.error_pointer); !reason.empty()) {
    reject_success(out, answer, reason);
  } else if (answer.status == 202 && rules.waits_after_202) {
    out.detail = status + ": accepted, but not booked yet";
    out.pending = is_reported_later(a);
    if (out.pending) return;
    out.what = attempt_result::verdict::retry;
    out.unknown = true;
    out.tried = false;
  } else if (rules.needs_document && out.document.empty()) {
    out.what = attempt_result::verdict::retry;
    out.detail = status + " without the document that the mapping names";
    if (const auto text = reason_of(answer); !text.empty()) out.detail += ": " + text;
    out.unknown = out.answered = true;
  } else if (!rules.error_pointer.empty() && rules.error_pointer != success_flag &&
             is_unreadable(answer.body)) {
    out.what = attempt_result::verdict::retry;
    out.detail = status + " with a body that is not valid JSON: " + reason_of(answer.body);
    out.unknown = out.answered = true;
  } else if (answer.status == 202 && out.document.empty() && is_reported_later(a)) {
    out.detail = status + ": accepted without a document";
  }
}

/// Whether a rejection suggests that the system has seen the key before. A repeated fact has new
/// timestamps, which a system that compares bodies rejects. And a stored rejection may have been
/// followed by an operator's successful retry.
bool knows_the_key(const rest_answer& answer) {
  return answer.replayed || answer.status == 409 ||
         answer.body.find("dempoten") != std::string::npos ||
         answer.body.find("IDEMPOTEN") != std::string::npos;
}

/// A rejection may be temporary, or follow an attempt that has booked the message.
attempt_result with_retry_rules(attempt_result out, const rest_answer& answer,
                                const mapped_request& request, const attempt& a) {
  using verdict = attempt_result::verdict;
  if (out.what == verdict::dead && a.after_restore && !a.may_repeat)
    out.unknown |= knows_the_key(answer);
  if (out.what != verdict::dead || answer.replayed) return out;
  const bool temporary = std::ranges::any_of(request.response.retry_on, [&](const auto& text) {
    return out.detail.find(text) != std::string::npos ||
           answer.body.find(text) != std::string::npos;
  });
  // The rejection of a repeat may mean "booked already", and a 409 "still being booked".
  if (!temporary) out.unknown |= a.may_repeat;
  out.refused &= !temporary && !out.unknown;
  if (temporary || (answer.status == 409 && a.may_repeat)) {
    out.what = verdict::retry;
    out.tried = false;
    out.answered = !temporary;
  }
  return out;
}

}  // namespace

std::string status_label(const rest_answer& answer) {
  return answer.is_http ? "HTTP " + std::to_string(answer.status) : "A response";
}

std::string explanation_in(const json_value& tree) {
  constexpr std::array words{"message", "explanation", "reason", "description",
                             "detail",  "errortext",   "errmsg", "errormsg"};
  for (const auto& [key, value] : tree.members()) {
    const auto name = fold_case(key);
    const bool explains = std::ranges::any_of(words, [&](const std::string& word) {
      return name.ends_with(word) || name.ends_with(word + 's') || name.ends_with(word + "text");
    });
    if (explains && value.is_string() && !value.text().empty()) return shortened(value.text());
  }
  for (const auto& one : tree.members())
    if (auto inner = explanation_in(one.value); !inner.empty()) return inner;
  for (const auto& one : tree.items())
    if (auto inner = explanation_in(one); !inner.empty()) return inner;
  return {};
}

std::string explanation_of(const rest_answer& answer) {
  auto out = answer.reason.empty() ? reason_of(answer.body) : shortened(answer.reason);
  if (const auto parsed = json_value::parse(answer.body); parsed && out.empty())
    out = explanation_in(*parsed);
  return out.empty() ? shortened(answer.body) : out;
}

attempt_result postponed_attempt(std::string why) {
  attempt_result out;
  out.detail = std::move(why);
  out.tried = false;
  return out;
}

attempt_result late_attempt() {
  return postponed_attempt("too little time was left for the request; consider raising timeout_ms");
}

attempt_result unsettled_attempt() {
  return postponed_attempt(
      "not booked so far; waiting in case the earlier request is still running");
}

attempt_result verdict_of(const rest_answer& answer, std::string_view document_pointer) {
  using verdict = attempt_result::verdict;
  attempt_result out;
  const long status = answer.status;
  if (status == 0) {
    out.detail = shortened(answer.failure);
    out.unknown = answer.sent;
    out.endpoint_failure = answer.login_failed;
    return out;
  }
  if ((status >= 200 && status < 300) || has_it_already(answer, document_pointer)) {
    out.what = verdict::acknowledged;
    out.document = document_of(answer, document_pointer);
    return out;
  }
  const auto reason = reason_of(answer);
  out.detail = "HTTP " + std::to_string(status);
  if (answer.replayed) out.detail += " again";
  if (!reason.empty()) out.detail += ": " + reason;
  const auto wait_s = std::clamp<std::int64_t>(answer.retry_after_s, 0, retry_after_s_max);
  out.retry_after_ms = static_cast<std::uint32_t>(wait_s * 1000);
  if (status == 410) {
    out.what = verdict::gone;
  } else if (status == 401 || status == 403 || status == 407) {
    out.endpoint_failure = true;
    if (!answer.failure.empty()) out.detail += ". " + answer.failure;
  } else if (status == 404 && !answer.replayed) {
    out.endpoint_failure = out.answered = true;  // the outbox finds out which is at fault
  } else if (status == 423 || (status == 409 && wait_s > 0 && !answer.replayed)) {
    out.tried = false;  // one locked object must not open the breaker
    out.unknown = status == 409;
  } else if (status < 400 || status >= 500 || status == 408 || status == 425 || status == 429) {
    out.answered = status == 500 || status == 501;
    out.throttled = wait_s > 0 && (status == 429 || status == 503);
    out.unknown =
        status == 302 || status == 303 || (status >= 500 && status != 501 && status != 503);
  } else {
    out.what = verdict::dead;
  }
  return out;
}

attempt_result verdict_of(const rest_answer& answer, const mapped_request& request,
                          const attempt& a) {
  auto out = verdict_of(answer, request.document_pointer);
  if (out.what == attempt_result::verdict::acknowledged)
    check_success(out, answer, request.response, a);
  return with_retry_rules(std::move(out), answer, request, a);
}

attempt_result verdict_of_rejection(const rest_answer& answer, const mapped_request& request,
                                    const attempt& a) {
  attempt_result out;
  reject_success(out, answer, explanation_of(answer));
  if (answer.status == 0) out.detail = shortened(answer.failure);
  out = with_retry_rules(std::move(out), answer, request, a);
  out.refused = out.what == attempt_result::verdict::dead && !out.unknown;
  return out;
}

void reject_stated_failure(attempt_result& acknowledged, const rest_answer& answer,
                           const attempt& a) {
  const auto reason = stated_failure(answer);
  if (reason.empty()) return;
  reject_success(acknowledged, answer, reason);
  acknowledged.unknown |=
      a.may_repeat || !json_value::parse(answer.body);  // a text is weak evidence
}

bool says_not_found(const rest_answer& answer, const json_value& file,
                    std::string_view document_pointer) {
  const auto* condition = file.at(not_found_pointer);
  if (condition == nullptr || answer.status < 200 || answer.status >= 300) return false;
  const auto body = json_value::parse(answer.body);
  if (!body || !document_of(answer, document_pointer).empty()) return false;
  template_renderer render(file, *body, {});
  const auto is_met = meets_condition(render, condition);
  return is_met && *is_met;
}

std::optional<attempt_result> verdict_of_lookup(const rest_answer& answer,
                                                const mapped_request& request) {
  return verdict_of_lookup(answer, request, json_value::make_object());
}

std::optional<attempt_result> verdict_of_lookup(const rest_answer& answer,
                                                const mapped_request& request,
                                                const json_value& file) {
  // A 404 page comes from a gateway or a wrong path and says nothing about the booking.
  if (answer.status == 204 || (answer.status == 404 && !answer.body.starts_with('<')))
    return std::nullopt;
  const std::string_view pointer = request.lookup.document_pointer;
  if (says_not_found(answer, file, pointer)) return std::nullopt;
  auto out = verdict_of(answer, pointer);
  if (out.what == attempt_result::verdict::acknowledged) {
    out.detail = error_of_lookup(answer, request.response.error_pointer, file);
    if (out.detail.empty() && !out.document.empty()) return out;
    // Absence must be explicit: the pointer leads to or through an empty value. A misspelt pointer
    // would otherwise cause a second booking.
    if (const auto body = json_value::parse(answer.body); body && out.detail.empty()) {
      auto reached = pointer;
      while (body->at(reached) == nullptr) reached = reached.substr(0, reached.rfind('/'));
      if (is_empty_result(*body->at(reached))) return std::nullopt;
    }
    if (out.detail.empty())
      out.detail = "the response is not empty but has no document at " + std::string(pointer);
    else
      out.detail +=
          " (if this means that nothing was found, set not_found in the mapping's defaults)";
  }
  out.answered |= out.what != attempt_result::verdict::retry;
  out.what = attempt_result::verdict::retry;
  out.unknown = false;  // a lookup books nothing
  out.detail = "lookup failed: " + out.detail;
  return out;
}

}  // namespace millrace
