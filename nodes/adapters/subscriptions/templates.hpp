// The mappings of config/subscriptions, which are built into the program.
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace millrace::connectors::subscriptions {

/// Their texts by name.
[[nodiscard]] const std::map<std::string, std::string_view>& templates();

}  // namespace millrace::connectors::subscriptions
