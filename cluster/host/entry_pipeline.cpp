// Fills entries up to their limits of size and record count.
#include "cluster/host/entry_pipeline.hpp"

#include <algorithm>

namespace millrace {

namespace {
constexpr std::uint32_t records_of_entry_max = 60'000;
constexpr std::int64_t refused_record_delay_ms = 1'000;

std::size_t padded(std::size_t record) { return record_head_bytes + (record + 7) / 8 * 8; }
}  // namespace

void entry_pipeline::add(slot_number slot, proposal&& p, bool urgent) {
  part out;
  out.slot = slot;
  out.count = static_cast<std::uint32_t>(p.records.size());
  for (const auto& record : p.records) out.size += padded(record.size());
  out.urgent = urgent;
  out.what = std::move(p);
  auto at = ready_.end();
  if (out.urgent)
    at = std::find_if(ready_.begin(), ready_.end(), [](const auto& r) { return !r.urgent; });
  ready_.insert(at, std::move(out));
}

void entry_pipeline::retry_record(part&& p, timestamp now) {
  blocked_until_ = now.plus_ms(refused_record_delay_ms);
  add_record(std::move(p));
}

void entry_pipeline::reserve(flight& f) {
  auto size = builder_.size_bytes();
  auto parts = f.parts.size();
  for (auto p = ready_.begin(); p != ready_.end() && size < options_.entry_bytes_aim; ++p, ++parts)
    size += p->size;
  builder_.reserve(size);
  f.parts.reserve(parts);
}

shared_bytes entry_pipeline::next_entry(timestamp now, timestamp applied_stamp,
                                        const host_port& port, std::vector<part>& oversized) {
  if (flights_.size() >= options_.pipeline_max) return nullptr;
  flight f;
  while (now >= blocked_until_ && !host_records_.empty() &&
         builder_.count() < records_of_entry_max &&
         (builder_.empty() || builder_.fits(host_records_.front().record.size()))) {
    auto& own = host_records_.front();
    if (!builder_.fits(own.record.size()) &&
        (own.record.size() > decision_bytes_max || !port.allows(feature::plant_data))) {
      oversized.push_back(std::move(own));  // only an edited dead letter can be so large
      host_records_.pop_front();
      continue;
    }
    own.first = builder_.count();
    own.count = 1;
    builder_.add(own.record);
    f.parts.push_back(std::move(own));
    host_records_.pop_front();
  }
  reserve(f);
  while (!ready_.empty() && builder_.size_bytes() < options_.entry_bytes_aim) {
    auto& p = ready_.front();
    const auto room = builder_.empty() ? entry_bytes_max : shared_entry_bytes_max;
    if (builder_.size_bytes() + p.size > room ||
        builder_.count() + p.count > records_of_entry_max) {
      if (!builder_.empty()) break;
      oversized.push_back(std::move(p));
      ready_.pop_front();
      continue;
    }
    p.first = builder_.count();
    for (const auto& record : p.what.records) builder_.add(record);
    p.what.records.clear();
    p.what.records.shrink_to_fit();
    f.parts.push_back(std::move(p));
    ready_.pop_front();
  }
  if (builder_.empty() && (reads_.empty() || !flights_.empty())) return nullptr;
  proposed_stamp_ =
      std::max({proposed_stamp_, applied_stamp,
                timestamp::from_micros(now.micros() + port.clock_correction_us(applied_stamp))});
  f.payload = builder_.finish(proposed_stamp_);
  f.reads = std::exchange(reads_, {});
  flights_.push_back(std::move(f));
  return flights_.back().payload;
}

std::optional<entry_pipeline::flight> entry_pipeline::take(const shared_bytes& payload) {
  const auto it = std::ranges::find(flights_, payload, &flight::payload);
  if (it == flights_.end()) return std::nullopt;
  auto out = std::move(*it);
  flights_.erase(it);
  return out;
}

entry_pipeline::flight entry_pipeline::take_queued() {
  flight out;
  out.reads = std::exchange(reads_, {});
  for (auto* queue : {&ready_, &host_records_})
    for (auto& p : std::exchange(*queue, {})) out.parts.push_back(std::move(p));
  return out;
}

std::set<std::uint64_t> entry_pipeline::tickets_of(slot_number slot) const {
  std::set<std::uint64_t> out;
  const auto note = [&](const part& p) {
    if (p.slot == slot)
      for (const auto& v : p.what.verdicts) out.insert(v.ticket);
  };
  for (const auto& p : ready_) note(p);
  for (const auto& f : flights_)
    for (const auto& p : f.parts) note(p);
  return out;
}

}  // namespace millrace
