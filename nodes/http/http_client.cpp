// One libcurl easy handle, set anew for each request.
#include "nodes/http/http_client.hpp"

#include <algorithm>
#include <cctype>
#include <cstdlib>

namespace millrace {
namespace {

constexpr std::size_t answer_bytes_max = 64 * 1024 * 1024;

std::size_t take_body(char* data, std::size_t size, std::size_t count, void* user) {
  auto& body = *static_cast<std::string*>(user);
  if (body.size() + size * count > answer_bytes_max) return 0;
  body.append(data, size * count);
  return size * count;
}

std::size_t take_header(char* data, std::size_t size, std::size_t count, void* user) {
  auto& headers = *static_cast<std::vector<std::pair<std::string, std::string>>*>(user);
  const std::string_view line(data, size * count);
  const auto colon = line.find(':');
  if (line.starts_with("HTTP/")) headers.clear();  // an interim answer came before
  if (colon != std::string_view::npos) {
    std::string name(line.substr(0, colon));
    std::transform(name.begin(), name.end(), name.begin(),
                   [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
    auto value = line.substr(colon + 1);
    while (!value.empty() && std::isspace(static_cast<unsigned char>(value.front())) != 0)
      value.remove_prefix(1);
    while (!value.empty() && std::isspace(static_cast<unsigned char>(value.back())) != 0)
      value.remove_suffix(1);
    headers.emplace_back(std::move(name), std::string(value));
  }
  return size * count;
}

int hex_digit(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  if (c >= 'A' && c <= 'F') return c - 'A' + 10;
  return -1;
}

}  // namespace

std::string http_answer::header(std::string_view name) const {
  for (const auto& [key, value] : headers)
    if (key == name) return value;
  return {};
}

http_client_tls http_client_tls::resolved() const {
  auto out = *this;
  const auto fill = [this](std::string& file, const char* variable) {
    const char* value = use_environment ? std::getenv(variable) : nullptr;
    if (file.empty() && value != nullptr) file = value;
  };
  fill(out.ca_file, "MILLRACE_CA_FILE");
  fill(out.certificate_file, "MILLRACE_CERT_FILE");
  fill(out.key_file, "MILLRACE_KEY_FILE");
  return out;
}

void apply_client_tls(CURL* easy, const http_client_tls& settings) {
  const auto tls = settings.resolved();
  const auto set = [easy](CURLoption option, const std::string& value) {
    return !value.empty() && curl_easy_setopt(easy, option, value.c_str()) == CURLE_OK;
  };
  if (set(CURLOPT_CAINFO, tls.ca_file)) curl_easy_setopt(easy, CURLOPT_CAPATH, nullptr);
  set(CURLOPT_SSLCERT, tls.certificate_file);
  set(CURLOPT_SSLKEY, tls.key_file);
}

http_client::http_client() {
  curl_begin();
  easy_.reset(curl_easy_init());
}

result<http_answer> http_client::send(const http_request& request) {
  CURL* const easy = easy_.get();
  curl_easy_reset(easy);
  curl_list headers;
  const auto add = [&](const std::string& line) {
    headers.reset(curl_slist_append(headers.release(), line.c_str()));
  };
  add("Expect:");
  for (const auto& [name, value] : request.headers) add(name + ": " + value);
  http_answer answer;
  char failure[CURL_ERROR_SIZE] = {};
  curl_easy_setopt(easy, CURLOPT_URL, request.url.c_str());
  curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, CURL_HTTP_VERSION_1_1);
  curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  if (!request.body.empty() || request.method == "POST") {
    curl_easy_setopt(easy, CURLOPT_POSTFIELDS, request.body.data());
    curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE,
                     static_cast<curl_off_t>(request.body.size()));
  }
  curl_easy_setopt(easy, CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, request.timeout_ms);
  curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(easy, CURLOPT_PROXY, request.proxy.c_str());
  apply_client_tls(easy, request.tls);
  curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, take_body);
  curl_easy_setopt(easy, CURLOPT_WRITEDATA, &answer.body);
  curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, take_header);
  curl_easy_setopt(easy, CURLOPT_HEADERDATA, &answer.headers);
  curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, failure);
  const CURLcode code = curl_easy_perform(easy);
  if (code == CURLE_PEER_FAILED_VERIFICATION && request.tls.use_environment)
    return error{"config.invalid",
                 request.url + ": " + failure + ". For a private CA, set MILLRACE_CA_FILE."};
  if (code == CURLE_SSL_CACERT_BADFILE || code == CURLE_SSL_CERTPROBLEM)
    return error{"config.invalid", request.url + ": " + failure};
  if (code != CURLE_OK)
    return error{code == CURLE_OPERATION_TIMEDOUT ? "client.timeout" : "client.connection",
                 request.url + ": " + (failure[0] != '\0' ? failure : curl_easy_strerror(code))};
  curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &answer.status);
  curl_easy_getinfo(easy, CURLINFO_TOTAL_TIME, &answer.seconds);
  return answer;
}

std::string percent_encode(std::string_view text) {
  static constexpr std::string_view hex = "0123456789ABCDEF";
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (std::isalnum(byte) != 0 || c == '-' || c == '_' || c == '.' || c == '~') {
      out += c;
    } else {
      out += '%';
      out += hex[byte >> 4];
      out += hex[byte & 15];
    }
  }
  return out;
}

std::string percent_decode(std::string_view text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const int high = text[i] == '%' && i + 2 < text.size() ? hex_digit(text[i + 1]) : -1;
    const int low = high >= 0 ? hex_digit(text[i + 2]) : -1;
    if (low >= 0) {
      out += static_cast<char>(high * 16 + low);
      i += 2;
    } else {
      out += text[i];
    }
  }
  return out;
}

}  // namespace millrace
