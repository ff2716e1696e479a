// An input that takes files from a folder. A finished file is renamed into .processing/, and moves
// on to the archive or error folder only after the outcome of each of its records is committed.
#pragma once

#include <chrono>
#include <deque>
#include <filesystem>
#include <map>
#include <optional>

#include "nodes/adapters/kit/files/folders.hpp"

namespace millrace::documents {

/// A format adds `split`, `translate` and `is_complete`. Without the `directory` setting the input
/// only takes pushed messages.
class drop_folder_input : public connectors::input {
 public:
  explicit drop_folder_input(connectors::endpoint_context served);

  result<connectors::input_page> poll(const std::string& cursor) final;
  result<void> acknowledge(const connectors::input_page& page,
                           std::span<const connectors::record_outcome> outcomes) final;
  result<connectors::mapped_record> map(const connectors::input_record& record) final;

 protected:
  /// As `input::map`. A file that `split` refused arrives here as one record.
  virtual result<connectors::mapped_record> translate(const connectors::input_record& record) = 0;
  /// False if the content looks cut off.
  [[nodiscard]] virtual bool is_complete(const std::string& content) const = 0;
  /// For the last record of a file that looks cut off, but can be read. An error rejects the
  /// whole file.
  virtual result<void> doubt(connectors::input_record& /*last*/) const { return {}; }
  [[nodiscard]] const connectors::endpoint_context& endpoint() const { return endpoint_; }

 private:
  class format_reader;

  connectors::endpoint_context endpoint_;
  result<std::unique_ptr<connectors::input>> files_;
};

/// A rejected record with that reason.
[[nodiscard]] inline connectors::mapped_record rejection(std::string reason) {
  return {connectors::mapped_record::action::reject, {}, std::move(reason)};
}

}  // namespace millrace::documents
