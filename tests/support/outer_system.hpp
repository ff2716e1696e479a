// An outer system on loopback for tests of the rest adapter, and a delivery to it.
#pragma once

#include <deque>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "nodes/adapters/rest/rest_adapter.hpp"
#include "nodes/adapters/rest/rest_message.hpp"
#include "nodes/http/server.hpp"
#include "schemas/quality/hold_kind.hpp"

namespace millrace {

using verdict = attempt_result::verdict;

inline std::ostream& operator<<(std::ostream& out, attempt_result::verdict v) {
  return out << static_cast<int>(v);
}

inline const std::string webhook_secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

/// Records requests and answers them by a script; without one it answers 200.
class outer_system final : public http::handler {
 public:
  using step = std::function<void(http::exchange&)>;
  void handle(std::shared_ptr<http::exchange> e) override {
    step next;
    {
      const std::lock_guard lock(mutex_);
      seen_.push_back(e->request());
      if (!script_.empty()) {
        next = std::move(script_.front());
        script_.pop_front();
      }
    }
    if (next) return next(*e);
    e->answer({200, {}, R"({"document":"4900000001"})"});
  }
  void then(step s) {
    const std::lock_guard lock(mutex_);
    script_.push_back(std::move(s));
  }
  void then(http::response r) {
    then([r = std::move(r)](http::exchange& e) { e.answer(r); });
  }
  std::vector<http::request> seen() {
    const std::lock_guard lock(mutex_);
    return seen_;
  }

 private:
  std::mutex mutex_;
  std::deque<step> script_;
  std::vector<http::request> seen_;
};

/// A hold to the ERP of hamburg.
inline attempt hold_attempt() {
  hold::PlaceT place;
  place.hold = "IL-1";
  place.batch = "PMP-0001";
  place.material = "PUMP-100";
  flatbuffers::FlatBufferBuilder builder;
  builder.Finish(hold::Place::Pack(builder, &place));
  attempt a;
  a.plant = "hamburg";
  a.system = System::erp;
  a.id = "msg_42";
  a.key = "PMP-0001";
  a.correlation = "c-1";
  a.actor = "hold/IL-1";
  a.kind = "hold";
  a.member = static_cast<std::uint8_t>(hold::Delivery::Place);
  a.body = std::make_shared<const bytes>(builder.GetBufferPointer(),
                                         builder.GetBufferPointer() + builder.GetSize());
  a.timeout_ms = 2'000;
  return a;
}

inline std::future<attempt_result> begun(rest_adapter& adapter, attempt a) {
  auto done = std::make_shared<std::promise<attempt_result>>();
  adapter.attempt_delivery(std::move(a),
                           [done](attempt_result r) { done->set_value(std::move(r)); });
  return done->get_future();
}

inline attempt_result outcome_of(rest_adapter& adapter, attempt a) {
  return begun(adapter, std::move(a)).get();
}

}  // namespace millrace
