// A logged store of another process, for tools: read only, the log anew for each snapshot.
#pragma once

#include <memory>

#include "cluster/storage/log_mark.hpp"
#include "cluster/storage/store.hpp"

namespace millrace {

/// A snapshot shows at least what was committed when it was asked for. Its errors are those of
/// read_commits as well.
[[nodiscard]] std::unique_ptr<store> follow_logged_store(std::unique_ptr<store> tree,
                                                         log_files files);

}  // namespace millrace
