// Most senders name a lot once, when they commission or pack it. The `epcis_history` actor keeps
// those statements, so that a later event needs only the SSCC or the serial number.
#pragma once

#include "nodes/adapters/epcis/epcis_reader.hpp"

namespace millrace::documents::epcis {

/// A unit, a container or a quantity of a lot.
struct content_entry {
  std::string object = {};  // empty for a quantity
  trade_item item = {};
  std::string quantity = {}, unit = {};  // as written
  bool is_removed = false;               // it lessens the quantities before it
  std::optional<timestamp> until = {};   // when it was taken out
};

/// A container's load, from one time that it is empty to the next.
struct container_load {
  std::vector<content_entry> inside;
  std::map<std::string, content_entry> ever;  // also what was taken out; by object or lot
  json_value::array departures;               // its `shipped` statements, at any time
  /// The same for equal contents, however the events have split them.
  [[nodiscard]] std::string digest() const;
};

/// Unlike an SSCC, such an object may be filled again after it has left.
[[nodiscard]] bool is_returnable(const std::string& object);
/// The key of an identifier in the history; empty for a class.
[[nodiscard]] std::string object_of(const std::string& uri);

/// Null if the plant has not packed that handling unit itself.
[[nodiscard]] json_value own_handling_unit(translation& t, const std::string& id);

/// What the event says about serial numbers and containers.
[[nodiscard]] json_value::array statements_in(element event, const std::string& occurred_at);
/// Sends or withdraws statements. Below feature level 5 the record waits, unless it has a
/// departure. A stop is sent even if the record is kept.
enum class sent_as : std::uint8_t { report, stop, part_of_departure };
void remember(translation& t, const json_value::array& statements, sent_as how,
              bool withdrawn = false);

class object_history {
 public:
  /// Leaves out a `shipped` statement whose departure was reversed or never booked.
  object_history(translation& t, const std::string& object);
  /// As it would be after `remember`.
  [[nodiscard]] object_history after(const json_value::array& statements, bool withdrawn) const;
  /// The statements with that action from that time on.
  [[nodiscard]] std::vector<std::pair<timestamp, json_value>> since(timestamp at,
                                                                    std::string_view action) const;

  /// The lot with which it was commissioned, if any.
  [[nodiscard]] trade_item commissioned_as() const;
  [[nodiscard]] container_load load_at(timestamp at) const;
  /// True if it has gone into another container since, for which no sender need report a DELETE.
  [[nodiscard]] bool has_moved_from(const std::string& container, timestamp at) const;

 private:
  std::string object_;
  std::vector<std::pair<timestamp, json_value>> statements_;  // by time
};

}  // namespace millrace::documents::epcis
