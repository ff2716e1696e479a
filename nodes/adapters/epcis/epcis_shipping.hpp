// Decides whether an event reports goods that leave this plant, and which.
#pragma once

#include "nodes/adapters/epcis/epcis_goods.hpp"

namespace millrace::documents::epcis {

enum class shipping_outcome : std::uint8_t { none, elsewhere, from_here };

/// With `none`, the event reports no shipment, and nothing is done. Call `goods.named` first.
shipping_outcome read_shipping(translation& t, element event, lot_finder& lots, event_goods& goods,
                               const std::string& occurred_at);

}  // namespace millrace::documents::epcis
