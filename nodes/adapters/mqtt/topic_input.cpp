// The input of the mqtt connector: a mapping reads each message with its topic. The status
// publisher runs here too, because only the leader polls.
#include "nodes/adapters/exchange/mapped_reader.hpp"
#include "nodes/adapters/exchange/receiver_input.hpp"
#include "nodes/adapters/mqtt/mqtt_connector.hpp"
#include "nodes/adapters/mqtt/mqtt_transport.hpp"
#include "nodes/adapters/mqtt/status_publisher.hpp"

namespace millrace::connectors::mqtt {
namespace {

/// The format of a record that an earlier version has kept for a lost session.
constexpr const char* lost_session = "lost-session";

/// What the mapping reads.
json_value with_topic(const std::string& topic, json_value payload) {
  const auto levels = topic_levels(topic);
  auto message = json_value::make_object(
      {{"topic", topic}, {"levels", json_value::array(levels.begin(), levels.end())}});
  message.set("payload", std::move(payload));
  return message;
}

class filtering_reader final : public message_reader {
 public:
  /// `mapped` may be null if there are no topics.
  filtering_reader(std::vector<std::string> topics, std::unique_ptr<message_reader> mapped)
      : topics_(std::move(topics)), mapped_(std::move(mapped)) {}

  result<std::vector<input_record>> split(const pushed_message& message) override {
    if (!is_topic(message.source)) return error{"request.invalid", "Give the topic as source."};
    if (mapped_) return mapped_->split(message);
    return std::vector<input_record>{{{}, message.body, message.source}};
  }

  result<mapped_record> map(const input_record& record) override {
    using action = mapped_record::action;
    if (record.format == lost_session) return rejected_because(record.content);
    if (record.content.empty()) return mapped_record{action::filter, {}, "The message is empty."};
    // The session keeps the subscriptions of earlier settings.
    const auto topic = exchange::source_of(record);
    if (std::ranges::none_of(topics_, [&](auto& one) { return topic_matches(one, topic); }))
      return mapped_record{action::filter, {}, "The topic is not in the setting topics."};
    return mapped_->map(record);
  }

  [[nodiscard]] bool maps_without_state() const override { return true; }
  [[nodiscard]] bool is_complete(const std::string&) const override { return true; }
  [[nodiscard]] std::string values_of(const pushed_message& message) const override {
    return mapped_ ? mapped_->values_of(message) : std::string();
  }

 private:
  const std::vector<std::string> topics_;
  const std::unique_ptr<message_reader> mapped_;
};

class receiver_with_status final : public transports::receiver {
 public:
  explicit receiver_with_status(const endpoint_context& context) {
    if (context.settings.has("status_topic")) status_.emplace(context);
    if (context.settings.has("topics"))
      topics_ = make_receiver(
          context, [this] { return is_status_due_ ? std::chrono::milliseconds() : poll_wait; });
  }

  result<transports::arrivals> receive(const std::string& position) override {
    const auto is_due = status_ ? status_->step() : result<bool>(false);
    if (!is_due) return is_due.error();
    is_status_due_ = *is_due;
    if (topics_) return topics_->receive(position);
    return transports::arrivals{.position = position, .more = is_status_due_};
  }

  result<void> settle(std::span<const transports::message> messages,
                      std::span<const std::string> rejections) override {
    return topics_ ? topics_->settle(messages, rejections) : result<void>();
  }

 private:
  std::optional<status_publisher> status_;
  bool is_status_due_ = false;
  std::unique_ptr<transports::receiver> topics_;
};

}  // namespace

result<std::unique_ptr<input>> open_topic_input(const endpoint_context& context, bool has_inbound) {
  std::unique_ptr<message_reader> mapped;
  if (has_inbound) {
    auto opened = exchange::open_topic_reader(context, {with_topic, {"topic", "levels"}});
    if (!opened) return opened.error();
    mapped = std::move(*opened);
  }
  return exchange::input_over(
      std::make_unique<receiver_with_status>(context),
      std::make_unique<filtering_reader>(context.settings.list("topics"), std::move(mapped)));
}

}  // namespace millrace::connectors::mqtt
