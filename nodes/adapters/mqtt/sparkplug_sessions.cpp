// Whatever cannot be interpreted leads to a rebirth request. The birth then has the current value
// of every metric.
#include "nodes/adapters/mqtt/sparkplug_sessions.hpp"

namespace millrace::connectors::sparkplug {
namespace {

constexpr std::int64_t reorder_wait_ms = 1'000, rebirth_interval_ms = 3'000;
constexpr std::uint8_t reorder_window = 128;  // sequence numbers wrap after 255

std::uint8_t unsigned_bits_of(std::uint32_t datatype) {
  constexpr std::uint32_t uint16_datatype = 6, uint32_datatype = 7;
  return datatype == uint16_datatype ? 16 : datatype == uint32_datatype ? 32 : 0;
}

json_value birth_sequence_of(const wire_payload& payload) {
  for (const auto& metric : payload.metrics)
    if (metric.name == "bdSeq") return metric_value(metric, 0);
  return {};
}

}  // namespace

void edge_sessions::accept(edge_message message, timestamp now) {
  auto& node = nodes_[message.node];
  if (!message.payload.at.given()) message.payload.at = now;
  if (message.type == "NDEATH") {
    // The will of an earlier connection can arrive after the next birth.
    if (node.devices.empty() || birth_sequence_of(message.payload) != node.birth_sequence) return;
    skip_missing(message.node, node, now);
    node = {};
    return reports_.push_back({edge_report::event::death, message.node, {}, now});
  }
  if (message.type == "NBIRTH") {
    skip_missing(message.node, node, now);
    const auto asked_at = node.asked_at;
    node = {};
    node.asked_at = asked_at;
    node.birth_sequence = birth_sequence_of(message.payload);
    node.next = message.payload.sequence.value_or(0);
  } else if (node.devices.empty()) {
    node.needs_rebirth = true;
    return;
  }
  const auto sequence = message.payload.sequence.value_or(node.next);
  const auto outside = [&] {
    return static_cast<std::uint8_t>(sequence - node.next) >= reorder_window;
  };
  if (outside()) skip_missing(message.node, node, now);
  if (outside()) {  // a repeat would look like a counter reset
    const auto earlier = node.passed.find(sequence);
    const bool is_known = earlier != node.passed.end() &&
                          (!earlier->second || earlier->second == message.payload.fingerprint);
    if (!is_known && !std::exchange(node.lost_sequence, true))
      reports_.push_back({edge_report::event::gap, message.node, {}, now});
    node.needs_rebirth = true;
    return;
  }
  if (node.early.empty()) node.waiting_since = now;
  node.early.insert_or_assign(sequence, std::move(message));
  apply_early(node);
}

void edge_sessions::apply_early(edge_node& node) {
  for (; node.early.contains(node.next); ++node.next) {
    const auto entry = node.early.extract(node.next);
    node.passed[node.next] = entry.mapped().payload.fingerprint;
    node.lost_sequence = false;
    apply(node, entry.mapped());
  }
}

void edge_sessions::skip_missing(const std::string& name, edge_node& node, timestamp now) {
  if (node.early.empty()) return;
  reports_.push_back({edge_report::event::gap, name, {}, now});
  node.needs_rebirth = true;
  while (!node.early.empty()) {
    node.passed[node.next++].reset();
    apply_early(node);
  }
}

void edge_sessions::apply(edge_node& node, const edge_message& message) {
  edge_report report{edge_report::event::data, message.node, message.device, message.payload.at};
  if (message.type == "DDEATH") {
    node.devices.erase(message.device);
    report.what = edge_report::event::death;
    return reports_.push_back(std::move(report));
  }
  auto& born = node.devices[message.device];
  if (message.type.ends_with("BIRTH")) {
    report.what = edge_report::event::birth;
    born = {};
    for (const auto& metric : message.payload.metrics) {
      born.types[metric.name] = metric.datatype;
      if (metric.alias) born.names[*metric.alias] = metric.name;
    }
  }
  for (const auto& metric : message.payload.metrics) {
    const bool by_alias = metric.name.empty() && metric.alias && born.names.contains(*metric.alias);
    const auto known = born.types.find(by_alias ? born.names[*metric.alias] : metric.name);
    if (known == born.types.end()) {
      node.needs_rebirth = true;
      continue;
    }
    report.readings.push_back({known->first, metric_value(metric, known->second),
                               metric.at.given() ? metric.at : report.at, metric.historical,
                               metric.quality});
    report.readings.back().unsigned_bits = unsigned_bits_of(known->second);
  }
  reports_.push_back(std::move(report));
}

std::vector<std::string> edge_sessions::tick(timestamp now) {
  std::vector<std::string> due;
  for (auto& [name, node] : nodes_) {
    if (now >= node.waiting_since.plus_ms(reorder_wait_ms)) skip_missing(name, node, now);
    if (!node.needs_rebirth || now < node.asked_at.plus_ms(rebirth_interval_ms)) continue;
    node.needs_rebirth = false;
    node.asked_at = now;
    due.push_back(name);
  }
  return due;
}

}  // namespace millrace::connectors::sparkplug
