// Outer systems that only queue a message, book or reject it later, and tell the result when asked.
// They honour keys, so a needless repeat shows as a message that comes after a question about it.

#include "tests/simulation/endpoint.hpp"

namespace millrace::simulation {

namespace {
constexpr std::uint64_t queued_us_max = 3'000'000;
}  // namespace

attempt_result outer_systems::queue_or_tell(const attempt& a) {
  using verdict = attempt_result::verdict;
  if (a.id.find("-ahead-") != std::string::npos) {
    if (!a.sets_state) found_.add("I6: " + a.id + " is no hold, but was sent ahead");
    return {.what = verdict::accepted, .document = "T-" + a.id, .detail = {}};
  }
  if (a.accepted) return tell_result(a);
  auto& one = queued_[a.id];
  // With several nodes, a deposed leader can still send what its successor has seen accepted.
  if (one.asked && !one.told_rejected && faults_.nodes == 1)
    found_.add("I2: delivery " + a.id + " was sent again after its acceptance");
  if (one.state == queued::step::absent || one.told_rejected) {
    one = {queued::step::waiting};
    const auto delay_us = healed_ ? 0 : world_.below(queued_us_max);
    world_.after(static_cast<std::int64_t>(delay_us), [this, a] { process(a); });
  }
  if (healed_ && world_.chance(0.9)) {  // long queues of one key must end in time
    process(a);
    if (one.state == queued::step::booked)
      return {.what = verdict::acknowledged, .document = "D-" + a.id, .detail = {}};
  }
  attempt_result out{.what = verdict::accepted, .document = "T-" + a.id, .detail = {}};
  out.polled = true;
  return out;
}

void outer_systems::process(attempt a) {
  auto& one = queued_.at(a.id);
  if (one.state != queued::step::waiting) return;
  a.id = a.reference;  // a retry after a rejection has a new id
  if (!healed_ && world_.chance(0.05)) {
    one.state = queued::step::rejected;
    return;
  }
  one.state = queued::step::booked;
  act(a);
}

attempt_result outer_systems::tell_result(const attempt& a) {
  using verdict = attempt_result::verdict;
  auto& one = queued_[a.id];
  one.asked = true;
  if (one.state == queued::step::absent || a.ticket != "T-" + a.id)
    found_.add("I6: the result of " + a.id + " was asked for with the ticket " + a.ticket);
  if (one.state == queued::step::booked)
    return {.what = verdict::acknowledged, .document = "D-" + a.id, .detail = {}};
  one.told_rejected = one.state == queued::step::rejected;
  return {.what = one.told_rejected ? verdict::dead : verdict::accepted,
          .document = {},
          .detail = one.told_rejected ? "the period is closed" : ""};
}

}  // namespace millrace::simulation
