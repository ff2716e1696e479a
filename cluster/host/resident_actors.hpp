// A plant's actors in memory: their slots, least recently used order, memory budget and quarantine.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cluster/host/host_port.hpp"
#include "cluster/host/slot_table.hpp"

namespace millrace {

struct slot_state {
  enum class phase : std::uint8_t { free, loading, ready, passivating, broken };
  std::string local;
  const kind* what = nullptr;
  phase state = phase::free;
  bool dirty = false;
  bool listed = false;    // in touched_
  bool fresh = false;     // came into being since the last checkpoint: not listed in its rows yet
  bool reload = false;    // once nothing of it is in flight
  bool imaging = false;   // the cut waits for its image
  bool storing = false;   // its image is being written
  bool relist = false;    // its cell was loaded anew: what its next image changes in the index
                          // rows is seen from what is stored
  bool inherits = false;  // what is being loaded takes over what the last cell was given
  bool stale = false;     // its cell was given inputs under a leadership that is gone: what it
                          // proposes means nothing until a new one is there
  std::uint8_t losses = 0;
  std::uint32_t used_s = 0;      // turn_s_ when it was used last
  std::uint32_t unsaved = 0;     // records since it was last asked for its image
  std::uint32_t asked = 0;       // its share of what the cut has under way
  std::uint64_t stayed = 0;      // it would not leave: count of checkpoints then, and one
  std::uint32_t in_flight = 0;   // proposals that are not committed yet
  std::uint32_t waiting = 0;     // waiters
  std::uint32_t evolving = 0;    // evolve calls that are not answered yet
  std::uint32_t size = 0;        // bytes
  journal_index last_index = 0;  // of its last applied record, as far as seen since load()
  timestamp lost_at;
  slot_number newer = no_slot, older = no_slot;  // in order of use
  std::vector<stimulus> pending;                 // go with the next offer
};

class resident_actors {
 public:
  struct breakage {  // of an actor that cannot be loaded
    error why;
    std::uint32_t tries = 0;
    timestamp retry_at;
  };

  /// Both outlive it.
  resident_actors(const host_options& options, host_port& port) : options_(options), port_(&port) {}
  resident_actors(const resident_actors&) = delete;
  resident_actors& operator=(const resident_actors&) = delete;

  [[nodiscard]] slot_state& operator[](slot_number slot) { return slots_[slot]; }
  [[nodiscard]] const slot_state& operator[](slot_number slot) const { return slots_[slot]; }
  /// no_slot if the actor is not resident.
  [[nodiscard]] slot_number find(std::string_view local) const { return slot_of_.find(local); }
  [[nodiscard]] std::size_t size() const { return slot_of_.size(); }
  [[nodiscard]] std::size_t memory() const { return resident_bytes_; }
  [[nodiscard]] bool over_budget() const { return resident_bytes_ > options_.resident_bytes_max; }

  /// Returns the actor's slot and marks it as used. Activates the actor if necessary.
  slot_number intern(std::string_view local, const kind& k, journal_index upto = 0);
  void load_slot(slot_number slot, bool reload);
  void discard_cells();
  void set_size(slot_number slot, std::size_t cell_bytes);
  /// Counts a failure of the actor's cell. The caller loads a new one.
  void cell_lost(slot_number slot, timestamp now);

  /// Lists the slot for the next drain_touched, once.
  void touch(slot_number slot);
  template <class Visit>
  void drain_touched(Visit visit) {
    for (const auto slot : touched_) {
      slots_[slot].listed = false;
      visit(slot, slots_[slot]);
    }
    touched_.clear();
  }

  /// Lists the slot for the next checkpoint.
  void mark_dirty(slot_number slot) {
    slots_[slot].dirty = true;
    dirty_slots_.push_back(slot);
  }
  [[nodiscard]] bool any_dirty() const { return !dirty_slots_.empty(); }
  [[nodiscard]] std::size_t dirty_count() const { return dirty_slots_.size(); }
  [[nodiscard]] std::vector<slot_number> take_dirty() { return std::exchange(dirty_slots_, {}); }

  void begin_evolve(slot_number slot) {
    ++slots_[slot].evolving;
    ++evolving_;
  }
  /// False if the actor was quarantined since begin_evolve.
  [[nodiscard]] bool end_evolve(slot_number slot);
  [[nodiscard]] bool evolving() const { return evolving_ > 0; }

  void set_time(timestamp now) { turn_s_ = static_cast<std::uint32_t>(now.micros() / 1'000'000); }
  void rest_some();
  /// Asks the least recently used actors to leave, and returns how many. An actor that declines is
  /// asked again when the count of `checkpoints` has changed.
  std::size_t passivate_some(std::uint64_t checkpoints);
  void on_passivated(slot_number slot, bool gone, std::uint64_t checkpoints);
  [[nodiscard]] bool passivating() const { return passivating_ > 0; }

  /// The actor cannot be loaded. retry_broken tries again with exponential backoff.
  void quarantine(slot_number slot, error why, timestamp now);
  void lift_quarantine(slot_number slot);
  /// Frees the slot of a quarantined actor that has no unsaved changes and no inputs.
  bool release_if_unused(slot_number slot);
  void retry_broken(timestamp now, bool may_release);
  [[nodiscard]] const std::map<slot_number, breakage>& broken() const { return broken_; }

  /// When rest_some or retry_broken has work; not given if neither has any.
  [[nodiscard]] timestamp next_wake(timestamp now) const;

 private:
  void use(slot_number slot);
  void unlink(slot_number slot);
  void release_slot(slot_number slot);
  /// A burst over many actors would otherwise keep all their states unpacked at once.
  [[nodiscard]] std::uint32_t rest_after_s() const {
    return resident_bytes_ > options_.resident_bytes_max / 4 ? std::min(options_.rest_s, 1u)
                                                             : options_.rest_s;
  }
  /// All that it changed is stored.
  [[nodiscard]] static bool may_rest(const slot_state& s) {
    return !s.dirty && !s.imaging && !s.storing;
  }

  const host_options& options_;
  host_port* port_;
  std::deque<slot_state> slots_;
  std::vector<slot_number> free_slots_;
  struct name_of_slot {
    const std::deque<slot_state>* slots;
    std::string_view operator()(slot_number slot) const { return (*slots)[slot].local; }
  };
  slot_table<name_of_slot> slot_of_{name_of_slot{&slots_}};
  std::vector<slot_number> touched_;
  slot_number newest_ = no_slot, oldest_ = no_slot;
  slot_number resting_next_ =
      no_slot;                // in order of use: older ones rest, this one and newer do not
  std::uint32_t turn_s_ = 0;  // seconds of the last turn
  std::size_t resident_bytes_ = 0;
  std::size_t passivating_ = 0;  // slots
  std::map<slot_number, breakage> broken_;
  std::vector<slot_number> dirty_slots_;
  std::uint64_t evolving_ = 0;
};

}  // namespace millrace
