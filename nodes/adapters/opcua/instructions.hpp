// What a delivery rule tells the connector to do at a machine. No input or output.
//
//   body    = {"write"?: [setting...], "call"?: {"object", "method", "arguments"?: [...]},
//              "expect"?: [setting...]}
//   setting = {"node", "value"} | {"node", "item", "listed": true | false}
#pragma once

#include <optional>

#include "nodes/common/json_value.hpp"

namespace millrace::connectors::opcua {

inline constexpr std::string_view order_hold_type = "production.order.hold.v1";

/// Whether a list has the item. A single text counts as a list of one.
[[nodiscard]] bool lists(const json_value& list, const std::string& item);

/// A value of a node, or whether a list has an item.
struct node_setting {
  std::string node;
  json_value value;  // with `listed`: the item
  std::optional<bool> listed = {};

  [[nodiscard]] bool is_met_by(const json_value& actual) const;
  /// The list with the item added or removed. A controller's arrays have a fixed length, so an
  /// empty text is a free place.
  [[nodiscard]] json_value applied_to(const json_value& list) const;
  [[nodiscard]] std::string describe() const;
};

struct method_call {
  std::string object, method;
  json_value::array arguments;
};

/// The writes run in order, and then the call.
struct instructions {
  std::vector<node_setting> writes = {};
  std::optional<method_call> call = {};
  std::vector<node_setting> expected = {};
};

/// Error: mapping.bad_value.
[[nodiscard]] result<instructions> read_instructions(std::string_view body);

/// Whether the name of a method, variable or command has a word with which controllers set a
/// machine in motion. The name of a block, such as StartInhibit, does not count.
[[nodiscard]] bool starts_machine(std::string_view name);

}  // namespace millrace::connectors::opcua
