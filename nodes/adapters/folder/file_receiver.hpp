// Takes finished files from a folder. A file is first claimed by a rename, so that its writer can
// use the name again. It is archived or deleted only after its outcomes are committed.
#pragma once

#include <memory>

#include "nodes/adapters/folder/file_store.hpp"
#include "nodes/adapters/transport/transport.hpp"

namespace millrace::transports::folder {

/// Without the setting `directory` it receives nothing. `settle` takes any of the unsettled
/// messages, and may be repeated after an error. `is_complete` may be null.
[[nodiscard]] std::unique_ptr<receiver> receiver_over(std::unique_ptr<file_store> store,
                                                      const connectors::endpoint_context& endpoint,
                                                      completeness_test is_complete);

/// The folder for processed files; `outcome` is "archive" or "error".
[[nodiscard]] std::string retirement_folder(const connectors::setting_values& settings,
                                            const std::string& outcome);

}  // namespace millrace::transports::folder
