// Reads the records of a message, whichever transport has brought it.
// A reader applies a mapping, or knows a standard document such as an IDoc.
#pragma once

#include <utility>

#include "nodes/adapters/kit/connector.hpp"

namespace millrace::connectors {

/// The format of a record that is a whole message which could not be split. A retry splits it.
inline constexpr std::string_view whole_message_format = "message";

/// One thread at a time.
class message_reader {
 public:
  virtual ~message_reader() = default;
  /// As `input::split`.
  [[nodiscard]] virtual result<std::vector<input_record>> split(const pushed_message& message) = 0;
  /// As `input::map`. For a message that `split` has refused, it gives the reason.
  [[nodiscard]] virtual result<mapped_record> map(const input_record& record) = 0;
  [[nodiscard]] virtual bool maps_without_state() const { return false; }
  /// False if the content of a file looks cut off.
  [[nodiscard]] virtual bool is_complete(const std::string& content) const = 0;
  /// For the last record of a file that looks cut off, but can be read. An error rejects the
  /// whole file.
  [[nodiscard]] virtual result<void> doubt(input_record& /*last*/) const { return {}; }
  /// The `input_record::message` of the message's records.
  [[nodiscard]] virtual std::string values_of(const pushed_message& /*message*/) const {
    return {};
  }
  /// As `input::reply`.
  [[nodiscard]] virtual std::optional<pushed_reply> reply(
      const pushed_message& /*message*/, const result<json_value>& /*report*/) const {
    return std::nullopt;
  }
};

/// The readers of standard documents, among which a setting chooses.
struct document_readers {
  std::vector<std::string> names = {};  // "idoc"
  std::vector<setting> settings = {};   // of all of them
  /// Error: config.invalid.
  std::function<result<std::unique_ptr<message_reader>>(std::string_view name,
                                                        const endpoint_context&)>
      open = {};
};

/// The record that keeps a message which `split` has refused.
[[nodiscard]] input_record whole_record(const message_reader& reader, pushed_message message);
/// The message that such a record keeps.
[[nodiscard]] pushed_message message_kept_in(const input_record& whole);
/// As `reader.split`, for `input::split`. That keeps only the body and the source of a refused
/// message, so a message that a retry needs more of becomes a `whole_record`.
[[nodiscard]] result<std::vector<input_record>> split_pushed(message_reader& reader,
                                                             const pushed_message& message);

/// A rejected record with that reason.
[[nodiscard]] inline mapped_record rejected_because(std::string reason) {
  return {mapped_record::action::reject, {}, std::move(reason)};
}

}  // namespace millrace::connectors
