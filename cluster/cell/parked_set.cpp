// Keeps the parked facts, their index by command and their size in step.
#include "cluster/cell/parked_set.hpp"

#include <charconv>

namespace millrace {

namespace {

std::uint64_t exception_number(std::string_view exception) {
  const auto digits = exception.substr(exception.rfind('~') + 1);
  std::uint64_t number = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), number);
  return number;
}

std::size_t parked_bytes(const engine::ParkedT& f) {
  return sizeof f + f.body.size() + f.reason.size() + f.exception.size() + f.code.size() +
         f.principal.size() + f.correlation.size();
}

}  // namespace

bool parked_set::put(engine::ParkedT fact) {
  const bool replaced = erase(fact.exception);
  const auto number = exception_number(fact.exception);
  bytes_ += parked_bytes(fact);
  by_command_[fact.command].insert(number);
  facts_.emplace(number, std::move(fact));
  return !replaced;
}

bool parked_set::erase(std::string_view exception) {
  const auto* fact = find(exception);
  if (fact == nullptr) return false;
  const auto number = exception_number(exception);
  bytes_ -= parked_bytes(*fact);
  by_command_[fact->command].erase(number);
  facts_.erase(number);
  return true;
}

const engine::ParkedT* parked_set::find(std::string_view exception) const {
  const auto it = facts_.find(exception_number(exception));
  return it != facts_.end() && it->second.exception == exception ? &it->second : nullptr;
}

const engine::ParkedT& parked_set::next(std::uint64_t& cursor) const {
  auto it = facts_.upper_bound(cursor);
  if (it == facts_.end()) it = facts_.begin();
  cursor = it->first;
  return it->second;
}

std::size_t parked_set::count(std::uint8_t command) const {
  const auto it = by_command_.find(command);
  return it == by_command_.end() ? 0 : it->second.size();
}

std::vector<const engine::ParkedT*> parked_set::oldest(std::uint8_t command, std::size_t limit,
                                                       std::string_view except) const {
  std::vector<const engine::ParkedT*> out;
  const auto numbers = by_command_.find(command);
  if (numbers == by_command_.end()) return out;
  for (const auto number : numbers->second) {
    if (out.size() == limit) break;
    if (const auto& fact = facts_.at(number); fact.exception != except) out.push_back(&fact);
  }
  return out;
}

}  // namespace millrace
