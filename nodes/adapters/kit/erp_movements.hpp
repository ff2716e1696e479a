// What the movements that users book in an ERP mean in Millrace. A connector describes a movement,
// and these functions choose the commands. docs/guides/write-a-connector.md has the table.
#pragma once

#include "nodes/adapters/kit/erp_links.hpp"
#include "nodes/adapters/kit/plant_lot.hpp"
#include "nodes/adapters/kit/translation.hpp"

namespace millrace::connectors {

/// What is at the other end of a movement into or out of the plant.
enum class counterpart : std::uint8_t {
  supplier,
  customer,
  production,
  other_site,  // of the same company
  unknown,     // a count, or any destination that the ERP does not name
  explained    // scrap, a sample or a reversal: the goods reached nobody
};

struct erp_movement {
  plant_lot lot;
  bool inbound = false;
  counterpart other_end = counterpart::unknown;
  decimal quantity = {};  // positive, in the material's base unit
  std::string unit = {};
  std::string id = {};        // unique in the ERP; at most 80 bytes
  std::string shipment = {};  // the id to use if it is a departure
  std::string document = {};
  std::string party = {};  // the customer or site
  std::string reason = {};
  std::string location = {};
  std::string stock = {};  // its stock type; empty if the ERP has none
  std::string posting_date = {};
  std::string occurred_at = {};
  /// For an inbound movement, further fields of `receive`, with `material`. Without them it only
  /// corrects the stock.
  json_value receipt = {};
  /// For an outbound movement, how much may be the very pieces that the ERP had blocked: they came
  /// from its hold location, or a user had moved them from there to the free stock.
  decimal from_block = {};
  /// For the output of a production, the id of its order in Millrace.
  std::string order = {};
};

void apply_movement(documents::translation& t, const erp_movement& movement);

/// The lot's row for the receipt of that movement; null if it has none. The retry of a record finds
/// the lot that its first attempt has created, and must still choose the same commands.
[[nodiscard]] json_value receipt_in(documents::translation& t, const std::string& lot,
                                    const std::string& movement_id);

/// A user has edited a booked movement. Undoes `earlier`, the part that no longer applies. For an
/// arrival, call it after `apply_movement`: it waits if the earlier stock is gone, and the new lot
/// must be held meanwhile.
void take_back_movement(documents::translation& t, erp_movement earlier,
                        const std::string& erp_name);
/// The edit has given an arrival another lot. The goods are the same, so the holds and recalls of
/// the former lot have to reach them.
void link_former_lot(documents::translation& t, const std::string& former,
                     const erp_movement& arrival);

/// Another site has sold stock of one of the plant's lots, or received it directly (`inbound`). The
/// record waits, which makes recalls incomplete, unless they already report the lot at a site.
void note_movement_elsewhere(documents::translation& t, const erp_movement& movement,
                             const std::string& site);

/// Changes the type or location of stock as the ERP has done, whatever the lot's rules say.
/// `from` and `to` have `stock` and `location`.
void restate_stock(documents::translation& t, const erp_movement& movement, const json_value& from,
                   const json_value& to);
/// The same commands, for use as a fallback.
[[nodiscard]] std::vector<input_command> restatement_of(const erp_movement& movement,
                                                        const json_value& from,
                                                        const json_value& to);

}  // namespace millrace::connectors
