// The generations of a plant: its group may be founded anew (a backup restored, one voter become
// three, a region lost), and what was written before stays what it was. Part of the replicated
// state: a journaled record begins each.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "cluster/base/row.hpp"
#include "cluster/journal/chain_hash.hpp"
#include "cluster/raft/log_entry.hpp"

namespace millrace {

/// Code of the host's record that begins a generation.
inline constexpr std::string_view founded_code = "plant.founded";
/// The principal of that record, and the start of its detail, when a sole voter gets further
/// voters. Only such a generation is known to have every earlier entry. Stored journals have these
/// texts.
inline constexpr const char* growth_principal = "millrace";
inline constexpr const char* growth_statement = "its only voter has got ";

class generations {
 public:
  struct founding {
    std::uint32_t generation = 1;
    journal_index index = 0;     // of the record that began it
    std::uint64_t delivery = 1;  // the first one that was filed in it
    bool operator==(const founding&) const = default;
  };
  /// Ignored unless it is later than the last one.
  void found(const founding& f) {
    if (f.generation > all_.back().generation) all_.push_back(f);
  }
  [[nodiscard]] const founding& last() const { return all_.back(); }
  [[nodiscard]] const std::vector<founding>& all() const { return all_; }
  /// In which that entry was written.
  [[nodiscard]] std::uint32_t at(journal_index index) const {
    return latest([&](const founding& f) { return f.index <= index; });
  }
  /// In which that delivery was filed: its name in outer systems never changes.
  [[nodiscard]] std::uint32_t of_delivery(std::uint64_t number) const {
    return latest([&](const founding& f) { return f.delivery <= number; });
  }

  /// The fields of a row: count:u32 (generation:u32 index:u64 delivery:u64)*, without the first.
  void save(row_writer& to) const;
  void load(row_reader& from);
  bool operator==(const generations&) const = default;

 private:
  template <class Holds>
  [[nodiscard]] std::uint32_t latest(Holds&& holds) const {
    auto f = all_.rbegin();
    while (f + 1 != all_.rend() && !holds(*f)) ++f;
    return f->generation;
  }
  std::vector<founding> all_{founding{}};
};

}  // namespace millrace
