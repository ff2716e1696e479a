// What the connectors that read a drop folder share: file, idoc, b2mml and epcis.
#pragma once

#include "nodes/adapters/kit/message_reader.hpp"

namespace millrace::transports::folder {

/// `own`, and then those settings of a drop folder and of pushed messages that it lacks.
[[nodiscard]] std::vector<connectors::setting> with_input_settings(
    std::vector<connectors::setting> own);

/// Without the setting `directory`, the input only takes pushed messages. Errors: config.invalid,
/// and that of `reader`.
[[nodiscard]] result<std::unique_ptr<connectors::input>> open_input(
    const connectors::endpoint_context& endpoint,
    result<std::unique_ptr<connectors::message_reader>> reader);

}  // namespace millrace::transports::folder
