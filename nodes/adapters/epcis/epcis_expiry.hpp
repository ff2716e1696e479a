// Expiry dates in an event's ILMD and in the master data of its file's header.
#pragma once

#include "nodes/adapters/epcis/epcis_goods.hpp"

namespace millrace::documents::epcis {

struct stated_expiry {
  trade_item item;
  element date;
};
[[nodiscard]] std::vector<stated_expiry> expiries_in_header(element event);

/// True if a transformation of the same file uses the lot.
[[nodiscard]] bool is_intermediate(const later_lots& later, const trade_item& item);

void read_expiry(translation& t, element event, lot_finder& lots,
                 const std::vector<lot_amount>& goods, const later_lots& later);

}  // namespace millrace::documents::epcis
