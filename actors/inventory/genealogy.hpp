// The walk over genealogy links: which lots went into a lot, and which came of it, any depth,
// across plants; of single units, where links name them. Pure. The caller reads: ask `wanted()`,
// read those lots' rows, hand them in, until nothing is wanted.
//
//   genealogy_walk walk({"hamburg", "PMP-1"}, walk_direction::up, 10, {});
//   while (!walk.wanted().empty())
//     for (const auto& lot : walk.take_wanted()) walk.give(lot, facts, up_rows, down_rows);
//   const auto story = walk.finish();
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "schemas/inventory/batch_kind.hpp"

namespace millrace::actors {

enum class walk_direction : std::uint8_t { up, down, both };  // up: towards inputs
[[nodiscard]] std::optional<walk_direction> parse_direction(std::string_view text);

struct lot_id {
  std::string plant, batch;
  std::string serial = {};  // of one unit of the lot; empty = the lot
  auto operator<=>(const lot_id&) const = default;
};
/// What a lot says of itself. `arrived`: all that ever came into it, in its unit.
struct lot_facts {
  std::string material, unit;
  decimal arrived;
  bool held = false;
  bool consumed = false, in_transit = false;  // some of its stock
};
struct genealogy_node {
  std::string batch, material, plant, unit;
  std::string serial = {};  // of one unit; `arrived` is then that one
  decimal arrived;
  /// Upwards: so much of this lot went into the root. Downwards: so much of the root is in this
  /// lot, in the root's unit. At most: an order's link names all that the order used.
  decimal carried;
  bool held = false;
  bool consumed = false, in_transit = false;  // some of its stock
};
/// `from` went into `to`.
struct genealogy_edge {
  static constexpr std::size_t nowhere = ~std::size_t{0};
  std::size_t from_node = nowhere, to_node = nowhere;  // their places in the nodes, where shown
  std::string from, to, from_plant, to_plant, from_serial, to_serial;
  decimal quantity;
  std::string unit, order, operation, report, person;
  timestamp at;
  millrace::batch::Basis basis = millrace::batch::Basis::order;
  timestamp removed_at;  // only of `removed`
  std::string removed_because;
};
/// `since`: when it was last heard, as far as the links tell.
struct missing_plant {
  std::string plant;
  timestamp since;
  bool denied = false;  // the caller has no access to it
};
struct genealogy_result {
  lot_id root;
  walk_direction direction = walk_direction::up;
  std::vector<genealogy_node> nodes;    // the root first, then by distance
  std::deque<genealogy_edge> edges;     // many, and not small: they stay where they are
  std::vector<genealogy_edge> removed;  // what had gone into a unit, and was taken out again
  /// Uses of stock without a lot from before the root's stock arrived there. They have no
  /// `to_node`.
  std::vector<genealogy_edge> earlier;
  std::map<std::size_t, decimal>
      shipped_earlier;               // likewise by node, if the caller reads shipments
  std::vector<std::string> unknown;  // lots that links name and no plant knows
  std::vector<missing_plant> missing;
  bool complete = true;  // nothing is missing, unknown, or cut off by depth or size
  bool cut_by_depth = false, cut_by_size = false;
};

/// Why the story is not all of it, in words: "plant lyon last heard 2026-…", one a line.
[[nodiscard]] std::vector<std::string> gaps_of(const genealogy_result& result);

class genealogy_walk {
 public:
  static constexpr std::size_t nodes_max = 10'000;
  /// `depth` 0 = any. `at`, when given, shows the links as they stood then; else those in force.
  genealogy_walk(lot_id root, walk_direction direction, std::uint32_t depth, timestamp at,
                 std::size_t lots_max = nodes_max);
  /// One more lot to start from, in the root's direction.
  void also(const lot_id& root);
  /// A descendant that no link leads to. How much of the roots it carries is not known.
  void add_unlinked(const lot_id& id);
  /// Lots to be read next; each is wanted once.
  [[nodiscard]] const std::vector<lot_id>& wanted() const { return wanted_; }
  [[nodiscard]] std::vector<lot_id> take_wanted();
  /// A lot's material and its link rows (tables "genealogy_up" and "genealogy_down"; the walk uses
  /// what its direction needs).
  void give(const lot_id& lot, const lot_facts& facts,
            const std::vector<millrace::batch::GenealogyUpRowT>& up,
            const std::vector<millrace::batch::GenealogyDownRowT>& down);
  /// No such lot.
  void give_unknown(const lot_id& lot);
  /// Its plant cannot be read; `since`: when it was last heard.
  void give_missing(const lot_id& lot, timestamp since);
  [[nodiscard]] const genealogy_result& result() const { return result_; }
  /// The result with quantities carried through; when nothing is wanted any more.
  [[nodiscard]] const genealogy_result& finish();
  /// The same, moved out of the walk, whose memory is freed. The walk cannot be used afterwards.
  [[nodiscard]] genealogy_result release();
  /// The lot's place in the nodes; genealogy_edge::nowhere if it has not been reached.
  [[nodiscard]] std::size_t position_of(const lot_id& lot) const;
  /// Whether the lot's movement with that number may have taken stock of the roots. Ask when
  /// nothing is wanted any more.
  [[nodiscard]] bool reaches(const lot_id& lot, std::uint64_t movement) const;
  [[nodiscard]] timestamp at() const { return at_; }
  /// Makes room for that many lots at once.
  void reserve(std::size_t lots);

 private:
  /// Which ways a lot is walked from, and how far it is from the root. One a node, in their order.
  struct visit {
    std::uint32_t depth = 0;
    bool up = false, down = false;
    bool gone_up = false, gone_down = false;  // its links have been followed that way
    bool wanted = false;
    bool root = false;  // a root, or the same goods in the lot that they came from
    /// Of stock without a lot (see movement_order.hpp): the first arrival on the way down, and the
    /// last use on the way up.
    std::uint64_t first_arrival = 0, last_use = 0;
  };
  /// A link outside those bounds, which another way to its lot may still widen.
  struct postponed_link {
    millrace::batch::LinkT link;
    decimal arrived;
    bool upwards;
  };
  struct slot {
    std::uint32_t hash = 0;
    std::uint32_t node = 0;  // its position from 1; 0 if the slot is free
  };
  void remember(slot entry);
  template <class Row>
  void follow_all(std::size_t from, decimal arrived, const std::vector<Row>& rows, bool upwards);
  void follow_link(std::size_t from, decimal arrived, const millrace::batch::LinkT& link,
                   bool upwards);
  void follow_postponed();
  void follow(std::size_t from, decimal arrived, const millrace::batch::LinkT& link, bool upwards,
              const std::string& serial, std::size_t units);
  void note_removed(std::size_t from, const millrace::batch::LinkT& link, timestamp at,
                    const std::string& why);
  void carry(bool upwards);
  /// Its node; nowhere when there are too many.
  std::size_t reach(lot_id lot, const millrace::batch::LinkT& via, std::uint32_t depth, bool up,
                    bool down);
  [[nodiscard]] bool in_force(const millrace::batch::LinkT& link, timestamp removed_at) const;

  genealogy_result result_;
  std::uint32_t depth_max_;
  std::size_t lots_max_;
  timestamp at_;
  std::vector<lot_id> wanted_;
  // A hash table with linear probing, at most half full. With 100,000 lots, the chains of
  // std::unordered_map no longer fit the cache and take a tenth of a recall's time.
  std::vector<slot> seen_ = std::vector<slot>(16);
  std::vector<visit> visits_;
  std::map<std::size_t, std::vector<postponed_link>> postponed_;  // by node
  std::vector<std::size_t> widened_;                              // nodes with such links
  std::set<std::string> edges_;  // only where a link can be met from both its ends
};

/// As GET …/genealogy answers it.
[[nodiscard]] std::string to_json(const genealogy_result& result);

}  // namespace millrace::actors
