// Each write of a list has the lookup and the judging of any delivery. Once a write has been
// booked, a failure must not say that the system has refused the delivery.
#include "nodes/adapters/exchange/delivery_run.hpp"

#include <algorithm>

#include "cluster/api/repeat_rule.hpp"
#include "cluster/base/sha256.hpp"
#include "nodes/adapters/exchange/response_judge.hpp"
#include "nodes/adapters/kit/delivery_json.hpp"
#include "nodes/adapters/kit/http/cut_list.hpp"
#include "nodes/adapters/kit/outcomes.hpp"
#include "nodes/adapters/kit/transcript.hpp"
#include "nodes/adapters/mapping/mapped_attempt.hpp"

namespace millrace::exchange {
namespace {

using request_verdict = attempt_result::verdict;
using attempt_start = std::chrono::steady_clock::time_point;

bool is_taken(const attempt_result& outcome) {
  return outcome.what == request_verdict::acknowledged || outcome.what == request_verdict::accepted;
}

transports::request query_envelope(const attempt& a, long timeout_ms) {
  return {.key = a.key, .timeout_ms = timeout_ms, .is_query = true, .delivery = &a};
}

/// For a transport that gets all replies on one channel. The arguments outlive the request.
std::function<bool(const std::string&)> reply_test(const json_value& file,
                                                   const mapped_request& request,
                                                   const attempt& a) {
  const auto& details = details_of(request);
  if (details.booked.is_null() && details.rejected.is_null() && details.accepted.is_null())
    return {};
  return [&file, &request, &a](const std::string& body) {
    const auto names_it = [&](const auto& self, const json_value& node) -> bool {
      const auto in_member = [&](const auto& one) { return self(self, one.value); };
      const auto text = node.text();
      return (!text.empty() && (text == a.id || text == a.reference)) ||
             std::ranges::any_of(node.members(), in_member) ||
             std::ranges::any_of(node.items(), [&](const auto& one) { return self(self, one); });
    };
    const auto reply = read_response(
        {.what = transports::response::outcome::answered, .status = 200, .body = body}, request);
    return names_it(names_it, reply.tree) && states_outcome(file, reply, request);
  };
}

class delivery_run {
 public:
  delivery_run(const route& to, attempt a, attempt_start since)
      : to_(to), file_(to.with.map().file()), attempt_(std::move(a)), since_(since) {}

  attempt_result run(const delivery_plan& plan) {
    if (attempt_.accepted) return ask_for_result(plan.request);
    if (plan.freed) {
      // An earlier attempt that is still running would free the lot after the next hold has
      // arrived.
      if (can_ask() && settling()) return unsettled_attempt();
      if (const auto is_free = connectors::check_stock_is_free(*to_.plant, *plan.freed); !is_free)
        return connectors::attempt_unmapped(is_free.error(), attempt_);
    }
    list_ = plan.list.get();
    in_transaction_ = plan.request.method == statement_method;
    if ((in_transaction_ || list_ == nullptr) && can_ask() && needs_lookup(plan.request, attempt_))
      if (auto known = look_up(to_, plan.request, attempt_)) return *std::move(known);
    if (in_transaction_) return run_transaction(plan.request);
    return list_ != nullptr ? run_list() : write(plan.request, attempt_);
  }

 private:
  [[nodiscard]] bool can_ask() const { return to_.over == nullptr || to_.over->answers; }
  [[nodiscard]] bool settling() const { return is_settling(attempt_, to_.settle_ms); }
  [[nodiscard]] long time_left_ms() const { return remaining_ms(attempt_, since_); }

  attempt_result ask_for_result(const mapped_request& request) {
    const auto response =
        to_.with.send(to_.through, request, query_envelope(attempt_, attempt_.timeout_ms));
    return judge_result(read_response(response, request), file_, request);
  }

  /// `response` gets the body as later requests read it.
  attempt_result write(const mapped_request& request, const attempt& a,
                       std::string* response = nullptr) {
    if (time_left_ms() < a.timeout_ms) return late_attempt();
    transports::request envelope{.id = a.id,
                                 .key = a.key,
                                 .may_repeat = a.may_repeat || a.after_restore,
                                 .is_resent = a.is_resent,
                                 .timeout_ms = a.timeout_ms,
                                 .is_reply = reply_test(file_, request, a),
                                 .created_at = a.filed_at,
                                 .number = a.number,
                                 .delivery = &a};
    auto sent = to_.with.send(to_.through, request, envelope);
    const bool retried_by_operator = a.repeat_age_ms == UINT32_MAX;
    if (sent.stays_unknown && (a.sets_state || retried_by_operator || !a.may_repeat)) {
      envelope.may_repeat = false;
      sent = to_.with.send(to_.through, request, envelope);
    }
    if (to_.preset != nullptr && to_.preset->judge)
      if (auto own = to_.preset->judge(a, request, sent)) return *std::move(own);
    auto seen = read_response(sent, request);
    const auto& map = to_.with.map();
    auto out = judge(seen, map, request, a, &map != mapping::canonical().get());
    if (sent.stays_unknown) out.what = request_verdict::dead;
    if (response != nullptr) *response = std::move(seen.answer.body);
    return out;
  }

  attempt_result run_transaction(const mapped_request& first) {
    const auto failure_of = [&](const transports::response& step) {
      return judge(read_response(step, first), to_.with.map(), first, attempt_);
    };
    constexpr auto stored = transports::response::outcome::stored;
    const auto begun = to_.through.begin(attempt_.timeout_ms);
    auto out = begun.what != stored ? failure_of(begun)
               : list_ != nullptr   ? run_list()
                                    : write(first, attempt_);
    if (begun.what != stored)
      note_exchange({std::string(statement_method), "BEGIN", {}, {}}, begun);
    if (!is_taken(out)) {
      to_.through.roll_back();
      out.unknown = out.what == request_verdict::dead && attempt_.may_repeat;
      return out;
    }
    const auto ended = to_.through.commit(std::clamp<long>(time_left_ms(), 1, attempt_.timeout_ms));
    note_exchange({std::string(statement_method), "COMMIT", {}, {}}, ended);
    return ended.what == stored ? out : failure_of(ended);
  }

  attempt_result run_list() {
    for (const auto& request : list_->requests()) {
      auto rendered = list_->render(request);
      if (!rendered) return failed(connectors::attempt_unmapped(rendered.error(), attempt_));
      if (rendered->empty()) may_be_booked_ |= attempt_.may_repeat && !is_search(request);
      for (std::size_t position = 0; position < rendered->size(); ++position) {
        auto& wanted = (*rendered)[position];
        if (to_.over != nullptr)
          if (const auto fits = adapt(wanted, *to_.over, *to_.preset); !fits)
            return failed(connectors::attempt_unmapped(fits.error(), attempt_));
        auto outcome = is_search(request) ? search(request, wanted, request.text("on_empty"))
                                          : listed_write(request, wanted, position);
        if (!is_taken(outcome)) return failed(named(request, std::move(outcome)));
        if (is_search(request)) searches_.emplace_back(&request, wanted);
        if (!is_search(request) || !has_booking_document_) take_result(request, std::move(outcome));
      }
    }
    if (auto failure = repeat_searches()) return failed(*std::move(failure));
    if (cut_search_ != nullptr)
      return failed(
          named(*cut_search_, postponed_attempt("the search has further records. Let it find only "
                                                "those that are still to be changed")));
    return acceptance_.value_or(result_);
  }

  static attempt_result named(const json_value& request, attempt_result outcome) {
    outcome.detail += " (request \"" + request.text("name") + "\")";
    return outcome;
  }

  [[nodiscard]] attempt_result failed(attempt_result outcome) const {
    // The outbox remembers an unknown outcome, and each further one restarts the time to settle.
    if (outcome.what == request_verdict::retry)
      outcome.unknown |= has_written_ && !settling();
    else
      outcome.unknown |= has_written_ || may_be_booked_;
    return outcome;
  }

  /// A response that says "not done" proves nothing while an earlier attempt may still be running.
  /// A lookup waits by itself.
  [[nodiscard]] bool must_settle(const json_value& request) const {
    return settling() && !has_lookup(request) && request.text("repeatable") != "true" &&
           depends_on_responses(file_, request);
  }

  /// If one write is only accepted, so is the delivery.
  void take_result(const json_value& request, attempt_result outcome) {
    if (outcome.what == request_verdict::accepted) {
      if (outcome.document.empty() && acceptance_) outcome.document = acceptance_->document;
      acceptance_ = std::move(outcome);
      return;
    }
    has_booking_document_ |= !is_search(request) && !outcome.document.empty();
    if (outcome.document.empty()) outcome.document = result_.document;
    result_ = std::move(outcome);
  }

  attempt_result search(const json_value& request, mapped_request rendered,
                        const std::string& on_empty) {
    // A search books nothing, so it may be cut short by the end of the attempt.
    const auto timeout_ms = std::min<long>(time_left_ms(), attempt_.timeout_ms);
    if (timeout_ms <= 0) return late_attempt();
    rendered.response.needs_document = rendered.response.waits_after_202 = false;
    const auto sent = to_.with.send(to_.through, rendered, query_envelope(attempt_, timeout_ms));
    const auto seen = read_response(sent, rendered);
    auto out = judge_search(seen, to_.with.map(), rendered, attempt_);
    out.unknown = out.what == request_verdict::dead && attempt_.may_repeat;
    // After a POST, a 404 means that the path is wrong.
    const bool may_be_empty = out.what == request_verdict::acknowledged
                                  ? out.document.empty()
                                  : seen.answer.status == 404 && rendered.method == "GET";
    if (may_be_empty || states_absence(seen, file_, rendered)) {
      if (auto unclear = judge_presence(seen, file_, rendered)) return *std::move(unclear);
      out = found_nothing(on_empty);
    }
    if (out.what != request_verdict::acknowledged) return out;
    list_->take_response(request, seen.answer.body);
    if (list_->is_cut(request, !next_in_link_header({sent.status, sent.headers, {}}).empty()))
      cut_search_ = &request;
    if (const auto count = list_->ambiguous_results(request)) {
      out = connectors::attempt_refused("the search found " + std::to_string(count) +
                                        " records, but the rule uses only the first. Narrow the "
                                        "search, or repeat the later request with \"each\"");
      out.unknown = attempt_.may_repeat;
    }
    return out;
  }

  /// A server may cut a list without a sign. The rest shows once the first records are changed. It
  /// needs a further attempt, which is safe only if no write can book twice.
  std::optional<attempt_result> repeat_searches() {
    if (!has_written_ || in_transaction_ || may_book_twice(file_, list_->requests().back()))
      return std::nullopt;
    for (const auto& [request, rendered] : searches_) {
      const auto changed = list_->used_records(*request);
      if (changed.empty() || cut_search_ != nullptr) continue;
      auto outcome = search(*request, rendered, "continue");
      if (outcome.what != request_verdict::acknowledged) return named(*request, std::move(outcome));
      if (!std::ranges::includes(changed, list_->used_records(*request))) cut_search_ = request;
    }
    return std::nullopt;
  }

  [[nodiscard]] attempt_result found_nothing(const std::string& on_empty) const {
    if (on_empty == "continue") return connectors::attempt_booked({});
    if (on_empty == "wait") return postponed_attempt("the search has found nothing so far");
    auto out = connectors::attempt_refused("the search found nothing");
    out.unknown = attempt_.may_repeat;
    return out;
  }

  /// Separates the keys of the requests of "each". A repeated fact has the same items, but its
  /// requests can have other timestamps.
  [[nodiscard]] std::string key_of_item(const json_value& request, const mapped_request& rendered,
                                        std::size_t position) const {
    const auto* item = attempt_.names_fact ? list_->delivered_item(request, position) : nullptr;
    return sha256_hex(item != nullptr ? item->dump() : rendered.path + rendered.body).substr(0, 16);
  }

  /// Even a first attempt makes the lookup: another delivery may have stopped after this request.
  attempt_result listed_write(const json_value& request, const mapped_request& rendered,
                              std::size_t position) {
    if (time_left_ms() < attempt_.timeout_ms) return late_attempt();
    if (must_settle(request)) return unsettled_attempt();
    auto part = attempt_;
    part.id += '-' + request.text("name");
    if (request.has("each")) part.id += '-' + key_of_item(request, rendered, position);
    std::string response;
    if (has_lookup(request) && can_ask())
      if (auto known = look_up(to_, rendered, part, &response)) {
        if (!is_taken(*known)) return *std::move(known);
        may_be_booked_ = true;
        list_->take_lookup(request, response);
        return *std::move(known);
      }
    auto out = write(rendered, part, &response);
    if (!is_taken(out)) return out;
    if (out.pending && &request != &list_->requests().back()) {
      out = postponed_attempt(out.detail);  // later requests need the booking
      out.unknown = true;
      return out;
    }
    has_written_ = true;
    list_->take_response(request, response);
    return out;
  }

  const route& to_;
  const json_value& file_;
  attempt attempt_;
  const attempt_start since_;
  request_list* list_ = nullptr;
  attempt_result result_ = connectors::attempt_booked({});
  std::optional<attempt_result> acceptance_;
  std::vector<std::pair<const json_value*, mapped_request>> searches_;  // as they were sent
  const json_value* cut_search_ = nullptr;
  bool in_transaction_ = false;
  bool has_booking_document_ = false;  // `result_` has the document of a write
  bool has_written_ = false;           // in this attempt
  bool may_be_booked_ = false;         // by an earlier attempt
};

}  // namespace

result<delivery_plan> plan_delivery(const schema_model& model, const mapping& map, const attempt& a,
                                    const std::string& time_zone, bool has_lists,
                                    bool guards_lifts) {
  delivery_plan out;
  if (guards_lifts && !a.accepted)
    if (auto freed = connectors::stock_freed_by(map, a, time_zone))
      out.freed = std::make_shared<connectors::freed_stock>(*std::move(freed));
  auto first = [&]() -> result<mapped_request> {
    if (!has_lists && !a.accepted) return request_of(model, a, map, time_zone);
    const auto text = envelope_of(model, a);
    const auto envelope = text ? json_value::parse(*text) : text.error();
    if (!envelope) return envelope.error();
    const mapping_context context{a.plant, time_zone, a.reference};
    if (a.accepted) return render_result(map.file(), *envelope, context, a.ticket);
    template_renderer render(map.file(), *envelope, context_for(*envelope, context));
    const auto rule = choose_rule(map.file(), *envelope, render);
    if (!rule) return rule.error();
    if (!rule->node->has("requests"))
      return render_request(map.file(), *rule->node, *envelope, render);
    out.list = std::make_shared<request_list>(map.file(), *rule->node, *envelope, context);
    return out.list->first();
  }();
  if (!first) return std::move(first).error();
  out.request = *std::move(first);
  return out;
}

attempt_result unasked_result(const error& why) {
  attempt_result out;
  out.what = request_verdict::accepted;
  out.polled = true;  // the mapping may be corrected
  out.detail = "The result cannot be asked for: " + why.detail;
  return out;
}

bool lacks_repeat_guard(const json_value& file, const mapped_request& request,
                        const request_list* list) {
  if (list == nullptr) return request.lookup.method.empty();
  const auto is_unguarded = [&](const json_value& one) { return may_book_twice(file, one); };
  if (request.method == statement_method)
    return request.lookup.method.empty() && std::ranges::any_of(list->requests(), is_unguarded);
  return is_unguarded(list->requests().back());  // loading has checked the others
}

// Every retry is looked up, since a gateway may answer 503 for a request that it has passed on.
bool needs_lookup(const mapped_request& request, const attempt& a) {
  return !request.lookup.method.empty() && (a.may_repeat || a.after_restore || a.attempt > 1);
}

long remaining_ms(const attempt& a, attempt_start since) {
  return a.timeout_ms * 19L / 10 -
         (std::chrono::steady_clock::now() - since) / std::chrono::milliseconds(1);
}

bool is_settling(const attempt& a, std::uint32_t settle_ms) {
  return may_still_be_booking(a, settle_ms > 0 ? settle_ms : default_settle_ms(a));
}

result<void> adapt(mapped_request& request, const transports::transport& over,
                   const output_preset& preset) {
  if (!over.method.empty() && request.method != statement_method) request.method = over.method;
  if (!over.answers) request.lookup = {};
  return preset.adjust ? preset.adjust(request) : result<void>();
}

attempt_result run_delivery(const route& to, const delivery_plan& plan, attempt a,
                            attempt_start since) {
  return delivery_run(to, std::move(a), since).run(plan);
}

std::optional<attempt_result> look_up(const route& to, const mapped_request& request, attempt& a,
                                      std::string* response) {
  const auto asked = lookup_of(request);
  auto seen =
      read_response(to.with.send(to.through, asked, query_envelope(a, a.timeout_ms)), asked);
  auto known = judge_lookup(seen, to.with.map().file(), request);
  if (response != nullptr) *response = std::move(seen.answer.body);
  if (known) return known;
  if (is_settling(a, to.settle_ms)) return unsettled_attempt();
  a.may_repeat = a.after_restore = false;
  return std::nullopt;
}

}  // namespace millrace::exchange
