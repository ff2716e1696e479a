#include "cluster/state/acceptances.hpp"

#include <array>

#include "cluster/api/short_reference.hpp"

namespace millrace {
namespace {

std::array<std::string, 4> names_of(const acceptance& a) {
  return {a.ticket, a.id, a.reference, short_reference_of(a.reference)};
}

}  // namespace

void acceptance::save(row_writer& to) const {
  to.text(id).text(reference).text(ticket).time(at).time(due).u64(index);
  to.u8(static_cast<std::uint8_t>((polled ? 1 : 0) | (overtook ? 2 : 0) | (repeated ? 4 : 0)));
}

acceptance acceptance::load(row_reader& in, System system) {
  acceptance out{system};
  for (auto* text : {&out.id, &out.reference, &out.ticket}) *text = in.text();
  out.at = in.time();
  out.due = in.time();
  out.index = in.u64();
  const auto flags = in.u8();
  out.polled = (flags & 1) != 0;
  out.overtook = (flags & 2) != 0;
  out.repeated = (flags & 4) != 0;
  return out;
}

void acceptances::add(std::uint64_t number, acceptance what) {
  for (auto& name : names_of(what))
    if (!name.empty()) names_.emplace(name_key(what.system, std::move(name)), number);
  all_[number] = std::move(what);
}

void acceptances::remove(std::uint64_t number, ending how) {
  const auto found = all_.find(number);
  if (found == all_.end()) return;
  const auto& what = found->second;
  for (const auto& name : names_of(what)) {
    names_.erase({{what.system, name}, number});
    remember(what.system, name, {how, how == ending::booked && name != what.ticket});
  }
  all_.erase(found);
}

void acceptances::remember(System system, std::string_view name, ended how) {
  if (name.empty()) return;
  name_key key(system, name);
  if (ended_.insert_or_assign(key, how).second) ended_order_.push_back(std::move(key));
  if (ended_order_.size() <= ended_names_max) return;
  ended_.erase(ended_order_.front());
  ended_order_.pop_front();
}

const acceptance* acceptances::find(std::uint64_t number) const {
  const auto found = all_.find(number);
  return found == all_.end() ? nullptr : &found->second;
}

std::vector<std::uint64_t> acceptances::named(System system, std::string_view name) const {
  const name_key key(system, name);
  std::vector<std::uint64_t> out;
  for (auto it = names_.lower_bound({key, 0}); it != names_.end() && it->first == key; ++it)
    out.push_back(it->second);
  return out;
}

std::optional<acceptances::ended> acceptances::recall(System system, std::string_view name) const {
  const auto found = ended_.find(name_key(system, name));
  return found == ended_.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace millrace
