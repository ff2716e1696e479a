// Reads a response for a mapping's conditions and its `reason`. Pure.
#pragma once

#include "nodes/adapters/exchange/response_judge.hpp"

namespace millrace::exchange {

/// Which of a pointer's values must match if it passes through a list. One failed line is a
/// failure, but a success needs every line.
enum class matching : std::uint8_t { any, all };

/// Error: that of the condition's Lua.
[[nodiscard]] result<bool> test_condition(const json_value& file, const reading& response,
                                          const json_value& condition, matching how);

/// The text at the mapping's `reason`, else that of a fault.
[[nodiscard]] std::string reason_in(const json_value& file, const reading& response,
                                    const json_value& reason);

/// What the response has at the pointers of the request's conditions, as in `"open" at /state`.
/// Empty if they have no pointers.
[[nodiscard]] std::string values_read(const json_value& file, const reading& response,
                                      const request_details& details);

}  // namespace millrace::exchange
