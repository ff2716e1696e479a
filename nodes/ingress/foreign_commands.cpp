// The record is the plant's own actor `ownership/plant`, told like any other command.
#include "nodes/ingress/foreign_commands.hpp"

#include <algorithm>

#include "actors/policy/ownership.hpp"
#include "cluster/api/each_reply.hpp"
#include "nodes/common/wall_clock.hpp"
#include "schemas/errors.hpp"

namespace millrace::gateway {

namespace own = millrace::ownership;

constexpr std::size_t key_bytes_max = 255;  // it has not been looked at yet

std::uint32_t violation_book::take(const std::string& what, std::string_view key, timestamp now) {
  const auto known = known_.find(what);
  if (known != known_.end()) {
    auto& e = known->second;
    if (!key.empty() && e.key == key) return 0;
    e.key = key;
    ++e.since;
    if (now.micros() < e.told.micros() + again_us || rate_.next(now).given()) return 0;
    rate_.take(now);
    e.told = now;
    return std::exchange(e.since, 0);
  }
  if (rate_.next(now).given()) return 0;
  rate_.take(now);
  if (known_.size() >= kept_max)
    known_.erase(std::ranges::min_element(known_, {}, [](const auto& e) { return e.second.told; }));
  known_[what] = {now, 0, std::string(key)};
  return 1;
}

void foreign_commands::read(const std::string& plant, done<delegations> cb) {
  engine_.read({plant, "ownership", std::string(actors::ownership::its_id)}, consistency::leader,
               [cb = std::move(cb)](result<actor_view> view) {
                 if (!view && http_status(view.error().code) >= 500) return cb(view.error());
                 if (!view || view->state.empty()) return cb(delegations());
                 auto all = std::make_shared<own::StateT>();
                 flatbuffers::GetRoot<own::State>(view->state.data())->UnPackTo(all.get());
                 cb(delegations(std::move(all)));
               });
}

bool foreign_commands::lend(const delegations& from, const table_model& command, request& r) {
  const auto* by = from == nullptr
                       ? nullptr
                       : actors::find_delegation(*from, r.to.kind + '/' + command.wire_name,
                                                 r.from.systems, wall_clock());
  if (by == nullptr) return false;
  r.system = by->owner;
  r.from.systems |= static_cast<system_set>(1u << static_cast<unsigned>(by->owner));
  if (r.causation.empty()) r.causation = "delegation/" + by->delegation;
  return true;
}

error foreign_commands::refuse(const address& to, const table_model& command, const principal& who,
                               std::string_view key, std::string_view correlation) {
  counters_.not_owner();
  key = key.substr(0, key_bytes_max);
  error out{"command.not_owner", command.wire_name + " belongs to " + system_names(command.owners)};
  if (!engine_.has_plant(to.plant)) return out;
  own::NoteViolationT note;
  {
    const std::lock_guard lock(mutex_);
    note.times = book_.take(to.plant + '/' + to.kind + '/' + command.wire_name + '/' + who.name +
                                '/' + who.on_behalf_of,
                            key, wall_clock());
  }
  if (note.times == 0) return out;
  note.actor = to.kind + '/' + to.id;
  note.command = command.wire_name;
  note.detail = out.detail;
  note.systems = system_names(who.systems);
  note.principal = who.name;
  note.person = who.on_behalf_of;
  request r;
  r.to = {to.plant, "ownership", std::string(actors::ownership::its_id)};
  r.command = static_cast<std::uint8_t>(own::schema::command_member<own::NoteViolationT>());
  r.body = pack_table(note);
  if (!key.empty()) r.key = who.name + '/' + std::string(key);  // tried again at another node
  r.from.name = "millrace-ownership";
  r.from.systems = static_cast<system_set>(1u << static_cast<unsigned>(System::ops));
  r.system = System::ops;
  r.correlation = correlation;
  submit_one(engine_, std::move(r), [](const reply&) {});
  return out;
}

}  // namespace millrace::gateway
