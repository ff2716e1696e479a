// Derives a plant's lost time from the entries that start its generations, so that no way of
// starting one can forget it. The checkpoint keeps the result, because retention removes entries.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "cluster/api/lost_time.hpp"
#include "cluster/journal/generations.hpp"

namespace millrace {

class journal_reader;

class generation_losses {
 public:
  /// Oldest first. Reads the journal only for generations that are not fully known yet.
  std::vector<lost_time> update(const generations& founded, journal_reader& log,
                                journal_index applied);

  /// The end of a row, which earlier versions ignore: (generation:u32 is_lossy:u8 lost_time?)*
  void save(row_writer& to) const;
  void load(row_reader& from);

 private:
  std::map<std::uint32_t, std::optional<lost_time>> known_;  // nothing if it has lost nothing
};

}  // namespace millrace
