// Links and ids are Millrace's own values, so no secret is looked for in them.
#include "nodes/services/endpoints/message_sources.hpp"

#include <set>

#include "nodes/adapters/kit/envelopes.hpp"
#include "nodes/adapters/kit/transcript.hpp"
#include "nodes/adapters/rest/rest_message.hpp"
#include "nodes/services/endpoints/inbound_extras.hpp"
#include "nodes/services/endpoints/sent_events.hpp"
#include "nodes/services/messages/message_log.hpp"
#include "nodes/services/messages/message_secrets.hpp"
#include "schemas/json.hpp"

namespace millrace::messages {
namespace {

constexpr std::size_t message_overhead_bytes = 1'500;  // of a queued message, besides its bodies
constexpr std::size_t logged_note_bytes_max = 2'000;

std::string logged_note(const secret_remover& remover, const std::string& text) {
  if (text.empty()) return {};
  bool is_cut = false;
  return remover.from_body(connectors::kept_part(text, logged_note_bytes_max, is_cut));
}

std::string_view outcome_name(const attempt_result& outcome) {
  switch (outcome.what) {
    case attempt_result::verdict::acknowledged:
      return outcome.not_sent ? "not_sent" : outcome.pending ? "pending" : "acknowledged";
    case attempt_result::verdict::dead:
      return "dead";
    case attempt_result::verdict::accepted:
      return "accepted";
    case attempt_result::verdict::retry:
    case attempt_result::verdict::gone:
      break;
  }
  return "retry";
}

std::string links_of(const attempt& a, const table_model& type) {
  static constexpr std::pair<std::string_view, std::string_view> pointers[] = {
      {"order/", "/order"},
      {"batch/", "/batch"},
      {"batch/", "/movement/batch"},
      {"hold/", "/hold"},
      {"shipment/", "/shipment"}};
  std::string out;
  for (const auto& [kind, pointer] : pointers)
    if (const auto id = field_text(type, *a.body, pointer); id && !id->empty())
      out.append(kind).append(*id).append("\n");
  return out.empty() ? a.actor : out;
}

/// One list for every part of a message, because a response may echo what an earlier request sent.
std::vector<std::string> all_credentials(std::vector<std::string> stored,
                                         const connectors::transcript_content& wire) {
  for (const auto& exchange : wire.exchanges)
    for (const auto& one : exchange.credentials)
      if (std::ranges::count(stored, one) == 0) stored.push_back(one);
  return stored;
}

void describe_exchange(connectors::wire_exchange& from, const secret_remover& remover,
                       new_message& to) {
  const auto number = to.exchanges();
  to.texts.resize(to.texts.size() + new_message::part_count);
  const auto set = [&](part p, std::string text) {
    to.texts[new_message::index_of(number, p)] = std::move(text);
  };
  bool signs_in = false;
  if (from.sends_envelope)
    set(part::sends_input, "yes");
  else
    set(part::request, remover.from_body(std::move(from.request), &signs_in));
  // A session key can be anywhere in the response to a sign-in.
  set(part::response, signs_in && !from.response.empty()
                          ? "[secret]"
                          : remover.from_body(std::move(from.response)));
  set(part::method, std::move(from.method));
  set(part::target, remover.from_target(from.target));
  set(part::status, logged_note(remover, from.status));
  set(part::request_headers, remover.from_headers(from.request_headers));
  set(part::response_headers, remover.from_headers(from.response_headers));
  if (from.is_cut) set(part::cut, "cut");
}

struct logged_attempt {
  logged_attempt(attempt a, std::string name, shared_secrets known)
      : sent(std::move(a)), endpoint(std::move(name)), secrets(std::move(known)) {}

  attempt sent;
  std::string endpoint;
  shared_secrets secrets;
  std::chrono::steady_clock::time_point started = std::chrono::steady_clock::now();
  std::chrono::steady_clock::duration duration = {};
  attempt_result outcome = {};
  connectors::transcript_content wire = {};

  void describe(new_message& to) {
    const auto credentials = all_credentials(*secrets, wire);
    const secret_remover remover(credentials);
    to[field::plant] = sent.plant;
    to[field::endpoint] = endpoint;
    to[field::system] = EnumNameSystem(sent.system);
    to[field::direction] = "out";
    to[field::outcome] = outcome_name(outcome);
    if (outcome.what != attempt_result::verdict::acknowledged &&
        outcome.what != attempt_result::verdict::accepted)
      to[field::problem] = "problem";
    to[field::attempt] = std::to_string(sent.attempt);
    to[field::duration_ms] = std::to_string(duration / std::chrono::milliseconds(1));
    to[field::document] = outcome.document;  // the output has removed its secrets
    to[field::detail] = logged_note(remover, outcome.detail);
    to[field::delivery] = sent.plant + '~' + std::to_string(sent.number);
    to[field::key] = sent.reference;
    to[field::correlation] = sent.correlation;
    to[field::actor] = sent.actor;
    if (wire.omitted > 0) to[field::omitted] = std::to_string(wire.omitted);
    if (auto envelope = take_envelope()) {
      const auto& type = *schema_model::built_in().kind(sent.kind)->delivery(sent.member);
      bool is_cut = false;
      to[field::summary] = type.wire_name;
      to[field::links] = links_of(sent, type);
      if (envelope->size() > logged_input_bytes_max)
        *envelope = connectors::kept_part(*envelope, logged_input_bytes_max, is_cut);
      to[field::input] = remover.from_body(*std::move(envelope));
      if (is_cut) to[field::cut] = "cut";
    }
    for (auto& one : wire.exchanges) describe_exchange(one, remover, to);
  }

  /// Renders the envelope only if no exchange has it. Marks the exchanges that sent it.
  result<std::string> take_envelope() {
    for (auto& one : wire.exchanges)
      if (one.sends_envelope && !one.is_cut) return std::move(one.request);
    auto made = envelope_of(schema_model::built_in(), sent);
    for (auto& one : wire.exchanges) one.sends_envelope = made && one.request == *made;
    return made;
  }
};

struct logged_record {
  std::string plant, endpoint;
  System system;
  shared_secrets secrets;
  std::string content = {}, format = {};
  endpoints::record_report report = {};
  bool is_cut = false;

  void describe(new_message& to) {
    using endpoint_input::Status;
    const secret_remover remover(*secrets);
    to[field::plant] = plant;
    to[field::endpoint] = endpoint;
    if (system != System::none) to[field::system] = EnumNameSystem(system);
    to[field::direction] = "in";
    to[field::outcome] = endpoint_input::EnumNameStatus(report.status);
    if (report.status == Status::rejected || report.status == Status::waiting)
      to[field::problem] = "problem";
    to[field::summary] = logged_note(remover, report.summary);
    to[field::key] = logged_note(remover, report.key);
    to[field::source] = logged_note(remover, report.source);
    to[field::detail] = logged_note(remover, report.reason);
    to[field::format] = format;
    to[field::input] = remover.from_body(std::move(content));
    to[field::commands] = remover.from_body(report.commands.dump());
    if (is_cut) to[field::cut] = "cut";
    std::set<std::string> seen;
    for (const auto& line : report.commands.items())
      if (auto link = line.text("kind") + '/' + line.text("id"); seen.insert(link).second)
        to[field::links] += link.substr(0, logged_note_bytes_max) + '\n';
  }
};

}  // namespace

std::function<void(attempt_result)> logging_callback(message_log& log, const attempt& a,
                                                     std::string endpoint, shared_secrets secrets,
                                                     std::function<void(attempt_result)> next) {
  if (!log.is_on()) return next;
  auto entry = std::make_shared<logged_attempt>(a, std::move(endpoint), std::move(secrets));
  return [&log, kept = std::move(entry), finish = std::move(next)](attempt_result outcome) {
    kept->duration = std::chrono::steady_clock::now() - kept->started;
    kept->outcome = outcome;
    kept->wire = connectors::transcript::take();
    const auto body_bytes = kept->sent.body ? kept->sent.body->size() : 0;
    log.add(message_overhead_bytes + body_bytes + kept->wire.bytes,
            [kept](new_message& to) { kept->describe(to); });
    finish(std::move(outcome));
  };
}

void log_sent_events(message_log& log, const endpoints::resolved_endpoint& endpoint,
                     connectors::sent_message sent) {
  if (!log.is_on()) return;
  const auto bytes = message_overhead_bytes + sent.input.size() + sent.wire.bytes;
  const auto& from = endpoint.context;
  log.add(bytes, [kept = std::move(sent), known = endpoint.secrets, plant = from.plant,
                  name = from.name, system = from.system](new_message& to) mutable {
    known = all_credentials(std::move(known), kept.wire);
    const secret_remover remover(known);
    to[field::plant] = plant;
    to[field::endpoint] = name;
    to[field::system] = EnumNameSystem(system);
    to[field::direction] = "out";
    to[field::outcome] = kept.failure.empty() ? "acknowledged"
                         : kept.is_rejected   ? "dead"
                                              : "retry";
    to[field::document] = logged_note(remover, kept.document);
    if (!kept.failure.empty()) to[field::problem] = "problem";
    to[field::duration_ms] = std::to_string(kept.duration.count());
    to[field::summary] = std::move(kept.summary);
    to[field::key] = std::move(kept.key);
    to[field::links] = std::move(kept.links);
    to[field::detail] = logged_note(remover, kept.failure);
    bool is_cut = false;
    to[field::input] =
        remover.from_body(connectors::kept_part(kept.input, logged_input_bytes_max, is_cut));
    if (is_cut) to[field::cut] = "cut";
    for (auto& one : kept.wire.exchanges) describe_exchange(one, remover, to);
  });
}

void log_extra(message_log& log, inbound_extra entry, shared_secrets secrets) {
  const auto bytes = message_overhead_bytes + entry.content.size();
  log.add(bytes, [kept = std::move(entry), known = std::move(secrets)](new_message& to) mutable {
    const secret_remover remover(*known);
    to[field::plant] = kept.plant;
    to[field::endpoint] = kept.endpoint;
    if (kept.system != System::none) to[field::system] = EnumNameSystem(kept.system);
    to[field::direction] = "in";
    to[field::outcome] = kept.outcome;
    if (kept.outcome == refused_outcome) to[field::problem] = "problem";
    to[field::source] = logged_note(remover, kept.source);
    to[field::detail] = logged_note(remover, kept.detail);
    to[field::input] = remover.from_body(std::move(kept.content));
    if (kept.is_cut) to[field::cut] = "cut";
  });
}

void log_envelopes(message_log& log, const connectors::endpoint_context& endpoint,
                   const shared_secrets& secrets) {
  for (const auto& text : connectors::take_envelopes()) {
    inbound_extra entry{envelope_outcome, endpoint.plant, endpoint.name, endpoint.system};
    entry.content = connectors::kept_part(text, logged_input_bytes_max, entry.is_cut);
    entry.detail = "The parts of a message outside its records, which are logged one by one.";
    log_extra(log, std::move(entry), secrets);
  }
}

void log_record(message_log& log, const connectors::endpoint_context& endpoint,
                const shared_secrets& secrets, const connectors::input_record& record,
                const endpoints::record_report& report) {
  if (!log.is_on()) return;
  log_envelopes(log, endpoint, secrets);
  logged_record entry{endpoint.plant, endpoint.name, endpoint.system, secrets};
  entry.content = connectors::kept_part(record.content, logged_input_bytes_max, entry.is_cut);
  entry.format = connectors::kept_part(record.format, logged_input_bytes_max, entry.is_cut);
  entry.report = report;
  if (const auto& lines = report.commands.items(); lines.size() > logged_commands_max) {
    entry.report.commands = json_value::array(lines.begin(), lines.begin() + logged_commands_max);
    entry.is_cut = true;
  }
  const auto bytes = message_overhead_bytes * (1 + entry.report.commands.items().size() / 2) +
                     entry.content.size() + entry.format.size();
  log.add(bytes, [kept = std::move(entry)](new_message& to) mutable { kept.describe(to); });
}

}  // namespace millrace::messages
