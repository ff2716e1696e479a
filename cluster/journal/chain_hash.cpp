// What is hashed, in which order.
#include "cluster/journal/chain_hash.hpp"

#include <array>
#include <cstring>
#include <string>

namespace millrace {

chain_hash chain_hasher::genesis(std::string_view group_name) {
  return sha256("millrace" + std::string(group_name));
}

chain_hash chain_hasher::next(const chain_hash& previous, std::uint32_t generation,
                              const log_entry& entry) {
  std::array<std::uint8_t, 32 + 4 + 8 + 8 + 1> head{};
  std::memcpy(head.data(), previous.data(), 32);
  std::memcpy(head.data() + 32, &generation, 4);
  std::memcpy(head.data() + 36, &entry.index, 8);
  std::memcpy(head.data() + 44, &entry.term, 8);
  head[52] = static_cast<std::uint8_t>(entry.type);
  stream_.add(head);
  if (entry.payload) stream_.add(*entry.payload);
  return stream_.end();
}

}  // namespace millrace
