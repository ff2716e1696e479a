// Collects the many short pieces of a JSON text before they reach a string. Appending each piece to
// the string costs several times as much as copying it.
#pragma once

#include <algorithm>
#include <array>
#include <cstring>
#include <string>
#include <string_view>

namespace millrace {

/// The string has the whole text only after `flush`.
class json_cursor {
 public:
  static constexpr std::size_t buffer_bytes = 4096;

  explicit json_cursor(std::string& out) : out_(out) {}
  json_cursor(const json_cursor&) = delete;
  json_cursor& operator=(const json_cursor&) = delete;
  ~json_cursor() = default;

  /// `writer` gets the address of BytesMax free bytes, and returns the end of what it wrote there.
  template <std::size_t BytesMax, class Writer>
  void write(Writer writer) {
    static_assert(BytesMax <= buffer_bytes);
    if (room() < BytesMax) flush();
    next_ = writer(next_);
  }

  void put(char c) {
    if (room() == 0) flush();
    *next_++ = c;
  }

  void put(std::string_view text) {
    if (text.size() > room()) {
      flush();
      out_ += text;
    } else if (!text.empty()) {
      std::memcpy(next_, text.data(), text.size());
      next_ += text.size();
    }
  }

  /// Writes `before` and a member's name, which needs no escapes, with one check for room.
  void put_key(char before, std::string_view name) {
    constexpr std::size_t punctuation = 4;
    if (name.size() + punctuation > room()) return put_key_after_flush(before, name);
    char* to = next_;
    *to++ = before;
    *to++ = '"';
    to = std::copy(name.begin(), name.end(), to);
    *to++ = '"';
    *to++ = ':';
    next_ = to;
  }

  [[gnu::noinline]] void flush() {
    out_.append(buffer_.data(), buffer_bytes - room());
    next_ = buffer_.data();
  }

 private:
  [[gnu::noinline]] void put_key_after_flush(char before, std::string_view name) {
    flush();
    out_.append({before, '"'}).append(name).append("\":");
  }

  [[nodiscard]] std::size_t room() const {
    return static_cast<std::size_t>(buffer_.data() + buffer_bytes - next_);
  }

  std::string& out_;
  std::array<char, buffer_bytes> buffer_;  // not cleared: only written bytes are read
  char* next_ = buffer_.data();
};

}  // namespace millrace
