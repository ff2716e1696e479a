// The output of the mqtt connector: its topics, and the reply that it expects unless the mapping
// describes another.
#include "nodes/adapters/exchange/sender_output.hpp"
#include "nodes/adapters/kit/outcomes.hpp"
#include "nodes/adapters/mapping/request_details.hpp"
#include "nodes/adapters/mqtt/mqtt_transport.hpp"

namespace millrace::connectors::mqtt {
namespace {

const json_value& usual_reply() {
  static const auto conditions = *json_value::parse(
      R"({"booked": {"/status": "done"}, "rejected": {"/status": "rejected"}, "reason": "/message"})");
  return conditions;
}

bool expects_usual_reply(const mapped_request& request) {
  const auto& details = details_of(request);
  return details.booked == *usual_reply().find("booked") &&
         details.rejected == *usual_reply().find("rejected");
}

session_options command_session(const endpoint_context& context) {
  return {.client_id = client_id_of(context) + "-commands",
          .topics = context.settings.list("reply_topic")};
}

/// Such a receiver replies alike to every copy, so its rejection of a repeat leaves no doubt.
std::optional<attempt_result> judge_usual_rejection(const attempt&, const mapped_request& request,
                                                    const transports::response& reply) {
  if (!expects_usual_reply(request)) return std::nullopt;
  const auto tree = decode_response(request, reply.body);
  if (!tree || tree->text("status") != "rejected") return std::nullopt;
  return attempt_refused("The receiver rejected the message: " + tree->text("message"));
}

}  // namespace

transports::transport command_transport() { return publishing_transport(command_session); }

result<std::unique_ptr<output>> open_command_output(const endpoint_context& context) {
  const auto& given = context.settings;
  exchange::output_preset preset{.default_rule = default_command_rule()};
  if (given.has("reply_topic")) preset.defaults = usual_reply();
  if (given.boolean("trust_broker")) preset.defaults.set("on_stored", "booked");
  preset.adjust = [start = given.text("command_topic")](mapped_request& request) -> result<void> {
    if (expects_usual_reply(request)) {
      request.document_pointer = "/document";
      request.response = {};
    }
    request.path.insert(0, start);
    if (is_topic(request.path)) return {};
    return error{"mapping.bad_value", request.path + " is not a valid topic."};
  };
  preset.judge = judge_usual_rejection;
  return exchange::open_output(command_transport(), context, std::move(preset));
}

json_value default_command_rule() {
  return *json_value::parse(R"({"path": "/{/type}", "body": {"$from": ""}})");
}

}  // namespace millrace::connectors::mqtt
