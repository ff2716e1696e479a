// `millrace recall --hold`: stops everything that a recall lists as certainly or possibly affected.
#pragma once

#include "nodes/client/api_session.hpp"

namespace millrace::cli {

struct recall_hold {
  std::string id, reason, type = "quality";
  bool is_standing = false;  // also if the query names only one lot
};

/// `query` is that of the recall. Exits with 1 if a lot could not be held, or the recall could not
/// read everything. Repeating it is safe.
result<int> hold_recalled_lots(api_session& api, const query_parameters& query,
                               const recall_hold& hold);

}  // namespace millrace::cli
