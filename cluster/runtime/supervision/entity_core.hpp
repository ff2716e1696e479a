// What an entity does with its messages, without CAF: the actor in entity.hpp and the simulation
// both run it. Reads wait until no proposal is in flight, so they see only committed state.
#pragma once

#include <functional>
#include <memory>
#include <variant>
#include <vector>

#include "cluster/cell/cell.hpp"
#include "cluster/host/host.hpp"

namespace millrace {

/// See host_port for the meaning of each.
enum class entity_order : std::uint8_t {
  offer,
  committed,
  evolve,
  image,
  stored,
  rest,
  passivate,
  replace,
  visit
};

/// Records of one entry that this actor did not propose.
struct evolve_load {
  shared_bytes entry;
  std::vector<std::uint32_t> ordinals;  // ascending
};

/// Where the records of a proposal were committed. Index 0 = nowhere.
struct commit_position {
  journal_index index = 0;
  std::uint32_t ordinal = 0;
};

struct entity_mail {
  entity_order what = entity_order::offer;
  std::uint32_t ordinal = 0;  // committed
  journal_index index = 0;    // committed, evolve
  timestamp now = {};
  std::variant<std::monostate, std::vector<stimulus>, evolve_load, std::unique_ptr<cell>,
               std::function<void(cell&)>>
      load = {};
  commit_position deferred = {};  // a `committed` that precedes this message
};

/// An entity's response to its supervisor.
struct entity_report {
  struct reloaded {};
  struct imaged {
    std::shared_ptr<const actor_image> image;
    std::size_t cell_bytes;
  };
  struct rested {
    std::size_t cell_bytes;
  };
  struct passivated {
    bool gone;
  };
  /// The kind failed on an input.
  struct faulted {
    std::string actor, cause;
    bool invalid;  // the state is invalid; the proposal that follows asks for a reload
  };
  using body = std::variant<reloaded, proposal, changes, imaged, rested, passivated, faulted>;

  slot_number slot;
  std::uint64_t epoch;
  body what;
  std::uint64_t idle_after = 0;  // messages taken so far; 0 if anything waits for a commit
};

class entity_core {
 public:
  /// Responses are appended to `reports`, which must be alive during every take().
  entity_core(slot_number slot, std::uint64_t epoch, std::unique_ptr<cell> state,
              std::vector<entity_report>& reports)
      : reports_(reports), cell_(std::move(state)), epoch_(epoch), slot_(slot) {}

  /// Throws what the kind throws; the entity must then be discarded.
  void take(entity_mail& mail);
  /// "kind/id".
  [[nodiscard]] std::string_view local() const { return cell_->local(); }
  [[nodiscard]] std::uint64_t epoch() const { return epoch_; }

 private:
  [[nodiscard]] bool readable() const { return !cell_->in_flight() && !cell_->spoilt(); }
  void report(entity_report::body&& what);
  void evolve(entity_mail& mail);
  void replace(entity_mail& mail);
  void visit(std::function<void(cell&)> reader);
  void serve_readers();
  void propose(proposal&& p);

  std::vector<entity_report>& reports_;
  std::unique_ptr<cell> cell_;
  std::unique_ptr<std::vector<std::function<void(cell&)>>> visits_;  // wait for the commit
  std::unique_ptr<std::vector<entity_mail>> evolves_;                // wait for the next cell
  std::uint64_t epoch_;
  std::uint64_t taken_ = 0;  // messages
  slot_number slot_;
  bool image_wanted_ = false;
  bool passivated_ = false;
};

}  // namespace millrace
