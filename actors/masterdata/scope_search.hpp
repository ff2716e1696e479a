// How the actor `*` searches its plant for the lots in a hold's scopes. Internal to the supplier
// kind.
#pragma once

#include "actors/masterdata/supplier_parts.hpp"

namespace millrace::actors::suppliers {

/// The start of the tags of its requests.
inline constexpr std::string_view scope_search_tag = "scope\x1f";

/// Takes the scopes that are new, and searches for them. `again` repeats the whole search.
void search_scopes(step& s, const sp::ContainT& c, bool again);
[[nodiscard]] made scope_search_answered(step& s, const answer& a);
[[nodiscard]] made work_found(step& s, const sp::WorkFoundT& c);

[[nodiscard]] inline bool is_searching_scopes(const sp::ContainmentT& c) {
  return c.search && !c.lifting && (c.search->searched < c.search->scopes || c.search->failed);
}

}  // namespace millrace::actors::suppliers
