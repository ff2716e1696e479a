// Who goes first on the engine's threads: plants that have a hold in hand. CAF gives turns in the
// order in which actors were woken, and a hold takes about ten turns of its plant, one after the
// other; under load it would wait for all other plants each time. So who has its turn while such a
// plant waits for one queues again behind it.
#pragma once

#include <atomic>
#include <cstdint>

#include "schemas/native.hpp"

namespace millrace {

class right_of_way {
 public:
  /// The part of one plant. Unless it says otherwise, any thread.
  class place {
   public:
    /// `of` outlives it; null: there are no others.
    explicit place(right_of_way* of) : of_(of) {}
    ~place() { withdraw(); }
    place(const place&) = delete;
    place& operator=(const place&) = delete;

    /// It has a part of a hold in hand: it goes first for the next `hold_us`.
    void holds(timestamp now) {
      until_us_.store(now.micros() + hold_us, std::memory_order_relaxed);
    }
    /// It is about to be put in the queue for a turn.
    void woken(timestamp now);
    /// Whether its turn goes to others, and it has to queue again. On the plant's thread.
    [[nodiscard]] bool steps_back();
    /// Somebody else who goes first waits for a turn. On the plant's thread.
    [[nodiscard]] bool others_wait() const {
      return of_ != nullptr && of_->waiting_.load() > (waits_.load() ? 1 : 0);
    }
    /// Its turn is over. On the plant's thread.
    void turned();
    /// It needs no turn any more.
    void withdraw();

   private:
    right_of_way* of_;
    std::atomic<std::int64_t> until_us_{0};
    std::atomic<bool> waits_{false};
    std::uint64_t call_ = 0;        // for which it stepped back last
    std::uint32_t steps_back_ = 0;  // one after the other
  };

  static constexpr std::int64_t hold_us = 50'000;
  static constexpr std::uint32_t steps_back_max = 8;  // then it has its turn all the same

 private:
  std::atomic<std::int32_t> waiting_{0};  // plants that go first and have no turn yet
  std::atomic<std::uint64_t> calls_{0};
};

}  // namespace millrace
