// Supervises the entities of one plant: activates them, restarts a failed one from committed state,
// and ignores responses of entities that were replaced. Single-threaded and free of CAF.
#pragma once

#include <deque>
#include <string>

#include "cluster/journal/journal_reader.hpp"
#include "cluster/runtime/supervision/entity_core.hpp"

namespace millrace {

/// Runs entities: CAF in production (crew.hpp), scheduled events in the simulation. Responses and
/// failures come back later, through on_report() and on_down().
class entity_runtime {
 public:
  virtual ~entity_runtime() = default;
  virtual void spawn(slot_number slot, std::uint64_t epoch, std::unique_ptr<cell> state) = 0;
  /// Messages to one entity keep their order. A failed entity drops them.
  virtual void tell(slot_number slot, entity_mail&& mail) = 0;
  /// The entity ends after the messages it already has.
  virtual void stop(slot_number slot) = 0;
  /// Memory of an entity besides its cell.
  [[nodiscard]] virtual std::size_t entity_bytes() const { return 0; }
};

/// Which committed state to load; see load_actor().
struct cell_query {
  std::string local;
  journal_index upto = 0, applied = 0;
  bool check_rows = false;
};

/// Builds a cell from its row and the journal. An exception of the kind becomes kind.fault.
[[nodiscard]] result<std::unique_ptr<cell>> load_cell(const cell_query& query,
                                                      const kind_registry& kinds, environment& env,
                                                      store_snapshot& state,
                                                      journal_reader& journal);

/// The text of an exception.
[[nodiscard]] std::string cause_of(const std::exception_ptr& thrown);

class entity_supervisor;

/// A host's port whose calls to cells go to the supervisor, and what the supervisor needs in turn.
class supervised_port : public host_port {
 public:
  [[nodiscard]] virtual entity_supervisor& entities() = 0;
  [[nodiscard]] virtual plant_host& core() = 0;
  [[nodiscard]] virtual timestamp now() const = 0;
  /// Calls load_cell(), and later on_loaded() with the same slot and ticket.
  virtual void begin_load(slot_number slot, std::uint64_t ticket, cell_query query) = 0;
  /// True after publish(local, null).
  [[nodiscard]] virtual bool withheld(const std::string& local) = 0;
  /// Drops what was published of an actor that does not exist.
  virtual void retract(const std::string& local) = 0;
  /// An actor restarts. `crashed`: its entity ended; otherwise only its state is replaced.
  virtual void restarting(const std::string& local, const std::string& cause, bool crashed) = 0;
  /// A kind failed without changing the actor's state, so nothing restarts.
  virtual void decision_failed(const std::string& /*local*/, const std::string& /*cause*/) {}

  void activate(slot_number slot, const std::string& local, journal_index upto, bool reload) final;
  void offer(slot_number slot, std::vector<stimulus> inputs, timestamp at) override;
  void committed(slot_number slot, journal_index index, std::uint32_t ordinal, timestamp at) final;
  void evolve(slot_number slot, journal_index index, shared_bytes entry,
              std::vector<std::uint32_t> ordinals) final;
  void image(slot_number slot) final;
  void stored(slot_number slot) final;
  void rest(slot_number slot) final;
  void passivate(slot_number slot) final;
};

class entity_supervisor {
 public:
  /// Both outlive it.
  entity_supervisor(supervised_port& plant, entity_runtime& runtime)
      : plant_(plant), runtime_(runtime) {}

  /// As host_port::activate.
  void activate(slot_number slot, const std::string& local, journal_index upto, bool reload);
  /// `evolve` and `image` outlast a restart; other messages are dropped if there is no entity.
  /// A `committed` that nothing waits for goes with the next message, which halves the messages.
  void tell(slot_number slot, entity_mail&& mail);
  [[nodiscard]] bool alive(slot_number slot) const {
    return slot < children_.size() && children_[slot].epoch != 0;
  }
  /// Calls `reader` with the committed state, unless the entity ends first.
  void visit(slot_number slot, std::function<void(cell&)> reader);
  /// Loads an actor whose row is damaged, and publishes it. False: try again in the next turn.
  [[nodiscard]] bool restore(const std::string& local);
  /// Stops all entities. Loads and responses that are under way will be ignored.
  void stop_all();

  void on_loaded(slot_number slot, std::uint64_t ticket, result<std::unique_ptr<cell>> loaded);
  void on_report(entity_report&& report);
  void on_down(slot_number slot, std::uint64_t epoch, const std::string& local,
               const std::string& cause);

 private:
  struct child {
    std::uint64_t epoch = 0;     // of the entity, 0 = none
    std::uint64_t loading = 0;   // ticket of the load under way, 0 = none
    std::uint32_t evolving = 0;  // unanswered evolve messages
    std::uint64_t sent = 0;      // messages to the entity
    commit_position deferred;
    bool idle = false;  // it has taken all messages, and none of them waits for a commit
    bool imaging = false;
    bool image_held = false;                         // until the load ends
    bool rebuilt = false;                            // the last loaded cell is newer than its rows
    std::unique_ptr<std::vector<entity_mail>> held;  // evolve messages, until the load ends
  };
  [[nodiscard]] child& at(slot_number slot);
  void send(slot_number slot, entity_mail&& mail);
  void stop(slot_number slot);
  void publish(const cell& loaded);
  void send_held(slot_number slot);

  supervised_port& plant_;
  entity_runtime& runtime_;
  std::deque<child> children_;  // by slot
  std::uint64_t tickets_ = 0;   // an entity's epoch is the ticket of its first load
};

}  // namespace millrace
