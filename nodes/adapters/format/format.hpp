// A format converts between the bytes of a message and the tree that mappings read and write. Pure.
// docs/reference/formats.md describes each format's tree, options and limits.
#pragma once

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

/// Immutable; safe to share between threads.
class format {
 public:
  virtual ~format() = default;
  /// Escapes every value. Errors: mapping.bad_value, with the pointer of a value that this format
  /// cannot hold.
  [[nodiscard]] virtual result<std::string> encode(const json_value& tree) const = 0;
  /// Errors: document.invalid, with the line and column; document.incomplete; request.too_large.
  [[nodiscard]] virtual result<json_value> decode(std::string_view bytes) const = 0;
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
/// Error: config.invalid, with the option that is wrong.
[[nodiscard]] result<format_ptr> format_of(const json_value& content);

}  // namespace millrace::formats
