// The feed's own events have no position, because the journal does not have them.
#include "nodes/gateway/feeds/feed_events.hpp"

#include "cluster/base/sha256.hpp"
#include "nodes/common/wall_clock.hpp"

namespace millrace::gateway::feeds {
namespace {

connectors::feed_event own_event(const address& subject, std::string type, const std::string& id,
                                 const json_value& data) {
  connectors::feed_event out;
  out.meta.kind = subject.kind;
  out.meta.id = subject.id;
  out.meta.type = std::move(type);
  out.id = subject.plant + '/' + id;
  out.json = json_value::make_object({{"specversion", "1.0"},
                                      {"id", out.id},
                                      {"source", "/v1/plants/" + subject.plant},
                                      {"type", out.meta.type},
                                      {"subject", subject.kind + '/' + subject.id},
                                      {"time", wall_clock().to_string()},
                                      {"datacontenttype", "application/json"},
                                      {"data", data}})
                 .dump();
  return out;
}

}  // namespace

connectors::feed_event published(const std::string& plant, event_view event) {
  std::string json;
  append_cloud_event(schema_model::built_in(), plant, event, json);
  auto id = plant + '/' + position_of(event).text();
  event.body = {};
  return {std::move(event), std::move(id), connectors::well_formed(std::move(json))};
}

connectors::feed_event notice(const std::string& plant, const std::string& endpoint,
                              const std::string& what, const std::string& range,
                              const json_value& data) {
  return own_event({plant, "feed", endpoint}, "platform.feed." + what + ".v1", what + '/' + range,
                   data);
}

connectors::feed_event snapshot(const address& actor, const std::string& start,
                                const json_value& state) {
  return own_event(actor, std::string(connectors::snapshot_type),
                   "snapshot/" + sha256_hex(start + actor.to_string()).substr(0, 24), state);
}

}  // namespace millrace::gateway::feeds
