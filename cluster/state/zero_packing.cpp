// The last word is padded with zeros, which `tail` removes again.
#include "cluster/state/zero_packing.hpp"

#include <bit>
#include <cstring>

namespace millrace {

namespace {

constexpr std::size_t word_bytes = 8;
constexpr std::uint8_t verbatim = 0xFF;
static_assert(std::endian::native == std::endian::little);

std::uint64_t word_at(bytes_view plain, std::size_t at) {
  std::uint64_t word = 0;
  if (plain.size() - at >= word_bytes)
    std::memcpy(&word, plain.data() + at, word_bytes);  // a constant size makes it one load
  else
    std::memcpy(&word, plain.data() + at, plain.size() - at);
  return word;
}

/// Bit n is set if byte n is not zero. The product gathers the bytes' top bits in its last byte.
std::uint8_t nonzero_bytes(std::uint64_t word) {
  constexpr std::uint64_t low_bits = 0x7F7F'7F7F'7F7F'7F7F;
  const auto top_bits = (((word & low_bits) + low_bits) | word) & ~low_bits;
  return static_cast<std::uint8_t>((top_bits >> 7) * 0x0102'0408'1020'4080 >> 56);
}

}  // namespace

void pack_zeros(bytes_view plain, bytes& out) {
  out.resize(1 + (plain.size() / word_bytes + 1) * (word_bytes + 2));
  auto* to = out.data();
  *to++ = static_cast<std::uint8_t>(plain.size() % word_bytes);
  std::uint8_t* count = nullptr;  // of the verbatim words that end at `to`
  for (std::size_t at = 0; at < plain.size(); at += word_bytes) {
    const auto word = word_at(plain, at);
    const auto mask = nonzero_bytes(word);
    if (mask != verbatim) {
      count = nullptr;
      *to++ = mask;
      for (unsigned bits = mask; bits != 0; bits &= bits - 1)
        *to++ = static_cast<std::uint8_t>(word >> 8 * std::countr_zero(bits));
      continue;
    }
    if (count != nullptr && *count < UINT8_MAX) {
      ++*count;
    } else {
      *to++ = verbatim;
      count = to;
      *to++ = 0;
    }
    std::memcpy(to, &word, word_bytes);
    to += word_bytes;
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
