// A plant steps back once for each call, so that it cannot circle while the one that called is in
// the middle of a turn.
#include "cluster/runtime/right_of_way.hpp"

namespace millrace {

void right_of_way::place::woken(timestamp now) {
  if (of_ == nullptr || until_us_.load(std::memory_order_relaxed) < now.micros()) return;
  if (waits_.exchange(true)) return;
  ++of_->waiting_;
  ++of_->calls_;
}

bool right_of_way::place::steps_back() {
  if (of_ == nullptr) return false;
  if (!waits_.load() && of_->waiting_.load() > 0 && steps_back_ < steps_back_max) {
    if (const auto latest = of_->calls_.load(); latest != call_) {
      call_ = latest;
      ++steps_back_;
      return true;
    }
  }
  steps_back_ = 0;
  withdraw();
  return false;
}

void right_of_way::place::turned() {
  if (waits_.load()) ++of_->calls_;  // woken meanwhile: it queues behind those who stepped back
}

void right_of_way::place::withdraw() {
  if (waits_.exchange(false)) --of_->waiting_;
}

}  // namespace millrace
