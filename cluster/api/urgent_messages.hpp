// Asks a plant whether transactions still have messages waiting in the priority class of holds, as
// they do while a hold spreads from lot to lot.
#pragma once

#include <string_view>

namespace millrace {

/// As the `kind` of a `list_query` whose filter values are correlation ids. The page has no items.
/// Its `next` is an actor of the plant that has such a message to process, or empty.
inline constexpr std::string_view urgent_messages_kind = "_urgent_messages";

}  // namespace millrace
