// One entry of the message log, as it is stored and as the API shows it.
//
//   frame   := length:u32 crc32c:u32 payload          little-endian; both cover the payload
//   payload := micros:i64 text[field::count] { text[part::count] }    one group for each exchange
//   text    := length:u32 bytes
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/common/json_value.hpp"

namespace millrace::messages {

/// A search by number reads the fields from `summary` on.
enum class field : std::uint8_t {
  plant,
  endpoint,
  system,
  direction,  // "in" or "out"
  outcome,
  problem,  // "problem" unless the outcome is a success
  attempt,
  duration_ms,
  format,   // see input_record::format
  cut,      // "cut" if `input` or `commands` is incomplete
  omitted,  // the number of exchanges that are left out
  summary,
  key,
  document,
  detail,
  delivery,
  correlation,
  actor,
  links,  // "kind/id", one a line
  source,
  input,     // the envelope of a delivery, or an inbound record
  commands,  // JSON
  count
};

/// A search by number reads the parts from `target` on, and most of `response_headers`.
enum class part : std::uint8_t {
  method,
  status,
  request_headers,
  response_headers,
  cut,
  sends_input,  // "yes": `request` is left empty, because it equals field::input
  target,
  request,
  response,
  count
};

template <class Text>
struct basic_message {
  static constexpr auto field_count = static_cast<std::size_t>(field::count);
  static constexpr auto part_count = static_cast<std::size_t>(part::count);

  std::int64_t micros = 0;
  std::vector<Text> texts = std::vector<Text>(field_count);

  [[nodiscard]] Text& operator[](field f) { return texts[static_cast<std::size_t>(f)]; }
  [[nodiscard]] const Text& operator[](field f) const { return texts[static_cast<std::size_t>(f)]; }
  [[nodiscard]] std::size_t exchanges() const { return (texts.size() - field_count) / part_count; }
  [[nodiscard]] static std::size_t index_of(std::size_t exchange, part p) {
    return field_count + exchange * part_count + static_cast<std::size_t>(p);
  }
  [[nodiscard]] static bool is_searched(std::size_t index) {
    return index < field_count
               ? index >= static_cast<std::size_t>(field::summary)
               : (index - field_count) % part_count >= static_cast<std::size_t>(part::target);
  }
};
using new_message = basic_message<std::string>;
using stored_message = basic_message<std::string_view>;

void append_frame(const new_message& message, std::string& out);

struct frame_list {
  std::vector<std::string_view> payloads = {};
  bool is_damaged = false;  // a checksum failed. A torn last frame is no damage.
};
[[nodiscard]] frame_list split_frames(std::string_view file);
/// `into` refers to the payload. False if that is malformed.
[[nodiscard]] bool read_payload(std::string_view payload, stored_message& into);

enum class detail_level : std::uint8_t {
  summary,
  replay,  // adds the exact `input`
  full
};

/// A message's place in the log of the whole cluster.
struct log_place {
  std::int64_t micros = 0;
  std::uint64_t node = 0;

  auto operator<=>(const log_place&) const = default;
  [[nodiscard]] std::string text() const;
  /// Error: cursor.invalid.
  [[nodiscard]] static result<log_place> parse(std::string_view text);
};

/// Its `id` is "<plant>~<place>".
[[nodiscard]] json_value message_json(const stored_message& message, std::uint64_t node,
                                      detail_level level);

}  // namespace millrace::messages
