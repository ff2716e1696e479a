// The address checks hook into the connection itself, so a name cannot change in between.
#include <algorithm>
#include <cctype>

#include "nodes/adapters/kit/http/guarded_client.hpp"
#include "nodes/adapters/kit/redaction.hpp"
#include "nodes/adapters/kit/servers/logon_pause.hpp"

namespace millrace {
namespace {

/// Cookies also hold settings, and a response's token header may say only "Required". So such a
/// value counts only if it is too long for a word.
void add_if_long(std::string_view value, std::vector<std::string>& to) {
  if (value.size() >= connectors::redacted_in_data_bytes_min) to.emplace_back(value);
}

void add_cookies(std::string_view pairs, std::vector<std::string>& to) {
  for (const auto pair : connectors::split_at_any(pairs, "; ")) {
    to.emplace_back(pair);
    add_if_long(pair.substr(pair.find('=') + 1), to);
  }
}

/// Only here are the tokens known that were fetched at run time.
std::vector<std::string> credentials_sent(const http_request& request, const http_access& access) {
  std::vector<std::string> out;
  for (const auto& [name, value] : request.headers) {
    if (!is_credential_header(name)) continue;
    if (name == "Cookie")
      add_cookies(value, out);
    else
      out.push_back(value.substr(value.rfind(' ') + 1));
  }
  for (const auto* value : {&access.password, &access.client_secret, &access.proxy_password})
    if (!value->empty()) out.push_back(*value);
  return out;
}

/// Redacts a response before a connector shortens it for a message. A 2xx keeps short values and
/// the URL, which it may need as data. Headers are data too, so only the message log redacts them.
void hide_echoed_secrets(http_outcome& response, const http_request& request,
                         const http_access& access) {
  if (response.ok() && request.method == "GET") return;
  auto secrets = response.credentials;
  if (!response.ok()) {
    secrets.insert(secrets.end(), access.secrets.begin(), access.secrets.end());
    const std::string_view url = request.url;
    for (auto at = url.find('?'); at != std::string_view::npos; at = url.find('&', at + 1))
      secrets.emplace_back(url.substr(at + 1, url.find('&', at + 1) - at - 1));
  }
  response.body =
      connectors::redact_secrets(std::move(response.body), secrets,
                                 response.ok() ? connectors::redacted_in_data_bytes_min
                                               : connectors::redacted_in_errors_bytes_min);
}

/// Only a password can lock a user out, so a refused token causes no pause. The response to OPTIONS
/// does not count, because many servers give it without looking at the credentials.
void note_logon(const connectors::logon_pause& logons, const http_request& request,
                http_outcome& response) {
  const bool has_password = std::ranges::any_of(request.headers, [](const auto& header) {
    return curl_strequal(header.first.c_str(), "Authorization") != 0 &&
           header.second.starts_with("Basic ");
  });
  if (request.method == "OPTIONS") return;
  if (response.ok()) logons.end();
  if (response.status != 401 || !has_password) return;
  const auto allowed = logons.check();  // requests that were under way together count once
  response.failure = allowed
                         ? logons.note_refusal({"auth.invalid", "The password is refused."}).detail
                         : allowed.error().detail;
}

}  // namespace

bool is_credential_header(std::string_view name) {
  const auto ends_it = [name](std::string_view suffix) {
    return name.size() >= suffix.size() && curl_strnequal(name.data() + name.size() - suffix.size(),
                                                          suffix.data(), suffix.size()) != 0;
  };
  return !ends_it("idempotency-key") &&
         std::ranges::any_of(std::array{"authorization", "cookie", "key", "token", "secret"},
                             ends_it);
}

guarded_transfer::guarded_transfer(CURL* easy, const guarded_client& client, http_request request,
                                   std::size_t response_bytes_max)
    : easy_(easy),
      client_(client),
      request_(std::move(request)),
      response_bytes_max_(response_bytes_max) {
  headers_.reset(curl_slist_append(nullptr, "Expect:"));  // never wait for 100 Continue
  // An endpoint's own headers come last, so its Content-Type replaces that of the request.
  const auto is_type = [](const auto& one) {
    return curl_strequal(one.first.c_str(), "Content-Type") != 0;
  };
  while (std::ranges::count_if(request_.headers, is_type) > 1)
    request_.headers.erase(std::ranges::find_if(request_.headers, is_type));
  for (const auto& [name, value] : request_.headers) {
    auto line = name + ": " + value;
    std::ranges::replace_if(
        line, [](unsigned char c) { return c < 0x20 || c == 0x7f; }, '_');
    headers_.reset(curl_slist_append(headers_.release(), line.c_str()));
  }
  curl_easy_setopt(easy, CURLOPT_URL, request_.url.c_str());
  curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, CURL_HTTP_VERSION_1_1);
  curl_easy_setopt(easy, CURLOPT_USERAGENT, "millrace");
  if (request_.method == "HEAD") {
    curl_easy_setopt(easy, CURLOPT_NOBODY, 1L);
  } else if (request_.method != "GET") {
    curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, request_.method.c_str());
    curl_easy_setopt(easy, CURLOPT_POSTFIELDS, request_.body.data());
    curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE,
                     static_cast<curl_off_t>(request_.body.size()));
  }
  curl_easy_setopt(easy, CURLOPT_HTTPHEADER, headers_.get());
  curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, std::max(request_.timeout_ms, 1L));
  curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_body);
  curl_easy_setopt(easy, CURLOPT_WRITEDATA, this);
  curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, on_socket);
  curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, this);
  curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, before_request);
  curl_easy_setopt(easy, CURLOPT_PREREQDATA, this);
  curl_easy_setopt(easy, CURLOPT_XFERINFOFUNCTION, on_progress);
  curl_easy_setopt(easy, CURLOPT_XFERINFODATA, this);
  curl_easy_setopt(easy, CURLOPT_NOPROGRESS, 0L);
  curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, error_text_);
  const auto& access = client.access_;
  // Empty strings make libcurl ignore the proxy variables of the environment.
  curl_easy_setopt(easy, CURLOPT_PROXY, access.proxy.c_str());
  curl_easy_setopt(easy, CURLOPT_NOPROXY, "");
  const auto set_if_given = [easy](CURLoption option, const std::string& value) {
    if (!value.empty()) curl_easy_setopt(easy, option, value.c_str());
  };
  set_if_given(CURLOPT_PROXYUSERNAME, access.proxy_username);
  set_if_given(CURLOPT_PROXYPASSWORD, access.proxy_password);
  set_if_given(CURLOPT_CAINFO, access.ca_file);
  set_if_given(CURLOPT_SSLCERT, access.client_cert_file);
  set_if_given(CURLOPT_SSLKEY, access.client_key_file);
  // Without a password OpenSSL would prompt on the terminal for an encrypted key.
  curl_easy_setopt(easy, CURLOPT_KEYPASSWD, access.client_key_password.c_str());
}

std::size_t guarded_transfer::on_body(char* data, std::size_t size, std::size_t count, void* self) {
  auto& t = *static_cast<guarded_transfer*>(self);
  t.outcome_.truncated = t.outcome_.body.size() + size * count > t.response_bytes_max_;
  if (t.outcome_.truncated) return 0;
  t.outcome_.body.append(data, size * count);
  return size * count;
}

curl_socket_t guarded_transfer::on_socket(void* self, curlsocktype purpose,
                                          curl_sockaddr* address) {
  auto& t = *static_cast<guarded_transfer*>(self);
  if (purpose != CURLSOCKTYPE_IPCXN || !t.client_.guard_.permits(&address->addr)) {
    t.outcome_.failure =
        "the address is in a range that this endpoint may not reach; add it to `allowed`";
    return CURL_SOCKET_BAD;
  }
  return ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

int guarded_transfer::before_request(void* self, char* address, char*, int, int) {
  auto& t = *static_cast<guarded_transfer*>(self);
  // A reused connection may have been opened for an endpoint with other permissions.
  if (!t.client_.guard_.permits(address)) {
    t.outcome_.failure =
        "the address " + std::string(address) + " is in a range that this endpoint may not reach";
    return CURL_PREREQFUNC_ABORT;
  }
  // libcurl resends on its own when a reused connection closes without a response. That would
  // book twice.
  if (t.outcome_.sent && t.request_.method != "GET") {
    t.outcome_.failure = "the connection was closed without a response";
    return CURL_PREREQFUNC_ABORT;
  }
  t.outcome_.failure.clear();
  t.outcome_.sent = true;
  return CURL_PREREQFUNC_OK;
}

int guarded_transfer::on_progress(void* self, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<guarded_transfer*>(self)->client_.cancelled_ ? 1 : 0;
}

http_outcome guarded_transfer::finish(CURLcode how) {
  curl_easy_getinfo(easy_, CURLINFO_TOTAL_TIME, &outcome_.seconds);
  if (how != CURLE_OK && !outcome_.truncated) {
    if (outcome_.failure.empty())
      outcome_.failure = error_text_[0] != '\0' ? error_text_ : curl_easy_strerror(how);
    return std::move(outcome_);
  }
  curl_easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &outcome_.status);
  outcome_.credentials = credentials_sent(request_, client_.access_);
  hide_echoed_secrets(outcome_, request_, client_.access_);
  curl_off_t retry_after = 0;
  curl_easy_getinfo(easy_, CURLINFO_RETRY_AFTER, &retry_after);
  outcome_.retry_after_s = retry_after;
  for (curl_header* h = nullptr; (h = curl_easy_nextheader(easy_, CURLH_HEADER, -1, h));) {
    auto& name = outcome_.headers.emplace_back(h->name, h->value).first;
    for (auto& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    const std::string_view value = h->value;
    if (name == "set-cookie")
      add_cookies(value.substr(0, value.find(';')), outcome_.credentials);
    else if (is_credential_header(name))
      add_if_long(value.substr(value.rfind(' ') + 1), outcome_.credentials);
  }
  // `log_in` judges the response of the OAuth2 server.
  if (client_.access_.logons && request_.url != client_.access_.token_url)
    note_logon(*client_.access_.logons, request_, outcome_);
  return std::move(outcome_);
}

}  // namespace millrace
