// Reads the sample of a trial as the endpoint's own input would, without contacting anyone.
#pragma once

#include "nodes/adapters/authoring/mapping_trial.hpp"

namespace millrace::authoring {

struct sample_records {
  std::unique_ptr<connectors::input> reader;  // maps the records
  std::vector<connectors::input_record> records;
};

/// `map` has an "inbound". The sample is a message, or a page of the mapping's poll.
[[nodiscard]] result<sample_records> read_sample(const mapping& map, const std::string& sample,
                                                 const trial_setup& setup);

}  // namespace millrace::authoring
