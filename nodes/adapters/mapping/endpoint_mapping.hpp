// An endpoint's mapping, applied in the plant's time zone.
#pragma once

#include <chrono>
#include <mutex>

#include "nodes/adapters/mapping/mapping_inbound.hpp"

namespace millrace::connectors {

/// The setting `mapping` of an endpoint. Thread-safe.
class endpoint_mapping {
 public:
  /// `default_rule` is the delivery rule that applies if the file has no "deliveries".
  [[nodiscard]] static result<std::shared_ptr<endpoint_mapping>> load(
      const endpoint_context& context, const json_value& default_rule);

  /// Null if the file has no "inbound".
  [[nodiscard]] const inbound_mapping* inbound() const { return inbound_.get(); }
  /// The file, or one of the default rule if the file has no "deliveries".
  [[nodiscard]] const mapping& outbound() const { return *outbound_; }
  /// These may block. An error outside `mapping.*` is temporary.
  [[nodiscard]] result<mapped_record> map(const result<json_value>& record,
                                          const record_form& form = {});
  [[nodiscard]] result<mapped_request> render(const attempt& a);
  /// Does not block: it uses the time zone that was read last.
  [[nodiscard]] result<mapped_request> preview(const attempt& a);

 private:
  result<std::string> zone();

  std::shared_ptr<plant_reader> reader_;
  std::shared_ptr<const mapping> outbound_;
  std::shared_ptr<const inbound_mapping> inbound_;
  std::mutex mutex_;
  std::string zone_;
  std::chrono::steady_clock::time_point zone_expires_;
};

}  // namespace millrace::connectors
