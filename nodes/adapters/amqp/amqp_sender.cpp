// Sends unsettled transfers over one connection, and waits for the broker's outcome of each.
#include <proton/condition.h>
#include <proton/delivery.h>
#include <proton/disposition.h>
#include <proton/link.h>

#include <algorithm>
#include <array>
#include <atomic>

#include "nodes/adapters/amqp/amqp_transport.hpp"
#include "nodes/adapters/amqp/connection.hpp"
#include "nodes/adapters/amqp/message_codec.hpp"
#include "schemas/text.hpp"

namespace millrace::transports::amqp {
namespace {

using outcome = response::outcome;

/// Links are only freed with their connection, so one with more is replaced. RabbitMQ allows 256.
constexpr std::size_t links_per_connection_max = 100;

/// Rejections that blame the message. Others, such as that of a full queue, can pass.
constexpr std::array<std::string_view, 5> final_rejections{
    "amqp:decode-error", "amqp:invalid-field", "amqp:link:message-size-exceeded",
    "com.microsoft:argument-error", "com.microsoft:argument-out-of-range"};

response failed(outcome what, std::string why) { return {.what = what, .failure = std::move(why)}; }

response not_sent(const error& why) {
  auto out =
      failed(why.code.starts_with("mapping.") ? outcome::refused : outcome::unsent, why.detail);
  out.concerns_all = why.code == "auth.invalid" || why.code == "config.invalid";
  return out;
}

bool has_outcome(pn_delivery_t* transfer) {
  const auto state = pn_delivery_remote_state(transfer);
  return pn_delivery_settled(transfer) || (state != 0 && state != PN_RECEIVED);
}

response response_to(const connection& broker, pn_delivery_t* transfer) {
  auto* condition = pn_disposition_condition(pn_delivery_remote(transfer));
  const char* name = pn_condition_get_name(condition);
  switch (pn_delivery_remote_state(transfer)) {
    case PN_ACCEPTED:
      return {.what = outcome::stored, .status = 200};
    case PN_REJECTED:
      if (name == nullptr)
        return failed(outcome::unsent,
                      "The AMQP broker rejected the message. The queue may be full.");
      return failed(
          std::ranges::count(final_rejections, name) > 0 ? outcome::refused : outcome::unsent,
          "The AMQP broker rejected the message" + broker.reason_in(condition) + '.');
    case PN_RELEASED:
    case PN_MODIFIED:
      return failed(outcome::unsent,
                    "The AMQP broker released the message. Check that a queue is bound to the "
                    "address.");
    default:
      return failed(outcome::unknown, "The AMQP broker settled the message without an outcome.");
  }
}

class queue_sender final : public sender {
 public:
  explicit queue_sender(connectors::endpoint_context context) : context_(std::move(context)) {}

  response send(const request& one) override { return send_all({&one, 1}).front(); }

  std::vector<response> send_all(std::span<const request> messages) override {
    if (messages.empty()) return {};
    const auto timeout_ms = messages.front().timeout_ms;
    const auto deadline =
        steady::now() + std::chrono::milliseconds(
                            timeout_ms > 0 ? timeout_ms : context_.settings.integer("timeout_ms"));
    const auto broker = connected(deadline);
    if (!broker) return std::vector(messages.size(), not_sent(broker.error()));
    auto held = (*broker)->lock();
    std::vector<pn_delivery_t*> transfers;
    std::optional<error> obstacle;
    for (const auto& one : messages) {
      const auto started = start(**broker, held, one, deadline);
      if (!started) obstacle = started.error();
      if (!started) break;
      transfers.push_back(*started);
    }
    std::vector<response> out;
    out.reserve(messages.size());
    for (auto* transfer : transfers) out.push_back(finish(**broker, held, transfer, deadline));
    if (obstacle) out.push_back(not_sent(*obstacle));
    out.resize(messages.size(), failed(outcome::unsent, "An earlier message was not sent."));
    return out;
  }

 private:
  result<std::shared_ptr<connection>> connected(steady::time_point deadline) {
    const std::lock_guard lock(mutex_);
    if (broker_) {
      const auto held = broker_->lock();
      if (broker_->failure(held).empty() && broker_->link_count(held) < links_per_connection_max)
        return broker_;
    }
    auto opened = connection::open(context_, nullptr, deadline);
    if (!opened) return opened.error();
    return broker_ = std::move(*opened);
  }

  result<pn_delivery_t*> start(connection& broker, connection::guard& held, const request& one,
                               steady::time_point deadline) {
    const auto bytes = encode_message(one, context_.settings.text("body_type") == "text");
    if (!bytes) return bytes.error();
    const auto to = std::ranges::find_if(
        one.headers, [](const auto& header) { return fold_case(header.first) == "to"; });
    const auto address =
        to != one.headers.end() ? to->second : context_.settings.text("send_to") + one.target;
    const auto attached = broker.attach(held, link_role::sender, address, deadline);
    if (!attached) return attached.error();
    auto* link = *attached;
    if (const auto limit = pn_link_remote_max_message_size(link);
        limit > 0 && bytes->size() > limit)
      return error{"mapping.bad_value", "The message has " + std::to_string(bytes->size()) +
                                            " bytes, and the AMQP broker takes at most " +
                                            std::to_string(limit) + '.'};
    const auto can_go_on = [&] {
      return pn_link_credit(link) > 0 || !broker.failure(held, link).empty();
    };
    if (!can_go_on()) broker.await(held, deadline, can_go_on);
    if (const auto why = broker.failure(held, link); !why.empty())
      return error{"client.connection", why};
    if (pn_link_credit(link) <= 0)
      return error{"client.timeout", "The AMQP broker takes no messages for " + address +
                                         " at present. It may lack memory or disk space."};
    const auto tag = std::to_string(next_tag_++);
    auto* transfer = pn_delivery(link, pn_dtag(tag.data(), tag.size()));
    pn_link_send(link, bytes->data(), bytes->size());
    pn_link_advance(link);
    return transfer;
  }

  static response finish(connection& broker, connection::guard& held, pn_delivery_t* transfer,
                         steady::time_point deadline) {
    auto* link = pn_delivery_link(transfer);
    const auto has_ended = [&] {
      return has_outcome(transfer) || !broker.failure(held, link).empty();
    };
    if (!has_ended()) broker.await(held, deadline, has_ended);
    if (!has_ended()) broker.fail(held, "The AMQP broker did not confirm the message in time.");
    if (!has_outcome(transfer)) return failed(outcome::unknown, broker.failure(held, link));
    auto out = response_to(broker, transfer);
    pn_delivery_settle(transfer);
    return out;
  }

  const connectors::endpoint_context context_;
  std::mutex mutex_;
  std::shared_ptr<connection> broker_;
  std::atomic<std::uint64_t> next_tag_ = 0;
};

}  // namespace

std::unique_ptr<sender> make_sender(const connectors::endpoint_context& context) {
  return std::make_unique<queue_sender>(context);
}

}  // namespace millrace::transports::amqp
