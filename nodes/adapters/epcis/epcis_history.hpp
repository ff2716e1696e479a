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
};

/// The key of an identifier in the history; empty for a class.
[[nodiscard]] std::string object_of(const std::string& uri);

/// Sends what the event says about serial numbers and containers, or withdraws it.
void remember(translation& t, element event, const std::string& occurred_at);

class object_history {
 public:
  object_history(translation& t, const std::string& object);

  /// The lot with which it was commissioned, if any.
  [[nodiscard]] trade_item commissioned_as() const;
  /// What was directly in it at that time. With `or_last`, an empty one gives what was taken out.
  [[nodiscard]] std::vector<content_entry> contents_at(timestamp at, bool or_last) const;
  /// True if it has gone into another container since, for which no sender need report a DELETE.
  [[nodiscard]] bool has_moved_from(const std::string& container, timestamp at) const;

 private:
  std::vector<std::pair<timestamp, json_value>> statements_;  // by time
};

}  // namespace millrace::documents::epcis
