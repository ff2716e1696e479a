// The hash chain over a group's log; its grammar is in journal.hpp.
#pragma once

#include <cstdint>
#include <string_view>

#include "cluster/base/sha256.hpp"
#include "cluster/raft/log_entry.hpp"

namespace millrace {

using chain_hash = sha256_digest;

/// The generation that every entry is hashed with. A group that is founded anew goes on in the
/// chain that it had: the record that begins its generation tells the branches apart.
inline constexpr std::uint32_t chain_generation = 1;

/// Computes chain hashes. Single-threaded.
class chain_hasher {
 public:
  [[nodiscard]] chain_hash genesis(std::string_view group_name);
  [[nodiscard]] chain_hash next(const chain_hash& previous, std::uint32_t generation,
                                const log_entry& entry);

 private:
  sha256_stream stream_;
};

}  // namespace millrace
