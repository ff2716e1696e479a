// Neither the node's ~/.ssh nor an SSH agent is used: the settings alone decide whom Millrace
// trusts and as whom it logs on.
#include "nodes/adapters/sftp/sftp_transport.hpp"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "cluster/base/sha256.hpp"
#include "nodes/adapters/folder/server_transport.hpp"
#include "nodes/adapters/kit/redaction.hpp"
#include "nodes/adapters/kit/servers/server_settings.hpp"
#include "nodes/adapters/kit/translation.hpp"
#include "nodes/adapters/sftp/sftp_listing.hpp"
#include "nodes/adapters/webhook_signature.hpp"

namespace millrace::transports::sftp {
namespace {

using folder::file_version;

constexpr std::string_view fingerprint_prefix = "SHA256:";
constexpr std::size_t fingerprint_digits = 43;

std::vector<connectors::setting> connection_settings() {
  auto all = connectors::server_settings("22");
  std::erase_if(all, [](const connectors::setting& one) {
    return documents::is_one_of(one.name,
                                {"tls", "ca_file", "client_cert_file", "client_key_file"});
  });
  std::ranges::find(all, "username", &connectors::setting::name)->required = true;
  all.push_back({.name = "private_key",
                 .secret = true,
                 .help = "That user's private key, in OpenSSH or PEM format"});
  all.push_back({.name = "private_key_password", .secret = true, .help = "Passphrase of the key"});
  all.push_back({.name = "host_key",
                 .type = connectors::setting_type::list,
                 .help = "Fingerprints of the server's keys, such as SHA256:nThbg6k... Nothing is "
                         "exchanged without one; `endpoint test` shows it"});
  return all;
}

/// As `ssh-keygen -l` prints it.
std::string fingerprint_of(std::string_view key) {
  const auto digest = sha256(key);
  return std::string(fingerprint_prefix) +
         encode_base64(std::string(digest.begin(), digest.end())).substr(0, fingerprint_digits);
}

/// A key starts with the name of its type, after four bytes of length (RFC 4253, section 6.6).
std::string type_of(std::string_view key) {
  return key.size() < 4 ? "" : std::string(key.substr(4, static_cast<unsigned char>(key[3])));
}

std::string quoted_path(const std::string& path) {
  std::string out = "\"";
  for (const char c : path) out += c == '"' || c == '\\' ? std::string{'\\', c} : std::string{c};
  return out + '"';
}

struct file_closer {
  void operator()(std::FILE* file) const { static_cast<void>(std::fclose(file)); }
};
using key_file = std::unique_ptr<std::FILE, file_closer>;

/// libcurl reads a key only from a path. This file is in memory, and has no name on any disk.
result<key_file> key_file_with(const std::string& key) {
  key_file file(::fdopen(::memfd_create("sftp-key", MFD_CLOEXEC), "w"));
  if (file && std::fputs((key + '\n').c_str(), file.get()) >= 0 && std::fflush(file.get()) == 0)
    return file;
  return error{"config.invalid", "The node cannot hold `private_key` in memory."};
}

class sftp_store final : public folder::server_store {
 public:
  sftp_store(const connectors::endpoint_context& endpoint, address_guard guard, key_file key)
      : server_store(endpoint, std::move(guard),
                     connectors::secret_values(connection_settings(), endpoint.settings)),
        key_(std::move(key)) {}

  result<std::string> log_on() override {
    if (const auto done = run(CURLOPT_QUOTE, {}, "start SFTP"); !done) return done.error();
    return "host key " + offered_key_;
  }

  result<std::vector<std::string>> list(const std::string& path) override {
    const auto done = perform(folder::path_in(path, ""), {});
    if (!done) return done.error();
    if (!done->ok()) return refusal("list " + path, *done);
    return files_in_listing(done->body);
  }

  result<std::optional<file_version>> find(const std::string& path) override {
    const auto done = inspect(path);
    if (!done) return done.error();
    if (done->code == CURLE_REMOTE_FILE_NOT_FOUND) return std::optional<file_version>();
    // A file that the account may not open still has a time.
    if (!done->ok() && done->modified_s < 0) return refusal("show " + path, *done);
    return std::optional(version_in(*done));
  }

  result<void> rename(const std::string& from, const std::string& to) override {
    return run(CURLOPT_QUOTE, {"rename " + quoted_path(from) + ' ' + quoted_path(to)},
               "rename " + from + " to " + to);
  }

  result<void> remove(const std::string& path) override {
    return run(CURLOPT_QUOTE, {"rm " + quoted_path(path)}, "delete " + path);
  }

  result<void> make_folder(const std::string& path) override {
    const auto present = inspect(path);
    if (!present) return present.error();
    if (present->ok() || present->modified_s >= 0) return {};
    return run(CURLOPT_QUOTE, {"mkdir " + quoted_path(path)}, "create the folder " + path);
  }

 private:
  static int on_host_key(void* self, int /*type*/, const char* key, std::size_t size) {
    auto& store = *static_cast<sftp_store*>(self);
    const auto fingerprint = fingerprint_of({key, size});
    store.offered_key_ = fingerprint + " (" + type_of({key, size}) + ')';
    store.is_key_refused_ = std::ranges::count(store.settings().list("host_key"), fingerprint) == 0;
    return store.is_key_refused_ ? CURLKHMATCH_MISMATCH : CURLKHMATCH_OK;
  }

  [[nodiscard]] std::string url_of(const std::string& path) const override {
    return url_with("sftp", settings().integer("port"),
                    path.starts_with('/') ? path.substr(1) : "~/" + path);
  }

  void configure(CURL* easy) override {
    constexpr long by_password = CURLSSH_AUTH_PASSWORD | CURLSSH_AUTH_KEYBOARD;
    is_key_refused_ = false;
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "sftp");
    curl_easy_setopt(easy, CURLOPT_SSH_HOSTKEYFUNCTION, on_host_key);
    curl_easy_setopt(easy, CURLOPT_SSH_HOSTKEYDATA, this);
    curl_easy_setopt(easy, CURLOPT_SSH_AUTH_TYPES,
                     (key_ ? long{CURLSSH_AUTH_PUBLICKEY} : 0L) |
                         (settings().has("password") ? by_password : 0L));
    // The server's umask decides who else may read and take the files.
    curl_easy_setopt(easy, CURLOPT_NEW_FILE_PERMS, 0666L);
    curl_easy_setopt(easy, CURLOPT_NEW_DIRECTORY_PERMS, 0777L);
    if (!key_) return;
    const auto path = "/proc/self/fd/" + std::to_string(::fileno(key_.get()));
    curl_easy_setopt(easy, CURLOPT_SSH_PRIVATE_KEYFILE, path.c_str());
    curl_easy_setopt(easy, CURLOPT_KEYPASSWD, settings().text("private_key_password").c_str());
  }

  std::optional<error> diagnose(CURLcode code, std::string& reason) override {
    if (is_key_refused_)
      return error{"config.invalid",
                   "The server's host key is " + offered_key_ +
                       (settings().has("host_key") ? ", which is not in `host_key`." : ".") +
                       " If its administrator confirms this fingerprint, set `host_key` to it."};
    if (code == CURLE_LOGIN_DENIED)
      return error{"auth.invalid",
                   key_ ? "The server refuses the user or the key. Check `private_key_password` "
                          "too. With Debian 12, most servers need an Ed25519 or ECDSA key, not RSA."
                        : "The server refuses the user or the password."};
    // libcurl reports a command whose response was lost as one that has failed with this status.
    if (reason.ends_with("Unknown error in libssh2"))
      return error{"client.connection", "The connection to " + settings().text("host") +
                                            " was lost before the server responded."};
    return std::nullopt;
  }

  const key_file key_;  // null without `private_key`
  std::string offered_key_;
  bool is_key_refused_ = false;
};

result<std::unique_ptr<folder::server_store>> open_store(
    const connectors::endpoint_context& endpoint, address_guard guard) {
  const auto& settings = endpoint.settings;
  if (!settings.has("password") && !settings.has("private_key"))
    return error{"config.invalid", "Set `password` or `private_key`."};
  for (const auto& pinned : settings.list("host_key"))
    if (!pinned.starts_with(fingerprint_prefix) ||
        pinned.size() != fingerprint_prefix.size() + fingerprint_digits)
      return error{"config.invalid",
                   "`host_key` must be SHA256: and 43 characters, as `ssh-keygen -l` prints it."};
  auto key = settings.has("private_key") ? key_file_with(settings.text("private_key")) : key_file();
  if (!key) return key.error();
  return std::unique_ptr<folder::server_store>(
      std::make_unique<sftp_store>(endpoint, std::move(guard), *std::move(key)));
}

}  // namespace

transports::transport transport() {
  auto out = folder::server_transport(connection_settings(), open_store);
  out.name = "sftp";
  out.summary = "Reads and writes files on an SFTP server.";
  return out;
}

}  // namespace millrace::transports::sftp
