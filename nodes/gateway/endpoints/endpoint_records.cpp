// Pushed messages and rejected records.
// A push returns 200 only when every record in it is committed, counted or kept.
#include <cctype>

#include "nodes/adapters/kit/push_access.hpp"
#include "nodes/adapters/kit/transcript.hpp"
#include "nodes/adapters/webhook_signature.hpp"
#include "nodes/audit/audit_file.hpp"
#include "nodes/gateway/endpoints/endpoint_handlers.hpp"
#include "nodes/gateway/feeds/ledger_store.hpp"
#include "nodes/ingress/object_rights.hpp"
#include "nodes/services/endpoints/inbound_extras.hpp"
#include "nodes/services/messages/message_secrets.hpp"
#include "schemas/errors.hpp"
#include "schemas/text.hpp"

namespace millrace::gateway {
namespace {

endpoint_response reports_json(result<std::vector<endpoints::record_report>> reports) {
  if (!reports)  // the sender has to repeat the message, whatever the cause
    return http_status(reports.error().code) == 503 || reports.error().code == "request.too_large"
               ? reports.error()
               : error{"node.not_ready", reports.error().code + ": " + reports.error().detail};
  using enum endpoint_input::Status;
  std::map<endpoint_input::Status, std::size_t> count;
  auto records = json_value::make_array();
  for (auto& one : *reports) {
    ++count[one.status];
    auto item = json_value::make_object({{"status", endpoint_input::EnumNameStatus(one.status)},
                                         {"key", one.key},
                                         {"source", one.source},
                                         {"summary", one.summary},
                                         {"code", one.code},
                                         {"reason", one.reason}});
    if (one.number != 0) item.set("id", std::to_string(one.number));
    if (!one.unread.empty())
      item.set("unread", json_value::array(one.unread.begin(), one.unread.end()));
    records.push(std::move(item.set("commands", std::move(one.commands))));
  }
  auto out =
      json_value::make_object({{"received", reports->size()},
                               {"committed", count[committed]},
                               {"duplicate", count[duplicate]},
                               {"filtered", count[filtered]},
                               {"rejected", count[rejected] + count[waiting] + count[discarded]}});
  return std::move(out.set("records", std::move(records)));
}

/// Hides the secrets in a kept record as the message log does. Only a caller who may correct the
/// record sees it as it came.
class record_mask {
 public:
  explicit record_mask(const endpoint_call& in) : is_exact_(may_correct_records(in.c->who)) {
    if (is_exact_) return;
    if (const auto stored = in.read_endpoint())
      if (const auto resolved = in.inputs().factory.resolve(in.plant, *stored->definition))
        secrets_ = resolved->secrets;
  }

  [[nodiscard]] std::string operator()(const std::string& text) const {
    return is_exact_ ? text : messages::secret_remover(secrets_).from_body(text);
  }

 private:
  bool is_exact_;
  std::vector<std::string> secrets_;
};

json_value rejected_json(const endpoints::rejected_record& kept, const record_mask& mask) {
  return json_value::make_object({{"id", std::to_string(kept.number)},
                                  {"status", kept.waiting ? "waiting" : "rejected"},
                                  {"received_at", kept.received_at.to_string()},
                                  {"key", mask(kept.key)},
                                  {"source", mask(kept.source)},
                                  {"summary", mask(kept.summary)},
                                  {"code", kept.code},
                                  {"reason", mask(kept.reason)},
                                  {"corrected", kept.current->digest != kept.original->digest}});
}

connectors::pushed_message message_in(const call& c) {
  connectors::pushed_message out{c.request().body, {}, std::string(c.target.get("source"))};
  for (auto header : c.request().headers) {
    for (auto& letter : header.name)
      letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
    out.headers.emplace(std::move(header.name), std::move(header.value));
  }
  return out;
}

result<endpoints::input_options> push_options(const endpoint_call& in,
                                              const endpoints::definition& endpoint) {
  const auto& from = in.c->who.who;
  const bool built_in = in.name == endpoints::documents_endpoint;
  const bool is_operator = (from.systems & endpoints::system_bit(System::ops)) != 0;
  if (!built_in && !is_operator && !from.name.empty() &&
      (from.systems & endpoints::system_bit(endpoint.system)) == 0)
    return error{"command.not_owner", "This endpoint needs a token for " +
                                          std::string(EnumNameSystem(endpoint.system)) +
                                          " or ops."};
  endpoints::input_options out;
  out.sender = in.person();
  if (built_in && !is_operator) out.allowed = from.systems;
  for (const auto& [key, value] : in.c->target.query) {
    if (key == "source") continue;
    if (key == "dry_run") {
      if (value != "true" && value != "false") return invalid_field(key, "must be true or false");
      if (value == "true") out.mode = endpoints::run_mode::dry_run;
    } else if (built_in) {
      out.overrides.push_back(key + '=' + value);
    } else if (!from.name.empty()) {  // webhook senders add parameters of their own
      return invalid_field(key, "unknown parameter");
    }
  }
  return out;
}

result<std::unique_ptr<endpoints::record_processor>> open_for_push(const endpoint_call& in) {
  const auto stored = in.read_endpoint();
  if (!stored) return stored.error();
  const auto& endpoint = *stored->definition;
  if (!endpoint.input) return error{"request.invalid", "Endpoint " + in.name + " has no input."};
  auto options = push_options(in, endpoint);
  if (!options) return options.error();
  auto opened =
      endpoints::record_processor::open(in.inputs(), in.plant, endpoint, std::move(*options));
  if (opened || stored->version == 0) return opened;
  return error{"node.not_ready",
               "This node cannot open the endpoint. Run `millrace endpoint test` against it."};
}

endpoints::input_ledger ledger_for(const endpoint_call& in) {
  return {in.blocking(), in.plant, in.name, in.person()};
}

result<endpoints::rejected_record> rejected_in(const endpoint_call& in) {
  return ledger_for(in).rejected(
      static_cast<std::uint32_t>(std::max(parse_number(in.record, UINT32_MAX), 0LL)));
}

/// For a message that a subscription has set aside.
endpoint_response send_again(const endpoint_call& in, const endpoints::rejected_record& kept) {
  auto ledger = ledger_for(in);
  const auto found = feeds::retry_kept_message(ledger, kept);
  if (!found) return found.error();
  endpoints::record_report report{0,  kept.key, kept.source, kept.summary, found->record->status,
                                  {}, {}};
  if (const auto& open = found->rejection) {
    report.number = open->number;
    report.code = open->code;
    report.reason = open->reason;
  } else if (report.status != endpoint_input::Status::discarded) {
    report.status = endpoint_input::Status::committed;
  }
  return reports_json(std::vector{std::move(report)});
}

endpoint_response run_again(const endpoint_call& in, std::optional<std::string> correction) {
  const auto stored = in.read_endpoint();
  if (!stored) return stored.error();
  const auto kept = rejected_in(in);
  if (!kept) return kept.error();
  if (connectors::find_feed(stored->definition->connector) != nullptr) {
    if (!correction) return send_again(in, *kept);
    return invalid_field("content", "an event cannot be corrected; change the mapping, and retry");
  }
  auto options = endpoints::options_of(*kept, endpoints::run_mode::normal);
  options.operator_name = in.person();
  const auto processor =
      endpoints::record_processor::open(in.inputs(), in.plant, *stored->definition, options);
  if (!processor) return processor.error();
  return reports_json((*processor)->retry(*kept, std::move(correction)));
}

/// For a message without a token.
result<void> authenticate_push(endpoints::record_processor& processor,
                               const connectors::pushed_message& message,
                               std::string_view authorization) {
  const auto& settings = processor.resolved().context.settings;
  if (connectors::has_basic_credentials(settings, authorization)) return {};
  const auto proven = processor.input().authenticate(message);
  if (proven) return {};
  const bool needs_password =
      connectors::takes_basic_credentials(settings) && proven.error().code == "auth.missing";
  return error{"auth.invalid", needs_password ? "The user name or password is missing or wrong."
                                              : proven.error().detail};
}

endpoint_response take_push(const endpoint_call& in, endpoints::record_processor& processor,
                            const connectors::pushed_message& message) {
  if (in.c->who.who.name.empty())
    if (auto proven = authenticate_push(processor, message, in.c->request().get("Authorization"));
        !proven)
      return proven.error();
  if (message.body.empty()) return error{"request.invalid", "The body is empty."};
  const endpoints::upload_budget::turn turn(in.inputs().uploads, message.body.size(),
                                            [&in] { return in.c->exchange->abandoned(); });
  if (!turn) return error{"node.not_ready", "Too many large messages are waiting. Retry later."};
  const connectors::transcript recording;
  auto reports = processor.take_pushed(message);
  // A record is logged together with its envelope, but this message may have had none.
  if (reports && reports->empty() && in.inputs().log != nullptr &&
      in.c->target.get("dry_run") != "true") {
    const auto& endpoint = processor.resolved();
    messages::log_envelopes(*in.inputs().log, endpoint.context,
                            std::make_shared<const std::vector<std::string>>(endpoint.secrets));
  }
  return reports_json(std::move(reports));
}

}  // namespace

push_response answer_push(const endpoint_call& in) {
  const bool anonymous = in.c->who.who.name.empty();
  const error unauthenticated{"auth.invalid",
                              "The request has neither a valid token nor a valid signature."};
  if (anonymous && in.name == endpoints::documents_endpoint) return {unauthenticated};
  const auto processor = open_for_push(in);
  if (!processor)
    return {anonymous && http_status(processor.error().code) != 503 ? unauthenticated
                                                                    : processor.error()};
  const auto message = message_in(*in.c);
  push_response out{take_push(in, **processor, message)};
  out.takes_basic = connectors::takes_basic_credentials((*processor)->resolved().context.settings);
  // A dry run is for a person, as is `millrace ingest`, which sends that header.
  if (in.c->target.get("dry_run") != "true" && in.c->request().get("Millrace-Report") != "true")
    out.reply = (*processor)->input().reply(message, out.report);
  return out;
}

endpoint_response push_records(const endpoint_call& in) { return answer_push(in).report; }

endpoint_response list_rejected(const endpoint_call& in) {
  const auto limit = limit_of(in.c->target);
  if (limit < 1) return invalid_field("limit", "must be 1 to 1000");
  const auto cursor = in.c->target.get("cursor");
  const auto after = cursor.empty() ? 0 : parse_number(cursor, UINT32_MAX);
  if (after < 0) return error{"cursor.invalid", "Use `next` of the previous page."};
  const auto page =
      ledger_for(in).list(static_cast<std::uint32_t>(after), static_cast<std::uint32_t>(limit));
  if (!page) return page.error();
  // The records of a removed endpoint stay readable.
  if (page->empty() && after == 0)
    if (const auto stored = in.read_endpoint(); !stored) return stored.error();
  auto items = json_value::make_array();
  const record_mask mask(in);
  for (const auto& kept : *page) items.push(rejected_json(kept, mask));
  const auto next =
      std::ssize(*page) == limit ? json_value(std::to_string(page->back().number)) : json_value();
  return json_value::make_object({{"items", std::move(items)}, {"next", next}});
}

endpoint_response show_rejected(const endpoint_call& in) {
  const auto kept = rejected_in(in);
  if (!kept) return kept.error();
  auto content = ledger_for(in).load(kept->record, *kept->current);
  if (!content) return content.error();
  const record_mask mask(in);
  auto out = rejected_json(*kept, mask);
  *content = mask(*content);
  if (is_utf8(*content)) out.set("content", *content);
  out.set("content_base64", encode_base64(*content));
  if (kept->current->digest == kept->original->digest) return out;
  content = ledger_for(in).load(kept->record, *kept->original);
  if (!content) return content.error();
  return std::move(out.set("original_base64", encode_base64(mask(*content))));
}

endpoint_response retry_rejected(const endpoint_call& in) {
  if (auto body = in.body({}); !body) return body;
  return run_again(in, std::nullopt);
}

endpoint_response correct_rejected(const endpoint_call& in) {
  const auto body = in.body({"content", "content_base64"});
  if (!body) return body;
  if (body->members().size() != 1 || body->members().front().value.text().empty())
    return invalid_field("content", "give the record as text here, or as content_base64");
  if (body->has("content")) return run_again(in, body->text("content"));
  const auto decoded = audit::from_base64(body->text("content_base64"));
  if (!decoded) return invalid_field("content_base64", "is not Base64");
  return run_again(in, std::string(decoded->begin(), decoded->end()));
}

endpoint_response discard_rejected(const endpoint_call& in) {
  const auto body = in.body({"reason"});
  if (!body) return body;
  if (body->text("reason").empty()) return invalid_field("reason", "is required");
  const auto kept = rejected_in(in);
  if (!kept) return kept.error();
  const std::lock_guard lock(in.inputs().record_mutex(in.plant, in.name));
  if (const auto discarded = ledger_for(in).discard(*kept, body->text("reason")); !discarded)
    return discarded.error();
  return json_value::make_object({{"id", in.record}, {"status", "discarded"}});
}

}  // namespace millrace::gateway
