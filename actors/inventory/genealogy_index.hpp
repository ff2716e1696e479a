// Finds the nodes of a finished trace by name.
// It stores positions instead of names, because a trace can have hundreds of thousands of nodes.
#pragma once

#include <algorithm>
#include <numeric>
#include <span>
#include <tuple>

#include "actors/inventory/genealogy.hpp"

namespace millrace::actors {

/// `traced` must outlive the index, and its nodes must not change.
class genealogy_index {
 public:
  using positions = std::span<const std::size_t>;

  explicit genealogy_index(const genealogy_result& traced)
      : nodes_(&traced.nodes), sorted_(traced.nodes.size()) {
    std::iota(sorted_.begin(), sorted_.end(), std::size_t{0});
    std::ranges::sort(sorted_, {}, [this](std::size_t n) {
      return std::tie(at(n).plant, at(n).batch, at(n).serial);
    });
  }

  /// By position.
  [[nodiscard]] const std::vector<genealogy_node>& nodes() const { return *nodes_; }

  /// The nodes of one lot: the whole lot first, if it is in the trace, then its units.
  [[nodiscard]] positions nodes_of(const std::string& site, const std::string& id) const {
    const auto found = std::ranges::equal_range(
        sorted_, std::tie(site, id), {},
        [this](std::size_t n) { return std::tie(at(n).plant, at(n).batch); });
    return {found.begin(), found.end()};
  }

  /// True if exactly this lot or unit is a node.
  [[nodiscard]] bool contains(const lot_id& id) const {
    return std::ranges::binary_search(
        nodes_of(id.plant, id.batch), id.serial, {},
        [this](std::size_t n) -> const std::string& { return at(n).serial; });
  }

  /// Calls `visit` with the nodes of each lot.
  template <class Visit>
  void for_each_lot(Visit visit) const {
    for (positions rest = sorted_; !rest.empty();) {
      const auto& first = at(rest.front());
      std::size_t count = 1;
      while (count < rest.size() && at(rest[count]).batch == first.batch &&
             at(rest[count]).plant == first.plant)
        ++count;
      visit(rest.first(count));
      rest = rest.subspan(count);
    }
  }

 private:
  [[nodiscard]] const genealogy_node& at(std::size_t n) const { return (*nodes_)[n]; }

  const std::vector<genealogy_node>* nodes_;
  std::vector<std::size_t> sorted_;
};

}  // namespace millrace::actors
