// Actors that cannot be loaded or have no image: they are quarantined and tried again, and neither
// the plant's checkpoints nor its leadership wait for them. What a finished cut lacks of such an
// actor stays in the journal, and is written down (`behind`) so that the next start looks for it.
#include <algorithm>
#include <utility>

#include "cluster/base/check.hpp"
#include "cluster/base/row.hpp"
#include "cluster/host/host.hpp"

namespace millrace {

void plant_host::break_actor(slot_number slot, error why, timestamp now) {
  auto& s = actors_[slot];
  const error refusal{"actor.quarantined", why.code + ": " + why.detail};
  actors_.quarantine(slot, std::move(why), now);
  if (s.imaging) checkpoints_.no_image(slot);
  if (s.dirty && s.what->model().referenced) port_->publish(s.local, nullptr);
  keep_inputs(slot, refusal, now);
  // When nothing needs it, it is tried again as soon as it is asked for. While a cut is under way
  // its row may be older than its image, and only its slot knows up to where the journal has to be
  // read.
  if (!checkpoints_.running()) actors_.release_if_unused(slot);
  if (!actors_.evolving()) begin_leading(now);
}

/// Clients are told; messages, timers and ends of deliveries wait for the actor, in their order.
void plant_host::keep_inputs(slot_number slot, const error& why, timestamp now) {
  auto& s = actors_[slot];
  std::vector<stimulus> given;  // to the cell that is gone
  const auto keep = [&](std::uint64_t ticket, waiter& w) {
    if (w.slot != slot) return;
    if (w.what == waiter::kind::client) {
      lose_waiter(ticket, why, now);
    } else if (w.where == waiter::place::cell) {
      auto again = std::move(*copy_of(*w.again));
      again.ticket = ticket;
      again.lane = w.lane;
      w.where = waiter::place::slot;
      given.push_back(std::move(again));
    }
  };
  if (s.waiting > 0) waiters_.each(keep);
  std::erase_if(s.pending, [&](const stimulus& p) { return waiters_.find(p.ticket) == nullptr; });
  std::ranges::sort(given, {}, [&](const stimulus& p) { return waiters_.find(p.ticket)->arrival; });
  s.pending.insert(s.pending.begin(), std::make_move_iterator(given.begin()),
                   std::make_move_iterator(given.end()));
}

std::optional<slot_number> plant_host::restore(std::string_view local) {
  const auto* k = kinds_->find(split_local(local).first);
  if (k == nullptr) return std::nullopt;
  const auto slot = actors_.intern(local, *k);
  // The damage may be in a child row, which only a reload checks. A busy cell waits for the next
  // call.
  const auto& s = actors_[slot];
  if (s.state == slot_state::phase::ready && !s.dirty && !s.imaging && !s.storing && !s.reload &&
      s.in_flight == 0 && s.waiting == 0 && s.evolving == 0 && s.pending.empty())
    actors_.load_slot(slot, true);
  checkpoints_.store_again(slot);
  return slot;
}

const std::string* plant_host::quarantine(slot_number slot) const {
  const auto it = actors_.broken().find(slot);
  return it != actors_.broken().end() ? &it->second.why.detail : nullptr;
}

std::vector<quarantined_actor> plant_host::quarantined(std::size_t limit) const {
  std::vector<quarantined_actor> out;
  for (const auto& [slot, b] : actors_.broken()) {
    if (out.size() >= limit) break;
    out.push_back({actors_[slot].local, b.why.code + ": " + b.why.detail});
  }
  return out;
}

}  // namespace millrace
