// The released factories of the mqtt connector's sides. These now read the setting `mapping`
// themselves, and are null if it is not valid.
#include "nodes/adapters/mqtt/mqtt_connector.hpp"
#include "nodes/adapters/mqtt/mqtt_transport.hpp"

namespace millrace::connectors::mqtt {

std::unique_ptr<input> make_topic_input(const endpoint_context& context,
                                        std::shared_ptr<endpoint_mapping> rules) {
  auto opened = open_topic_input(context, rules->inbound() != nullptr);
  return opened ? std::move(*opened) : nullptr;
}

std::unique_ptr<output> make_output(const endpoint_context& context,
                                    std::shared_ptr<endpoint_mapping> /*rules*/) {
  auto opened = open_command_output(context);
  return opened ? std::move(*opened) : nullptr;
}

}  // namespace millrace::connectors::mqtt
