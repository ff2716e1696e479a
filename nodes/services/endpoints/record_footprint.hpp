// What one record reads and changes, so that independent records can be committed together.
// A command whose reach is not described here makes its record a fence, which no record passes.
#pragma once

#include "nodes/services/endpoints/actor_links.hpp"
#include "nodes/services/endpoints/tracking_reader.hpp"

namespace millrace::endpoints {

/// Two records conflict if they claim one object, unless both have the same mode and that is not
/// `sole`.
struct object_claim {
  static constexpr std::uint64_t sole = 0;
  static constexpr std::uint64_t uses = 1;     // master data, or a material's stock as a whole
  static constexpr std::uint64_t indexes = 2;  // a value that a search can find
  static constexpr std::uint64_t links = 3;    // lots, so that holds can spread
  static constexpr std::uint64_t moves = 4;    // stock, which such a hold would stop
  /// A higher mode stands for one command to one actor, whose mailbox keeps such commands in order.
  static constexpr std::uint64_t queued_min = 8;

  std::uint64_t object = 0;  // a hash; a collision only makes a record wait
  std::uint64_t mode = sole;
  auto operator<=>(const object_claim&) const = default;
};

struct record_footprint {
  /// An actor whose links belong to the footprint.
  struct linked_actor {
    actor_name actor;
    std::string product = {};  // of an order that the record creates
    bool plans = false;        // it can reserve components or give them back
    bool finishes = false;     // it can change the order's output lots
    bool produces_unnamed = false;
    bool consumes = false;    // the order gets an input
    bool is_input = false;    // the lot becomes an input
    std::string source = {};  // the supplier lot that the lot gets, or that the supplier may hold
    bool gets_units = false;  // one may be of another lot, and bring its holds
  };

  std::vector<object_claim> claims = {};
  /// If an earlier record changes one of these objects, this footprint is only an estimate.
  std::vector<std::uint64_t> reads = {};
  /// The stock of the components that the record gives to an order or a material.
  std::vector<std::uint64_t> components = {};
  std::vector<std::uint64_t> input_lots = {};
  /// The material and location of each consumption that names no lot.
  std::vector<std::pair<std::string, std::string>> unnamed_inputs = {};
  std::vector<std::string> materials = {};  // that it names, or that its lots and orders are of
  std::vector<linked_actor> linked = {};
  std::vector<std::string> defined_materials = {};  // empty if the record does anything else
  std::uint64_t own_mode = object_claim::sole;
  /// Consecutive fences of one family have the same single command, and may run together.
  std::uint64_t family = 0;
  bool is_fence = false;
  bool takes_components = false;  // it may take stock of an order's components
  bool has_products = false;      // lots exist to which a hold on `input_lots` would spread
  bool has_commands = false;
  bool is_kept = false;  // rejected or waiting; kept records are retried in the order of arrival
  bool names_units = false;  // one may be of another lot, whose holds then spread
};

/// `mapped` is null for a record that needs no mapping, such as a duplicate. `ledger_ids` are the
/// ids under which it may be settled. `is_stateless`: see `input::maps_without_state`.
[[nodiscard]] record_footprint footprint_of(const connectors::mapped_record* mapped,
                                            const observed_reads& reads,
                                            std::span<const std::string> ledger_ids,
                                            bool is_stateless);

/// Adds what the records reach through their `linked` actors.
void add_links(std::span<record_footprint* const> footprints, link_reader& plant);

}  // namespace millrace::endpoints
