// The mqtt connector: JSON topics or Sparkplug B in, commands and retained status out.
// See docs/connectors/mqtt.md.
#pragma once

#include "nodes/adapters/kit/outcomes.hpp"
#include "nodes/adapters/kit/servers/server_settings.hpp"
#include "nodes/adapters/mapping/endpoint_mapping.hpp"

namespace millrace::connectors {

[[nodiscard]] connector mqtt_connector();

namespace mqtt {

/// The longest that a poll waits for messages.
inline constexpr std::chrono::milliseconds poll_wait{200};

// All take validated settings.
[[nodiscard]] std::unique_ptr<input> make_sparkplug_input(const endpoint_context& context,
                                                          std::shared_ptr<endpoint_mapping> rules);
/// For released programs only.
[[nodiscard]] std::unique_ptr<input> make_topic_input(const endpoint_context& context,
                                                      std::shared_ptr<endpoint_mapping> rules);
/// For released programs only.
[[nodiscard]] std::unique_ptr<output> make_output(const endpoint_context& context,
                                                  std::shared_ptr<endpoint_mapping> rules);

}  // namespace mqtt
}  // namespace millrace::connectors
