// Messages of the AsyncAPI document: CloudEvents around the events' tables.
#include "schemas/asyncapi.hpp"

#include <array>

#include <flatbuffers/reflection.h>

#include "schemas/api/type_notation.hpp"
#include "schemas/delivery_examples.hpp"
#include "schemas/openapi_schemas.hpp"

namespace millrace {
namespace {

constexpr std::string_view delivery_envelope = R"({id "Stable across attempts", type, plant,
    actor "kind/id", key "Deliveries with one key arrive in order", correlation, causation,
    timestamp: Time, data: map<any>})";

constexpr std::string_view delivery_headers =
    R"({"type":"object","additionalProperties":{"type":"string"},"required":["webhook-id","webhook-timestamp","idempotency-key"],"properties":{
"webhook-id":{"type":"string"},"webhook-timestamp":{"type":"string"},
"webhook-signature":{"type":"string","description":"Standard Webhooks; sent if the endpoint has a secret"},
"idempotency-key":{"type":"string"},"correlation-id":{"type":"string"},"traceparent":{"type":"string"}}})";

/// Events that no kind has: of exceptions and deliveries.
constexpr std::array platform_events{
    std::pair{"platform.exception.raised.v1", "A fact could not be posted"},
    std::pair{"platform.exception.posted.v1", "A parked fact was posted"},
    std::pair{"platform.exception.corrected.v1", "A parked fact was corrected and posted"},
    std::pair{"platform.exception.discarded.v1", "A parked fact was given up"},
    std::pair{"platform.delivery.acknowledged.v1", "An external system acknowledged a delivery"},
    std::pair{"platform.delivery.accepted.v1",
              "An external system accepted a delivery, and reports its result later"},
    std::pair{"platform.delivery.dead.v1", "A delivery was given up"},
    std::pair{"platform.delivery.retried.v1", "A dead letter is delivered again"},
    std::pair{"platform.delivery.discarded.v1", "A dead letter was discarded"},
    std::pair{"platform.delivery.edited.v1", "A dead letter was edited"},
    std::pair{"platform.endpoint.paused.v1", "An endpoint was paused"},
    std::pair{"platform.endpoint.resumed.v1", "An endpoint was resumed early"}};

class document {
 public:
  explicit document(const schema_model& model) : model_(model) {}

  std::string write() {
    out_.open('{').pair("asyncapi", "3.0.0");
    out_.key("info").raw(
        R"({"title":"Millrace","version":"1","description":"Plant events, and deliveries to external systems."})");
    out_.pair("defaultContentType", "application/json");
    out_.key("channels").open('{');
    write_channel("events", "/v1/events",
                  "The event feed: text/event-stream, resumed with Last-Event-ID",
                  &kind_model::events, true);
    write_channel(
        "deliveries", "{endpoint}",
        "Messages sent to an external system, as the REST connector sends them without a mapping",
        &kind_model::deliveries, false);
    out_.close('}').key("operations").open('{');
    write_operation("readEvents", "events", "Events as they are committed, in order per plant");
    write_operation("sendDeliveries", "deliveries", "At least once, in order per key");
    out_.close('}').key("components").open('{');
    out_.key("messages").open('{');
    for (const auto& kind : model_.kinds()) {
      for (const auto& e : kind.events)
        if (e.object != nullptr) write_event(kind, e);
      for (const auto& d : kind.deliveries)
        if (d.object != nullptr) write_delivery(kind, d);
    }
    for (const auto& [name, what] : platform_events) write_platform(name, what);
    out_.close('}').key("schemas").open('{');
    out_.key("CloudEvent").raw(*api::json_schema("{...CloudEvent}", api::describe(model_).types));
    out_.key("PlatformEvent").raw(*api::json_schema("map<string>", {}));
    out_.key("Delivery").raw(*api::json_schema(delivery_envelope, {}));
    out_.key("DeliveryHeaders").raw(delivery_headers);
    write_components(model_, out_);
    out_.close('}').close('}').close('}');
    return out_.take();
  }

 private:
  void reference(const std::string& to) {
    out_.open('{').pair("$ref", "#/components/" + to).close('}');
  }
  /// Deliveries are named within their kind.
  static std::string name_of(const kind_model& kind, const table_model& delivery) {
    return kind.name + '.' + delivery.wire_name;
  }

  void write_channel(std::string_view id, std::string_view address, std::string_view what,
                     std::vector<table_model> kind_model::*tables, bool events) {
    out_.key(id).open('{').pair("address", address).pair("description", what);
    if (!events)
      out_.key("parameters").raw(R"({"endpoint":{"description":"URL of the external system"}})");
    out_.key("messages").open('{');
    for (const auto& kind : model_.kinds())
      for (const auto& t : kind.*tables) {
        if (t.object == nullptr) continue;
        const auto name = events ? t.wire_name : name_of(kind, t);
        out_.key(name);
        reference("messages/" + name);
      }
    if (events)
      for (const auto& [name, of] : platform_events) {
        out_.key(name);
        reference(std::string("messages/") + name);
      }
    out_.close('}').close('}');
  }

  void write_operation(std::string_view id, std::string_view channel, std::string_view summary) {
    out_.key(id).open('{').pair("action", "send");
    out_.key("channel").open('{').pair("$ref", "#/channels/" + std::string(channel)).close('}');
    out_.pair("summary", summary).close('}');
  }

  void begin(std::string_view name, std::string_view summary) {
    out_.key(name).open('{').pair("name", name);
    if (!summary.empty()) out_.pair("summary", summary);
  }
  void governed(const kind_model& kind) {
    out_.key("tags").open('[').open('{').pair("name", kind.domain).close('}').close(']');
    out_.pair("x-kind", kind.name).pair("x-steward", kind.steward);
  }

  void write_wrapped(const std::string& type, const std::string& data) {
    out_.pair("contentType", "application/cloudevents+json");
    write_payload("CloudEvent", type, data);
  }
  void write_payload(const std::string& envelope, const std::string& type,
                     const std::string& data) {
    out_.key("payload").open('{').key("allOf").open('[');
    reference("schemas/" + envelope);
    out_.open('{').pair("type", "object").key("properties").open('{');
    out_.key("type").open('{').pair("const", type).close('}');
    out_.key("data");
    reference("schemas/" + data);
    out_.close('}').close('}').close(']').close('}');
  }

  void write_event(const kind_model& kind, const table_model& e) {
    begin(e.wire_name, e.doc);
    governed(kind);
    write_wrapped(e.wire_name, component_name(*e.object));
    out_.close('}');
  }
  void write_delivery(const kind_model& kind, const table_model& d) {
    begin(name_of(kind, d), d.doc);
    governed(kind);
    out_.pair("x-delivery", d.wire_name).key("headers");
    reference("schemas/DeliveryHeaders");
    write_payload("Delivery", d.wire_name, component_name(*d.object));
    out_.key("examples").open('[').open('{').pair("name", "every-field");
    out_.pair("summary",
              "Every field has a value here. A real delivery omits those that are empty.");
    out_.key("payload").raw(example_envelope(kind, d)).close('}').close(']');
    out_.close('}');
  }
  void write_platform(const std::string& name, std::string_view what) {
    begin(name, what);
    write_wrapped(name, "PlatformEvent");
    out_.close('}');
  }

  const schema_model& model_;
  json_text out_;
};

}  // namespace

std::vector<std::string_view> platform_event_types() {
  std::vector<std::string_view> types;
  types.reserve(platform_events.size());
  for (const auto& one : platform_events) types.emplace_back(one.first);
  return types;
}

std::string asyncapi_json(const schema_model& model) { return document(model).write(); }

}  // namespace millrace
