// Messages from a persistent session. The broker keeps each one until `settle` acknowledges it.
#include "nodes/adapters/mqtt/mqtt_transport.hpp"
#include "nodes/common/wall_clock.hpp"

namespace millrace::connectors::mqtt {
namespace {

class subscriber final : public transports::receiver {
 public:
  subscriber(endpoint_context context, std::function<std::chrono::milliseconds()> wait)
      : context_(std::move(context)), wait_(std::move(wait)) {}

  result<transports::arrivals> receive(const std::string& position) override {
    transports::arrivals out{.position = client_id_of(context_), .more = true};
    if (!link_) {
      auto opened =
          connection::open(context_, {out.position, true, context_.settings.list("topics")});
      if (!opened) return opened.error();
      link_ = std::move(*opened);
      if (position == out.position && !link_->resumed()) {
        out.messages.push_back(lost_session());
        return out;
      }
    }
    auto arrived = link_->receive(wait_());
    if (!arrived) {
      link_.reset();
      return arrived.error();
    }
    for (auto& one : *arrived)
      out.messages.push_back({std::move(one.payload), std::move(one.topic)});
    return out;
  }

  result<void> settle(std::span<const transports::message>, std::span<const std::string>) override {
    auto sent = link_ ? link_->flush() : result<void>();
    if (!sent) link_.reset();
    return sent;
  }

 private:
  static transports::message lost_session() {
    return {.body = {},
            .source = "broker",
            .failure = "The broker lost Millrace's session before " +
                       gateway::wall_clock().to_string() +
                       ", so messages may be missing. Have them sent again, then discard this "
                       "record."};
  }

  const endpoint_context context_;
  const std::function<std::chrono::milliseconds()> wait_;
  std::unique_ptr<connection> link_;
};

}  // namespace

std::unique_ptr<transports::receiver> make_receiver(
    const endpoint_context& context, std::function<std::chrono::milliseconds()> wait) {
  return std::make_unique<subscriber>(context, std::move(wait));
}

}  // namespace millrace::connectors::mqtt
