// Several values may have the same time, so a page starts at the last time of the page before.
#include "nodes/adapters/kit/machines/history.hpp"

#include <algorithm>
#include <utility>

namespace millrace::connectors::machines {

result<const reading*> history_reader::peek() {
  if (ready_.empty() && more_)
    if (const auto read = load(); !read) return read.error();
  return ready_.empty() ? nullptr : &ready_.front();
}

result<void> history_reader::load() {
  auto page = query_(from_, to_);
  if (!page) return page.error();
  refusal_ = page->refusal;
  if (!std::ranges::is_sorted(page->readings, {}, &reading::at))
    refusal_ = "the values are not in the order of their times";
  else if (refusal_.empty() &&
           std::cmp_less(std::ranges::count(page->readings, from_, &reading::at), seen_at_from_))
    refusal_ = "values were deleted while they were being read";
  more_ = page->more && refusal_.empty();
  if (!refusal_.empty()) return {};
  auto repeats = seen_at_from_;
  for (auto& one : page->readings) {
    if (one.at > to_) more_ = false;
    if (one.at < from_ || one.at > to_) continue;
    if (one.at == from_ && repeats > 0) {
      --repeats;
      continue;
    }
    if (one.at != from_) seen_at_from_ = 0;
    from_ = one.at;
    ++seen_at_from_;
    ready_.push_back(std::move(one));
  }
  if (more_ && ready_.empty()) {
    more_ = false;
    refusal_ = "a whole page of values has the time " + from_.to_string();
  }
  return {};
}

}  // namespace millrace::connectors::machines
