// The checks of addresses hook into the connection itself, so a name cannot change in between.
#include "nodes/adapters/rest/rest_transfer.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <cctype>
#include <set>

namespace millrace {
namespace {

mapped_request batch_of(const std::vector<outgoing>& messages) {
  std::vector<batch_part> parts;
  for (const auto& m : messages) {
    auto& p = parts.emplace_back(batch_part{m.what.id, &m.request, {}});
    p.headers = {{"idempotency-key", m.what.id}, {"traceparent", traceparent_of(m.what)}};
    if (!m.what.correlation.empty()) p.headers.emplace_back("correlation-id", m.what.correlation);
  }
  return {"POST", std::string(batch_path), batch_body(parts), {}};
}

}  // namespace

void outgoing::end(attempt_result r) const {
  if (r.what != attempt_result::verdict::acknowledged)
    spdlog::warn(
        "delivery plant={} system={} id={} attempt={} verdict={} correlation={} detail=\"{}\"",
        what.plant, EnumNameSystem(what.system), what.id, what.attempt,
        r.what == attempt_result::verdict::retry  ? "retry"
        : r.what == attempt_result::verdict::dead ? "dead"
                                                  : "gone",
        what.correlation, r.detail);
  else
    spdlog::debug(
        "delivery plant={} system={} id={} attempt={} verdict=acknowledged correlation={}",
        what.plant, EnumNameSystem(what.system), what.id, what.attempt, what.correlation);
  done(std::move(r));
}

rest_transfer::rest_transfer(std::vector<outgoing> messages) : messages_(std::move(messages)) {
  if (messages_.size() > 1) batch_ = batch_of(messages_);
}

const mapped_request& rest_transfer::sent() const {
  return messages_.size() > 1 ? batch_ : messages_.front().request;
}

std::size_t rest_transfer::take_body(char* data, std::size_t size, std::size_t count, void* self) {
  auto& t = *static_cast<rest_transfer*>(self);
  const std::size_t more = size * count;
  if (t.answer_.body.size() + more > t.answer_bytes_max_) return 0;  // ends the transfer
  t.answer_.body.append(data, more);
  return more;
}

std::size_t rest_transfer::take_header(char* data, std::size_t size, std::size_t count,
                                       void* self) {
  auto& t = *static_cast<rest_transfer*>(self);
  std::string line(data, size * count);
  std::transform(line.begin(), line.end(), line.begin(),
                 [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  if (line.starts_with("idempotent-replayed:") && line.find("true") != std::string::npos)
    t.answer_.replayed = true;
  return size * count;
}

curl_socket_t rest_transfer::open_checked(void* self, curlsocktype purpose,
                                          curl_sockaddr* address) {
  auto& t = *static_cast<rest_transfer*>(self);
  if (purpose != CURLSOCKTYPE_IPCXN || !t.at().guard.permits(&address->addr)) {
    t.refused_ = "the address is in a range that this endpoint may not reach";
    return CURL_SOCKET_BAD;
  }
  return ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

// A kept connection may have been opened for an endpoint with other permissions: checked again
// before each request.
int rest_transfer::check_reused(void* self, char* address, char*, int, int) {
  auto& t = *static_cast<rest_transfer*>(self);
  if (t.at().guard.permits(address)) return CURL_PREREQFUNC_OK;
  t.refused_ =
      "the address " + std::string(address) + " is in a range that this endpoint may not reach";
  return CURL_PREREQFUNC_ABORT;
}

void rest_transfer::prepare(CURL* easy, const rest_options& options) {
  add_headers(options.unix_seconds());
  answer_bytes_max_ = options.answer_bytes_max * messages_.size();
  const auto& to = at().settings;
  const auto timeout_ms = static_cast<long>(messages_.front().what.timeout_ms);
  const auto url = to.url + sent().path;
  curl_easy_setopt(easy, CURLOPT_URL, url.c_str());
  curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, CURL_HTTP_VERSION_1_1);
  curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, sent().method.c_str());
  curl_easy_setopt(easy, CURLOPT_POSTFIELDS, sent().body.data());
  curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(sent().body.size()));
  curl_easy_setopt(easy, CURLOPT_HTTPHEADER, headers_.get());
  curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, timeout_ms);
  curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, std::min(options.connect_ms_max, timeout_ms));
  curl_easy_setopt(easy, CURLOPT_FOLLOWLOCATION, 0L);
  curl_easy_setopt(easy, CURLOPT_PROXY, "");
  curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, take_body);
  curl_easy_setopt(easy, CURLOPT_WRITEDATA, this);
  curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, take_header);
  curl_easy_setopt(easy, CURLOPT_HEADERDATA, this);
  curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, open_checked);
  curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, this);
  curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, check_reused);
  curl_easy_setopt(easy, CURLOPT_PREREQDATA, this);
  curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, error_text_);
  if (!to.ca_file.empty()) curl_easy_setopt(easy, CURLOPT_CAINFO, to.ca_file.c_str());
}

void rest_transfer::add_header(const std::string& name, const std::string& value) {
  std::string line = name + ": " + value;
  std::replace_if(
      line.begin(), line.end(), [](unsigned char c) { return c < 0x20 || c == 0x7f; }, '_');
  headers_.reset(curl_slist_append(headers_.release(), line.c_str()));
}

void rest_transfer::add_headers(std::int64_t now_s) {
  const auto& first = messages_.front().what;
  const bool batch = messages_.size() > 1;
  // The same batch again has the same id, another one another.
  const auto id = batch ? "batch_" + short_hash(batch_.body, 16) : first.id;
  add_header("Content-Type", "application/json");
  add_header("User-Agent", "millrace");
  headers_.reset(curl_slist_append(headers_.release(), "Expect:"));  // never wait for 100 Continue
  add_header("webhook-id", id);
  add_header("webhook-timestamp", std::to_string(now_s));
  if (!at().secrets.empty())
    add_header("webhook-signature", at().secrets.sign(id, now_s, sent().body));
  if (batch) {
    add_header("Prefer", "continue-on-error");
  } else {
    add_header("Idempotency-Key", id);
    if (!first.correlation.empty()) add_header("Correlation-Id", first.correlation);
    add_header("traceparent", traceparent_of(first));
  }
  for (const auto& [name, value] : at().settings.headers) add_header(name, value);
}

void rest_transfer::take_end(CURL* easy, CURLcode how) {
  curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &answer_.status);
  curl_off_t retry_after = 0;
  curl_easy_getinfo(easy, CURLINFO_RETRY_AFTER, &retry_after);
  answer_.retry_after_s = retry_after;
  // An answer that grew too long still has its status: what was acted upon must not be sent again.
  const bool cut = how == CURLE_WRITE_ERROR && answer_.status != 0;
  if (how == CURLE_OK || cut) return;
  answer_.status = 0;
  answer_.failure = !refused_.empty()        ? refused_
                    : error_text_[0] != '\0' ? error_text_
                                             : curl_easy_strerror(how);
}

batch_end rest_transfer::end(CURL* easy, CURLcode how) {
  take_end(easy, how);
  if (messages_.size() == 1) {
    const auto verdict = verdict_of(answer_, messages_[0].request.document_pointer);
    messages_[0].end(verdict);
    return verdict.what == attempt_result::verdict::retry ? batch_end::failed : batch_end::heard;
  }
  std::vector<std::string_view> ids;
  for (const auto& m : messages_) ids.push_back(m.what.id);
  const auto answer = read_batch(answer_, ids);
  std::set<std::string_view> plants;
  for (std::size_t i = 0; i < messages_.size(); ++i) {
    attempt_result r;
    if (answer.how == batch_end::heard) {
      r = verdict_of(answer.parts[i], messages_[i].request.document_pointer);
      r.tried = answer.parts[i].status != 0;  // not named by a system that answers: it is well
    } else if (answer.how == batch_end::refused) {
      r.detail = "HTTP " + std::to_string(answer_.status) + ": no answer to a batch";
      r.tried = false;
    } else {
      // One request has failed for each plant, whatever went with it, and no message in particular.
      r = verdict_of(answer_, {});
      r.answered = false;
      r.tried = plants.insert(messages_[i].what.plant).second;
    }
    messages_[i].end(std::move(r));
  }
  return answer.how;
}

}  // namespace millrace
