// The values of `problem=` in the lists of a kind.
// The OpenAPI document and the gateway both read this table.
#pragma once

#include <array>
#include <string_view>

namespace millrace::api {

/// An actor has the problem if that field of its state is not empty, zero or false.
struct list_problem {
  std::string_view kind, name, field;
};

inline constexpr auto list_problems = std::to_array<list_problem>({
    {"order", "hold", "holds"},
    {"order", "blocked", "blockers"},
    {"order", "posting_refused", "postings_refused"},
    {"batch", "hold", "holds"},
    {"batch", "expired", "expired"},
    {"hold", "recall_open", "recall"},
    {"hold", "system_failed", "systems_failed"},
    {"hold", "in_doubt", "doubt_causes"},
    {"stock_reconciliation", "differences", "open"},
});

}  // namespace millrace::api
