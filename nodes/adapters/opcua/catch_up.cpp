// A history counts as complete if it has a value at both ends of the gap, and the server has not
// restarted. An empty result alone proves nothing: a ring buffer or a restart gives the same.
#include "nodes/adapters/opcua/catch_up.hpp"

#include <algorithm>

#include "nodes/common/wall_clock.hpp"

namespace millrace::connectors::opcua {
namespace {

using machines::edge_report;
using machines::reading;

constexpr const char* start_time_node = "i=2257";  // Server/ServerStatus/StartTime
constexpr const char* started_key = "server_started";
constexpr std::size_t values_per_advance = 1'000;

/// Drops the values up to the one that was read last. Several can have its time.
void skip_through(machines::history_reader& history, const mark& last) {
  std::size_t same_time = 0, through_match = 0;
  for (const auto& one : history.loaded()) {
    if (one.at != last.at) break;
    ++same_time;
    if (mark::of(one) == last) through_match = same_time;
  }
  for (auto left = through_match > 0 ? through_match : same_time; left > 0; --left) history.pop();
}

}  // namespace

machines::history_reader catch_up::history_of(std::size_t index, timestamp from, timestamp to) {
  return {[this, index](timestamp start, timestamp end) {
            return server_.history(items_[index].node, start, end);
          },
          from, to};
}

result<void> catch_up::plan(const json_value& position) {
  const auto started = server_.read(start_time_node);
  if (!started) return started.error();
  started_ = started->value.text();
  if (const auto at = timestamp::parse(started_);
      at && position.has(started_key) && position.text(started_key) != started_)
    restarted_at_ = *at;
  for (const auto& one : items_) last_.push_back(mark::in(position, one));
  for (std::size_t index = 0; index < items_.size(); ++index) {
    const auto& last = last_[index];
    const bool has_changed = last.at.given() && last != mark::of(current_[index]);
    if (last.source != items_[index].source) {  // also if it was never read
      jumps_.insert(index);
      current_[index].has_new_source = has_changed;
      if (has_changed) give_up(index, "the endpoint now names another node or server");
    } else if (has_changed) {
      if (const auto planned = plan_item(index, last); !planned) return planned;
    }
  }
  keep_devices_consistent();
  if (restarted_at_.given()) {
    first_reason_ = "the server has restarted";
    for (const auto& one : fills_) give_up(one.index, {});
  }
  return {};
}

result<void> catch_up::plan_item(std::size_t index, const mark& last) {
  const auto now = current_[index].at;
  if (last.digest.empty() || now < last.at) {
    give_up(index, "its source time has gone back");
    return {};
  }
  const bool has_restarted = restarted_at_.given();
  // After a restart, only the values before it follow on from the last one.
  const auto until = has_restarted ? std::min(now, restarted_at_.plus_ms(-1)) : now;
  auto history = history_of(index, last.at, std::max(last.at, until));
  const auto first = history.peek();
  if (!first) return first.error();
  bool is_complete = *first != nullptr && (*first)->at == last.at;
  if (is_complete && !has_restarted) {
    auto end = history_of(index, now, now);
    const auto stored = end.peek();
    if (!stored) return stored.error();
    is_complete = *stored != nullptr;
  }
  if (!is_complete) {
    give_up(index, history.refusal().empty()
                       ? "the server's history does not cover that time"
                       : "the server gives no history (" + history.refusal() + ')');
    return {};
  }
  skip_through(history, last);
  fills_.push_back({index, std::move(history)});
  return {};
}

/// States say which order or batch a value belongs to. If their changes cannot be put in order with
/// the other values, the whole device jumps, so that a mapping sees a count that spans two orders.
void catch_up::keep_devices_consistent() {
  std::set<std::string> with_new_state, unordered;
  for (const auto& one : fills_)
    if (items_[one.index].what == item::role::state)
      with_new_state.insert(items_[one.index].device);
  for (const auto index : lost_) {
    const auto& one = items_[index];
    if (one.what == item::role::state ||
        (one.what == item::role::counter && with_new_state.contains(one.device)))
      unordered.insert(one.device);
  }
  for (auto& one : fills_)
    if (unordered.contains(items_[one.index].device)) {
      one.is_done = true;
      give_up(one.index, {});
    }
}

void catch_up::give_up(std::size_t index, const std::string& reason) {
  jumps_.insert(index);
  lost_.insert(index);
  if (first_reason_.empty()) first_reason_ = reason;
}

result<const reading*> catch_up::next_of(fill& one) {
  if (one.is_done) return static_cast<const reading*>(nullptr);
  const auto stored = one.history.peek();
  if (!stored) return stored;
  const auto& now = current_[one.index];
  if (*stored != nullptr && ((*stored)->at != now.at || mark::of(**stored) != mark::of(now)))
    return stored;
  if (!one.history.refusal().empty()) give_up(one.index, one.history.refusal());
  one.is_done = jumps_.contains(one.index);
  return one.is_done ? nullptr : &now;
}

result<bool> catch_up::advance(report_writer& writer, std::deque<edge_report>& reports) {
  for (std::size_t count = 0; count < values_per_advance; ++count) {
    fill* earliest = nullptr;
    const reading* value = nullptr;
    for (auto& one : fills_) {
      const auto next = next_of(one);
      if (!next) return next.error();
      if (*next == nullptr || (value != nullptr && value->at <= (*next)->at)) continue;
      earliest = &one;
      value = *next;
    }
    if (earliest == nullptr) {
      finish(writer, reports);
      return true;
    }
    if (value->status == "BadDataLost" || value->status == "BadNoData")
      writer.add_gap(reports, value->at,
                     "The history of " + items_[earliest->index].name() + " has " + value->status +
                         " at " + value->at.to_string() + '.');
    writer.add(reports, earliest->index, *value);
    if (value == &current_[earliest->index])
      earliest->is_done = true;
    else
      earliest->history.pop();
  }
  return false;
}

/// The gap comes before the jumps, so a crash between them cannot lose it.
void catch_up::finish(report_writer& writer, std::deque<edge_report>& reports) {
  const auto now = gateway::wall_clock();
  if (!lost_.empty()) {
    const auto names = names_of(items_, std::vector(lost_.begin(), lost_.end()));
    timestamp since = now;
    for (const auto index : lost_) since = std::min(since, last_[index].at);
    writer.add_gap(reports, now,
                   "Values of " + names + " may be missing between " + since.to_string() + " and " +
                       now.to_string() + ". The subscription was interrupted, and " +
                       first_reason_ + '.');
  }
  for (const auto index : jumps_)
    writer.add(reports, index, current_[index], edge_report::event::birth);
  reports.push_back({edge_report::event::data, {}, {}, now});
  reports.back().position.set(started_key, started_);
}

}  // namespace millrace::connectors::opcua
