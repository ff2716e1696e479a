// Counting who has the same, index by index, the oldest first; and the marks' bytes.
#include "cluster/replication/state_marks.hpp"

#include <algorithm>

#include "cluster/base/row.hpp"

namespace millrace {

void state_marks::note(node_number by, const state_mark& mark, std::int64_t now_us) {
  const auto [at, fresh] = places_.try_emplace(mark.index);
  auto& p = at->second;
  if (fresh) p.first_us = now_us;
  auto& known = p.marks[by];
  if (known == mark) return;
  known = mark;  // a replica that was put right has another one
  p.looked_at = false;
  if (places_.size() > indexes_max) places_.erase(places_.begin());
}

const state_mark* state_marks::right(const place& p, node_number leader, std::size_t replicas,
                                     bool waited) {
  const state_mark* most = nullptr;
  std::size_t votes = 0;
  for (const auto& [node, mark] : p.marks) {
    const auto same = static_cast<std::size_t>(
        std::count_if(p.marks.begin(), p.marks.end(),
                      [&m = mark](const auto& other) { return other.second == m; }));
    if (same > votes) most = &mark, votes = same;
  }
  if (2 * votes > std::max(replicas, p.marks.size())) return most;
  const auto led = p.marks.find(leader);
  return waited && p.marks.size() > 1 && led != p.marks.end() ? &led->second : nullptr;
}

const std::map<node_number, state_difference>& state_marks::judge(node_number leader,
                                                                  std::size_t replicas,
                                                                  std::int64_t now_us) {
  for (auto& [index, p] : places_) {
    if (p.looked_at) continue;
    const bool waited = now_us - p.first_us >= patience_us_max;
    const auto* truth = right(p, leader, replicas, waited);
    if (truth == nullptr) continue;
    p.looked_at = true;
    for (const auto& [node, mark] : p.marks) {
      const auto known = differing_.find(node);
      if (known != differing_.end() && known->second.index > index) continue;
      if (mark == *truth)
        differing_.erase(node);
      else
        differing_[node] = {index, mark.log != truth->log};
    }
  }
  return differing_;
}

bytes encode_marks(std::span<const plant_mark> marks) {
  row_writer out;
  out.u16(marks_format).u32(static_cast<std::uint32_t>(marks.size()));
  for (const auto& m : marks)
    out.text(m.plant).u32(m.generation).u64(m.mark.index).u64(m.mark.tables).u64(m.mark.log);
  return out.seal();
}

result<std::vector<plant_mark>> decode_marks(bytes_view body) {
  const error malformed{"request.malformed", "no marks"};
  auto in = row_reader::open(body, "marks");
  if (!in || in->u16() != marks_format) return malformed;
  std::vector<plant_mark> out;
  for (auto n = in->u32(); n > 0 && in->ok(); --n) {
    auto& m = out.emplace_back();
    m.plant = in->text();
    m.generation = in->u32();
    m.mark.index = in->u64();
    m.mark.tables = in->u64();
    m.mark.log = in->u64();
  }
  if (!in->ok() || !in->at_end()) return malformed;
  return out;
}

}  // namespace millrace
