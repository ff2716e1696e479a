// Checks a query parameter against its type in the API description.
#pragma once

#include <algorithm>
#include <string>

#include "nodes/adapters/kit/redaction.hpp"
#include "nodes/common/comma_list.hpp"
#include "schemas/result.hpp"

namespace millrace::gateway {

/// `choices` is written as "`a`|`b`". An empty value passes. Error: request.invalid.
[[nodiscard]] inline result<void> check_choice(const std::string& name, std::string_view value,
                                               std::string_view choices) {
  const auto allowed = connectors::split_at_any(choices, "`| \n");
  if (value.empty() || std::ranges::count(allowed, value) != 0) return {};
  const auto problem = "must be one of " + comma_list(allowed);
  return error{
      "request.invalid", "The parameter " + name + ' ' + problem + '.', {{'/' + name, problem}}};
}

}  // namespace millrace::gateway
