// libcurl opens every socket through `on_socket`, so the guard also sees FTP's data connections.
#include "nodes/adapters/folder/server_store.hpp"

#include <algorithm>
#include <array>

#include "nodes/adapters/folder/file_names.hpp"
#include "nodes/adapters/kit/files/folders.hpp"
#include "nodes/adapters/kit/redaction.hpp"
#include "nodes/http/http_client.hpp"
#include "nodes/tables/output.hpp"

namespace millrace::transports::folder {
namespace {

/// The server has said no to one operation, and the connection still works.
bool is_refusal(CURLcode code) {
  constexpr std::array refusals{CURLE_REMOTE_FILE_NOT_FOUND,
                                CURLE_REMOTE_ACCESS_DENIED,
                                CURLE_REMOTE_FILE_EXISTS,
                                CURLE_REMOTE_DISK_FULL,
                                CURLE_FTP_COULDNT_RETR_FILE,
                                CURLE_UPLOAD_FAILED,
                                CURLE_QUOTE_ERROR};
  return std::ranges::count(refusals, code) > 0;
}

std::size_t supply(char* buffer, std::size_t size, std::size_t count, void* source) {
  auto& rest = *static_cast<std::string_view*>(source);
  const auto copied = rest.copy(buffer, size * count);
  rest.remove_prefix(copied);
  return copied;
}

/// As curl_easy_perform. That call of libcurl 7.88 sleeps for up to a second before it opens an FTP
/// data connection, because it waits for a socket that does not exist yet.
CURLcode run_to_end(CURLM* multi, CURL* easy) {
  constexpr int pause_ms_max = 100;
  auto state = curl_multi_add_handle(multi, easy);
  for (int running = 1, pause_ms = 1; state == CURLM_OK;) {
    state = curl_multi_perform(multi, &running);
    if (state != CURLM_OK || running == 0) break;
    int events = 0;
    state = curl_multi_poll(multi, nullptr, 0, pause_ms, &events);
    pause_ms = events > 0 ? 1 : std::min(2 * pause_ms, pause_ms_max);
  }
  int left = 0;
  const auto* report = curl_multi_info_read(multi, &left);
  const auto code = report != nullptr ? report->data.result : CURLE_FAILED_INIT;
  curl_multi_remove_handle(multi, easy);
  return code;
}

}  // namespace

server_store::server_store(const connectors::endpoint_context& endpoint, address_guard guard,
                           std::vector<std::string> secrets)
    : settings_(endpoint.settings),
      guard_(std::move(guard)),
      secrets_(std::move(secrets)),
      logons_(settings_) {}

server_store::~server_store() { disconnect(); }

/// libcurl waits two minutes for the response to FTP's QUIT, unless the transfer that was added
/// last has a shorter limit.
void server_store::disconnect() {
  if (connections_) {
    curl_easy_setopt(easy_.get(), CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy_.get(), CURLOPT_SERVER_RESPONSE_TIMEOUT, 1L);
    curl_multi_add_handle(connections_.get(), easy_.get());
    curl_multi_remove_handle(connections_.get(), easy_.get());
  }
  connections_.reset();
  easy_.reset();
}

std::size_t server_store::on_data(char* data, std::size_t size, std::size_t count, void* self) {
  auto& store = *static_cast<server_store*>(self);
  curl_off_t announced = -1;
  curl_easy_getinfo(store.easy_.get(), CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &announced);
  store.is_too_large_ = store.received_.size() + size * count > documents::file_bytes_max ||
                        std::cmp_greater(announced, documents::file_bytes_max);
  if (store.is_too_large_) return 0;
  store.received_.append(data, size * count);
  return size * count;
}

curl_socket_t server_store::on_socket(void* self, curlsocktype purpose, curl_sockaddr* address) {
  auto& store = *static_cast<server_store*>(self);
  store.is_address_refused_ =
      purpose != CURLSOCKTYPE_IPCXN || !store.guard_.permits(&address->addr);
  if (store.is_address_refused_) return CURL_SOCKET_BAD;
  return ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

result<server_store::transfer> server_store::perform(const std::string& path, const options& more) {
  if (const auto allowed = logons_.check(); !allowed) return allowed.error();
  const long timeout_ms =
      deadline_ ? (*deadline_ - std::chrono::steady_clock::now()) / std::chrono::milliseconds(1)
                : settings_.integer("timeout_ms");
  if (timeout_ms <= 0)
    return error{"client.connection", "The server is too slow for `timeout_ms`."};
  curl_begin();
  if (!easy_) easy_.reset(curl_easy_init());
  if (!connections_) connections_.reset(curl_multi_init());
  auto* easy = easy_.get();
  std::array<char, CURL_ERROR_SIZE> error_text{};
  curl_easy_setopt(easy, CURLOPT_URL, url_of(path).c_str());
  curl_easy_setopt(easy, CURLOPT_PATH_AS_IS, 1L);
  curl_easy_setopt(easy, CURLOPT_PROXY, "");  // ignores the proxy variables of the environment
  curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, timeout_ms);
  curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, error_text.data());
  curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, on_socket);
  curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, this);
  curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_data);
  curl_easy_setopt(easy, CURLOPT_WRITEDATA, this);
  if (settings_.has("username")) {
    curl_easy_setopt(easy, CURLOPT_USERNAME, settings_.text("username").c_str());
    curl_easy_setopt(easy, CURLOPT_PASSWORD, settings_.text("password").c_str());
  }
  configure(easy);
  if (more) more(easy);
  is_too_large_ = is_address_refused_ = false;
  transfer done{run_to_end(connections_.get(), easy), std::exchange(received_, {})};
  curl_easy_getinfo(easy, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &done.size);
  curl_easy_getinfo(easy, CURLINFO_FILETIME_T, &done.modified_s);
  curl_easy_reset(easy);  // keeps the TLS session
  if (done.code == CURLE_SSL_CONNECT_ERROR && widen_tls()) return perform(path, more);
  return conclude(std::move(done), error_text.data());
}

result<server_store::transfer> server_store::conclude(transfer done, const char* error_text) {
  if (done.ok()) {
    logons_.end();
    return done;
  }
  if (is_too_large_) {
    disconnect();  // the rest of the file is still on its way
    return transfer{.code = CURLE_FILESIZE_EXCEEDED, .reason = "it is larger than 64 MiB"};
  }
  done.reason = *error_text != '\0' ? error_text : curl_easy_strerror(done.code);
  auto failure = diagnose(done.code, done.reason);
  done.reason = printable(done.reason);
  while (done.reason.ends_with('.')) done.reason.pop_back();
  const auto host = settings_.text("host");
  if (is_address_refused_)
    failure =
        error{"config.invalid",
              "The address of " + host + " is not public. Add its network to the setting allowed."};
  if (!failure && is_refusal(done.code)) return done;
  disconnect();
  if (!failure)
    return error{"client.connection",
                 "The connection to " + host + " failed: " + done.reason + '.'};
  failure->detail = printable(failure->detail);
  return failure->code == "auth.invalid" ? logons_.note_refusal(*failure) : *failure;
}

/// A server may repeat what it was sent, and in any encoding.
std::string server_store::printable(const std::string& text) const {
  return tables::single_line(as_utf8(connectors::redact_secrets(text, secrets_)));
}

result<server_store::transfer> server_store::inspect(const std::string& path) {
  return perform(path, [](CURL* easy) {
    curl_easy_setopt(easy, CURLOPT_NOBODY, 1L);
    curl_easy_setopt(easy, CURLOPT_FILETIME, 1L);
    curl_easy_setopt(
        easy, CURLOPT_WRITEFUNCTION,
        +[](char*, std::size_t size, std::size_t count, void*) { return size * count; });
  });
}

result<void> server_store::run(CURLoption option, const std::vector<std::string>& commands,
                               const std::string& action) {
  curl_list list;
  for (const auto& command : commands)
    list.reset(curl_slist_append(list.release(), command.c_str()));
  const auto done = perform("", [&](CURL* easy) {
    curl_easy_setopt(easy, CURLOPT_NOBODY, 1L);
    curl_easy_setopt(easy, option, list.get());
  });
  if (!done) return done.error();
  return done->ok() ? result<void>() : refusal(action, *done);
}

result<std::string> server_store::read(const std::string& path) {
  auto done = perform(path, {});
  if (!done) return done.error();
  if (done->ok()) return std::move(done->body);
  if (done->code == CURLE_FILESIZE_EXCEEDED)
    return error{"file.too_large", "The file is larger than 64 MiB. Split it."};
  return error{"file.unreadable", "Cannot read the file: " + done->reason + '.'};
}

result<void> server_store::write(const std::string& path, std::string_view content) {
  std::string_view rest;
  const auto done = perform(path, [&](CURL* easy) {
    rest = content;
    curl_easy_setopt(easy, CURLOPT_UPLOAD, 1L);
    curl_easy_setopt(easy, CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(content.size()));
    curl_easy_setopt(easy, CURLOPT_READFUNCTION, supply);
    curl_easy_setopt(easy, CURLOPT_READDATA, &rest);
  });
  if (!done) return done.error();
  if (!done->ok()) return refusal("write to " + folder_of(path), *done);
  const auto found = find(path);
  if (!found) return found.error();
  if (const auto& version = *found; version && version->size == content.size()) return {};
  return error{"disk.failed", "The server has not kept all of " + path +
                                  ". Its disk may be full, or another program has taken the file."};
}

error server_store::refusal(const std::string& action, const transfer& refused) {
  return {"disk.failed", as_utf8("The server refuses to " + action + ": " + refused.reason + '.')};
}

file_version server_store::version_in(const transfer& inspected) {
  constexpr std::int64_t ns_per_s = 1'000'000'000, seconds_max = INT64_MAX / ns_per_s;
  return {std::clamp<std::int64_t>(inspected.modified_s, 0, seconds_max) * ns_per_s,
          static_cast<std::uint64_t>(std::max<curl_off_t>(inspected.size, 0))};
}

std::string server_store::url_with(std::string_view scheme, std::int64_t port,
                                   std::string_view path) const {
  auto host = settings_.text("host");
  if (host.find(':') != std::string::npos) host = '[' + host + ']';
  auto url = std::string(scheme) + "://" + host + ':' + std::to_string(port) + '/';
  for (const char c : path)
    url += c == '/' || c == '~' ? std::string(1, c) : percent_encode({&c, 1});
  return url;
}

}  // namespace millrace::transports::folder
