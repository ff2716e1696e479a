// A file store on a server that libcurl reaches. This is what SFTP and FTP share: the connection,
// its address guard, the pause after a refused logon, and the transfer of a file.
#pragma once

#include <functional>
#include <memory>

#include "nodes/adapters/address_guard.hpp"
#include "nodes/adapters/folder/file_store.hpp"
#include "nodes/adapters/kit/servers/logon_pause.hpp"
#include "nodes/adapters/transport/transport.hpp"
#include "nodes/http/curl_handles.hpp"

namespace millrace::transports::folder {

/// Connects on first use, and again after a failure. Must not move.
class server_store : public file_store {
 public:
  ~server_store() override;
  result<std::string> read(const std::string& path) final;
  /// Also checks the file's size, since a server may report a full disk too late.
  result<void> write(const std::string& path, std::string_view content) final;
  void set_deadline(std::chrono::steady_clock::time_point deadline) final { deadline_ = deadline; }
  [[nodiscard]] bool is_remote() const final { return true; }
  /// Connects and logs on. The text says how the server has proved who it is.
  [[nodiscard]] virtual result<std::string> log_on() = 0;

 protected:
  /// A transfer that the server has completed or refused.
  struct transfer {
    CURLcode code = CURLE_OK;
    std::string body = {};
    std::string reason = {};  // of a refusal: one line without a full stop
    curl_off_t size = -1, modified_s = -1;
    [[nodiscard]] bool ok() const { return code == CURLE_OK; }
  };
  using options = std::function<void(CURL*)>;

  server_store(const connectors::endpoint_context& endpoint, address_guard guard,
               std::vector<std::string> secrets);

  /// Errors: those of `is_unreachable`.
  [[nodiscard]] result<transfer> perform(const std::string& path, const options& more);
  /// Asks for the size and time of a file without reading it.
  [[nodiscard]] result<transfer> inspect(const std::string& path);
  /// Runs the protocol's commands through `option`. `action` completes "The server refuses to".
  [[nodiscard]] result<void> run(CURLoption option, const std::vector<std::string>& commands,
                                 const std::string& action);
  [[nodiscard]] static error refusal(const std::string& action, const transfer& refused);
  [[nodiscard]] static file_version version_in(const transfer& inspected);
  /// "SCHEME://HOST:PORT/" and the encoded path.
  [[nodiscard]] std::string url_with(std::string_view scheme, std::int64_t port,
                                     std::string_view path) const;
  [[nodiscard]] const connectors::setting_values& settings() const { return settings_; }

  [[nodiscard]] virtual std::string url_of(const std::string& path) const = 0;
  /// Sets the protocol's options before each transfer.
  virtual void configure(CURL* easy) = 0;
  /// Nothing if the server has only refused this transfer. Otherwise an `is_unreachable` error.
  /// `reason` starts as libcurl's, and may be improved.
  [[nodiscard]] virtual std::optional<error> diagnose(CURLcode code, std::string& reason) = 0;
  /// After a failed handshake: true if the next one will offer more.
  [[nodiscard]] virtual bool widen_tls() { return false; }

 private:
  static std::size_t on_data(char* data, std::size_t size, std::size_t count, void* self);
  static curl_socket_t on_socket(void* self, curlsocktype purpose, curl_sockaddr* address);
  void disconnect();
  [[nodiscard]] result<transfer> conclude(transfer done, const char* error_text);
  [[nodiscard]] std::string printable(const std::string& text) const;

  const connectors::setting_values settings_;
  const address_guard guard_;
  const std::vector<std::string> secrets_;
  const connectors::logon_pause logons_;
  std::optional<std::chrono::steady_clock::time_point> deadline_;
  std::string received_;
  bool is_too_large_ = false, is_address_refused_ = false;
  curl_multi connections_;
  curl_easy easy_;
};

}  // namespace millrace::transports::folder
