// A plant's replicated tables: deduplication window, timers, streams, outbox, open asks and
// exceptions. Committed records change them in the same way on every replica.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cluster/base/set_hash.hpp"
#include "cluster/host/generation_losses.hpp"
#include "cluster/host/host_port.hpp"
#include "cluster/journal/entry.hpp"
#include "cluster/journal/generations.hpp"
#include "cluster/journal/journal_size.hpp"
#include "cluster/state/correlation_index.hpp"
#include "cluster/state/state_tables.hpp"
#include "cluster/state/timers.hpp"

namespace millrace {

/// Code of the record that continues a stream in its sender's new generation.
inline constexpr std::string_view stream_begins_code = "stream.begins";
/// Code of the record whose entry is stamped before its predecessor. The wrong stamps end at
/// `consumed.due`, and span `consumed.number` microseconds.
inline constexpr std::string_view time_set_back_code = "plant.time_set_back";
/// Code of the record that keeps `consumed.number` microseconds from ageing the idempotency keys.
inline constexpr std::string_view time_jumped_code = "plant.time_jumped";

/// Visits a plant's rows in one table, with the plant's prefix removed from their keys.
[[nodiscard]] result<void> load_plant_rows(
    store_snapshot& from, std::string_view name, table_id table,
    const std::function<result<void>(std::string_view key, bytes_view row)>& take_row);

class plant_tables {
 public:
  /// Reports the changes that a leader waits for. Called from within apply().
  class listener {
   public:
    virtual ~listener() = default;
    virtual void command_settled(const engine::Record&, const engine::Settle&, journal_index) {}
    virtual void delivery_ended(std::uint64_t /*number*/) {}
    virtual void time_went_back() {}
    virtual void message_consumed(const stream_table::in_key&) {}
    virtual void stream_acknowledged(const stream_table::out_key&) {}
    virtual void stream_continued(const stream_table::in_key&, std::uint64_t /*common*/,
                                  std::uint64_t /*lost*/) {}
  };
  struct position {
    journal_index index = 0;
    std::uint32_t ordinal = 0;
    timestamp stamp;
  };
  struct open_exception {
    std::string actor, code;
    journal_index index = 0;
    std::uint32_t ordinal = 0;
  };

  /// All references outlive the tables.
  plant_tables(const host_options& options, store& state, journal_reader& journal,
               outbox::random random, listener& observer);

  /// For each committed entry: begin_entry and apply if it has records, then end_entry.
  void begin_entry(timestamp at) { stamp_ = at; }
  void apply(const engine::Record& r, const position& at);
  void end_entry(const log_entry& e);

  /// Loads the last checkpoint. Error: state.damaged.
  [[nodiscard]] result<void> load(store_snapshot& from);
  /// Writes the changes since the last call. Rows that may be stored ahead of the checkpoint go to
  /// `slice()`, the others to its `last` transaction. `compact` needs feature::compression.
  /// `with_losses` needs feature::kept_gaps.
  void save(const std::function<write_batch&()>& slice, write_batch& last, bool compact,
            bool with_losses = false);
  /// The checkpoint, with the deliveries below `outbox_next`, is on disk.
  void saved(std::uint64_t outbox_next);

  // The leader keeps its volatile progress (sent, fired, attempted) in these tables too.
  [[nodiscard]] timer_table& timers() { return timers_; }
  [[nodiscard]] stream_table& streams() { return streams_; }
  [[nodiscard]] outbox& deliveries() { return outbox_; }
  [[nodiscard]] journal_size& journal_bytes() { return journal_size_; }
  [[nodiscard]] std::vector<lost_time> lost_times() {
    return losses_.update(generations_, *journal_, applied_);
  }
  [[nodiscard]] bool has_lost_time() { return losses_.any(generations_, *journal_, applied_); }
  /// Of messages within the plant. It goes through all generations.
  [[nodiscard]] in_stream& own_stream(Lane lane) {
    return streams_.in(options_.plant, chain_generation, lane);
  }

  [[nodiscard]] const idempotency_window& window() const { return window_; }
  [[nodiscard]] const timer_table& timers() const { return timers_; }
  [[nodiscard]] const stream_table& streams() const { return streams_; }
  [[nodiscard]] const outbox& deliveries() const { return outbox_; }
  [[nodiscard]] const auto& exceptions() const { return exceptions_; }
  [[nodiscard]] const correlation_index& correlations() const { return correlations_; }
  [[nodiscard]] const generations& founded() const { return generations_; }
  [[nodiscard]] journal_index applied() const { return applied_; }
  [[nodiscard]] timestamp stamp() const { return stamp_; }
  [[nodiscard]] outbox::fetch fetcher() const;
  /// The oldest journal entry that a row refers to, or the next entry.
  [[nodiscard]] journal_index needed_from() const;
  [[nodiscard]] std::uint64_t hash() const;

 private:
  struct ask {  // an answer that is owed to an actor
    std::string reply_to, tag, correlation, causation;
    hash128 origin;
    Lane lane = Lane::rest;
  };
  struct maintenance_window {
    timestamp until;
    std::string reason;
    std::uint32_t drain_per_s = 0;
  };

  [[nodiscard]] static std::uint64_t hash_of(const std::pair<const hash128, ask>& a);
  [[nodiscard]] static std::uint64_t hash_of(const std::pair<const std::string, open_exception>& e);
  /// Into asks_ or exceptions_, and out of them.
  template <class Open>
  void open(Open& all, const typename Open::key_type& id, typename Open::mapped_type what) {
    close(all, all.find(id));
    open_hash_.add(hash_of(*all.emplace(id, std::move(what)).first));
  }
  template <class Open>
  void close(Open& all, typename Open::iterator at) {
    if (at == all.end()) return;
    open_hash_.remove(hash_of(*at));
    all.erase(at);
  }

  void apply_consumed(const engine::Record& r, const position& at);
  void apply_effects(const engine::Record& r, const position& at);
  void apply_answer(const engine::Record& r, const position& at);
  void apply_settles(const engine::Record& r, const position& at);
  void apply_exception(const engine::Record& r, const position& at);
  void apply_operator(const engine::Record& r, const position& at);
  void apply_time_change(const engine::Record& r, const position& at);
  void apply_founding(std::uint32_t generation, const position& at);
  void apply_begin(const stream_table::in_key& key, std::uint64_t common);
  void file_message(std::shared_ptr<engine::MessageT> m, journal_index index);
  void file_answer(journal_index index, const ask& to, const engine::Record& from,
                   engine::Outcome outcome, std::string_view code, std::string_view detail,
                   std::string_view exception);
  void end_filed(std::uint64_t number, const engine::DeliveryDone* d, const position& at);
  [[nodiscard]] std::shared_ptr<const filing> filed_effect(std::uint64_t number,
                                                           const delivery_origin& from) const;
  [[nodiscard]] result<void> load_meta(store_snapshot& from);

  const host_options& options_;
  store* state_;
  journal_reader* journal_;
  listener* listener_;

  idempotency_window window_;
  timer_table timers_;
  stream_table streams_;
  outbox outbox_;
  correlation_index correlations_;
  std::map<hash128, ask> asks_;
  std::map<std::string, open_exception, std::less<>> exceptions_;
  set_hash open_hash_;  // of asks_ and exceptions_
  std::map<System, maintenance_window> pauses_;
  generations generations_;
  generation_losses losses_;
  journal_index applied_ = 0;
  timestamp stamp_;
  journal_index filing_index_ = 0;  // the entry that is being applied,
  std::uint32_t filing_place_ = 0;  // and how many deliveries it has filed
  journal_size journal_size_;

  // Changes since the last checkpoint.
  std::set<hash128> dirty_asks_;
  std::set<std::string, std::less<>> dirty_exceptions_;
  std::uint64_t outbox_stored_ = 0;   // deliveries below have rows
  journal_index window_written_ = 0;  // rows of the window up to here are stored
  journal_index window_erased_ = 0;
  bool window_restamped_ = false;
};

}  // namespace millrace
