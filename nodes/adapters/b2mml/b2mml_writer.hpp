// Deliveries as B2MML messages that validate against MESA's schemas.
// The same delivery always gives the same bytes, so a receiver can recognise a repeat.
#pragma once

#include <string>

#include "nodes/common/json_value.hpp"

namespace millrace::documents::b2mml {

struct writer_options {
  bool v0401 = false;  // else V0701
  std::string site;
  bool wants_reply = false;
};

struct written_message {
  std::string name;  // of the root element
  std::string text;
};

/// `delivery` is the envelope {id, type, plant, timestamp, data}; its id becomes the BODID.
/// Error: mapping.no_delivery for a type that has no B2MML form.
[[nodiscard]] result<written_message> write_message(const json_value& delivery,
                                                    const writer_options& options);

}  // namespace millrace::documents::b2mml
