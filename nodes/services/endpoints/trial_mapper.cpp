// A trial whose guesses are confirmed has seen exactly what a plain mapping would have.
#include "nodes/services/endpoints/trial_mapper.hpp"

#include <algorithm>

namespace millrace::endpoints {

std::map<std::size_t, trial_mapper::trial> trial_mapper::try_all(
    tracking_reader::session& reader, std::span<const std::size_t> positions) {
  std::vector<plant_question> questions;
  for (const auto position : positions)
    if (auto known = expected_.extract(position))
      std::ranges::move(known.mapped(), std::back_inserter(questions));
  reader.read_ahead(std::exchange(questions, {}));

  std::map<std::size_t, trial> trials;
  std::map<std::size_t, std::vector<plant_question>> guesses;
  for (const auto position : positions) {
    const auto& own = guesses[position] = reader.with_guesses([&] {
      auto mapped = map_(position);
      auto reads = reader.take_reads();
      if (mapped) trials.emplace(position, trial{*std::move(mapped), std::move(reads)});
    });
    if (!trials.contains(position)) break;  // the plain mapping reports the failure
    questions.insert(questions.end(), own.begin(), own.end());
  }
  reader.read_ahead(std::move(questions));
  std::erase_if(trials, [&](const auto& one) { return !reader.confirms(guesses[one.first]); });
  return trials;
}

}  // namespace millrace::endpoints
