// The outbox's part in a planned change of leader. Only the first delivery of a key is ever
// attempted, so only those are looked at.
#include <algorithm>

#include "cluster/api/repeat_rule.hpp"
#include "cluster/state/outbox.hpp"

namespace millrace {

void outbox::resume_attempts() {
  suspended_ = false;
  for (const auto number : std::exchange(suspended_holds_, {})) {
    const auto p = find(number);
    if (p.what == nullptr || p.what->state != phase::waiting || held_back_.contains(number))
      continue;
    unready(*p.where, number, *p.what);
    make_ready(*p.where, number, *p.what, p.what->next_attempt);
  }
}

bool outbox::is_unfinished(std::uint64_t number) const {
  const auto* i = item_of(number);
  return i != nullptr && (i->state == phase::sending || i->state == phase::settling);
}

std::vector<std::uint64_t> outbox::unfinished() const {
  std::vector<std::uint64_t> out;
  for (const auto& q : queues_)
    if (q.front != 0 && is_unfinished(q.front)) out.push_back(q.front);
  return out;
}

std::int64_t outbox::attempt_ms_max() const {
  std::int64_t out = 0;
  for (const auto& [system, e] : endpoints_) out = std::max(out, attempt_ms_of(timeout_ms_of(e)));
  return out;
}

engine::HandoverT outbox::handover() const {
  engine::HandoverT out;
  for (const auto& q : queues_) {
    const auto* i = q.front != 0 ? item_of(q.front) : nullptr;
    if (i == nullptr || i->state == phase::dead || i->accepted) continue;
    if (is_unfinished(q.front) || (i->in_doubt && !i->unbooked))
      out.in_doubt.push_back(q.front);
    else if (i->attempts > 0)
      out.failed.push_back(q.front);
  }
  return out;
}

void outbox::take_over(const engine::HandoverT& previous) {
  for (const auto& q : queues_)
    if (auto* i = q.front != 0 ? find(q.front).what : nullptr)
      // An operator may have retried a dead letter after the record was made.
      i->unbooked = i->state == phase::waiting && !i->retried_at.given();
  for (const auto number : previous.in_doubt)
    if (auto* i = find(number).what) i->unbooked = false;
  // A connector looks up every retry, so the next attempt must not count as the first.
  for (const auto number : previous.failed)
    if (auto* i = find(number).what; i != nullptr && i->state == phase::waiting) {
      i->attempts = 1;
      i->unbooked = true;
    }
}

}  // namespace millrace
