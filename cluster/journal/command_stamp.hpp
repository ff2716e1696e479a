// Dates a position in a journal. Only command entries have stamps.
#pragma once

#include "cluster/journal/entry.hpp"
#include "cluster/journal/journal_reader.hpp"

namespace millrace {

/// The stamp of the first command from `start` (exclusive) to `bound` (inclusive), in either
/// direction. Not given if there is none. Errors: those of `journal_reader::read`.
[[nodiscard]] inline result<timestamp> next_command_stamp(journal_reader& log, journal_index start,
                                                          journal_index bound) {
  for (auto index = start; index != bound;) {
    index = index < bound ? index + 1 : index - 1;
    const auto read = log.read(index, index, 0);
    if (!read) return read.error();
    if (!read->empty() && read->front().type == entry_type::command)
      return entry_view::trusted(*read->front().payload).stamp();
  }
  return timestamp();
}

}  // namespace millrace
