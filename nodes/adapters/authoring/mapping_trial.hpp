// Applies a mapping to messages without sending anything, for `millrace mapping try`, the console's
// editor and replays. Each result has a `status`: mapped, ignored, filtered, rejected, or untried
// if the request had no time left for it.
#pragma once

#include "nodes/adapters/kit/connector.hpp"

namespace millrace::authoring {

struct trial_setup {
  std::string plant, zone;
  std::shared_ptr<connectors::plant_reader> reader;
  connectors::setting_values settings = {};  // of the input
  bool is_file = false;                      // the `file` connector reads JSON too
  std::string source = {};
  /// If not empty, the sample is one record that an input has split off in this format.
  std::string record_format = {};
  std::map<std::string, std::string, std::less<>> headers = {};  // of the sample, in lower case
};

/// One result for each envelope or record in `sample`. May block.
[[nodiscard]] result<json_value::array> try_mapping(const mapping& map, const std::string& sample,
                                                    const trial_setup& setup);

/// {status, reason?, method, path, body, lookup?}
[[nodiscard]] json_value try_delivery(const mapping& map, const json_value& envelope,
                                      const mapping_context& context);
/// {source, key, status, reason?, commands | stops}. May block. An error is temporary.
[[nodiscard]] result<json_value> try_record(connectors::input& reader,
                                            const connectors::input_record& record,
                                            const connectors::setting_values& settings);

/// The values in which two results differ, as [{pointer, before?, after?}].
[[nodiscard]] json_value::array differences(const json_value& before, const json_value& after);

}  // namespace millrace::authoring
