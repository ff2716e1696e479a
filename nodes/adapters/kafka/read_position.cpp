// A cursor of another connector is refused, because no offset in it would be right.
#include "nodes/adapters/kafka/read_position.hpp"

#include "nodes/common/json_value.hpp"

namespace millrace::connectors::kafka {

result<read_position> read_position::parse(const std::string& text) {
  if (text.empty()) return read_position();
  const error foreign{"config.invalid",
                      "The stored position is not one of Kafka. Run `millrace endpoint update "
                      "--reset-cursor`."};
  const auto tree = json_value::parse(text);
  if (!tree || !tree->has("topics")) return foreign;
  read_position out{tree->text("cluster")};
  for (const auto& [topic, offsets] : tree->find("topics")->members())
    for (const auto& offset : offsets.items())
      if (out.topics[topic].emplace_back(offset.integer(-1)) < 0) return foreign;
  return out;
}

std::string read_position::to_string() const {
  auto all = json_value::make_object();
  for (const auto& [topic, offsets] : topics)
    all.set(topic, json_value::array(offsets.begin(), offsets.end()));
  return json_value::make_object({{"cluster", cluster}, {"topics", std::move(all)}}).dump();
}

}  // namespace millrace::connectors::kafka
