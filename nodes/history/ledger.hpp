// What a set of movements says about each lot. The result does not depend on their order, or on
// which import brought them. Pure.
#pragma once

#include <map>
#include <span>

#include "nodes/history/movement.hpp"

namespace millrace::past {

struct lot_history {
  std::string_view material;
  std::span<const movement> moved;  // by time, without those that were reversed
  batch::PastT totals = {};
};

class ledger {
 public:
  /// `source` is the import of each movement. With `opened`, the plant has opening stock, so the
  /// history leaves none. The texts must outlive the ledger.
  ledger(movements all, bool opened);
  ledger(const ledger&) = delete;
  ledger& operator=(const ledger&) = delete;

  [[nodiscard]] const std::map<std::string_view, lot_history>& lots() const { return lots_; }
  [[nodiscard]] const movements& all() const { return all_; }
  /// Whether a stock list or the opening stock shows the end of the history.
  [[nodiscard]] bool is_counted() const { return counted_ || opened_; }
  /// The lots that an issue went into.
  [[nodiscard]] std::span<const std::string_view> outputs_of(const movement& issue) const;
  /// The rows that the lot keeps, by key. None if the history lacks the lot.
  [[nodiscard]] std::map<std::string, batch::PastRowT> rows_of(std::string_view lot) const;

 private:
  void keep_latest_stock_list();
  void cancel_reversals();
  void index_outputs();
  void add_up(std::string_view id, lot_history& lot) const;
  void close(lot_history& lot) const;
  void doubt_remainders();
  void follow_returns();

  movements all_;
  bool opened_, counted_ = false;
  std::optional<timestamp> listed_at_;
  std::map<std::string_view, lot_history> lots_;
  std::map<std::string_view, std::vector<std::string_view>> outputs_;  // by order
};

/// The id of the shipment of a departure, which is made up if the source names none.
[[nodiscard]] std::string shipment_of(const movement& departure);

}  // namespace millrace::past
