// The parked facts of one actor, oldest first, indexed so that no operation walks all of them.
// A fact's number is the last part of its exception id, "kind~id~number".
#pragma once

#include <map>
#include <set>
#include <string_view>
#include <vector>

#include "cluster/decision.hpp"

namespace millrace {

class parked_set {
 public:
  /// Adds the fact, or replaces the one with its exception id. True if it is new.
  bool put(engine::ParkedT fact);
  bool erase(std::string_view exception);
  [[nodiscard]] const engine::ParkedT* find(std::string_view exception) const;
  /// The fact after number `cursor`, wrapping around; moves the cursor to it. Must not be empty.
  [[nodiscard]] const engine::ParkedT& next(std::uint64_t& cursor) const;

  [[nodiscard]] std::size_t count(std::uint8_t command) const;
  /// The oldest `limit` facts of that command, without the exception `except`.
  [[nodiscard]] std::vector<const engine::ParkedT*> oldest(std::uint8_t command, std::size_t limit,
                                                           std::string_view except) const;

  [[nodiscard]] bool empty() const { return facts_.empty(); }
  [[nodiscard]] std::size_t size() const { return facts_.size(); }
  /// Bytes held, about; more than the facts take in a checkpoint.
  [[nodiscard]] std::size_t memory() const { return bytes_; }
  [[nodiscard]] auto begin() const { return facts_.begin(); }
  [[nodiscard]] auto end() const { return facts_.end(); }

 private:
  std::map<std::uint64_t, engine::ParkedT> facts_;
  std::map<std::uint8_t, std::set<std::uint64_t>> by_command_;
  std::size_t bytes_ = 0;
};

}  // namespace millrace
