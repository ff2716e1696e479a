// One AMQP 1.0 connection. Its own thread moves the bytes, so heartbeats go on while callers
// commit.
#pragma once

#include <proton/connection_driver.h>

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <thread>

#include "nodes/adapters/kit/connector.hpp"

namespace millrace::transports::amqp {

using steady = std::chrono::steady_clock;

enum class link_role : std::uint8_t { sender, receiver };

/// Takes the transfers of receiving links. It is called with the connection's lock held.
class transfer_sink {
 public:
  virtual ~transfer_sink() = default;
  /// More bytes of this transfer have arrived.
  virtual void read(pn_delivery_t* transfer) = 0;
  [[nodiscard]] virtual bool is_full() const = 0;
};

/// Thread-safe. After a failure, destroy it and open another.
class connection {
 public:
  /// Proton's objects and the functions that take a guard may only be used while it is held.
  using guard = std::unique_lock<std::mutex>;

  /// Returns once the broker has accepted the logon. `sink` may be null, and must outlive the
  /// connection. Errors: config.invalid, auth.invalid, client.connection.
  [[nodiscard]] static result<std::unique_ptr<connection>> open(
      const connectors::endpoint_context& context, transfer_sink* sink,
      steady::time_point deadline);
  connection(const connectors::endpoint_context& context, transfer_sink* sink);
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;
  /// Sends what is queued, and says goodbye.
  ~connection();

  [[nodiscard]] guard lock() { return guard(mutex_); }
  /// The link to an address, which is attached unless that has been done. It stays valid as long as
  /// the connection.
  [[nodiscard]] result<pn_link_t*> attach(guard& held, link_role role, const std::string& address,
                                          steady::time_point deadline);
  /// Sends what is queued. Returns when `is_done`, at the deadline, or when the connection fails.
  void await(guard& held, steady::time_point deadline, const std::function<bool()>& is_done);
  /// Sends what is queued, without waiting.
  void flush(const guard& held) const;
  /// Ends the connection at once, so that nothing queued is sent later.
  void fail(const guard& held, const std::string& why);

  /// Why the connection has ended; empty while it works.
  [[nodiscard]] const std::string& failure(const guard&) const { return failure_; }
  /// The same for a link, which also ends with its session and its connection.
  [[nodiscard]] std::string failure(const guard& held, pn_link_t* link) const;
  [[nodiscard]] std::size_t link_count(const guard&) const { return link_count_; }
  /// The broker's words without the password, after ": ". Empty if it gave none.
  [[nodiscard]] std::string reason_in(pn_condition_t* condition) const;

 private:
  result<void> configure(const connectors::setting_values& given);
  result<void> start_tls(const connectors::setting_values& given);
  result<void> dial(const std::string& address, const std::string& port,
                    steady::time_point deadline);
  result<void> log_on(steady::time_point deadline);
  void work();
  void transfer_bytes(short ready);
  void handle(pn_event_t* event);
  void note_failure(const std::string& why);

  const std::string name_;
  const std::vector<std::string> secrets_;
  transfer_sink* const sink_;
  int socket_ = -1, wake_up_ = -1;
  std::mutex mutex_;
  std::condition_variable changed_;
  pn_connection_driver_t driver_{};
  pn_session_t* session_ = nullptr;
  std::map<std::pair<link_role, std::string>, pn_link_t*> links_;
  std::size_t link_count_ = 0;
  std::string failure_;
  std::thread thread_;
};

}  // namespace millrace::transports::amqp
