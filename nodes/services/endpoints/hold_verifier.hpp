// Reads a plant's holds back from one system, in batches between the polls of its input: the open
// ones in each pass, and the released ones in turn.
// Only lapses and their ends are journaled; the time of a verification stays in the leader's
// memory.
#pragma once

#include <array>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <set>

#include "nodes/services/endpoints/endpoint_factory.hpp"
#include "schemas/quality/hold_generated.h"

namespace millrace::endpoints {

/// In the order in which a hold usually passes them, so that a scan of one after the other meets
/// it.
inline constexpr std::array open_hold_statuses{"placing", "contained", "partially_enforced",
                                               "enforced", "enforced_with_escapes"};

/// Starts each failure of a verifier. The failures of an input itself start with an error code.
inline constexpr std::string_view verifier_failure_prefix = "open holds ";

class hold_verifier {
 public:
  using steady = std::chrono::steady_clock;
  struct proof {
    steady::time_point checked = {};  // start of the last verification that has ended
    timestamp verified_at = {};       // start of the last one that found every block intact
    std::string problem = {};         // why the last one did not
  };

  /// `on_lapse` is called for each lapse that is reported to a hold.
  hold_verifier(blocking_engine& target, std::string plant, System system,
                std::function<void()> on_lapse)
      : engine_(target),
        plant_(std::move(plant)),
        system_(system),
        on_lapse_(std::move(on_lapse)) {}

  [[nodiscard]] System system() const { return system_; }
  /// In a system that moves stock, an unread movement can explain a smaller block.
  [[nodiscard]] bool needs_input() const {
    return system_ == System::erp || system_ == System::wms;
  }

  /// Whether the endpoint both sends holds and can read them back.
  [[nodiscard]] static bool applies_to(const definition& endpoint);

  /// Asks for a verification that starts after `since`. True if that is news. Thread-safe.
  bool request(const std::string& hold, steady::time_point since);
  /// A verification that is long overdue has a `problem`. Thread-safe.
  [[nodiscard]] proof proof_of(const std::string& hold) const;

  /// Reads at most one batch. Call it on the input's thread; `read_until` is the input's progress.
  void step(connectors::input& source, const resolved_endpoint& endpoint,
            steady::time_point read_until);
  /// A missing block is read again once the input has read up to this time; else zero.
  [[nodiscard]] steady::time_point awaited_progress() const {
    return suspects_.empty() ? steady::time_point() : suspected_at_;
  }
  /// Why open holds have repeatedly not been read back; else empty. For the input's thread.
  [[nodiscard]] std::string failure() const;
  /// The age at which a verification proves nothing any more.
  [[nodiscard]] static std::chrono::seconds overdue_after(const resolved_endpoint& endpoint);
  /// The same for a definition; nothing if the endpoint does not read holds back.
  [[nodiscard]] static std::optional<std::chrono::seconds> proof_lifetime(
      const definition& endpoint);

 private:
  struct hold_run {
    std::string hold;
    steady::time_point started;
    timestamp started_at;
    std::size_t open = 0;
    std::string problem = {};
    std::uint32_t generation = 1;  // of the plant
  };
  /// The system's acknowledgement of one hold for one lot.
  struct lot_claim {
    std::string lot;
    std::uint32_t round = 0;
    std::shared_ptr<hold_run> run;  // null: the lot is only read
    bool needs_reading = false;     // the hold waits for it
    bool is_released = false;
  };
  using claims = std::deque<lot_claim>;
  struct next_reading {
    steady::time_point at;
    std::chrono::milliseconds pause{};
  };
  struct lot_activity {
    std::optional<std::set<std::string>> holds;  // nothing if they are not all known
    bool busy = true;                            // a hold, release or posting is on its way
    bool has_dead_posting = false;
    bool may_be_suspect = true;  // it has a hold, or some of it was written off or lost
  };

  result<void> load_open_holds();
  result<void> load_released_holds();
  void load_requested_holds(connectors::input& source, const resolved_endpoint& endpoint);
  void request_lapsed_holds();
  result<std::vector<millrace::hold::AcknowledgerT>> acknowledgers_of(const actor_view& hold);
  result<void> load(const actor_view& hold, claims& into);
  void read_batch(claims& from, bool again, connectors::input& source,
                  const resolved_endpoint& endpoint);
  void add_deliveries(const std::string& lot, lot_activity& out);
  [[nodiscard]] lot_activity activity_of(const std::string& lot, const std::vector<lot_claim>& all);
  void judge(const std::vector<lot_claim>& all, const connectors::block_reading& reading,
             const std::optional<lot_activity>& before, const resolved_endpoint& endpoint);
  void report_lapse(const lot_claim& claim, const std::string& reason,
                    const resolved_endpoint& endpoint);
  void report_surplus(const lot_claim& claim, const std::string& reason, bool may_be_suspect,
                      const resolved_endpoint& endpoint);
  /// Why the hold has not accepted the report; else empty.
  static std::string report_intact(const lot_claim& claim, const resolved_endpoint& endpoint);
  void note_failure(const std::string& why);
  void finish(const lot_claim& claim, const std::string& problem);
  void publish(const hold_run& run);

  blocking_engine& engine_;
  std::string plant_;
  System system_;
  std::function<void()> on_lapse_;
  claims scheduled_, requested_, suspects_, released_;
  steady::time_point next_pass_, next_batch_, suspected_at_, next_released_page_;
  std::string released_after_;     // where the next page of released holds starts
  bool reads_releases_ = false;    // the connector can find a surplus
  bool hurries_releases_ = false;  // after a restore, their pages follow without a pause
  std::optional<steady::time_point> failing_since_;
  std::string failure_;
  std::map<std::string, next_reading> lapsed_;  // the holds that wait for a reading
  bool pass_failed_ = false;                    // a batch has failed since the scheduled pass began
  mutable std::mutex mutex_;                    // guards the members below
  std::chrono::seconds overdue_after_{};
  std::map<std::string, proof> proofs_;
  std::map<std::string, steady::time_point> asked_;
  std::set<std::string> pending_;  // asked for, and not loaded yet
};

}  // namespace millrace::endpoints
