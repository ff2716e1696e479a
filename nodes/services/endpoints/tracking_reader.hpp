// The reader that an input gets. It notes what `map` looks at, which tells on which earlier records
// a record depends, and it reads each actor once while a group is mapped.
#pragma once

#include <atomic>
#include <thread>

#include "nodes/adapters/known_actors.hpp"

namespace millrace::endpoints {

struct observed_reads {
  std::vector<std::pair<std::string, std::string>> actors = {};  // kind and id
  std::vector<std::pair<std::string, std::string>> values = {};  // indexed field and value
  std::vector<std::string> subjects = {};                        // of the ledger
  std::vector<std::string> record_keys = {};
  bool is_unbounded = false;  // any command can change what it has read

  [[nodiscard]] bool empty() const {
    return actors.empty() && values.empty() && subjects.empty() && record_keys.empty() &&
           !is_unbounded;
  }
};

/// Thread-safe. Calls outside a `session`, or from another thread, are only passed on.
class tracking_reader final : public connectors::remembering_reader {
 public:
  /// `existing` must outlive it.
  tracking_reader(std::shared_ptr<connectors::plant_reader> plant,
                  connectors::known_actors& existing)
      : plant_(std::move(plant)), existing_(existing) {}

  /// One at a time. Send no command while it exists, because it remembers states.
  class session {
   public:
    explicit session(tracking_reader& reader);
    ~session();
    session(const session&) = delete;
    session& operator=(const session&) = delete;
    /// The reads since the last call.
    [[nodiscard]] observed_reads take_reads();

   private:
    tracking_reader& reader_;
  };

  connectors::known_actors& known() override { return existing_; }
  result<json_value> state(std::string_view kind, std::string_view id) override;
  result<std::vector<std::string>> find(std::string_view kind, std::string_view field,
                                        std::string_view value) override;
  result<std::string> time_zone() override;
  result<std::vector<std::string>> ids(const std::string& kind, const std::string& after) override;
  result<connectors::changed_actors> changes(
      std::optional<connectors::journal_position> after) override;
  result<json_value::array> rows(const std::string& kind, const std::string& id,
                                 const std::string& table) override;
  result<std::string> last_version(const std::string& endpoint,
                                   const std::string& subject) override;
  result<json_value> row(const std::string& kind, const std::string& id, const std::string& table,
                         const std::string& key) override;
  result<bool> has_committed(const std::string& endpoint, const std::string& record_key) override;

 private:
  [[nodiscard]] bool is_tracking() const { return owner_.load() == std::this_thread::get_id(); }
  void note_rows(const std::string& kind, const std::string& id);

  std::shared_ptr<connectors::plant_reader> plant_;
  connectors::known_actors& existing_;
  std::atomic<std::thread::id> owner_{};  // of the session; only it uses the members below
  observed_reads reads_;
  std::optional<std::string> time_zone_;
  std::map<std::pair<std::string, std::string>, result<json_value>> states_;
};

}  // namespace millrace::endpoints
