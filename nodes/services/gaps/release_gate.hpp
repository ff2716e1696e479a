// The release of a lot's last hold makes a system free the whole lot. While the plant has an open
// gap, that could end the block of a lost hold, so such a delivery waits.
#pragma once

#include <atomic>

#include "cluster/api/engine.hpp"

namespace millrace::endpoints {

/// Thread-safe.
class release_gate final : public sink {
 public:
  /// `next` and the attached engine outlive all attempts.
  explicit release_gate(sink& next) : next_(next) {}
  void attach(engine_api& source) { engine_ = &source; }

  void attempt_delivery(attempt a, std::function<void(attempt_result)> cb) override;
  [[nodiscard]] delivery_limits limits(std::string_view plant, System system) const override {
    return next_.limits(plant, system);
  }

 private:
  void check_lot(const attempt& a, bool has_open_gap,
                 const std::function<void(attempt_result)>& cb);

  sink& next_;
  std::atomic<engine_api*> engine_{nullptr};
};

}  // namespace millrace::endpoints
