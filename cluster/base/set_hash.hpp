// The hash of a table's rows, kept up with each change of a row: replicas compare what they have
// without walking it. The order of the rows does not count.
#pragma once

#include <cstdint>

namespace millrace {

class set_hash {
 public:
  /// Hashes of whole rows, keys included: 64 well-mixed bits each.
  void add(std::uint64_t row) { sum_ += row; }
  void remove(std::uint64_t row) { sum_ -= row; }
  [[nodiscard]] std::uint64_t value() const { return sum_; }

 private:
  std::uint64_t sum_ = 0;
};

}  // namespace millrace
