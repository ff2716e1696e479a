// Stock that leaves for a site which no plant reads is a departure to the customer "site/NAME".
#pragma once

#include <string_view>

namespace millrace::actors {

inline constexpr std::string_view other_site_prefix = "site/";

[[nodiscard]] inline bool is_other_site(std::string_view customer) {
  return customer.starts_with(other_site_prefix);
}

}  // namespace millrace::actors
