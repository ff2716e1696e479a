// The table of customers in the view of a hold.
#pragma once

#include <map>

#include "actors/quality/customer_table.hpp"
#include "nodes/common/json_value.hpp"
#include "nodes/gateway/domain/read_group.hpp"

namespace millrace::gateway {

/// Give it the hold's rows, call `read_returns`, and take `json` when those reads have ended.
class customer_table_view {
 public:
  /// Only lots of plants that the client may read.
  void add_lot(const std::string& plant, const millrace::hold::MemberT& lot);
  void add_escape(const std::string& plant, const millrace::hold::EscapeT& escape);
  void add_record(const std::string& plant, const millrace::hold::CustomerRowT& row);
  /// Reads every held lot of a product that was sent, because a return can get a new lot number.
  void read_returns(read_group& reads);
  /// An array of CustomerLine.
  [[nodiscard]] json_value json() const;

 private:
  struct product {
    std::string material, unit;
  };
  std::map<std::pair<std::string, std::string>, product> lots_;  // by plant and lot
  std::vector<std::pair<std::string, millrace::hold::EscapeT>> escapes_;
  std::vector<actors::customer_goods> sent_, returned_;
  std::vector<actors::customer_record> records_;
};

inline constexpr const char* customer_line_type = R"({plant, customer?, material, unit,
    sent: DecimalString, informed_at?: Time, method?, by?, replied_at?: Time,
    on_hand?: DecimalString, returned: DecimalString "As the warehouse has booked it",
    not_recorded?: boolean "Some shipments have no quantity, so more than this was sent",
    returned_as_recorded?: DecimalString "By inform-customer", destroyed?: DecimalString,
    open: DecimalString "Sent, less the larger of the two returns, less destroyed",
    status: `not_informed`|`informed`|`replied`|`settled`, note?})";

}  // namespace millrace::gateway
