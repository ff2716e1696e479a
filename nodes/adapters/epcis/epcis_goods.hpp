// The goods of an event, summed by lot: those that it names, and those behind its SSCCs and serial
// numbers.
#pragma once

#include "nodes/adapters/epcis/epcis_departures.hpp"
#include "nodes/adapters/epcis/epcis_history.hpp"
#include "nodes/adapters/epcis/epcis_lots.hpp"

namespace millrace::documents::epcis {

inline constexpr std::size_t lots_per_event_max = 1'000, serials_per_command_max = 2'000;

/// The quantity of one lot in an event, or on one of its pallets.
struct lot_amount {
  trade_item item;
  decimal quantity = {};
  std::string unit = {};
  json_value::array serials = {};
  element at = {};
  std::string fault = {};      // why the quantity cannot be posted
  std::string sscc = {};       // by which the event names the goods
  std::string packed_in = {};  // the plant's own handling unit, while it is in the plant
  earlier_departure left = {};
  bool is_units_only = false;  // the event means `serials`, and does not name their lot
  bool is_guess = false;       // only the serial number matches, because the product is no material
};

/// Rejects the event if the amount has no quantity that can be posted.
void require_quantity(translation& t, const lot_amount& amount);

class event_goods {
 public:
  event_goods(translation& t, element event, lot_finder& lots)
      : t_(t), event_(event), lots_(lots) {}

  /// The entries that have a lot number. `side` is as for `items_in`.
  std::vector<lot_amount> named(const std::string& side);
  /// After `named` for the event's objects or outputs: those, and what its other entries stand
  /// for. `for_hold` takes the wider meaning where there are two.
  std::vector<lot_amount> followed(const std::string& occurred_at, bool for_hold);

  /// For a hold: the goods behind entries of a container. The event waits for unknown ones.
  std::vector<lot_amount> behind(const std::vector<content_entry>& entries, timestamp at);
  /// The `held` or `shipped` statements for the containers that the last call has followed.
  [[nodiscard]] const json_value::array& marks() const { return marks_; }
  /// Rejects an event that changes a load which has left, or that a handling unit contradicts.
  void compare_with_plant(const std::string& object, const object_history& history, timestamp at);

  /// A handling unit that `followed` has reached, and whose contents have changed since the event.
  /// Empty if there is none.
  [[nodiscard]] const std::string& repacked() const { return repacked_; }
  [[nodiscard]] bool names_lots() const { return !named_.empty(); }
  [[nodiscard]] bool has_entries_without_lot() const { return !without_lot_.empty(); }
  /// Leaves them unread. The event waits for those that `followed` has not found.
  void report_entries_without_lot();

 private:
  struct open_entry {
    element at;
    std::string name;  // as an unread part
    bool is_essential = true;
    bool was_followed = false;
    std::string unknown = {};  // the object whose goods are not known
  };

  translation& t_;
  element event_;
  lot_finder& lots_;
  std::vector<lot_amount> named_;
  json_value::array marks_;
  std::string repacked_;
  std::vector<open_entry> without_lot_;
};

}  // namespace millrace::documents::epcis
