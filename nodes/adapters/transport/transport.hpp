// A transport moves bytes and headers. It knows neither formats nor mappings, and serves
// deliveries, subscriptions and inputs alike. See docs/guides/write-a-connector.md.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "nodes/adapters/kit/connector.hpp"

namespace millrace::transports {

using header_list = std::vector<std::pair<std::string, std::string>>;

struct request {
  std::string method = {};  // as the mapping names it; empty = the transport's usual one
  std::string target = {};  // the rule's rendered path: a URL path, file name, topic or statement
  std::string body = {};
  std::string media_type = {};
  header_list headers = {};
  json_value::array parameters = {};  // of a statement
  std::string id = {};                // the same in every attempt
  std::string key = {};               // messages with the same key must keep their order
  bool may_repeat = false;            // an earlier attempt may have arrived
  bool is_resent = false;  // send it although an earlier attempt is known to have arrived
  long timeout_ms = 0;
  bool is_latest = false;  // a state that replaces the last one at its target, so MQTT retains it
  /// For a transport that gets all replies on one channel: whether this body is the final reply to
  /// this request. Any thread may call it until `send` returns. Null = wait for no reply.
  std::function<bool(const std::string& body)> is_reply = {};
  /// When the message was made, and its place among those of that time. Both are the same in every
  /// attempt, and give files names that sort in order.
  timestamp created_at = {};
  std::uint64_t number = 0;
  bool is_query = false;              // a search, lookup, poll or logon, which books nothing
  std::string response_type = {};     // the media type that the mapping expects in the response
  const attempt* delivery = nullptr;  // for its trace context; null for anything else
};

struct response {
  enum class outcome : std::uint8_t {
    answered,  // the system itself has responded, and the mapping judges that
    stored,    // a folder or a broker has the message, and the system has not seen it yet
    refused,   // not taken, and a repeat cannot succeed
    unsent,    // not taken, and a repeat may succeed
    unknown    // it may have been taken
  };
  outcome what = outcome::unsent;
  long status = 0;  // of HTTP; other transports answer with 200
  header_list headers = {};
  std::string body = {};
  std::string failure = {};   // why it is neither answered nor stored; never contains a secret
  bool concerns_all = false;  // credentials or settings are wrong, so every message would fail
  std::int64_t retry_after_s = 0;
  std::vector<std::string> credentials = {};  // obtained at run time; logs must hide them
  bool stays_unknown = false;                 // with `unknown`: no further attempt can find out
  // For the message log: a status such as "PUBACK", and the headers that the sender has added.
  std::string note = {};
  header_list added_headers = {};
  std::string base_target = {};  // the sender's own start of the target, such as a URL's path
  bool is_http = false;          // so `status` is the system's own
  bool is_cut = false;           // the body exceeded the size limit, and is incomplete
};

/// One connection, used by one thread at a time. It connects on first use and after a failure.
/// Calls block for at most their timeout. The caller writes the message log.
class sender {
 public:
  virtual ~sender() = default;
  [[nodiscard]] virtual response send(const request& message) = 0;
  /// With `transport::has_transactions`, the requests of one attempt come between `begin` and one
  /// of the other two. A successful `commit` is `stored`.
  [[nodiscard]] virtual response begin(long /*timeout_ms*/) { return {response::outcome::stored}; }
  [[nodiscard]] virtual response commit(long /*timeout_ms*/) { return {response::outcome::stored}; }
  virtual void roll_back() {}
  /// Sends up to `transport::group_size_max` messages in order, without waiting for each one, and
  /// returns a response for each.
  [[nodiscard]] virtual std::vector<response> send_all(std::span<const request> messages) {
    std::vector<response> out;
    for (const auto& one : messages) out.push_back(send(one));
    return out;
  }
  /// As `subscriptions::transport::keep_connected`. After the first call, `send` and `send_all`
  /// fail rather than connect.
  [[nodiscard]] virtual result<bool> keep_connected() { return false; }
};

struct message {
  std::string body;
  std::string source = {};  // a file name, topic or address
  /// The same when the source offers this message again, and different for every other message.
  /// Empty if the source has no such id.
  std::string id = {};
  header_list headers = {};
  std::string failure = {};  // it could not be read whole, for example because it is too large
  std::string handle = {};   // what `receiver::settle` needs
  bool may_be_cut = false;   // a file that was taken although the `completeness_test` failed
};

struct arrivals {
  std::vector<message> messages = {};
  std::string position = {};  // to store in the plant once these messages are committed
  bool more = false;          // receive again at once
  /// As `input_page::unread_since`, for example for a file that has not settled yet.
  std::optional<std::chrono::steady_clock::time_point> unread_since = {};
};

/// One thread at a time, on the plant's leader. The source keeps each message until `settle`, so
/// the receiver of the next leader gets it again after a crash.
class receiver {
 public:
  virtual ~receiver() = default;
  /// A bounded number of messages after `position`, which is empty at first. It is not called
  /// while earlier messages are unsettled. After an error, it is called again.
  [[nodiscard]] virtual result<arrivals> receive(const std::string& position) = 0;
  /// Acknowledges, archives or removes the messages, whose outcomes are committed. `rejections`
  /// has one text for each, which is empty if none of its records was rejected.
  [[nodiscard]] virtual result<void> settle(std::span<const message> messages,
                                            std::span<const std::string> rejections) = 0;
};

/// Tells a receiver of files whether a file is whole, since its writer may not have finished.
using completeness_test = std::function<bool(const std::string& content)>;

struct transport {
  std::string name = {};
  std::string summary = {};  // one sentence
  /// Those of the connection, and those that only one direction needs.
  std::vector<connectors::setting> settings = {}, sender_settings = {}, receiver_settings = {};
  /// The sides that these settings turn on.
  std::function<connectors::directions(const connectors::setting_values&)> enabled = {};
  /// These check the settings, and contact nobody. Error: config.invalid.
  std::function<result<std::unique_ptr<sender>>(const connectors::endpoint_context&)> open_sender =
      {};
  std::function<result<std::unique_ptr<receiver>>(const connectors::endpoint_context&,
                                                  completeness_test)>
      open_receiver = {};
  /// For `endpoint test`. May block, sends no message and takes none.
  std::function<std::vector<connectors::check_result>(const connectors::endpoint_context&)> check =
      {};
  std::size_t senders = 1;        // connections that deliveries use at the same time
  bool answers = false;           // `send` can return `answered`, so it can search and log on
  bool has_transactions = false;  // see `sender::begin`
  /// `send` is thread-safe. Deliveries open one sender, and call it `senders` times at once.
  bool shares_sender = false;
  std::size_t group_size_max = 1;  // see `sender::send_all`
  /// The sender itself finds out whether a request with `may_repeat` has arrived, and does not send
  /// it twice. If it cannot tell, it sends nothing and sets `response::stays_unknown`.
  bool recognizes_repeats = false;
  /// Replaces the mapping's method in requests, previews and the message log, as in "PUBLISH".
  std::string method = {};
};

}  // namespace millrace::transports
