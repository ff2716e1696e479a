// Where to look for the lots of a scope, so that a recall of one day does not read all history.
#pragma once

#include "actors/common/scope/scope.hpp"

namespace millrace::actors::scopes {

/// The value under which a lot or an order with that span is indexed. An index matches only equal
/// values, so this names a range of days that is as long as the span, and that has its start:
///
///   value := days "/" (first day since 1970 / days) | "long"        days := 1 | 8 | 64 | 512
[[nodiscard]] std::string days_of(const span& all, timestamp now);
/// Makes `all` include `more`. True if that changed it.
bool extend(std::unique_ptr<span>& all, const span& more);

/// A list of actors, by the value of an index. Without `field`, all actors of the kind.
struct search {
  std::string kind, field = {}, value = {};
};
struct search_plan {
  names lots = {};                  // ids that the scope names
  std::vector<search> lists = {};   // of lots
  std::vector<search> orders = {};  // whose reports may bring their outputs into the scope
  bool needs_outputs = false;       // `lists` lacks the outputs of `orders`
};
/// Finds at least every lot that is not out of the scope. `by_day`: all of the plant's lots and
/// orders are indexed with `days_of`.
[[nodiscard]] search_plan searches_for(const scope& asked, bool by_day, timestamp now);

}  // namespace millrace::actors::scopes
