// Reads the records of a message, whichever transport has brought it.
// A reader applies a mapping, or knows a standard document such as an IDoc.
#pragma once

#include <utility>

#include "nodes/adapters/kit/connector.hpp"

namespace millrace::connectors {

/// Its texts outlive the call that gets it.
struct incoming_message {
  const std::string& body;
  std::string source = {};  // a file name, topic or address
  std::string id = {};      // the same in a redelivery; empty if the transport has none
  std::vector<std::pair<std::string, std::string>> headers = {};
};

/// One thread at a time.
class message_reader {
 public:
  virtual ~message_reader() = default;
  /// As `input::split`. After an error, the whole body becomes one record without a format.
  [[nodiscard]] virtual result<std::vector<input_record>> split(
      const incoming_message& message) = 0;
  /// As `input::map`. For a message that `split` has refused, it gives the reason.
  [[nodiscard]] virtual result<mapped_record> map(const input_record& record) = 0;
  [[nodiscard]] virtual bool maps_without_state() const { return false; }
  /// False if the content of a file looks cut off.
  [[nodiscard]] virtual bool is_complete(const std::string& content) const = 0;
  /// For the last record of a file that looks cut off, but can be read. An error rejects the
  /// whole file.
  [[nodiscard]] virtual result<void> doubt(input_record& /*last*/) const { return {}; }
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

/// A rejected record with that reason.
[[nodiscard]] inline mapped_record rejected_because(std::string reason) {
  return {mapped_record::action::reject, {}, std::move(reason)};
}

}  // namespace millrace::connectors
