// The choice, in the order of what is certain.
#include "cluster/control/first_founding.hpp"

#include <algorithm>

namespace millrace {

founding_step first_founding(const std::vector<node_number>& founders,
                             const std::vector<heard_founder>& heard, std::size_t known,
                             bool late) {
  if (std::ranges::any_of(heard, &heard_founder::names_asker)) return founding_step::enter;
  if (std::ranges::any_of(heard, &heard_founder::has_group)) return founding_step::stay_out;
  const auto others = std::ranges::count_if(heard, [&](const heard_founder& h) {
    return std::ranges::find(founders, h.node) != founders.end();
  });
  const auto with_self = static_cast<std::size_t>(others) + 1;
  if (with_self <= founders.size() / 2) return founding_step::wait;
  return late || heard.size() >= known ? founding_step::found : founding_step::wait;
}

}  // namespace millrace
