// Removes the zero bytes that make up a third of a FlatBuffer, much as Cap'n Proto's packing does.
// On rows of a few hundred bytes zstd saves only a tenth more, at many times the cost.
//
//   packed := tail:u8 group*               tail: the original length modulo 8
//   group  := mask:u8 byte*                one word of 8 bytes; bit n is set if its byte n follows
//           | 0xFF count:u8 word{count+1}  words as they are
#pragma once

#include <optional>

#include "schemas/model.hpp"

namespace millrace {

/// Replaces the content of `out`, which may become longer than `plain`.
void pack_zeros(bytes_view plain, bytes& out);
/// Nothing if `packed` is malformed.
[[nodiscard]] std::optional<bytes> unpack_zeros(bytes_view packed);

}  // namespace millrace
