// Reads queues with a bounded credit. The broker keeps each message until `settle` accepts it, and
// offers it again if the connection ends before that.
#include <proton/condition.h>
#include <proton/delivery.h>
#include <proton/disposition.h>
#include <proton/link.h>

#include <algorithm>

#include "cluster/base/sha256.hpp"
#include "nodes/adapters/amqp/amqp_transport.hpp"
#include "nodes/adapters/amqp/connection.hpp"
#include "nodes/adapters/amqp/message_codec.hpp"

namespace millrace::transports::amqp {
namespace {

constexpr int unsettled_per_queue_max = 500;
constexpr std::size_t message_bytes_max = 16 << 20, inbox_bytes_max = 8 << 20;
constexpr std::size_t head_bytes = 4096;  // enough for the id of a message that is too large
/// AMQP does not say whether more messages wait. A backlog brings many soon after the first.
constexpr std::chrono::milliseconds arrival_wait{200}, further_wait{50};
constexpr std::size_t backlog_messages_min = 100;

struct arrival {
  pn_delivery_t* transfer = nullptr;
  std::string bytes = {};  // only the head if it is too large
  std::size_t size = 0;
};

/// The transfers that `receive` has not taken yet.
class inbox final : public transfer_sink {
 public:
  void read(pn_delivery_t* transfer) override {
    auto* link = pn_delivery_link(transfer);
    if (!pn_delivery_readable(transfer)) return;
    // Only a link's oldest transfer is readable, so reading it can uncover the next.
    for (; transfer != nullptr; transfer = pn_link_current(link)) {
      if (pn_delivery_aborted(transfer)) {
        partial_.erase(link);
        pn_delivery_settle(transfer);
        pn_link_flow(link, 1);
        continue;
      }
      auto& one = partial_[link];
      const auto known = one.bytes.size(), added = pn_delivery_pending(transfer);
      one.bytes.resize(known + added);
      pn_link_recv(link, one.bytes.data() + known, added);
      one.size += added;
      if (one.size > message_bytes_max) one.bytes = one.bytes.substr(0, head_bytes);
      if (pn_delivery_partial(transfer)) return;
      one.transfer = transfer;
      bytes_ += one.bytes.size();
      whole_.push_back(std::exchange(one, {}));
      pn_link_advance(link);
    }
  }
  [[nodiscard]] bool is_full() const override { return bytes_ >= inbox_bytes_max; }
  [[nodiscard]] std::size_t size() const { return whole_.size(); }
  [[nodiscard]] std::vector<arrival> take() {
    bytes_ = 0;
    return std::exchange(whole_, {});
  }

 private:
  std::map<pn_link_t*, arrival> partial_;
  std::vector<arrival> whole_;
  std::size_t bytes_ = 0;
};

message message_of(const arrival& one) {
  auto out = decode_message(one.bytes);
  const bool is_whole = one.size <= message_bytes_max;
  if (!is_whole)
    out.failure = "it has " + std::to_string(one.size) + " bytes, and the limit is " +
                  std::to_string(message_bytes_max);
  const bool has_id = !out.headers.empty() && out.headers.front().first == "message-id";
  if (has_id) out.id = out.headers.front().second;
  if (out.failure.empty()) return out;
  return {.body = is_whole ? one.bytes : std::string(),
          .id = sha256_hex(one.bytes),
          .failure = "The AMQP message " + (has_id ? out.id + ' ' : "") + "cannot be read: " +
                     out.failure + (is_whole ? ". The record has its encoded bytes" : "") +
                     ". Millrace has rejected it, so the broker keeps it only if the queue has a "
                     "dead-letter queue."};
}

class queue_receiver final : public receiver {
 public:
  explicit queue_receiver(connectors::endpoint_context context) : context_(std::move(context)) {}

  result<arrivals> receive(const std::string& position) override {
    if (!unsettled_.empty()) disconnect();  // the broker then offers them again
    auto taken = take();
    if (!taken) {
      disconnect();
      return taken.error();
    }
    arrivals out{.position = position, .more = has_backlog_};
    for (auto& [source, one] : *taken) {
      auto& next = out.messages.emplace_back(message_of(one));
      next.source = std::move(source);
      next.handle = std::to_string(next_handle_++);
      unsettled_[next.handle] = one.transfer;
    }
    return out;
  }

  /// Millrace keeps a rejected record itself, so only what it could not read is left to the broker.
  result<void> settle(std::span<const message> messages, std::span<const std::string>) override {
    if (!broker_) return {};
    const auto held = broker_->lock();
    for (const auto& one : messages) {
      const auto entry = unsettled_.extract(one.handle);
      if (entry.empty()) continue;
      auto* transfer = entry.mapped();
      auto* link = pn_delivery_link(transfer);
      if (!one.failure.empty()) {
        auto* condition = pn_disposition_condition(pn_delivery_local(transfer));
        pn_condition_set_name(condition, "amqp:decode-error");
        pn_condition_set_description(condition, one.failure.c_str());
      }
      pn_delivery_update(transfer, one.failure.empty() ? PN_ACCEPTED : PN_REJECTED);
      pn_delivery_settle(transfer);
      pn_link_flow(link, 1);
    }
    broker_->flush(held);
    return {};
  }

 private:
  result<void> connect() {
    const auto deadline =
        steady::now() + std::chrono::milliseconds(context_.settings.integer("timeout_ms"));
    auto opened = connection::open(context_, &inbox_, deadline);
    if (!opened) return opened.error();
    broker_ = std::move(*opened);
    auto held = broker_->lock();
    for (const auto& address : context_.settings.list("receive_from")) {
      const auto link = broker_->attach(held, link_role::receiver, address, deadline);
      if (!link) return link.error();
      addresses_[*link] = address;
    }
    for (const auto& entry : addresses_) pn_link_flow(entry.first, unsettled_per_queue_max);
    return {};
  }

  /// The transfers with their addresses.
  result<std::vector<std::pair<std::string, arrival>>> take() {
    if (!broker_)
      if (const auto connected = connect(); !connected) return connected.error();
    auto held = broker_->lock();
    broker_->await(held, steady::now() + arrival_wait, [this] { return inbox_.size() > 0; });
    if (inbox_.size() > 0)
      broker_->await(held, steady::now() + further_wait, [this] {
        return inbox_.is_full() || inbox_.size() >= unsettled_per_queue_max;
      });
    has_backlog_ = inbox_.is_full() || inbox_.size() >= backlog_messages_min;
    for (const auto& [link, address] : addresses_)
      if (const auto why = broker_->failure(held, link); !why.empty())
        return error{"client.connection", "Cannot read " + address + ". " + why};
    std::vector<std::pair<std::string, arrival>> out;
    for (auto& one : inbox_.take())
      out.emplace_back(addresses_[pn_delivery_link(one.transfer)], std::move(one));
    broker_->flush(held);  // there is room again
    return out;
  }

  void disconnect() {
    broker_.reset();
    inbox_ = {};
    addresses_.clear();
    unsettled_.clear();
  }

  const connectors::endpoint_context context_;
  inbox inbox_;  // under the connection's lock
  std::map<pn_link_t*, std::string> addresses_;
  std::map<std::string, pn_delivery_t*> unsettled_;  // by handle
  std::uint64_t next_handle_ = 0;
  bool has_backlog_ = false;
  std::unique_ptr<connection> broker_;
};

}  // namespace

std::unique_ptr<receiver> make_receiver(const connectors::endpoint_context& context) {
  return std::make_unique<queue_receiver>(context);
}

}  // namespace millrace::transports::amqp
