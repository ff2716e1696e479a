// A record that has to wait was mapped against a state that earlier records will still change. Its
// footprint is then an estimate, widened by what those records claim. It is mapped again before it
// runs.
#include "nodes/services/endpoints/record_schedule.hpp"

#include <algorithm>
#include <cctype>
#include <unordered_map>

namespace millrace::endpoints {
namespace {

constexpr std::size_t lookahead_bytes_max = 4 << 20;
constexpr std::size_t lookahead_min = 6;
constexpr std::size_t estimate_depth_max = 16;  // each step adds claims

bool is_same_family(const record_footprint& a, const record_footprint& b) {
  return a.family != 0 && a.family == b.family;
}

/// Errs towards true: the text may write the id with other zeros, with escapes, or in UTF-16.
bool may_mention(std::string_view text, std::string_view id) {
  id.remove_prefix(std::min(id.find_first_not_of('0'), id.size()));
  const auto plain = std::ranges::find_if(
      id, [](unsigned char c) { return std::isalnum(c) == 0 && c != '-' && c != '_'; });
  return text.find(std::string_view(id.begin(), plain)) != std::string_view::npos ||
         text.find('\0') != std::string_view::npos;
}

template <class T>
void add_distinct(std::vector<T>& to, const std::vector<T>& more) {
  to.insert(to.end(), more.begin(), more.end());
  std::ranges::sort(to);
  to.erase(std::unique(to.begin(), to.end()), to.end());
}

}  // namespace

/// The claims of the records before the one that is examined.
class record_schedule::claim_table {
 public:
  explicit claim_table(std::size_t records) { holders_.reserve(4 * records); }

  [[nodiscard]] bool conflicts_with(const record_footprint& later) const {
    return std::ranges::any_of(later.claims, [this](const object_claim& claim) {
      const auto found = holders_.find(claim.object);
      return found != holders_.end() && !found->second.admits(claim.mode);
    });
  }

  void add(const entry& from, bool waits) {
    for (const auto& claim : from.footprint->claims) {
      auto& held = holders_.try_emplace(claim.object, holder{claim.mode}).first->second;
      if (held.mode != claim.mode) held.mode = object_claim::sole;
      held.has_waiting |= waits;
      held.is_indexed |= claim.mode == object_claim::indexes;
      if (claim.mode != object_claim::uses) held.writer = &from;
    }
  }

  /// Once the earlier records have run, this one can find whatever they name.
  void widen(entry& later) const {
    auto& own = *later.footprint;
    for (const auto object : own.reads) {
      const auto found = holders_.find(object);
      if (found == holders_.end() || found->second.writer == nullptr ||
          found->second.admits(own.own_mode))
        continue;
      const auto& writer = *found->second.writer;
      const bool is_queued =
          own.own_mode != object_claim::sole && own.own_mode == writer.footprint->own_mode;
      later.depth = std::max(later.depth, writer.depth + (is_queued ? 0 : 1));
      // A search can find the actors of any number of earlier records.
      own.is_fence |= found->second.is_indexed || later.depth > estimate_depth_max;
      if (is_queued) continue;  // the claims of the first in that queue cover it
      // The earlier record may leave this input held or unreleased.
      own.is_fence |= own.has_products && std::ranges::count(own.input_lots, object) > 0;
      add_distinct(own.components, writer.footprint->components);
      if (own.takes_components)
        for (const auto stock : own.components) own.claims.push_back({stock, object_claim::sole});
      add_distinct(own.claims, writer.footprint->claims);
    }
  }

 private:
  struct holder {
    std::uint64_t mode;
    bool has_waiting = false;
    bool is_indexed = false;
    const entry* writer = nullptr;  // the last one

    [[nodiscard]] bool admits(std::uint64_t wanted) const {
      return wanted == mode && mode != object_claim::sole &&
             !(has_waiting && mode >= object_claim::queued_min);
    }
  };
  std::unordered_map<std::uint64_t, holder> holders_;
};

std::vector<std::size_t> record_schedule::due() {
  auto out = select(false).records;
  std::size_t size = 0;
  for (auto& one : queue_) {
    one.is_current = false;
    size += records_[one.record].content.size();
  }
  for (; next_ < records_.size() && queue_.size() < lookahead_ && size < lookahead_bytes_max;
       ++next_) {
    queue_.push_back({next_});
    size += records_[next_].content.size();
  }
  for (std::size_t i = 0; i < std::min(queue_.size(), lookahead_); ++i) {
    if (!queue_[i].footprint)
      out.push_back(queue_[i].record);
    else if (queue_[i].footprint->is_fence)
      break;
  }
  return out;
}

bool record_schedule::plan(std::size_t record, record_footprint footprint) {
  const auto at = std::ranges::lower_bound(queue_, record, {}, &entry::record);
  *at = {record, std::move(footprint), true};
  const auto& own = *at->footprint;
  if (at == queue_.begin()) return !own.is_fence || own.family != 0;
  const auto& before = *std::prev(at)->footprint;
  return (!own.is_fence && !before.is_fence) || is_same_family(before, own);
}

std::vector<record_footprint*> record_schedule::new_footprints() {
  std::vector<record_footprint*> out;
  if (queue_.size() < 2 || !queue_[1].footprint) return out;
  for (auto& one : queue_)
    if (one.is_current) out.push_back(&*one.footprint);
  return out;
}

std::vector<std::size_t> record_schedule::take_group() {
  auto chosen = select(true);
  // Nothing is known of what a fence changes, so the records behind it start afresh.
  for (auto i = chosen.examined; i < queue_.size(); ++i) queue_[i].footprint.reset();
  std::erase_if(queue_, [&](const entry& one) {
    return std::ranges::binary_search(chosen.records, one.record);
  });
  lookahead_ = std::min(group_max_, std::max(2 * chosen.examined + lookahead_min, lookahead_ / 2));
  return std::move(chosen.records);
}

/// A record that has no commands yet, as for want of master data, may later do anything, even place
/// a hold. Only the definitions of materials that it does not mention are certain not to matter.
bool record_schedule::may_pass(const entry& later, const entry& unclear) const {
  const auto& defined = later.footprint->defined_materials;
  return !defined.empty() && std::ranges::none_of(defined, [&](const std::string& id) {
    return may_mention(records_[unclear.record].content, id);
  });
}

record_schedule::selection record_schedule::select(bool is_final) {
  selection out;
  claim_table earlier(queue_.size());
  std::vector<const entry*> unclear;
  const record_footprint* before = nullptr;
  for (auto& one : queue_) {
    if (!one.footprint) break;
    const auto& own = *one.footprint;
    if (before != nullptr && before->is_fence && !is_same_family(*before, own)) break;
    if (is_final && one.is_current) earlier.widen(one);
    const bool would_pass = out.records.size() < out.examined;
    const bool stays_kept = own.is_kept && one.depth == 0;  // else a new mapping may submit it
    const bool waits =
        (is_final && !one.is_current) || (would_pass && (stays_kept || own.is_fence)) ||
        (own.is_fence && before != nullptr && !is_same_family(*before, own)) ||
        earlier.conflicts_with(own) ||
        !std::ranges::all_of(unclear, [&](const entry* other) { return may_pass(one, *other); });
    ++out.examined;
    if (waits && own.is_fence) break;
    earlier.add(one, waits);
    if (!waits) out.records.push_back(one.record);
    if (waits && one.depth > 0 && !own.has_commands) unclear.push_back(&one);
    before = &own;
  }
  return out;
}

}  // namespace millrace::endpoints
