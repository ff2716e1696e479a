// Finds out what several records will read, so that the reads can be made at once. Each record is
// mapped on trial, with the guess that whatever has not been read yet does not exist.
#pragma once

#include <map>

#include "nodes/services/endpoints/tracking_reader.hpp"

namespace millrace::endpoints {

/// For the records of one page or message, which are named by their position. One thread at a time.
class trial_mapper {
 public:
  using mapping = std::function<result<connectors::mapped_record>(std::size_t position)>;
  struct trial {
    connectors::mapped_record mapped;
    observed_reads reads;
  };

  explicit trial_mapper(mapping map) : map_(std::move(map)) {}

  /// Returns the trials whose guesses were right. The other records have to be mapped again, and
  /// then find most answers in the session.
  [[nodiscard]] std::map<std::size_t, trial> try_all(tracking_reader::session& reader,
                                                     std::span<const std::size_t> positions);
  /// A record that has to wait for others will probably ask the same again.
  void expect(std::size_t position, std::vector<plant_question> questions) {
    expected_[position] = std::move(questions);
  }
  void forget(std::size_t position) { expected_.erase(position); }

 private:
  mapping map_;
  std::map<std::size_t, std::vector<plant_question>> expected_;
};

}  // namespace millrace::endpoints
