// The last word is padded with zeros, which `tail` removes again.
#include "cluster/state/zero_packing.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>

namespace millrace {

namespace {
constexpr std::size_t word_bytes = 8;
constexpr std::uint8_t verbatim = 0xFF;
}  // namespace

void pack_zeros(bytes_view plain, bytes& out) {
  out.resize(1 + (plain.size() / word_bytes + 1) * (word_bytes + 2));
  auto* to = out.data();
  *to++ = static_cast<std::uint8_t>(plain.size() % word_bytes);
  std::uint8_t* count = nullptr;  // of the verbatim words that end at `to`
  for (std::size_t at = 0; at < plain.size(); at += word_bytes) {
    std::array<std::uint8_t, word_bytes> word{};
    std::memcpy(word.data(), plain.data() + at, std::min(word_bytes, plain.size() - at));
    if (std::ranges::find(word, 0) == word.end()) {
      if (count != nullptr && *count < UINT8_MAX) {
        ++*count;
      } else {
        *to++ = verbatim;
        count = to;
        *to++ = 0;
      }
      to = std::ranges::copy(word, to).out;
      continue;
    }
    count = nullptr;
    auto* mask = to++;
    unsigned bits = 0;
    for (std::size_t n = 0; n < word_bytes; ++n) {
      const unsigned kept = word[n] != 0 ? 1 : 0;
      *to = word[n];
      to += kept;
      bits |= kept << n;
    }
    *mask = static_cast<std::uint8_t>(bits);
  }
  out.resize(static_cast<std::size_t>(to - out.data()));
}

std::optional<bytes> unpack_zeros(bytes_view packed) {
  if (packed.empty() || packed[0] >= word_bytes) return std::nullopt;
  bytes out;
  out.reserve(2 * packed.size());
  for (std::size_t at = 1; at < packed.size();) {
    const std::uint8_t mask = packed[at++];
    if (mask == verbatim) {
      if (at == packed.size()) return std::nullopt;
      const auto size = (packed[at++] + std::size_t{1}) * word_bytes;
      if (size > packed.size() - at) return std::nullopt;
      out.insert(out.end(), packed.data() + at, packed.data() + at + size);
      at += size;
      continue;
    }
    if (static_cast<std::size_t>(std::popcount(mask)) > packed.size() - at) return std::nullopt;
    const auto word = out.size();
    out.resize(word + word_bytes);
    for (unsigned bits = mask; bits != 0; bits &= bits - 1)
      out[word + static_cast<std::size_t>(std::countr_zero(bits))] = packed[at++];
  }
  const auto padding = (word_bytes - packed[0]) % word_bytes;
  if (padding > out.size()) return std::nullopt;
  out.resize(out.size() - padding);
  return out;
}

}  // namespace millrace
