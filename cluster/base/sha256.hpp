// SHA-256: what records, tokens and files are known by, and what the chain of a log is made of.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace millrace {

using sha256_digest = std::array<std::uint8_t, 32>;

/// Of what comes piece by piece. Single-threaded.
class sha256_stream {
 public:
  sha256_stream();
  ~sha256_stream();
  sha256_stream(sha256_stream&&) noexcept;
  sha256_stream& operator=(sha256_stream&&) noexcept;
  void add(std::span<const std::uint8_t> piece);
  /// Of all that was added; what is added afterwards begins anew.
  [[nodiscard]] sha256_digest end();

 private:
  struct context;
  std::unique_ptr<context> context_;
};

[[nodiscard]] sha256_digest sha256(std::string_view text);
/// 64 hexadecimal digits, lower case.
[[nodiscard]] std::string sha256_hex(std::string_view text);
/// Lower-case hex.
[[nodiscard]] std::string to_hex(std::span<const std::uint8_t> data);

}  // namespace millrace
