// A single request runs on the event loop. Tokens, lookups and batch links take several, and block.
// A single message that blocks is sent by the code that all transports share.
#include "nodes/adapters/rest/rest_transfer.hpp"

#include <algorithm>
#include <set>
#include <thread>

#include "nodes/adapters/exchange/delivery_run.hpp"
#include "nodes/adapters/exchange/response_judge.hpp"
#include "nodes/adapters/rest/http_sender.hpp"

namespace millrace {
namespace {

constexpr std::chrono::milliseconds link_poll_interval{500};

std::string idempotency_key_of(const outgoing& m) {
  return m.at->settings.quote_idempotency_key ? json_value(m.what.id).dump() : m.what.id;
}

std::string status_text_of(const rest_answer& response) {
  return response.status == 0 ? response.failure : std::to_string(response.status);
}

attempt_result verdict_on(const exchange::reading& response, const outgoing& m) {
  return exchange::judge(response, *m.at->map, m.request, m.what,
                         m.at->map != mapping::canonical());
}

webhook_form form_of(const checked_endpoint& at, std::function<std::int64_t()> unix_seconds) {
  return {at.secrets, at.settings.quote_idempotency_key, std::move(unix_seconds)};
}

exchange::route route_to(const checked_endpoint& at, http_sender& through) {
  return {*at.session, through, at.reader.get(), at.settings.settle_ms};
}

batch_end end_after(const attempt_result& verdict) {
  return verdict.what == attempt_result::verdict::retry ? batch_end::failed : batch_end::heard;
}

mapped_request batch_of(const std::vector<outgoing>& messages) {
  std::vector<batch_part> parts;
  for (const auto& m : messages) {
    auto& p = parts.emplace_back(batch_part{m.what.id, &m.request, {}});
    p.headers = {{"idempotency-key", idempotency_key_of(m)},
                 {"traceparent", traceparent_of(m.what)}};
    if (const auto vendors = tracestate_of(m.what); !vendors.empty())
      p.headers.emplace_back("tracestate", vendors);
    if (!m.what.correlation.empty()) p.headers.emplace_back("correlation-id", m.what.correlation);
  }
  return {"POST", std::string(batch_path), batch_body(parts), {}};
}

}  // namespace

http_request lookup_http_request(std::string_view url, const lookup_request& lookup,
                                 long timeout_ms) {
  http_headers headers{{"Accept", "application/json"}, {"Cache-Control", "no-cache"}};
  if (!lookup.body.empty()) headers.emplace_back("Content-Type", "application/json");
  return {lookup.method, join_url(url, lookup.path), std::move(headers), lookup.body, timeout_ms};
}

long outgoing::remaining_ms() const { return exchange::remaining_ms(what, since); }

bool outgoing::is_settling() const { return exchange::is_settling(what, at->settings.settle_ms); }

bool outgoing::stops_when_unknown() const {
  if (at->settings.resend_unknown || what.sets_state || what.accepted || is_listed) return false;
  return exchange::lacks_repeat_guard(at->map->file(), request, list.get());
}

void outgoing::end(attempt_result r) const {
  if (r.unknown && stops_when_unknown()) r.what = attempt_result::verdict::dead;
  done(std::move(r));
}

rest_transfer::rest_transfer(std::vector<outgoing> messages)
    : messages_(std::move(messages)),
      credentials_(at().client->credentials()),
      logon_(at().session->current()) {
  // The blocking path reports a secret that does not fit its place.
  const auto& first = messages_.front().request;
  if (logon_ && details_of(first).reveal && !at().session->on_wire(first, {}, *logon_))
    logon_.reset();
}

http_request rest_transfer::batch_request(std::int64_t now_s) const {
  auto sent = batch_of(messages_);
  // The same batch again has the same id, another one another.
  auto headers =
      signature_headers(at().secrets, "batch_" + short_hash(sent.body, 16), now_s, sent.body);
  headers.emplace(headers.begin(), "Content-Type", "application/json");
  headers.emplace_back("Prefer", "continue-on-error");
  return {sent.method, join_url(at().settings.url, sent.path), std::move(headers),
          std::move(sent.body), messages_.front().what.timeout_ms};
}

void rest_transfer::prepare(CURL* easy, const rest_options& options) {
  const auto& first = messages_.front();
  http_request out;
  if (messages_.size() > 1) {
    out = batch_request(options.unix_seconds());
  } else {
    auto sent = *at().session->on_wire(
        first.request,
        {.id = first.what.id, .timeout_ms = first.what.timeout_ms, .delivery = &first.what},
        *logon_);
    const auto form = form_of(at(), options.unix_seconds);
    request_headers_ = own_headers(sent, &form);
    out = http_request_of(at().settings.url, std::move(sent), request_headers_);
  }
  if (credentials_)
    out.headers.insert(out.headers.end(), credentials_->begin(), credentials_->end());
  transfer_.emplace(easy, *at().client, std::move(out),
                    options.answer_bytes_max * messages_.size());
  curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, options.connect_ms_max);
}

batch_end rest_transfer::end(CURL*, CURLcode how) {
  auto outcome = transfer_->finish(how);
  if (credentials_ && at().client->expire(outcome, *credentials_)) return batch_end::unfinished;
  if (messages_.size() == 1) return finish_single(response_of(std::move(outcome)));
  take_batch(std::move(outcome));
  return batch_.next_link.empty() ? finish_batch() : batch_end::unfinished;
}

batch_end rest_transfer::finish_single(transports::response response) {
  auto& m = messages_.front();
  const bool has_expired = at().session->take(response, m.request, logon_);
  response.added_headers = std::move(request_headers_);
  const connectors::transcript recording;
  if (m.lookup) connectors::transcript::note(*m.lookup);
  if (has_expired) {
    exchange::note_exchange(m.request, std::move(response));
    m.lookup = connectors::transcript::take().exchanges.back();  // to precede the next request
    return batch_end::unfinished;
  }
  auto seen = exchange::read_response(response, m.request);
  auto verdict = verdict_on(seen, m);
  answer_ = std::move(seen.answer);
  exchange::note_exchange(
      {m.request.method, m.request.path, std::move(m.request.body), {}, {}, {}, m.request.details},
      std::move(response), m.at->map == mapping::canonical());
  const auto how = end_after(verdict);
  m.end(std::move(verdict));
  return how;
}

bool rest_transfer::needs_blocking() const {
  const auto& m = messages_.front();
  return !credentials_ || !logon_ || exchange::needs_lookup(m.request, m.what) || m.list ||
         m.freed || m.what.accepted;
}

std::optional<attempt_result> rest_transfer::look_up() {
  auto& m = messages_.front();
  http_sender through(at().client, at().settings.url, form_of(at(), {}));
  const connectors::transcript recording;
  auto known = exchange::look_up(route_to(at(), through), m.request, m.what);
  if (auto noted = connectors::transcript::take(); !noted.exchanges.empty())
    m.lookup = std::move(noted.exchanges.back());
  return known;
}

batch_end rest_transfer::run_blocking(const rest_options& options) {
  if (messages_.size() == 1) {
    const auto& m = messages_.front();
    http_sender through(at().client, at().settings.url, form_of(at(), options.unix_seconds));
    const connectors::transcript recording;
    if (m.lookup) connectors::transcript::note(*m.lookup);
    auto verdict = exchange::run_delivery(route_to(at(), through), {m.request, m.list, m.freed},
                                          m.what, m.since);
    const auto how = verdict.tried ? end_after(verdict) : batch_end::heard;
    m.end(std::move(verdict));
    return how;
  }
  if (batch_.next_link.empty()) {
    if (remaining_ms() < messages_.front().what.timeout_ms) {
      for (auto& m : messages_) conclude(m, late_attempt(), nullptr);
      return batch_end::heard;
    }
    take_batch(at().client->send(batch_request(options.unix_seconds())));
  }
  follow_links();
  return finish_batch();
}

batch_answer rest_transfer::parts_of(const rest_answer& answer) const {
  std::vector<std::string_view> ids;
  for (const auto& m : messages_) ids.push_back(m.what.id);
  return read_batch(answer, ids);
}

void rest_transfer::take_batch(http_outcome outcome) {
  used_credentials_ = std::move(outcome.credentials);
  answer_ = rest_answer_of(std::move(outcome));
  batch_ = parts_of(answer_);
}

// Messages that are still without a response at the end have an unknown outcome.
void rest_transfer::follow_links() {
  std::optional url = join_url(at().settings.url, batch_path);
  while (!batch_.next_link.empty() && (url = resolve_link(*url, batch_.next_link))) {
    auto outcome = at().client->send({"GET", *url, {}, {}, remaining_ms()});
    bool progress = false;
    if (outcome.status == 202) {
      batch_.next_link = outcome.header("location").empty() ? *url : outcome.header("location");
    } else {
      auto more = parts_of(rest_answer_of(std::move(outcome)));
      batch_.next_link = more.next_link;
      for (std::size_t i = 0; i < more.parts.size(); ++i) {
        if (more.parts[i].status == 0 || batch_.parts[i].status != 0) continue;
        batch_.parts[i] = std::move(more.parts[i]);
        progress = true;
      }
    }
    if (!progress && !batch_.next_link.empty()) std::this_thread::sleep_for(link_poll_interval);
  }
}

void rest_transfer::conclude(outgoing& m, attempt_result verdict, rest_answer* response) {
  const connectors::transcript recording;
  if (m.lookup) connectors::transcript::note(*m.lookup);
  if (response != nullptr)
    connectors::transcript::note({m.request.method,
                                  m.request.path,
                                  std::move(m.request.body),
                                  status_text_of(*response),
                                  std::exchange(response->body, {}),
                                  {},
                                  {},
                                  false,
                                  m.at->map == mapping::canonical(),
                                  used_credentials_});
  m.end(std::move(verdict));
}

batch_end rest_transfer::finish_batch() {
  const auto& answer = batch_;
  std::set<std::string_view> plants;
  for (std::size_t i = 0; i < messages_.size(); ++i) {
    attempt_result r;
    if (answer.how == batch_end::heard) {
      r = verdict_on(exchange::read_part(answer.parts[i], messages_[i].request), messages_[i]);
      r.tried &= answer.parts[i].status != 0;  // not named by a system that answers: it is well
    } else if (answer.how == batch_end::refused) {
      r.detail = "HTTP " + std::to_string(answer_.status) + ": not a batch response";
      r.unknown = answer_.status < 300;
      r.tried = false;
    } else {
      // One request has failed for each plant, whatever went with it, and no message in particular.
      r = verdict_of(answer_, {});
      r.answered = false;
      r.tried = plants.insert(messages_[i].what.plant).second;
    }
    rest_answer whole{answer_.status, answer_.failure, {}};
    conclude(messages_[i], std::move(r),
             answer.how == batch_end::heard ? &batch_.parts[i] : &whole);
  }
  return answer.how;
}

}  // namespace millrace
