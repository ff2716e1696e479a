// The released factories of the mqtt connector's sides.
// The sides read the setting `mapping`, so `rules` takes its place.
#include "nodes/adapters/mqtt/mqtt_connector.hpp"
#include "nodes/adapters/mqtt/mqtt_transport.hpp"

namespace millrace::connectors::mqtt {

std::unique_ptr<input> make_topic_input(const endpoint_context& context,
                                        std::shared_ptr<endpoint_mapping> rules) {
  auto own = context;
  const auto* inbound = rules->inbound();
  if (inbound != nullptr) own.settings.values["mapping"] = {inbound->file().dump()};
  auto opened = open_topic_input(own, inbound != nullptr);
  return opened ? std::move(*opened) : nullptr;
}

std::unique_ptr<output> make_output(const endpoint_context& context,
                                    std::shared_ptr<endpoint_mapping> rules) {
  auto own = context;
  own.settings.values["mapping"] = {rules->outbound().file().dump()};
  auto opened = open_command_output(own);
  return opened ? std::move(*opened) : nullptr;
}

}  // namespace millrace::connectors::mqtt
