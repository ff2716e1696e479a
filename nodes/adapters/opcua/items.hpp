// The nodes that an endpoint reads, and how far it has read each.
#pragma once

#include <deque>

#include "nodes/adapters/opcua/session.hpp"

namespace millrace::connectors::opcua {

struct item {
  enum class role : std::uint8_t { counter, state, value };
  role what;
  std::string device, metric, node;
  std::string source = {};  // a digest of the server's address and the node

  [[nodiscard]] std::string name() const { return device + '/' + metric; }
};

/// From the settings counters, states and values, ordered by device. Error: config.invalid.
[[nodiscard]] result<std::vector<item>> items_of(const setting_values& given);
[[nodiscard]] result<sampling> subscribe_to(session& server, std::span<const item> items,
                                            const setting_values& given);
/// For a message: the names of the first few, and the number of the others.
[[nodiscard]] std::string names_of(std::span<const item> items,
                                   std::span<const std::size_t> indexes);
/// Error: config.invalid if the value is an array or a structure.
[[nodiscard]] result<void> check_scalar(const item& source, const machines::reading& value);

/// The last value of an item that was read, as the cursor keeps it: "MICROSECONDS:DIGEST:SOURCE".
struct mark {
  timestamp at;
  /// Of the value and its status. Empty while the item's times are below an earlier one, because
  /// its history then has two passes through the same times.
  std::string digest;
  std::string source = {};  // see `item::source`; not compared

  [[nodiscard]] static mark of(const machines::reading& value);
  /// `at` is not given if the position lacks the item.
  [[nodiscard]] static mark in(const json_value& position, const item& source);
  bool operator==(const mark& other) const { return at == other.at && digest == other.digest; }
};

/// Appends values as reports, each with the new marks of its items.
class report_writer {
 public:
  /// `items` must outlive it. `node` is the `node` of each record.
  report_writer(std::string node, std::span<const item> items, const json_value& position);

  /// Joins the last report if that is of the same device and moment.
  void add(std::deque<machines::edge_report>& reports, std::size_t index, machines::reading value,
           machines::edge_report::event what = machines::edge_report::event::data);
  void add_gap(std::deque<machines::edge_report>& reports, timestamp now,
               const std::string& problem) const;

 private:
  std::string node_;
  std::span<const item> items_;
  std::vector<timestamp> newest_;
};

}  // namespace millrace::connectors::opcua
