// What SAP's standard movement types mean, for the connector and for imports of history. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace millrace::connectors::sap {

struct movement_code {
  enum class party : std::uint8_t {
    supplier,
    order,  // a production order if the line names one, else a purchase order
    production,
    customer,
    sale,     // the customer if the line names one, else an account
    account,  // a cost centre, a project or an asset
    subcontractor,
    other_plant,
    scrap,
    sample,
    count,
    opening,
    same_plant,
    other_owner,  // between the plant's own stock and special stock on its premises
    none          // it changes no stock that Millrace counts
  };
  /// How it concerns stock that is in transit or at a partner.
  enum class away : std::uint8_t {
    no,
    second_line,       // a line with the opposite sign may book that stock
    at_customer,       // it moves only that stock
    at_subcontractor,  // likewise
  };

  int number;
  party with;
  /// Millrace's stock types. "" is outside the stock, and "*" the line's own type.
  std::string_view from, to;
  std::string_view api_code = {};  // GoodsMovementCode, if it can be posted without an order
  int like = 0;                    // the connector books it as this type
  away outside = away::no;
  bool reverses = false;

  [[nodiscard]] bool is_transfer() const { return !from.empty() && !to.empty(); }
  /// Whether it is a receipt, or the reversal of one.
  [[nodiscard]] bool is_receipt() const { return (reverses ? to : from).empty(); }
};

/// Also knows the reversals. Nothing for a type that is not in the table.
[[nodiscard]] std::optional<movement_code> find_movement_code(std::string_view type);

}  // namespace millrace::connectors::sap
