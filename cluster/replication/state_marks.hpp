// What the replicas of a plant have at the same places of its journal, side by side: whoever has
// something else than most is named. Pure: marks come in, time is an argument.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "cluster/raft/log_entry.hpp"
#include "schemas/result.hpp"

namespace millrace {

/// A replica as of an entry. Replicas take marks at the same indexes: each multiple of
/// host_options::mark_every, each checkpoint (an idle plant's last one is at its last entry), and
/// where a host begins.
struct state_mark {
  journal_index index = 0;
  std::uint64_t tables = 0;  // plant_host::hash()
  std::uint64_t log = 0;     // of the hash chain's head at that entry
  bool operator==(const state_mark&) const = default;
};

/// A replica that does not have what most have.
struct state_difference {
  journal_index index = 0;  // where it was seen last
  bool log = false;         // not only its tables differ, its journal does
  bool operator==(const state_difference&) const = default;
};

class state_marks {
 public:
  static constexpr std::size_t indexes_max = 64;               // the newest are kept
  static constexpr std::int64_t patience_us_max = 10'000'000;  // see judge()

  void note(node_number by, const state_mark& mark, std::int64_t now_us);
  /// Who differs now. At an index the mark of more than half of the replicas counts. Where there is
  /// none after some time (two that differ, the third is away) the leader's does: it is what
  /// callers were told. Whoever has the right mark at a later index differs no longer.
  [[nodiscard]] const std::map<node_number, state_difference>& judge(node_number leader,
                                                                     std::size_t replicas,
                                                                     std::int64_t now_us);

 private:
  struct place {
    std::map<node_number, state_mark> marks;
    std::int64_t first_us = 0;
    bool looked_at = false;  // since the last mark came
  };
  [[nodiscard]] static const state_mark* right(const place& p, node_number leader,
                                               std::size_t replicas, bool waited);

  std::map<journal_index, place> places_;
  std::map<node_number, state_difference> differing_;
};

/// A mark on its way to the other replicas.
struct plant_mark {
  std::string plant;
  std::uint32_t generation = 1;
  state_mark mark;
  bool operator==(const plant_mark&) const = default;
};
/// Counts up when plant_host::hash() covers something else, so that nodes of two releases do not
/// take each other for damaged.
inline constexpr std::uint16_t marks_format = 1;
// marks := row(format:u16 count:u32 (plant:string generation:u32 index:u64 tables:u64 log:u64)*)
[[nodiscard]] bytes encode_marks(std::span<const plant_mark> marks);
/// Error: request.malformed (also: of another format).
[[nodiscard]] result<std::vector<plant_mark>> decode_marks(bytes_view body);

}  // namespace millrace
