// LIST has no standard form, so NLST gives the names, and SIZE and MDTM the rest (RFC 3659). Data
// connections are passive and go to the server's own address, whatever address it announces.
#include "nodes/adapters/ftp/ftp_transport.hpp"

#include <algorithm>
#include <cctype>
#include <utility>

#include "nodes/adapters/folder/file_names.hpp"
#include "nodes/adapters/folder/server_transport.hpp"
#include "nodes/adapters/kit/redaction.hpp"
#include "nodes/adapters/kit/servers/server_settings.hpp"
#include "schemas/text.hpp"

namespace millrace::transports::ftp {
namespace {

using folder::file_version;

constexpr std::int64_t usual_port = 21, implicit_tls_port = 990;
constexpr std::size_t reply_bytes_max = 300;

std::vector<connectors::setting> connection_settings() {
  auto all = connectors::server_settings("");
  std::ranges::find(all, "port", &connectors::setting::name)->help =
      "Port of the server. Default: 21, or 990 with implicit TLS";
  all.insert(std::ranges::find(all, "ca_file", &connectors::setting::name),
             {.name = "tls_mode",
              .default_value = "explicit",
              .help = "Whether TLS starts with AUTH TLS, or at once",
              .choices = {"explicit", "implicit"}});
  return all;
}

class ftp_store final : public folder::server_store {
 public:
  ftp_store(const connectors::endpoint_context& endpoint, address_guard guard)
      : server_store(endpoint, std::move(guard),
                     connectors::secret_values(connection_settings(), endpoint.settings)) {}

  result<std::string> log_on() override {
    if (const auto done = run(CURLOPT_POSTQUOTE, {}, "start a session"); !done) return done.error();
    return std::string(settings().boolean("tls") ? "TLS, certificate verified" : "not encrypted");
  }

  result<std::vector<std::string>> list(const std::string& path) override {
    const auto done = perform(folder::path_in(path, ""),
                              [](CURL* easy) { curl_easy_setopt(easy, CURLOPT_DIRLISTONLY, 1L); });
    if (!done) return done.error();
    std::vector<std::string> names;
    if (!done->ok() && means_empty_folder(*done)) return names;
    if (!done->ok()) return refusal("list " + path, *done);
    for (const auto line : connectors::split_at_any(done->body, "\r\n"))
      if (auto name = folder::name_of(std::string(line)); !name.empty())
        names.push_back(std::move(name));
    return names;
  }

  result<std::optional<file_version>> find(const std::string& path) override {
    if (folder::has_control_character(path)) return std::optional<file_version>();
    const auto done = inspect(path);
    if (!done) return done.error();
    if (done->code == CURLE_REMOTE_FILE_NOT_FOUND || done->code == CURLE_REMOTE_ACCESS_DENIED)
      return std::optional<file_version>();  // no such file, or no such folder
    if (!done->ok()) return refusal("show " + path, *done);
    if (done->size < 0)
      return error{"config.invalid", "The server must support the command SIZE, but responds: " +
                                         folder::as_utf8(last_refusal_)};
    return std::optional(version_in(*done));
  }

  // Commands run after the empty transfer, which returns to the home folder.
  result<void> rename(const std::string& from, const std::string& to) override {
    return run(CURLOPT_POSTQUOTE, {"RNFR " + from, "RNTO " + to}, "rename " + from + " to " + to);
  }

  result<void> remove(const std::string& path) override {
    return run(CURLOPT_POSTQUOTE, {"DELE " + path}, "delete " + path);
  }

  result<void> make_folder(const std::string& path) override {
    const auto entered = inspect(folder::path_in(path, ""));
    if (!entered) return entered.error();
    if (entered->ok()) return {};
    return run(CURLOPT_POSTQUOTE, {"MKD " + path}, "create the folder " + path);
  }

 private:
  /// Some servers refuse NLST in an empty folder. A missing folder has already failed at CWD.
  static bool means_empty_folder(const transfer& refused) {
    const auto reply = fold_case(refused.reason);
    return refused.code != CURLE_REMOTE_ACCESS_DENIED &&
           (reply.find("no files") != std::string::npos ||
            reply.find("no such file") != std::string::npos ||
            reply.find("not found") != std::string::npos);
  }

  static std::size_t on_reply(char* data, std::size_t size, std::size_t count, void* self) {
    const auto line = trim_blanks(std::string_view(data, size * count));
    const bool is_reply = line.size() > 3 && line[3] == ' ' && std::isdigit(line[0] & 0x7f) != 0;
    if (is_reply)
      static_cast<ftp_store*>(self)->last_refusal_ =
          line[0] >= '4' ? line.substr(0, reply_bytes_max) : "";
    return size * count;
  }

  [[nodiscard]] std::string url_of(const std::string& path) const override {
    const bool is_implicit = settings().text("tls_mode") == "implicit";
    const auto default_port = is_implicit ? implicit_tls_port : usual_port;
    return url_with(is_implicit ? "ftps" : "ftp",
                    settings().has("port") ? settings().integer("port") : default_port, path);
  }

  void configure(CURL* easy) override {
    last_refusal_.clear();
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "ftp,ftps");
    curl_easy_setopt(easy, CURLOPT_FTP_FILEMETHOD, long{CURLFTPMETHOD_SINGLECWD});
    curl_easy_setopt(easy, CURLOPT_FTP_SKIP_PASV_IP, 1L);
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, on_reply);
    curl_easy_setopt(easy, CURLOPT_HEADERDATA, this);
    if (!settings().boolean("tls")) return;
    curl_easy_setopt(easy, CURLOPT_USE_SSL, long{CURLUSESSL_ALL});
    curl_easy_setopt(easy, CURLOPT_FTPSSLAUTH, long{CURLFTPAUTH_TLS});
    curl_easy_setopt(
        easy, CURLOPT_SSLVERSION,
        long{CURL_SSLVERSION_TLSv1_2} | (offers_tls_1_3_ ? 0L : long{CURL_SSLVERSION_MAX_TLSv1_2}));
    curl_easy_setopt(easy, CURLOPT_CAINFO, settings().text("ca_file").c_str());
    curl_easy_setopt(easy, CURLOPT_CAPATH, nullptr);  // trust only `ca_file`
    curl_easy_setopt(easy, CURLOPT_KEYPASSWD, "");    // or OpenSSL would prompt on the terminal
    if (settings().has("client_cert_file"))
      curl_easy_setopt(easy, CURLOPT_SSLCERT, settings().text("client_cert_file").c_str());
    if (settings().has("client_key_file"))
      curl_easy_setopt(easy, CURLOPT_SSLKEY, settings().text("client_key_file").c_str());
  }

  std::optional<error> diagnose(CURLcode code, std::string& reason) override {
    if (code == CURLE_USE_SSL_FAILED)
      return error{"config.invalid",
                   "The server does not offer TLS. To send files and the password without "
                   "encryption, set `tls` to false."};
    if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE)
      return error{"config.invalid", "The server's certificate is not trusted: " + reason +
                                         ". Check `host` and `ca_file`."};
    if (!last_refusal_.empty() && code != CURLE_OPERATION_TIMEDOUT) reason = last_refusal_;
    if (reason.starts_with('4') && !means_empty_folder({.code = code, .reason = reason}))
      return error{"client.connection", "The server is not ready: " + reason};
    if (code == CURLE_LOGIN_DENIED)
      return error{"auth.invalid", "The server refuses the logon: " + reason};
    return std::nullopt;
  }

  /// Servers demand that each data connection resumes the TLS session. TLS 1.3 allows that once for
  /// each ticket, and libcurl reads no new ticket during an upload. So it is only the second
  /// choice.
  bool widen_tls() override { return !std::exchange(offers_tls_1_3_, true); }

  bool offers_tls_1_3_ = false;
  std::string last_refusal_;  // the server's latest reply, if it was negative
};

result<std::unique_ptr<folder::server_store>> open_store(
    const connectors::endpoint_context& endpoint, address_guard guard) {
  const auto& settings = endpoint.settings;
  if (settings.text("tls_mode") == "implicit" && !settings.boolean("tls"))
    return error{"config.invalid", "`tls_mode=implicit` needs `tls`."};
  if (settings.has("password") && !settings.has("username"))
    return error{"config.invalid", "`password` needs `username`."};
  return std::unique_ptr<folder::server_store>(
      std::make_unique<ftp_store>(endpoint, std::move(guard)));
}

}  // namespace

transports::transport transport() {
  auto out = folder::server_transport(connection_settings(), open_store);
  out.name = "ftp";
  out.summary = "Reads and writes files on an FTP or FTPS server.";
  return out;
}

}  // namespace millrace::transports::ftp
