// Books each departure once, although senders repeat events, report one pallet at several steps,
// and take events back.
#pragma once

#include <set>

#include "nodes/adapters/kit/translation.hpp"

namespace millrace::documents::epcis {

/// How the container of some goods has left already.
struct earlier_departure {
  std::string shipment = {};           // empty if it has not
  std::set<std::string> reports = {};  // empty if only the handling unit knows of it
  std::string container = {};
  bool is_named = false;  // the event lists the goods, so they may be further ones
};

/// A shipping, departing or void_shipping event that concerns this plant.
struct shipping_event {
  std::string id = {};  // the eventID
  std::string step = {};
  std::string occurred_at = {};
  std::string customer = {};
  std::string despatch_advice = {};
  std::set<std::string> units = {};       // its SSCCs, else its serial numbers
  std::set<std::string> references = {};  // destinations and business transactions
  json_value::array lines = {};           // as report-departure takes them
  /// An event that only implies a departure has its own mark for the step, in upper case.
  char implied_by = 0;
  std::vector<earlier_departure> earlier = {};  // for each line
  json_value::array marks = {};                 // `shipped` statements, without their departure
  std::string still_packed = {};  // one of its handling units that the plant has not seen leave
};

/// The `implied_by` of a TransactionEvent.
inline constexpr char transaction_mark = 'X';

/// True, with a note, if the goods are booked by an event that reports the same load in another
/// way.
[[nodiscard]] bool restates_departure(translation& t, const shipping_event& event);
/// Leaves out the lines that an earlier departure of their container has booked, and rejects the
/// event if that is not clear. True if no line remains.
[[nodiscard]] bool leave_out_repeats(translation& t, shipping_event& event);
void report_departure(translation& t, const shipping_event& event);
/// For a copy of an event that has an errorDeclaration.
void reverse_departure(translation& t, const shipping_event& event);
/// As `reverse_departure`, but whatever the event's containers are known to hold by now. False
/// unless exactly one departure has the event's identifiers, step, time and customer.
[[nodiscard]] bool reverse_whatever_load(translation& t, const shipping_event& event);
/// Reverses the departure that a void_shipping event means, or rejects it if that is not clear.
void void_departure(translation& t, const shipping_event& event);

}  // namespace millrace::documents::epcis
