// Busy or leaderless nodes are retried until the timeout.
// If no node responds at all, a few rounds suffice, so that a wrong URL fails quickly.
#include "nodes/client/api_session.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <thread>
#include <utility>

#include "actors/common/paging_gaps.hpp"
#include "nodes/client/environment.hpp"
#include "nodes/common/correlation.hpp"
#include "nodes/common/dev_token.hpp"
#include "nodes/common/path.hpp"
#include "nodes/common/utf8.hpp"
#include "schemas/model.hpp"
#include "schemas/text.hpp"

namespace millrace::cli {
namespace {

constexpr std::size_t silent_rounds_max = 3, response_depth_max = 128;
constexpr std::chrono::milliseconds round_pause{250};
constexpr const char* unavailable_code = "cli.unavailable";

bool is_temporary_status(long status) { return status == 429 || (status >= 502 && status <= 504); }

/// `status` is 0 without a response. A libcurl message that is not recognized counts as sent.
bool may_have_run(long status, const error& failure) {
  if (status != 0)
    return status >= 500 && failure.code != "plant.not_leader" && failure.code != "kind.fault";
  return failure.code != "config.invalid" &&
         failure.detail.find(": Failed to connect") == std::string::npos &&
         failure.detail.find(": Could not resolve") == std::string::npos;
}

/// A node can return these without looking up the idempotency key.
bool hides_outcome(long status) {
  return status == 401 || status == 403 || status == 404 || status == 500;
}

}  // namespace

result<json_value> document_of(const result<http_answer>& response) {
  if (!response) return response.error();
  const auto& got = *response;
  auto body = json_value::parse(got.body, response_depth_max);
  if (body && got.status / 100 == 2) return body;
  if (got.status == 413 && (!body || !body->has("code")))
    return error{"request.too_large",
                 "A proxy refused the request as too large (status 413). Raise its size limit, "
                 "such as nginx's client_max_body_size."};
  if (!body || !body->has("code"))
    return error{unavailable_code, "The response (status " + std::to_string(got.status) +
                                       ") is not from the Millrace API. Check the URL."};
  error out{body->text("code"), body->text(body->has("detail") ? "detail" : "title")};
  for (const auto& one : value_at(*body, "/errors").items())
    out.findings.push_back({one.text("pointer"), one.text("detail")});
  if (got.status == 401) out.detail += " (set MILLRACE_TOKEN or pass --token)";
  return out;
}

api_session::api_session(session_options given)
    : options_(std::move(given)), urls_(resolve_urls(options_.urls)) {
  if (options_.key.empty()) options_.key = gateway::make_correlation();
}

std::string api_session::token_for(const std::string& owners) const {
  const auto systems = owners == "any" ? "ops" : owners;
  std::string general, other;
  for (const auto& given : options_.tokens) {
    const auto sign = given.find('=');
    if (sign == std::string::npos || !system_number(given.substr(0, sign))) {
      general = given;
      continue;
    }
    other = given.substr(sign + 1);
    if (systems.find(given.substr(0, sign)) != std::string::npos) return other;
  }
  for (const auto& token : {general, other, token_from_environment()})
    if (!token.empty()) return token;
  return dev_token(systems.substr(0, systems.find(',')));
}

const std::string& api_session::current_url() {
  if (!std::exchange(started_, true) && options_.starts_at_ready_node)
    current_ =
        static_cast<std::size_t>(std::ranges::find(urls_, choose_node(urls_)) - urls_.begin());
  return urls_[current_];
}

api_session api_session::pinned() {
  auto same = options_;
  same.urls = {current_url()};
  return api_session(std::move(same));
}

result<http_request> api_session::request_for(const api_call& call) const {
  http_request request{call.method, {}, call.headers, call.body, call.attempt_ms};
  const auto shares = options_.starts_at_ready_node ? 1 : std::ssize(urls_);
  if (call.attempt_ms == 0) request.timeout_ms = 1000L * options_.timeout_s / shares;
  const auto is_type = [](const auto& one) { return one.first == "Content-Type"; };
  if (call.method != "GET" && std::ranges::none_of(call.headers, is_type))
    request.headers.emplace_back("Content-Type", "application/json");
  request.headers.emplace_back("User-Agent", "millrace");  // see gateway/admin/released_backups.hpp
  request.headers.emplace_back("Authorization", "Bearer " + token_for(call.owners));
  std::erase_if(request.headers, [](const auto& one) { return one.second.empty(); });
  for (const auto& [name, value] : request.headers)
    if (gateway::has_control_characters(value))
      return wrong_usage("The value for " + name + " has a control character.");
  return request;
}

bool api_session::pause(const result<http_answer>& last, std::size_t rounds,
                        std::chrono::steady_clock::time_point deadline) const {
  if (options_.waits == retry_policy::one_round) return false;
  // Waiting does not repair a certificate that cannot be verified.
  const bool hopeless = !last && last.error().code == "config.invalid";
  if (!reached_ && rounds >= silent_rounds_max &&
      (hopeless || options_.waits == retry_policy::few_rounds))
    return false;
  const std::chrono::seconds asked(last ? gateway::parse_number(last->header("retry-after"), 3600)
                                        : 0);
  const auto resume =
      std::chrono::steady_clock::now() + std::max<std::chrono::milliseconds>(round_pause, asked);
  if (resume >= deadline) return false;
  std::this_thread::sleep_until(resume);
  return true;
}

api_session::attempts api_session::try_nodes(const api_call& call, http_request request) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(options_.timeout_s);
  const bool writes = request.method != "GET";
  std::map<std::string, std::string> failures;
  attempts out{error{}};
  bool in_doubt = false;
  for (std::size_t tries = 1;; ++tries) {
    request.url = current_url() + call.target;
    // libcurl silently resends a request if a reused connection closes, so a write gets a new one.
    auto got = writes ? http_client().send(request) : client_.send(request);
    last_status_ = got ? got->status : 0;
    reached_ = reached_ || got.has_value();
    if (last_status_ / 100 == 2) return {std::move(got), true};
    const auto failure = document_of(got).error();
    const bool doubtful = writes && may_have_run(last_status_, failure);
    in_doubt = in_doubt || doubtful;
    failures[current_url()] = failure.code + ": " + failure.detail;
    // A busy node's response explains more than a later node's refused connection.
    if (got || doubtful || !out.last) out.last = got;
    if (in_doubt && (!call.repeatable || hides_outcome(last_status_))) break;
    if (got && !is_temporary_status(got->status)) return {std::move(got), true};
    current_ = (current_ + 1) % urls_.size();
    if (tries % urls_.size() == 0 && !pause(got, tries / urls_.size(), deadline)) break;
  }
  for (const auto& [url, why] : failures) out.failures.push_back({url, why});
  return out;
}

result<http_answer> api_session::exchange(const api_call& call) {
  auto request = request_for(call);
  if (!request) return request.error();
  auto tried = try_nodes(call, std::move(*request));
  if (tried.last || tried.failures.size() < 2) return std::move(tried.last);
  return error{tried.last.error().code, "No node completed the request.", tried.failures};
}

result<json_value> api_session::send(const api_call& call) {
  auto request = request_for(call);
  if (!request) return request.error();
  const auto tried = try_nodes(call, std::move(*request));
  if (tried.completed) return document_of(tried.last);
  return error{unavailable_code, "No node completed the request.", tried.failures};
}

result<json_value> api_session::get(const std::string& target) { return send({"GET", target}); }

result<json_value> api_session::post(const std::string& target, const json_value& body,
                                     const std::string& owners, const std::string& part) {
  query_parameters headers{{"Idempotency-Key", options_.key + part},
                           {"Correlation-Id", options_.correlation},
                           {"If-Match", options_.if_match},
                           {"On-Behalf-Of", options_.person}};
  auto got = send({"POST", target, body.dump(), std::move(headers), owners});
  if (got || got.error().code != unavailable_code) return got;
  auto failure = std::move(got).error();
  failure.detail += " The command may have taken effect. Repeat it with --key " + options_.key;
  return failure;
}

result<json_value> api_session::post_once(const std::string& target, const json_value& body) {
  auto got = send({"POST", target, body.dump(), {{"On-Behalf-Of", options_.person}}, "ops", false});
  if (got || got.error().code != unavailable_code) return got;
  auto failure = std::move(got).error();
  failure.detail += " It may have taken effect. Check the item before you repeat it.";
  return failure;
}

result<json_value> api_session::get_pages(const std::string& target,
                                          std::initializer_list<std::string_view> joined) {
  return read_pages({"GET", target}, joined);
}

result<json_value> api_session::read_pages(api_call call,
                                           std::initializer_list<std::string_view> joined) {
  const auto target = call.target;
  std::map<std::string, json_value::array> lists;
  for (std::string cursor;;) {
    call.target = with_query(target, {{"cursor", cursor}});
    auto page = send(call);
    if (!page) return page;
    for (const auto name : joined)
      if (const auto* list = page->find(name))
        std::ranges::copy(list->items(), std::back_inserter(lists[std::string(name)]));
    auto& gaps = lists["incomplete"];
    for (const auto& gap : value_at(*page, "/incomplete").items())
      if (!actors::is_paging_gap(gap.text()) && std::ranges::count(gaps, gap) == 0)
        gaps.push_back(gap);
    cursor = page->text("next");
    if (!cursor.empty()) continue;
    if (!gaps.empty()) page->set("complete", false);
    for (auto& [name, items] : lists) page->set(name, std::move(items));
    return page;
  }
}

std::string with_query(std::string target, const query_parameters& parameters) {
  for (const auto& [name, value] : parameters) {
    if (value.empty()) continue;
    target += target.find('?') == std::string::npos ? '?' : '&';
    target += percent_encode(name) + '=' + percent_encode(value);
  }
  return target;
}

const json_value& value_at(const json_value& document, std::string_view pointer) {
  static const json_value absent;
  const auto* found = document.at(pointer);
  return found == nullptr ? absent : *found;
}

error wrong_usage(std::string detail) { return {"cli.usage", std::move(detail)}; }

}  // namespace millrace::cli
