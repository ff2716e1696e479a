// A response in another format is turned into JSON, so that documents, errors and lookups have one
// set of rules.
#include "nodes/adapters/exchange/response_judge.hpp"

#include <algorithm>

#include "nodes/adapters/exchange/explanations.hpp"
#include "nodes/adapters/exchange/response_conditions.hpp"
#include "nodes/adapters/exchange/web_page.hpp"
#include "nodes/adapters/kit/http/guarded_client.hpp"
#include "nodes/adapters/kit/outcomes.hpp"
#include "nodes/adapters/mapping/mapping_rules.hpp"
#include "nodes/adapters/mapping/request_members.hpp"
#include "schemas/text.hpp"

namespace millrace::exchange {
namespace {

using response_kind = transports::response::outcome;
using judged = attempt_result::verdict;

bool is_success(long status) { return status >= 200 && status < 300; }

void decode_into(reading& out, const mapped_request& request) {
  const auto& details = details_of(request);
  auto tree = decode_response(request, out.answer.body);
  // A gateway's page can be well-formed XML.
  if (tree && details.response_format && tree->has("html"))
    tree = error{"document.invalid", "It is an HTML page."};
  if (!tree) {
    out.unreadable = tree.error().detail;
    return;
  }
  out.tree = *std::move(tree);
  if (details.response_format) out.fault = details.response_format->fault_in(out.tree);
  if (request.document_pointer.starts_with(headers_pointer)) {
    const auto name = member_name(request.document_pointer);
    auto both = out.tree.is_object() ? out.tree : json_value::make_object();
    const auto value = json_value::make_object({{name, out.headers.text(fold_case(name))}});
    out.answer.body = both.set("millrace", json_value::make_object({{"headers", value}})).dump();
  } else if ((details.response_format || !details.decode.is_null()) &&
             (out.tree.is_object() || out.tree.is_array())) {
    out.answer.body = out.tree.dump();
    out.answer.has_only_texts = details.response_format != nullptr;
  }
  if (out.fault) out.answer.reason = out.fault->reason;
}

bool reads_status(const json_value& condition) {
  return condition.has("/millrace/status") ||
         (condition.has("$lua") && condition.dump().find("millrace.status") != std::string::npos);
}

enum class stated : std::uint8_t { nothing, rejected, booked, accepted };

/// A condition is written for the system's own responses. It must not turn a gateway's 502 into a
/// rejection or a booking, so it judges an error status only if it names statuses itself.
result<stated> stated_outcome(const json_value& file, const reading& response,
                              const request_details& details) {
  const bool is_fine = is_success(response.answer.status) && response.unreadable.empty();
  const bool is_refusal = response.fault || verdict_of(response.answer, "").what == judged::dead;
  std::optional<error> failure;
  for (const auto& [what, condition] :
       {std::pair{stated::rejected, &details.rejected}, std::pair{stated::booked, &details.booked},
        std::pair{stated::accepted, &details.accepted}}) {
    const bool is_typical = what == stated::rejected
                                ? is_fine || (is_refusal && response.unreadable.empty())
                                : is_fine && !response.fault;
    const bool takes_any_success = condition->is_object() && condition->members().empty() &&
                                   is_success(response.answer.status) && !response.fault;
    if (condition->is_null() || (!is_typical && !takes_any_success && !reads_status(*condition)))
      continue;
    // Lua for one kind of response often reads a member that the other kinds lack.
    const auto is_met = test_condition(file, response, *condition,
                                       what == stated::rejected ? matching::any : matching::all);
    if (is_met && *is_met) return what;
    if (!is_met && !failure) failure = is_met.error();
  }
  if (failure) return *failure;
  return stated::nothing;
}

attempt_result unclear_outcome(const reading& response, const std::string& why) {
  auto out = connectors::attempt_failed(status_label(response.answer) + why, true);
  out.answered = true;
  return out;
}

std::string with_values(const std::string& sentence, const json_value& file,
                        const reading& response, const request_details& details) {
  const auto values = values_read(file, response, details);
  return values.empty() ? sentence : sentence + " (it has " + values + ')';
}

/// The system has responded, so a repeat would get the same response and may book again.
attempt_result unexpected_success(const reading& response, const json_value& file,
                                  const mapped_request& request, const attempt& a) {
  const auto& reason = response.answer.reason;
  auto out = unclear_outcome(response, with_values(" that meets none of the mapping's conditions",
                                                   file, response, details_of(request)) +
                                           (reason.empty() ? "" : ": " + reason));
  const bool is_delivery = a.number != 0;
  if (is_delivery && !a.sets_state && request.lookup.method.empty()) out.what = judged::dead;
  return out;
}

/// In a list, another statement may insert the row instead.
bool has_updated_nothing(const reading& response, const mapped_request& request) {
  return request.method == statement_method && !details_of(request).is_listed &&
         fold_case(trim_blanks(request.path)).starts_with("update") &&
         response.tree.text("affected") == "0";
}

attempt_result as_accepted(attempt_result out, const late_rules& late) {
  out.what = judged::accepted;
  out.pending = false;
  out.polled = late.is_polled;
  out.result_within_s = late.within_s;
  if (!late.ticket.empty()) out.document = late.ticket;
  return out;
}

/// Whether a success without a matching `booked` says only that the system has the message.
bool confirms_later(const mapped_request& request) {
  const auto& late = details_of(request).late;
  return late.is_polled || (request.method == statement_method && !late.stored_is_booked);
}

attempt_result judge_without_answer(const reading& response, const mapped_request& request,
                                    const attempt& a) {
  const auto& late = details_of(request).late;
  if (response.what == response_kind::stored)
    return late.stored_is_booked ? connectors::attempt_booked({})
                                 : as_accepted(connectors::attempt_booked({}), late);
  if (response.what == response_kind::refused)
    return verdict_of_rejection(response.answer, request, a);
  auto out = verdict_of(response.answer, "");
  out.retry_after_ms = static_cast<std::uint32_t>(
      std::clamp<std::int64_t>(response.answer.retry_after_s, 0, retry_after_s_max) * 1000);
  // The transport works, and only this message must wait. An open breaker would delay the others.
  if (response.what == response_kind::unsent && out.retry_after_ms > 0 && !out.endpoint_failure)
    out.tried = false;
  return out;
}

/// The rules for plain JSON, of which only an explicit `error` can overrule a condition.
attempt_result judge_stated_success(reading response, const mapping& map, mapped_request request,
                                    const attempt& a) {
  if (!is_success(response.answer.status) || response.answer.status == 202)
    response.answer.status = 200;
  request.response.needs_document = false;
  if (request.response.error_pointer == success_flag) request.response.error_pointer.clear();
  return judge_response(response.answer, response.content_type, map, request, a, true);
}

attempt_result judge_details(reading response, const mapping& map, const mapped_request& request,
                             const attempt& a, bool knows_errors) {
  const auto& details = details_of(request);
  const auto status = response.answer.status;
  response.answer.reason = reason_in(map.file(), response, details.reason);
  const auto reason = response.answer.reason;
  const auto said = stated_outcome(map.file(), response, details);
  const auto what = said ? *said : stated::nothing;
  // A fault can also come with 401 or 503, which say more about it.
  const bool is_senders_fault =
      response.fault && response.fault->is_senders && what == stated::nothing &&
      (is_success(status) || status == 500 || verdict_of(response.answer, "").what == judged::dead);
  if (what == stated::rejected || is_senders_fault)
    return verdict_of_rejection(response.answer, request, a);
  if (what != stated::nothing) {
    auto out = judge_stated_success(std::move(response), map, request, a);
    const bool is_open = what == stated::accepted && out.what == judged::acknowledged;
    return is_open ? as_accepted(std::move(out), details.late) : out;
  }
  auto out = judge_response(response.answer, response.content_type, map, request, a, knows_errors);
  if (!is_success(status) || out.what == judged::dead) return out;
  if (response.fault) return unclear_outcome(response, " with a fault: " + reason);
  const bool is_soap =
      details.response_format && details.response_format->name().starts_with("soap");
  const bool needs_tree =
      is_soap || !details.booked.is_null() || !details.rejected.is_null() ||
      !details.accepted.is_null() ||
      (details.response_format && request.response.error_pointer != success_flag &&
       !request.response.error_pointer.empty());
  if (!response.unreadable.empty() && (needs_tree || request.response.needs_document))
    return unclear_outcome(response, " with a body that cannot be read: " + response.unreadable);
  if (!said)
    return unclear_outcome(response, ", but a condition has failed: " + said.error().detail);
  if (!details.booked.is_null() || (!details.accepted.is_null() && !confirms_later(request)))
    return unexpected_success(response, map.file(), request, a);
  if (details.late.stored_is_booked && has_updated_nothing(response, request))
    return connectors::attempt_refused("The UPDATE has changed no row.");
  const bool is_open = out.what == judged::acknowledged && confirms_later(request);
  return is_open ? as_accepted(std::move(out), details.late) : out;
}

attempt_result failed_question(const reading& response, const std::string& kind) {
  auto out = verdict_of(response.answer, "");
  if (out.detail.empty())
    out.detail = response.unreadable.empty() ? response.answer.reason : response.unreadable;
  out.answered |= out.what != judged::retry || response.what == response_kind::refused;
  out.what = judged::retry;
  out.unknown = false;  // a question books nothing
  out.document.clear();
  out.detail = kind + " failed: " + out.detail;
  return out;
}

}  // namespace

reading read_response(const transports::response& response, const mapped_request& request,
                      bool needs_tree) {
  const bool is_answered = response.what == response_kind::answered;
  reading out{
      response.what,
      {is_answered ? response.status : 0, response.failure, response.body, false,
       response.retry_after_s, response.what == response_kind::unknown, response.concerns_all}};
  out.answer.is_http = response.is_http;
  const bool is_decoded = is_answered && (needs_tree || request.details);
  for (const auto& [name, value] : response.headers) {
    if (name == "content-type") out.content_type = value;
    if (name == "idempotent-replayed") out.answer.replayed = fold_case(value) == "true";
    if (is_decoded && !is_credential_header(name)) out.headers.set(fold_case(name), value);
  }
  if (is_decoded) decode_into(out, request);
  return out;
}

reading read_part(const rest_answer& part, const mapped_request& request) {
  reading out{part.status != 0 ? response_kind::answered : response_kind::unknown, part};
  if (request.details && part.status != 0) decode_into(out, request);
  return out;
}

bool meets(const json_value& file, const reading& response, const json_value& condition) {
  if (condition.is_null()) return false;
  const auto is_met = test_condition(file, response, condition, matching::any);
  return is_met && *is_met;
}

bool states_outcome(const json_value& file, const reading& response,
                    const mapped_request& request) {
  const auto said = stated_outcome(file, response, details_of(request));
  return said && *said != stated::nothing;
}

std::string reason_of_response(const reading& response, const json_value& file,
                               const mapped_request& request) {
  const auto named = reason_in(file, response, details_of(request).reason);
  return named.empty() ? explanation_in(response.tree) : named;
}

attempt_result judge(const reading& response, const mapping& map, const mapped_request& request,
                     const attempt& a, bool knows_errors) {
  if (response.what != response_kind::answered) return judge_without_answer(response, request, a);
  if (request.details) return judge_details(response, map, request, a, knows_errors);
  return judge_response(response.answer, response.content_type, map, request, a, knows_errors);
}

attempt_result judge_search(const reading& response, const mapping& map,
                            const mapped_request& request, const attempt& a) {
  if (!request.details && response.what == response_kind::answered)
    return verdict_of(response.answer, request, a);
  auto out = judge(response, map, request, a);
  if (out.what != judged::accepted) return out;
  return connectors::attempt_booked(verdict_of(response.answer, request.document_pointer).document);
}

bool states_absence(const reading& response, const json_value& file, const mapped_request& asked) {
  auto answer = response.answer;
  if (response.fault) answer.status = 200;
  return says_not_found(answer, file, asked.document_pointer);
}

mapped_request lookup_of(const mapped_request& request) {
  const auto& asked = request.lookup;
  return {asked.method,     asked.path, asked.body,   asked.document_pointer,
          request.response, {},         asked.details};
}

std::optional<attempt_result> judge_presence(const reading& response, const json_value& file,
                                             const mapped_request& asked) {
  const auto& answer = response.answer;
  const auto& details = details_of(asked);
  if (states_absence(response, file, asked)) return std::nullopt;
  if (response.fault || response.what == response_kind::refused ||
      (is_success(answer.status) && response.unreadable.empty() &&
       meets(file, response, details.rejected))) {
    auto failed = response;
    failed.answer.reason = reason_in(file, response, details.reason);
    if (failed.answer.reason.empty()) failed.answer.reason = "the response meets `rejected`";
    return failed_question(failed, "lookup");
  }
  mapped_request plain;
  plain.response = asked.response;
  plain.lookup.document_pointer = asked.document_pointer;
  return verdict_of_lookup(answer, plain, file);
}

std::optional<attempt_result> judge_lookup(const reading& response, const json_value& file,
                                           const mapped_request& request) {
  const auto asked = lookup_of(request);
  auto out = judge_presence(response, file, asked);
  if (!out || out->what != judged::acknowledged) return out;
  const auto& proof = details_of(asked).booked;
  const auto& details = details_of(request);
  const auto is_booked = proof.is_null()
                             ? result<bool>(details.accepted.is_null() && !details.late.is_polled &&
                                            (!confirms_later(request) || !details.booked.is_null()))
                             : test_condition(file, response, proof, matching::all);
  return is_booked && *is_booked ? *out : as_accepted(*std::move(out), details.late);
}

attempt_result judge_result(const reading& response, const json_value& file,
                            const mapped_request& asked) {
  const auto& details = details_of(asked);
  auto answer = response.answer;
  const auto said = response.what == response_kind::answered
                        ? stated_outcome(file, response, details)
                        : result<stated>(stated::nothing);
  answer.reason = reason_in(file, response, details.reason);
  if (said && *said == stated::booked) {
    answer.status = 200;
    return connectors::attempt_booked(verdict_of(answer, asked.document_pointer).document);
  }
  if (said && *said == stated::rejected) {
    auto out = connectors::attempt_refused("The system rejected the message after accepting it: " +
                                           explanation_of(answer));
    out.refused = true;
    return out;
  }
  if (!is_success(answer.status) || response.fault || !response.unreadable.empty())
    return failed_question(response, "the request for the result");
  attempt_result open;
  open.what = judged::accepted;
  open.polled = open.answered = true;
  open.detail = said ? with_values("The response has no result yet", file, response, details) + '.'
                     : "A condition of the result has failed: " + said.error().detail;
  return open;
}

}  // namespace millrace::exchange
