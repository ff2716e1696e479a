// How far each customer of a recall has been dealt with, by product. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "schemas/quality/hold_generated.h"

namespace millrace::actors {

/// A quantity of one product that went to a customer, or came back.
struct customer_goods {
  std::string plant, customer, material, unit;
  decimal quantity = {};
  /// Of goods that were sent, they count instead of `quantity`. Of a return, they are a part of it.
  std::vector<std::string> serials = {};
};

struct customer_record {
  std::string plant;
  millrace::hold::CustomerRowT row;
};

struct customer_line {
  std::string plant, customer, material, unit;  // `customer` is empty if no report names one
  decimal sent = {};
  decimal returned = {};  // as the warehouse has booked it
  // These three are as quality has recorded them.
  std::optional<decimal> on_hand = {}, returned_as_recorded = {}, destroyed = {};
  decimal open = {};  // sent, less the larger of the two returns, less destroyed
  timestamp informed_at = {}, replied_at = {};
  std::string method = {}, by = {}, note = {};
  /// A shipment was imported without its quantity, so only `on_hand` says how much is out there.
  bool not_recorded = false;

  [[nodiscard]] bool is_open() const {
    return !informed_at.given() || open.is_positive() || (not_recorded && !on_hand);
  }
};

/// A lot reports a departure again when its hold grows. The result has each departure once.
[[nodiscard]] std::vector<millrace::hold::EscapeT> merged_escapes(
    std::vector<millrace::hold::EscapeT> all);

/// One line for each customer, product and plant in `sent`, in that order. A return counts for the
/// plant that booked it. The rest counts for the other plants that sent the customer that product.
[[nodiscard]] std::vector<customer_line> customer_table(
    const std::vector<customer_goods>& sent, const std::vector<customer_goods>& returned,
    const std::vector<customer_record>& records);

}  // namespace millrace::actors
