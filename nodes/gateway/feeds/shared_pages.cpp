// A view is filled up to its limit or the journal's head, however the stored pages are cut. A
// repeated batch must not be shorter than the first attempt, because a group's id names its end.
#include "nodes/gateway/feeds/shared_pages.hpp"

#include <algorithm>

#include "cluster/host/journal_events.hpp"

namespace millrace::gateway::feeds {
namespace {

std::size_t memory_of_page(const event_page& page) {
  auto out = sizeof(page) + page.events.capacity() * sizeof(event_view);
  for (const auto& one : page.events)
    out += one.body.size() + one.type.size() + one.kind.size() + one.id.size() +
           one.correlation.size() + one.causation.size() + one.principal.size() +
           one.on_behalf_of.size();
  return out;
}

/// Adds the page's events that follow the view. False if the view is full. Like the engine's pages,
/// it ends with the entry that exceeds `page_bodies_max`.
bool extend_view(page_view& view, const event_page& page, std::uint32_t limit,
                 std::size_t& body_bytes) {
  const auto first = std::ranges::partition_point(
      page.events, [&](const event_view& one) { return position_of(one) <= view.end; });
  for (const auto& event : std::span(first, page.events.end())) {
    if (view.events.size() >= limit ||
        (body_bytes > page_bodies_max && event.index != view.end.index))
      return false;
    view.events.push_back(&event);
    view.end = position_of(event);
    body_bytes += event.body.size();
  }
  view.end = end_of(page);
  return true;
}

}  // namespace

position page_view::start() const {
  if (events.empty()) return end;
  auto out = position_of(*events.front());
  --out.ordinal;
  return out;
}

std::uint64_t shared_pages::read_count() const {
  const std::lock_guard lock(mutex_);
  return read_count_;
}

result<page_view> shared_pages::read(position after, std::uint32_t limit, std::uint64_t since,
                                     const page_source& source) {
  const auto earlier_reads = read_count();
  page_view view;
  view.end = after;
  for (std::size_t body_bytes = 0; view.events.size() < limit;) {
    const auto missing = limit - static_cast<std::uint32_t>(view.events.size());
    const auto next = find_or_read(view.end, missing, since, source);
    if (!next) return next.error();
    view.owners.push_back(next->page);
    if (!extend_view(view, *next->page, limit, body_bytes)) break;
    view.at_head = next->page->at_head && next->read_number > earlier_reads;
    if (view.at_head || next->was_cut_short) break;
  }
  return view;
}

result<shared_pages::stored_page> shared_pages::find_or_read(position after, std::uint32_t limit,
                                                             std::uint64_t since,
                                                             const page_source& source) {
  std::unique_lock lock(mutex_);
  evict();
  for (;; read_finished_.wait(lock)) {
    for (auto one = pages_.upper_bound(after); one != pages_.end(); ++one)
      if (one->second.after <= after && one->second.read_number > since) return one->second;
    if (reading_.insert(after).second) break;
  }
  const auto number = ++read_count_;
  lock.unlock();
  auto page = source(after, limit);
  if (page) page->events.shrink_to_fit();
  const auto size = page ? memory_of_page(*page) : 0;
  lock.lock();
  reading_.erase(after);
  read_finished_.notify_all();
  if (!page) return page.error();
  stored_page out{std::make_shared<const event_page>(*std::move(page)), after, number,
                  steady::now(), size};
  // A page across generations would also cover positions that the restore has abandoned.
  if (const auto end = end_of(*out.page); end.generation == after.generation && end > after) {
    pages_.emplace(end, out);
    evict();
  }
  out.was_cut_short = !out.page->at_head && out.page->events.size() < limit;
  return out;
}

/// The lowest positions go first, so a lagging feed does not displace the pages of the others.
void shared_pages::evict() {
  const auto expired = steady::now() - age_max_;
  std::erase_if(pages_, [&](const auto& one) { return one.second.read_at <= expired; });
  std::size_t total = 0;
  for (const auto& one : pages_) total += one.second.size;
  for (; total > bytes_max_; pages_.erase(pages_.begin())) total -= pages_.begin()->second.size;
}

}  // namespace millrace::gateway::feeds
