// How bookings hold deliveries back, and what operators and actors see of that.
#include <algorithm>

#include "cluster/decision.hpp"
#include "cluster/state/outbox.hpp"

namespace millrace {

namespace {
constexpr int chain_steps_max = 64;          // keeps the search for a cause short
constexpr std::int64_t wake_holds_ms = 500;  // each time goes through all that is held back

engine::MessageT closing_notice(const bookings::booking& b) {
  engine::BookingT closed;
  closed.system = b.what().system;
  closed.name = b.what().name;
  closed.step = engine::BookingStep::close;
  engine::MessageT notice;
  notice.plant = b.what().also_at;
  notice.to = "_booking/close";
  notice.lane = Lane::hold;  // behind the message that opens it there
  notice.from = b.parts.front().actor;
  notice.body = pack_table(closed);
  return notice;
}
}  // namespace

void outbox::book(engine::BookingT what, std::string_view actor, timestamp at) {
  switch (what.step) {
    case engine::BookingStep::open:
      bookings_.open({next_++, std::move(what), std::string(actor), at});
      close_booking(bookings_.next_to_close());
      return;
    case engine::BookingStep::refuse:
      bookings_.set_refused(bookings_.number_of(what.system, what.name), true);
      wake_yielding();
      return;
    case engine::BookingStep::close:
      close_booking(bookings_.number_of(what.system, what.name));
      return;
  }
}

void outbox::close_booking(std::uint64_t number) {
  for (; bookings_.find(number) != nullptr; number = bookings_.next_to_close()) {
    if (const auto& b = *bookings_.find(number); !b.what().also_at.empty())
      notices_.push_back(closing_notice(b));
    for (const auto& part : bookings_.find(number)->parts)
      if (!part.what.changes.empty()) repeated_holds_.erase(part.what.subject);
    for (const auto delivery : bookings_.close(number))
      if (const auto* i = item_of(delivery)) wake(queues_[i->queue].front);
  }
}

void outbox::end_booking(std::uint64_t number, const item& i) {
  held_back_.erase(number);
  yielding_.erase(number);
  if (i.booking == 0) return;
  bookings_.detach(i.booking, number);
  if (!i.keeps_booking) close_booking(i.booking);
}

void outbox::wake(std::uint64_t number) {
  if (held_back_.erase(number) == 0) return;
  yielding_.erase(number);
  const auto p = find(number);
  make_ready(*p.where, number, *p.what, p.what->due_from);
}

void outbox::wake_yielding() {
  while (!yielding_.empty()) wake(*yielding_.begin());
}

const outbox::item* outbox::item_of(std::uint64_t number) const {
  for (const auto& [system, e] : endpoints_)
    if (const auto it = e.items.find(number); it != e.items.end()) return &it->second;
  return nullptr;
}

std::uint64_t outbox::carrier_of(std::uint64_t booking) const {
  const auto* b = bookings_.find(booking);
  return b == nullptr || b->deliveries.empty() ? booking : b->deliveries.front();
}

std::uint64_t outbox::awaited_by(std::uint64_t number) const {
  const auto* i = item_of(number);
  if (i == nullptr) return carrier_of(bookings_.blocker(number));
  if (const auto front = queues_[i->queue].front; front != number) return front;
  return i->state == phase::waiting ? carrier_of(bookings_.blocker(i->booking)) : 0;
}

std::uint64_t outbox::cause_of(std::uint64_t number) const {
  auto at = number;
  for (int steps = 0; steps < chain_steps_max; ++steps) {
    const auto next = awaited_by(at);
    if (next == 0) break;
    at = next;
    if (at == number) break;
  }
  return at;
}

bool outbox::is_refused(std::uint64_t number) const {
  const auto* b = bookings_.find(number);
  return dead_.contains(number) || (b != nullptr && b->refused);
}

bool outbox::must_wait(std::uint64_t number, const item& i) const {
  if (bookings_.blocker(i.booking) == 0) return false;
  const auto cause = cause_of(number);
  // A receipt that was kept for the final confirmation can be queued behind a posting that needs
  // it. The system decides then, since waiting would never end.
  if (cause == number) return false;
  if (!bookings_.find(i.booking)->what().yields) return true;
  return i.behind == 0 && !is_refused(cause);
}

bool outbox::passes_withheld(std::uint64_t number, const item& i) const {
  const auto* own = bookings_.find(i.booking);
  if (own == nullptr || i.lane != Lane::hold) return false;
  if (own->what().overtakes.empty()) {
    if (i.size != 0) return false;  // a posting or a release
    const auto repeated = repeated_holds_.find(own->what().subject);
    if (repeated != repeated_holds_.end() && repeated->second.contains(own->parts.front().actor))
      return false;
  }
  const auto* cause = item_of(cause_of(number));
  return cause != nullptr &&
         (cause->withheld || (cause->accepted && !own->what().overtakes.empty()));
}

/// Any wait but the one that follows a repeat means that the hold has more to block.
void outbox::note_wait_of_hold(const item& i) {
  const auto* own = bookings_.find(i.booking);
  if (own == nullptr) return;
  const auto repeated = repeated_holds_.find(own->what().subject);
  if (repeated == repeated_holds_.end()) return;
  const auto& actor = own->parts.front().actor;
  if (!std::exchange(repeated->second[actor], false)) repeated->second.erase(actor);
}

std::vector<std::uint64_t> outbox::withheld(std::size_t limit) const {
  std::vector<std::uint64_t> out;
  for (const auto& [system, e] : endpoints_)
    for (const auto& [number, i] : e.items) {
      if (out.size() == limit) return out;
      if (!e.withheld_at.given()) break;
      const auto* cause = item_of(cause_of(number));
      if (i.size != 0 && cause != nullptr && cause->withheld) out.push_back(number);
    }
  return out;
}

void outbox::wake_passing_holds(timestamp now) {
  if (holds_woken_at_ <= now && now < holds_woken_at_.plus_ms(wake_holds_ms)) return;
  holds_woken_at_ = now;
  for (auto next = held_back_.begin(); next != held_back_.end();) {
    const auto number = *next++;
    if (const auto* i = item_of(number); i != nullptr && passes_withheld(number, *i)) wake(number);
  }
}

bool outbox::hold_back(endpoint& e, std::uint64_t number, item& i) {
  if (!must_wait(number, i)) return false;
  if (passes_withheld(number, i)) {
    const auto& own = bookings_.find(i.booking)->parts.front();
    if (i.size == 0) repeated_holds_[own.what.subject][own.actor] = true;
    i.overtook = true;  // so the hold is sent again after the withheld delivery
    return false;
  }
  unready(e, number, i);
  held_back_.insert(number);
  if (bookings_.find(i.booking)->what().yields) yielding_.insert(number);
  bookings_.notify(i.booking, number);
  return true;
}

void outbox::name_blocker(std::uint64_t number, const fetch& load, delivery_view& out) const {
  const auto* own = item_of(number);
  const bool first = own != nullptr && queues_[own->queue].front == number;
  const auto blocker = first && !must_wait(number, *own) ? 0 : awaited_by(number);
  if (blocker == 0) return;
  if (own != nullptr) {
    out.state = "blocked";
    out.next_attempt = {};
  }
  out.blocked_by = id_of(blocker);
  if (const auto* i = item_of(blocker)) {
    const auto f = content(blocker, *i, load);
    out.blocker = (i->accepted ? "the result of the delivery of " : "the delivery of ") +
                  (f ? f->actor : queues_[i->queue].key);
  } else {
    out.blocker = "a posting of " + bookings_.find(blocker)->parts.front().actor +
                  " that the system has not confirmed";
  }
  if (const auto cause = cause_of(number); dead_.contains(cause)) out.deadletter = id_of(cause);
}

bool outbox::view_booking(std::uint64_t number, const fetch& load, delivery_view& out) const {
  const auto* b = bookings_.find(number);
  if (b == nullptr || !b->deliveries.empty()) return false;
  out.id = id_of(number);
  out.plant = plant_;
  out.system = b->what().system;
  out.key = b->what().name;
  out.actor = b->parts.front().actor;
  out.filed_at = b->parts.front().at;
  out.state = b->refused ? "refused" : "expected";
  name_blocker(number, load, out);
  return true;
}

std::vector<std::uint64_t> outbox::of_subject(std::string_view subject, std::size_t limit) const {
  std::vector<std::uint64_t> out;
  for (const auto number : bookings_.of_subject(subject, limit)) {
    const auto& deliveries = bookings_.find(number)->deliveries;
    if (deliveries.empty()) out.push_back(number);
    out.insert(out.end(), deliveries.begin(), deliveries.end());
  }
  out.resize(std::min(out.size(), limit));
  return out;
}

std::vector<std::string> outbox::open_changes(std::string_view subject) const {
  std::map<std::pair<std::string, bool>, decimal> sums;
  for (const auto number : bookings_.of_subject(subject, SIZE_MAX)) {
    const auto carrier = carrier_of(number);
    const bool refused = is_refused(carrier) || is_refused(cause_of(carrier));
    for (const auto& part : bookings_.find(number)->parts) {
      if (part.what.subject != subject) continue;
      for (const auto& change : part.what.changes) {
        auto& sum = sums[{change.account, refused}];
        sum = decimal::checked_add(sum, change.quantity).value_or(sum);
      }
      if (part.what.changes.empty())
        for (const auto& account : part.what.precedes) sums.try_emplace({account, refused});
    }
  }
  std::vector<std::string> out;
  out.reserve(sums.size());
  for (const auto& [key, sum] : sums)
    out.push_back(std::string(subject) + '\x1f' + sum.to_string() + '\x1f' +
                  (key.second ? "refused" : "open") + '\x1f' + key.first);
  return out;
}

}  // namespace millrace
