// The supplier: at the enterprise the master of its status and quality events, at a plant the
// versioned copy that knows what was received and keeps containments. Referenced by releases and by
// batches at their receipt.
#pragma once

#include <string_view>

#include "cluster/decision.hpp"
#include "schemas/masterdata/supplier_kind.hpp"

namespace millrace::actors {

struct supplier {
  using schema = millrace::supplier::schema;
  static decision<schema> decide(const schema::state& state, const schema::command& command,
                                 context& ctx);
  static result<void> evolve(schema::state& state, const schema::event& event, evolution& evo);
  static decision<schema> on_answer(const schema::state& state, const answer& a, context& ctx);
  static decision<schema> on_continue(const schema::state& state, const continuation& c,
                                      context& ctx);
  static decision<schema> on_delivered(const schema::state& state, const delivered& d,
                                       context& ctx);
};

/// True when the containment stops that material of that supplier lot.
[[nodiscard]] bool concerns(const millrace::supplier::ContainmentT& containment,
                            std::string_view supplier_lot, std::string_view material);

/// The id of the actor that keeps a plant's holds on supplier lots, whichever supplier they name.
inline constexpr std::string_view any_supplier = "*";
/// True when the containment is a hold on a supplier lot that stops a receipt from this source.
[[nodiscard]] bool holds_receipt(const millrace::supplier::ContainmentT& containment,
                                 std::string_view from_supplier, std::string_view supplier_lot);
/// True when the containment is a hold on a material or a location that covers the lot. Only a
/// location depends on present stock: a used-up lot of the material still has products and
/// customers.
[[nodiscard]] bool holds_stock(const millrace::supplier::ContainmentT& containment,
                               const millrace::batch::StateT& batch);

}  // namespace millrace::actors
