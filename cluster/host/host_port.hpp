// What a plant's host and its parts need from their shell, and the host's options.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "cluster/cell/cell.hpp"
#include "cluster/host/lanes.hpp"
#include "cluster/raft/log_entry.hpp"
#include "cluster/state/outbox.hpp"
#include "cluster/state/streams.hpp"
#include "cluster/state/window.hpp"

namespace millrace {

/// A resident actor's place in its host. Reused after passivation.
using slot_number = std::uint32_t;
inline constexpr slot_number no_slot = ~slot_number{0};

/// Messages of one stream on their way to another plant.
struct message_frame {
  std::string to_plant, from_plant;
  std::uint32_t generation = 1;  // of the sending plant
  Lane lane = Lane::rest;
  std::uint64_t first = 0;                                        // number of the first message
  std::vector<std::shared_ptr<const engine::MessageT>> messages;  // consecutive
  std::vector<stream_founding> foundings = {};                    // of the stream's sender
};

/// The receiver's answer: everything up to `watermark` is done (0 with nothing done).
struct watermark_frame {
  std::string to_plant, from_plant;  // to_plant: the sender of the messages
  std::uint32_t generation = 1;
  Lane lane = Lane::rest;
  std::uint64_t watermark = 0;
};

/// What a host wants done. Implementations queue; answers come back as inputs of the host.
class host_port {
 public:
  virtual ~host_port() = default;

  // ---- cells: one per slot, inputs to a slot keep their order ----
  /// Make a cell for `local` ("kind/id"), loaded with load_actor(..., upto): answer on_activated.
  /// The child rows are checked (check_rows) with `reload` and while this host does not lead. With
  /// `reload` the slot has a cell that is spoilt: call lost() on it if it was not, load a new one,
  /// let it inherit the legacy. After on_cell_lost there is no cell and nothing to inherit. Without
  /// `reload` a cell that is there goes with all that it was given. When it cannot be loaded there
  /// is no cell afterwards, and nothing it was told or asked is answered.
  virtual void activate(slot_number slot, const std::string& local, journal_index upto,
                        bool reload) = 0;
  /// cell.offer(inputs, now); a proposal that is not empty comes back as on_proposal.
  virtual void offer(slot_number slot, std::vector<stimulus> inputs, timestamp now) = 0;
  /// cell.committed(index, ordinal), then cell.resume(now): as with offer.
  virtual void committed(slot_number slot, journal_index index, std::uint32_t ordinal,
                         timestamp now) = 0;
  /// cell.evolve of these records of an entry that this host did not propose: answer on_evolved,
  /// also when the cell could not be loaded. May come before the activation was answered, or while
  /// the cell has something in flight that will not commit: a shell keeps it until the (next) cell
  /// is there.
  virtual void evolve(slot_number slot, journal_index index, shared_bytes entry,
                      std::vector<std::uint32_t> ordinals) = 0;
  /// cell.image(), as soon as nothing is in flight: answer on_image (null when the actor cannot be
  /// loaded). `stored`: cell.stored().
  virtual void image(slot_number slot) = 0;
  virtual void stored(slot_number slot) = 0;
  /// Nobody used the actor for a while: cell.rest(); answer on_rested.
  virtual void rest(slot_number slot) = 0;
  /// The actor is not needed: when cell.idle() drop the cell, else keep it; answer on_passivated
  /// either way.
  virtual void passivate(slot_number slot) = 0;
  /// Publish (kinds with model().referenced) what others may look up from now on. Null: it cannot
  /// be known until it is published again (the shell does, when the actor is loaded).
  virtual void publish(const std::string& local, std::shared_ptr<const reference_state> state) = 0;
  /// The actor has left memory: the store has all that was published of it.
  virtual void unpublish(const std::string& /*local*/) {}

  // ---- the log ----
  virtual void propose(shared_bytes entry, term_number term) = 0;  // proposer::propose
  virtual void checkpointed(journal_index index) = 0;              // proposer::checkpointed

  // ---- the state environment: slices are committed in order; answer on_written after each ----
  virtual void write(std::shared_ptr<write_batch> slice) = 0;

  // ---- outside ----
  virtual void attempt_delivery(attempt a) = 0;   // sink::attempt_delivery, answer on_attempt
  virtual void send(message_frame frame) = 0;     // to the host of frame.to_plant: on_messages
  virtual void send(watermark_frame frame) = 0;   // likewise: on_watermark
  virtual void applied(journal_index index) = 0;  // wake watchers
  virtual void alarm(std::string_view code, const std::string& detail) = 0;
  /// What hash() is as of an entry at which all replicas look (state_marks.hpp).
  virtual void marked(journal_index, std::uint64_t) {}
  [[nodiscard]] virtual delivery_limits endpoint_settings(System) const { return {}; }
  /// Whether the cluster's feature level has reached it.
  [[nodiscard]] virtual bool allows(feature) const { return true; }
  /// What must be added to the node's time to get that of most nodes; 0 if they agree. The argument
  /// is a time that the plant has reached.
  [[nodiscard]] virtual std::int64_t clock_correction_us(timestamp) const { return 0; }
};

struct host_options {
  std::string plant;
  std::uint32_t pipeline_max = 3;            // entries in flight
  std::size_t entry_bytes_aim = 512 * 1024;  // an entry is closed at this size
  std::size_t resident_bytes_max =
      512ull * 1024 * 1024;            // memory budget of cells: least recently used ones leave
  std::size_t cell_bytes = 2'048;      // assumed of a cell, until it says
  std::uint32_t rest_s = 10;           // a cell that was not used for so long rests
  std::size_t slot_stash_max = 1'024;  // inputs of one actor that wait: beyond 429
  std::size_t checkpoint_records = 200'000;  // a checkpoint begins after so many records,
  std::int64_t checkpoint_us = 5'000'000;    // or this long after the last, when anything changed
  std::size_t slice_bytes_max =
      2 * 1024 * 1024;         // of one transaction of a checkpoint: the journal waits for its sync
  std::int64_t retain_us = 0;  // older entries leave once nobody needs them; 0: all stay
  std::uint64_t retain_bytes = 0;    // likewise the oldest of a journal that is longer; 0: all stay
  journal_index mark_every = 1'024;  // entries: replicas compare what they have there
  std::size_t exceptions_max = 100'000;  // open facts of a plant that are listed
  std::uint64_t stream_waiting_max =
      1'000'000;        // messages to one plant: beyond 503 endpoint.backlog
  bool leases = false;  // a group with standbys answers only while it has a lease (host_lease.cpp)
  bool sole_voter = true;  // while the group has one voter reads need no barrier: nobody else can
                           // lead. False: they always do
  lane_limits lanes;
  window_limits window;
  outbox_limits outbox_;
};

}  // namespace millrace
