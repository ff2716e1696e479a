// A format converts between the bytes of a message and the tree that mappings read and write. Pure.
// docs/reference/formats.md describes each format's tree, options and limits.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "nodes/common/json_value.hpp"
#include "schemas/result.hpp"

namespace millrace::formats {

/// An error that a format itself can express, such as a SOAP fault.
struct fault {
  bool is_senders = false;  // the request was wrong, so a repeat cannot succeed
  std::string reason;
};

/// Of one message, in either direction.
inline constexpr std::size_t message_bytes_max = 128U << 20U;

/// `line` is where the record starts, from 1; 0 in a format without lines. An error ends the
/// reading.
using record_handler = std::function<result<void>(json_value record, std::size_t line)>;
/// The paths of the first parts of a message that have values but belong to no record.
using outside_paths = std::vector<std::string>;

/// Immutable; safe to share between threads.
class format {
 public:
  virtual ~format() = default;
  /// Escapes every value. Errors: mapping.bad_value, with the pointer of a value that this format
  /// cannot hold.
  [[nodiscard]] virtual result<std::string> encode(const json_value& tree) const = 0;
  /// Errors: document.invalid, with the line and column; document.incomplete; request.too_large.
  [[nodiscard]] virtual result<json_value> decode(std::string_view bytes) const = 0;
  /// Passes on one record at a time, without building the whole tree: the items or repeated
  /// elements at `pointer`. Without one, these are the items of a list, such as the rows of a
  /// table, or else the whole tree. Records may have been passed on when an error is returned.
  [[nodiscard]] virtual result<outside_paths> read_records(std::string_view bytes,
                                                           const std::string& pointer,
                                                           const record_handler& take) const;
  /// As `encode` and `decode`, for a document in a field of another. That is UTF-8 text, whatever
  /// it declares.
  [[nodiscard]] virtual result<std::string> encode_field(const json_value& tree) const {
    return encode(tree);
  }
  [[nodiscard]] virtual result<json_value> decode_field(std::string_view text) const {
    return decode(text);
  }
  /// As in a mapping, such as "xml".
  [[nodiscard]] virtual std::string_view name() const = 0;
  /// The value of a Content-Type header.
  [[nodiscard]] virtual std::string media_type() const = 0;
  /// Further headers that HTTP needs for this format, such as SOAPAction.
  [[nodiscard]] virtual std::vector<std::pair<std::string, std::string>> headers() const {
    return {};
  }
  /// The fault that a decoded message is; nothing for an ordinary message.
  [[nodiscard]] virtual std::optional<fault> fault_in(const json_value& /*tree*/) const {
    return std::nullopt;
  }
  /// The message that reports a fault; nothing if this format has no form for that.
  [[nodiscard]] virtual std::optional<std::string> encode_fault(const fault& /*what*/) const {
    return std::nullopt;
  }
};

using format_ptr = std::shared_ptr<const format>;

/// `content` is a name such as "xml", or an object with "format" and that format's options.
/// Each thread keeps the formats that it used last, so a call for each message is cheap.
/// Error: config.invalid, with a finding for each wrong option. Its pointer starts at `content`.
[[nodiscard]] result<format_ptr> format_of(const json_value& content);

/// `content` with the "namespace" and "action" that stand beside it in `node`. They replace its
/// own, and are left out if its format has no such option.
[[nodiscard]] json_value with_shorthand(json_value content, const json_value& node);

/// Adds what is wrong with the `content` that a mapping has at the pointer `at`.
void check_content(const std::string& at, const json_value& content,
                   std::vector<finding>& findings);

}  // namespace millrace::formats
