// Reads what the mass balances and the open reports of a recall need from lots and orders.
#pragma once

#include "actors/policy/wrong_times.hpp"
#include "actors/quality/doubts/records.hpp"
#include "actors/quality/recall/question.hpp"

namespace millrace::actors::recall {

/// Each function asks `known` for reads that fill the ledger and the orders. All arguments must
/// stay where they are until those reads have ended.
class account_reader {
 public:
  account_reader(doubts::records& known, outcome& found, recall_orders& orders)
      : known_(known), found_(found), orders_(orders) {}

  /// Reads each order once.
  order_lots& read_order(const std::string& plant, const std::string& id);
  /// `nodes`: the positions of a traced lot and of its traced units.
  void read_lot(genealogy_index::positions nodes);
  /// What a person has signed for an order is part of the lot's balance. Call `read_signatures`
  /// after the lots, and `add_signatures` when its reads have ended.
  void read_signatures();
  void add_signatures();
  /// Call in a step before `read_lot`.
  void read_wrong_times(const std::string& site);
  [[nodiscard]] const time_bounds& times_of(const std::string& site) const;

 private:
  void read_unit(std::size_t position);
  void date_by_reports(const genealogy_node& lot, order_use& use);

  doubts::records& known_;
  outcome& found_;
  recall_orders& orders_;
  std::map<std::string, time_bounds> times_;  // by plant
  std::vector<std::pair<std::size_t, millrace::batch::ExplanationRowT>> signatures_;
};

}  // namespace millrace::actors::recall
