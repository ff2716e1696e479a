// Real secrets exist only between `on_wire` and `take`.
#include "nodes/adapters/exchange/session.hpp"

#include <algorithm>
#include <cctype>

#include "nodes/adapters/exchange/logon.hpp"
#include "nodes/adapters/exchange/response_judge.hpp"
#include "nodes/adapters/kit/named_secrets.hpp"
#include "nodes/adapters/kit/outcomes.hpp"
#include "nodes/adapters/kit/redaction.hpp"
#include "nodes/adapters/kit/thread_progress.hpp"
#include "nodes/adapters/kit/transcript.hpp"
#include "nodes/adapters/kit/urls.hpp"
#include "nodes/adapters/mapping/mapping_unread.hpp"
#include "nodes/adapters/mapping/request_members.hpp"
#include "schemas/text.hpp"

namespace millrace::exchange {
namespace {

using sent_outcome = transports::response::outcome;

constexpr long logout_timeout_ms = 2'000;

/// Nothing has been sent.
transports::response not_logged_on(std::string why, bool concerns_all = true) {
  return {.failure = std::move(why), .concerns_all = concerns_all};
}

/// A secret such as "123456" or "hamburg" may also be part of a document number.
bool is_distinct(const std::string& secret) {
  const auto letters = static_cast<std::size_t>(
      std::ranges::count_if(secret, [](unsigned char c) { return std::isalpha(c) != 0; }));
  return secret.size() >= connectors::redacted_in_data_bytes_min ||
         (secret.size() >= 8 && letters > 0 && letters < secret.size());
}

void add_long_texts(const json_value& node, std::vector<std::string>& to) {
  if (node.text().size() >= connectors::redacted_in_data_bytes_min) to.push_back(node.text());
  for (const auto& item : node.items()) add_long_texts(item, to);
  for (const auto& member : node.members()) add_long_texts(member.value, to);
}

void add_cookies(const transports::header_list& headers, credentials& to) {
  for (const auto& [name, value] : headers) {
    if (name != "set-cookie") continue;
    const auto pair = value.substr(0, value.find(';'));
    to.cookies += (to.cookies.empty() ? "" : "; ") + pair;
    to.texts.push_back(pair);
    if (auto alone = pair.substr(pair.find('=') + 1);
        alone.size() >= connectors::redacted_in_data_bytes_min)
      to.texts.push_back(std::move(alone));
  }
}

std::string token_in(const transports::response& response, const json_value& tree,
                     const std::string& pointer) {
  if (pointer.starts_with(headers_pointer)) {
    for (const auto& [name, value] : response.headers)
      if (fold_case(name) == fold_case(member_name(pointer))) return value;
    return {};
  }
  const auto* found = tree.at(pointer);
  if (found == nullptr || found->is_bool()) return {};
  return std::string(trim_blanks(found->has("#text") ? found->text("#text") : found->text()));
}

json_value with_hidden(const json_value& node, const std::vector<std::string>& secrets) {
  auto items = node.items();
  for (auto& item : items) item = with_hidden(item, secrets);
  auto members = node.members();
  for (auto& member : members) member.value = with_hidden(member.value, secrets);
  if (node.is_array()) return items;
  if (node.is_object()) return members;
  const auto text = connectors::redact_secrets(node.text(), secrets);
  return text == node.text() ? node : json_value(text);
}

bool has_lua(const json_value& node) { return !lua_code_in(node).empty(); }

/// The response to a logon or a logout, without the `secrets` if Lua will read it.
reading for_judging(const reading& seen, const json_value& file, const mapped_request& request,
                    const std::vector<std::string>& secrets) {
  const auto& details = details_of(request);
  const auto& rejected = details.rejected;
  if (!has_lua(details.booked) && !has_lua(rejected) && !has_lua(details.reason)) return seen;
  auto out = seen;
  out.tree = with_hidden(seen.tree, secrets);
  out.headers = with_hidden(seen.headers, secrets);
  // Some systems put their error in the place of the token.
  const bool hides_error =
      !has_lua(rejected) && meets(file, seen, rejected) && !meets(file, out, rejected);
  return hides_error ? seen : out;
}

/// Whether the system has looked at the password. Many report a wrong one with 200 or 500.
bool may_count_towards_lockout(const transports::response& response) {
  constexpr std::array outages{404, 405, 408, 425, 429, 501, 502, 503, 504};
  return response.what == sent_outcome::refused ||
         (response.what == sent_outcome::answered &&
          std::ranges::count(outages, response.status) == 0);
}

/// The server, the user and the request, but nothing else in which two endpoints may differ.
connectors::setting_values account_of(const connectors::endpoint_context& endpoint,
                                      const transports::request& login, const json_value& node) {
  connectors::setting_values out;
  for (const auto* name : {"host", "port", "odbc", "username", "secret_url"})
    out.values[name] = {endpoint.settings.text(name)};
  if (!endpoint.settings.has("secret_url")) out.values["url"] = {endpoint.settings.text("url")};
  auto request = endpoint.settings.text("password") + '\n' + node.text("token") + '\n' +
                 login.target + '\n' + login.body;
  for (const auto& header : login.headers) request += '\n' + header.second;
  out.values["password"] = {std::move(request)};
  return out;
}

}  // namespace

session::session(std::shared_ptr<const mapping> map)
    : map_(std::move(map)), secrets_(std::make_shared<credentials>()) {}

session::~session() {
  if (!logon_) return;
  if (const auto last = logon_->leave()) log_off(last, logout_timeout_ms);
}

result<std::shared_ptr<session>> session::open(const connectors::endpoint_context& endpoint,
                                               std::shared_ptr<const mapping> map,
                                               const sender_opener& open) {
  auto out = std::make_shared<session>(std::move(map));
  const auto& file = out->map_->file();
  credentials known;
  for (const auto& name : secrets_read_by(file)) {
    const auto found = endpoint.mapping_secrets.find(name);
    if (found == endpoint.mapping_secrets.end())
      return error{"config.invalid", "The mapping reads the secret \"" + name +
                                         "\". Add its name to the setting mapping_secrets."};
    known.values.secrets.set(name, found->second);
    known.texts.push_back(found->second);
  }
  out->secrets_ = std::make_shared<credentials>(std::move(known));
  out->plant_ = endpoint.plant;
  if (!file.has("login")) return out;
  const auto request = render_login(file, endpoint.plant);
  const auto login = request ? out->on_wire(*request, {}, *out->secrets_) : request.error();
  if (!login) return error{"config.invalid", "The mapping's login: " + login.error().detail};
  auto own = open(endpoint);
  if (!own) return own.error();
  out->own_sender_ = *std::move(own);
  out->logon_ = logon::of(account_of(endpoint, *login, *file.find("login")));
  out->logon_->join();
  return out;
}

credentials_ptr session::current() const { return logon_ ? logon_->current() : secrets_; }

result<transports::request> session::on_wire(const mapped_request& request,
                                             transports::request envelope,
                                             const credentials& used) const {
  const auto& hidden = details_of(request);
  std::optional<mapped_request> real;
  if (hidden.reveal) {
    auto made = revealed(map_->file(), request, used.values);
    if (!made) return std::move(made).error();
    real = *std::move(made);
  }
  const auto& sent = real ? *real : request;
  const auto& details = details_of(sent);
  envelope.method = sent.method;
  envelope.target = sent.path;
  envelope.body = sent.body;
  envelope.parameters = details.parameters;
  if (!details.media_type.empty()) envelope.media_type = details.media_type;
  if (envelope.media_type.empty()) envelope.media_type = "application/json";
  if (hidden.response_format) envelope.response_type = hidden.response_format->media_type();
  envelope.headers.insert(envelope.headers.end(), details.headers.begin(), details.headers.end());
  if (used.cookies.empty()) return envelope;
  const auto own = std::ranges::find_if(
      envelope.headers, [](const auto& one) { return fold_case(one.first) == "cookie"; });
  if (own == envelope.headers.end())
    envelope.headers.emplace_back("Cookie", used.cookies);
  else
    own->second += "; " + used.cookies;
  return envelope;
}

bool session::take(transports::response& response, const mapped_request& request,
                   const credentials_ptr& used) {
  const bool is_answered = response.what == sent_outcome::answered;
  if (!used->texts.empty()) {
    auto texts = used->texts;
    response.failure = connectors::redact_secrets(std::move(response.failure), texts);
    const bool is_data = is_answered && response.status >= 200 && response.status < 300;
    if (is_data) std::erase_if(texts, [](const auto& one) { return !is_distinct(one); });
    if (!is_data || !details_of(request).has_links)  // the link to a next page may need the token
      response.body = connectors::redact_secrets(std::move(response.body), texts);
    for (const auto* more : {&used->texts, &used->further})
      response.credentials.insert(response.credentials.end(), more->begin(), more->end());
  }
  if (!logon_ || !is_answered) return false;
  const auto* condition = map_->file().at("/login/expired");
  const bool has_expired =
      response.status == 401 ||
      (condition != nullptr &&
       meets(map_->file(), read_response(response, request, true), *condition));
  if (has_expired || response.status <= 500) logon_->note_use(used, has_expired);
  return has_expired;
}

transports::response session::send(transports::sender& through, const mapped_request& request,
                                   const transports::request& envelope) {
  const auto deadline = logon::clock::now() + std::chrono::milliseconds(envelope.timeout_ms);
  const auto remaining_ms = [&] {
    return static_cast<long>((deadline - logon::clock::now()) / std::chrono::milliseconds(1));
  };
  for (bool is_repeat = false;; is_repeat = true) {
    auto used = current();
    const bool has_waited = is_repeat || !used;
    if (!used) {
      const std::chrono::seconds lifetime(
          json_value(map_->file().find("login")->text("lifetime_s")).integer());
      auto made =
          logon_->renew(deadline, lifetime, [&] { return log_on(through, remaining_ms()); });
      if (!made) return not_logged_on(made.error().detail);
      used = *std::move(made);
    }
    auto wire = on_wire(request, envelope, *used);
    if (!wire) return not_logged_on(wire.error().code + ": " + wire.error().detail);
    if (has_waited) wire->timeout_ms = remaining_ms();
    if (has_waited && wire->timeout_ms <= 0)
      return not_logged_on("The logon has left no time for the request.", false);
    auto out = through.send(*wire);
    const bool has_expired = take(out, request, used);
    note_exchange(request, out, envelope.delivery != nullptr && map_ == mapping::canonical());
    if (!has_expired) return out;
    if (is_repeat) return not_logged_on("The logon has expired again right after its renewal.");
  }
}

result<credentials_ptr> session::log_on(transports::sender& through, long timeout_ms) const {
  const auto& node = *map_->file().find("login");
  const auto request = render_login(map_->file(), plant_);
  const auto wire = request
                        ? on_wire(*request, {.timeout_ms = timeout_ms, .is_query = true}, *secrets_)
                        : request.error();
  if (!wire) return wire.error();
  const auto response = through.send(*wire);
  auto made = *secrets_;
  add_cookies(response.headers, made);
  auto seen = read_response(response, *request, true);
  const auto token = node.has("token") ? token_in(response, seen.tree, node.text("token")) : "";
  if (!token.empty()) made.texts.push_back(token);
  // A token can be anywhere in the response, even if the mapping does not find it.
  auto logged = response;
  logged.headers.clear();
  logged.body = response.body.empty() ? "" : connectors::hidden_secret;
  logged.failure = connectors::redact_secrets(response.failure, made.texts);
  note_exchange(*request, std::move(logged));
  // A logon form redirects to the start page.
  if ((response.status == 302 || response.status == 303) && !made.cookies.empty())
    seen.answer.status = 200;
  const auto shown = for_judging(seen, map_->file(), *request, made.texts);
  auto verdict = judge(shown, *map_, *request, {});
  if (verdict.what == attempt_result::verdict::acknowledged) {
    if (node.has("token") ? !token.empty() : !made.cookies.empty()) {
      add_long_texts(seen.tree, made.further);
      made.values.login = json_value::make_object({{"token", token}, {"response", seen.tree}});
      return credentials_ptr(std::make_shared<credentials>(std::move(made)));
    }
    const auto reason = reason_of_response(shown, map_->file(), *request);
    verdict.detail = (node.has("token") ? "the response has no token at " + node.text("token")
                                        : std::string("the response sets no cookie")) +
                     (reason.empty() ? "" : ": " + reason);
  }
  if (!verdict.detail.ends_with('.')) verdict.detail += '.';
  const bool is_refused = may_count_towards_lockout(response);
  return error{is_refused ? "auth.invalid" : "client.connection",
               (is_refused ? "The logon is refused: " : "The logon has failed: ") +
                   connectors::redact_secrets(verdict.detail, made.texts)};
}

std::string session::log_off(const credentials_ptr& used, long timeout_ms) const {
  if (map_->file().at("/login/logout") == nullptr) return {};
  const auto request = render_logout(map_->file(), plant_);
  const auto wire = request ? on_wire(*request, {.timeout_ms = timeout_ms, .is_query = true}, *used)
                            : request.error();
  if (!wire) return wire.error().detail;
  const auto seen = read_response(own_sender_->send(*wire), *request);
  const auto verdict =
      judge(for_judging(seen, map_->file(), *request, used->texts), *map_, *request, {});
  if (verdict.what == attempt_result::verdict::acknowledged) return {};
  return connectors::redact_secrets(verdict.detail, used->texts);
}

std::optional<connectors::check_result> session::check_logon(long timeout_ms) {
  using enum connectors::check_result::verdict;
  if (!logon_) return std::nullopt;
  logon_->end_pause();
  const auto made = log_on(*own_sender_, timeout_ms);
  if (!made) {
    // The checks that follow must not try the password again.
    if (made.error().code == "auth.invalid") logon_->start_pause(made.error());
    return connectors::check_result{"logon", failed, made.error().detail};
  }
  if (const auto problem = log_off(*made, timeout_ms); !problem.empty())
    return connectors::check_result{"logon", failed, "The logout has failed: " + problem};
  return connectors::check_result{"logon", passed};
}

void note_exchange(mapped_request request, transports::response response, bool sends_envelope) {
  const bool is_answered = response.what == sent_outcome::answered;
  // A connector that retries failed requests within one poll makes no progress.
  if (is_answered && (response.status < 400 || response.status == 404))
    connectors::note_thread_progress();
  auto status = !response.note.empty()                  ? std::move(response.note)
                : is_answered                           ? std::to_string(response.status)
                : response.what == sent_outcome::stored ? "stored"
                                                        : std::move(response.failure);
  auto target = std::move(request.path);
  if (target.starts_with("http://") || target.starts_with("https://"))
    target.erase(0, url_origin(target).size());
  else if (!response.base_target.empty())
    target = join_url(response.base_target, target);
  auto headers = std::move(response.added_headers);
  const auto& own = details_of(request).headers;
  headers.insert(headers.end(), own.begin(), own.end());
  connectors::transcript::note(
      {std::move(request.method), std::move(target), std::move(request.body), std::move(status),
       std::move(response.body), std::move(headers), std::move(response.headers), false,
       sends_envelope, std::move(response.credentials)});
}

connectors::setting mapping_secrets_setting() {
  return {.name = "mapping_secrets",
          .type = connectors::setting_type::list,
          .secret = true,
          .help = "The secrets that the mapping may read with $secret",
          .level = 7};
}

}  // namespace millrace::exchange
