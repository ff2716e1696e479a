// One thread owns the connection, so that the publications of many callers are in flight together,
// and an idle connection is kept alive.
#include <condition_variable>
#include <future>
#include <list>
#include <thread>

#include "nodes/adapters/mqtt/mqtt_connector.hpp"
#include "nodes/adapters/mqtt/mqtt_transport.hpp"

namespace millrace::connectors::mqtt {
namespace {

using transports::request;
using transports::response;
using outcome = response::outcome;

constexpr std::size_t deliveries_in_flight_max = 32;
constexpr std::size_t unconfirmed_messages_max = 20;  // libmosquitto's window

response failed(outcome what, std::string why) { return {.what = what, .failure = std::move(why)}; }

class publisher final : public transports::sender {
 public:
  publisher(endpoint_context context, session_maker session)
      : context_(std::move(context)), session_(std::move(session)) {}

  response send(const request& one) override { return send_all({&one, 1}).front(); }

  std::vector<response> send_all(std::span<const request> messages) override {
    std::list<job> jobs;
    for (const auto& one : messages) jobs.push_back({&one});
    return run(std::move(jobs));
  }

  result<bool> keep_connected() override {
    {
      const std::lock_guard lock(mutex_);
      connects_on_demand_ = false;
      if (is_connected_) return false;
      if (!idle_failure_.empty())
        return error{"client.connection", std::exchange(idle_failure_, {})};
    }
    const auto connected = run(std::list<job>(1)).front();
    if (connected.what == outcome::stored) return true;
    return error{"client.connection", connected.failure};
  }

 private:
  using steady = std::chrono::steady_clock;

  struct job {
    const request* what = nullptr;  // null = only connect
    std::promise<response> done = {};
    int packet = 0;
    steady::time_point deadline = {};
  };

  std::vector<response> run(std::list<job> jobs) {
    std::vector<std::future<response>> futures;
    for (auto& one : jobs) futures.push_back(one.done.get_future());
    {
      const std::lock_guard lock(mutex_);
      queued_.splice(queued_.end(), jobs);
      if (!thread_.joinable())
        thread_ = std::jthread([this](const std::stop_token& stop) { work(stop); });
    }
    arrived_.notify_one();
    std::vector<response> out;
    out.reserve(futures.size());
    for (auto& one : futures) out.push_back(one.get());
    return out;
  }

  /// No job is open when it stops, because each has a caller that waits.
  void work(const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      std::unique_lock lock(mutex_);
      if (sent_.empty())
        arrived_.wait_for(lock, stop, poll_wait, [this] { return !queued_.empty(); });
      auto jobs = std::exchange(queued_, {});
      const bool may_connect = !jobs.empty() && (connects_on_demand_ || !jobs.front().what);
      lock.unlock();
      const auto ready = link_ ? result<void>() : connect(may_connect);
      for (auto& one : jobs)
        if (ready)
          publish(std::move(one));
        else
          one.done.set_value(failed(outcome::unsent, ready.error().detail));
      if (link_) collect();
    }
  }

  result<void> connect(bool may_connect) {
    if (!may_connect)
      return error{"client.connection", "The connection to the MQTT broker is closed."};
    const auto options = session_(context_);
    auto opened = connection::open(context_, options);
    if (!opened) return opened.error();
    link_ = std::move(*opened);
    reply_topic_ = options.topics.empty() ? "" : options.topics.front();
    const std::lock_guard lock(mutex_);
    is_connected_ = true;
    return {};
  }

  void publish(job one) {
    if (one.what == nullptr) return one.done.set_value({outcome::stored});
    const auto packet = link_->publish({one.what->target, one.what->body, one.what->is_latest});
    if (!packet) return one.done.set_value(failed(outcome::unsent, packet.error().detail));
    one.packet = *packet;
    const auto timeout_ms =
        one.what->timeout_ms > 0 ? one.what->timeout_ms : context_.settings.integer("timeout_ms");
    one.deadline = steady::now() + std::chrono::milliseconds(timeout_ms);
    sent_.push_back(std::move(one));
  }

  void collect() {
    auto replies = link_->receive(std::chrono::milliseconds(sent_.empty() ? 0 : 5));
    if (!replies) return disconnect(replies.error().detail);
    for (auto& reply : *replies) {
      const auto asker = std::ranges::find_if(sent_, [&](const job& one) {
        return !reply.retained && one.what->is_reply && one.what->is_reply(reply.payload);
      });
      if (asker == sent_.end()) continue;
      asker->done.set_value({.what = outcome::answered,
                             .status = 200,
                             .body = std::move(reply.payload),
                             .note = "reply"});
      sent_.erase(asker);
    }
    const auto now = steady::now();
    bool is_stalled = false;
    sent_.remove_if([&](job& one) {
      if (link_->unconfirmed().contains(one.packet)) {
        is_stalled |= now >= one.deadline;
        return false;
      }
      const bool awaits_reply = !reply_topic_.empty() && one.what->is_reply;
      if (awaits_reply && now < one.deadline) return false;
      one.done.set_value(awaits_reply
                             ? unanswered()
                             : response{.what = outcome::stored, .status = 200, .note = "PUBACK"});
      return true;
    });
    if (is_stalled) disconnect("The MQTT broker does not respond.");
  }

  [[nodiscard]] response unanswered() const {
    auto out = failed(outcome::unknown,
                      "The broker has the message, but no reply with its id and a final status, "
                      "such as done or rejected, arrived on " +
                          reply_topic_ + '.');
    out.note = "PUBACK";
    return out;
  }

  void disconnect(const std::string& why) {
    link_.reset();
    {
      const std::lock_guard lock(mutex_);
      is_connected_ = false;
      idle_failure_ = sent_.empty() ? why : "";
    }
    for (auto& one : std::exchange(sent_, {})) one.done.set_value(failed(outcome::unknown, why));
  }

  const endpoint_context context_;
  const session_maker session_;
  std::mutex mutex_;
  std::condition_variable_any arrived_;
  std::list<job> queued_;
  bool connects_on_demand_ = true, is_connected_ = false;
  std::string idle_failure_;  // no caller has seen it yet
  // The next three belong to the thread.
  std::list<job> sent_;
  std::unique_ptr<connection> link_;
  std::string reply_topic_;
  std::jthread thread_;
};

}  // namespace

transports::transport publishing_transport(session_maker session) {
  return {
      .name = "mqtt",
      .open_sender = [session = std::move(session)](const endpoint_context& context)
          -> result<std::unique_ptr<transports::sender>> {
        return std::unique_ptr<transports::sender>(std::make_unique<publisher>(context, session));
      },
      .senders = deliveries_in_flight_max,
      .shares_sender = true,
      .group_size_max = unconfirmed_messages_max,
      .method = "PUBLISH"};
}

}  // namespace millrace::connectors::mqtt
