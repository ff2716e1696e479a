// Each entry of the three settings is DEVICE/METRIC=NODE.
#include "nodes/adapters/opcua/items.hpp"

#include <algorithm>

#include "cluster/base/sha256.hpp"

namespace millrace::connectors::opcua {
namespace {

/// A longer step back means that the earlier time was wrong, so it is forgotten.
constexpr std::int64_t clock_step_ms_max = 86'400'000;

result<item> item_of(item::role what, const std::string& entry) {
  const auto slash = entry.find('/'), equals = entry.find('=');
  if (equals == std::string::npos || slash == 0 || slash >= equals || slash + 1 == equals ||
      !is_node_id(entry.substr(equals + 1)))
    return error{"config.invalid",
                 entry +
                     " is not DEVICE/METRIC=NODE, such as PRESS-1/Good=ns=2;s=Press1.Good. "
                     "`millrace endpoint browse` lists the nodes."};
  return item{what, entry.substr(0, slash), entry.substr(slash + 1, equals - slash - 1),
              entry.substr(equals + 1)};
}

}  // namespace

result<std::vector<item>> items_of(const setting_values& given) {
  using enum item::role;
  const auto server = given.text("host") + ':' + given.text("port") + given.text("path");
  std::vector<item> out;
  for (const auto& [name, what] :
       {std::pair("counters", counter), std::pair("states", state), std::pair("values", value)})
    for (const auto& entry : given.list(name)) {
      auto next = item_of(what, entry);
      if (!next) return next.error();
      for (const auto& earlier : out)
        if (earlier.metric == next->metric &&
            (earlier.device == next->device || earlier.what != next->what))
          return error{"config.invalid", next->name() + " repeats " + earlier.name() +
                                             ". Name a metric once for each device, and in only "
                                             "one of counters, states and values."};
      next->source = sha256_hex(server + ' ' + next->node).substr(0, 6);
      out.push_back(std::move(*next));
    }
  std::ranges::stable_sort(out, {}, &item::device);
  return out;
}

result<sampling> subscribe_to(session& server, std::span<const item> items,
                              const setting_values& given) {
  std::vector<std::string> nodes;
  nodes.reserve(items.size());
  for (const auto& one : items) nodes.push_back(one.node);
  return server.subscribe(nodes,
                          {given.integer("poll_interval_ms"), given.integer("sampling_interval_ms"),
                           given.integer("queue_size")});
}

std::string names_of(std::span<const item> items, std::span<const std::size_t> indexes) {
  constexpr std::size_t named_max = 5;
  std::string names;
  for (const auto index : indexes.first(std::min(indexes.size(), named_max)))
    names += (names.empty() ? "" : ", ") + items[index].name();
  if (indexes.size() <= named_max) return names;
  return names + " and " + std::to_string(indexes.size() - named_max) + " more";
}

result<void> check_scalar(const item& source, const machines::reading& value) {
  if (!value.value.is_array() && value.status != unsupported_type) return {};
  return error{"config.invalid",
               source.name() +
                   " is an array or a structure. Name a node with a "
                   "number, a text, a time or a truth value, such as one of its members."};
}

mark mark::of(const machines::reading& value) {
  return {value.at, sha256_hex(value.value.dump() + value.status).substr(0, 8)};
}

mark mark::in(const json_value& position, const item& source) {
  const auto text = position.text(source.name());
  const auto first = text.find(':'), last = text.rfind(':');
  if (first == last) return {};
  return {timestamp::from_micros(json_value(text.substr(0, first)).integer()),
          text.substr(first + 1, last - first - 1), text.substr(last + 1)};
}

report_writer::report_writer(std::string node, std::span<const item> items,
                             const json_value& position)
    : node_(std::move(node)), items_(items) {
  for (const auto& one : items) newest_.push_back(mark::in(position, one).at);
}

void report_writer::add(std::deque<machines::edge_report>& reports, std::size_t index,
                        machines::reading value, machines::edge_report::event what) {
  const auto& source = items_[index];
  auto& newest = newest_[index];
  if (value.at > newest || value.at.plus_ms(clock_step_ms_max) < newest) newest = value.at;
  const auto digest = value.at == newest ? mark::of(value).digest : std::string();
  const bool joins =
      !reports.empty() && reports.back().what == what && reports.back().device == source.device &&
      (what == machines::edge_report::event::birth || reports.back().at == value.at) &&
      !reports.back().position.has(source.name());
  if (!joins) reports.push_back({what, node_, source.device, value.at});
  reports.back().position.set(source.name(),
                              std::to_string(newest.micros()) + ':' + digest + ':' + source.source);
  value.metric = source.metric;
  reports.back().readings.push_back(std::move(value));
}

void report_writer::add_gap(std::deque<machines::edge_report>& reports, timestamp now,
                            const std::string& problem) const {
  reports.push_back({machines::edge_report::event::gap, node_, {}, now});
  reports.back().detail = problem +
                          " Counters and states continue from their current values. Check the "
                          "running orders and batches, then discard this record.";
}

}  // namespace millrace::connectors::opcua
