// Health, self-description, bulk commands, events and the audit trail,
// and the types that all areas share.
#include "schemas/api/areas.hpp"

namespace millrace::api {
namespace {

void declare_shared_types(description& out) {
  out.types["Paging"] = R"({limit?: integer, cursor? "`next` of the previous page"})";
  out.types["Consistency"] = "`leader`|`linearizable`|`local`";
  out.types["Actor"] = R"({address "plant/kind/id", sequence: integer, changed_at?: Time,
      state: map<any>})";
  out.types["Event"] = "{type, data?: map<any>}";
  out.types["Exception"] = "{id, code, reason?}";
  out.types["CommandResult"] = R"({address, sequence?: integer
      "Absent while the outcome is pending", events: Event[], correlation, process?
      "The workflow that the command started", exception?: Exception
      "With 202: the fact was parked", transaction?
      "With 202: where to follow the pending outcome", state?: map<any>
      "The state at `sequence`, if it is still available"})";
  out.types["CloudEvent"] = R"({specversion: `1.0`, id, source "/v1/plants/{plant}", type,
      subject? "kind/id", time: Time, datacontenttype: `application/json`, correlationid?,
      causationid?, principal?, onbehalfof?, sequence "The actor's version after the event",
      position "Sorts the events of one source when compared as a string", data?: map<any>
      "The AsyncAPI document defines it for each type"})";
  out.types["History"] =
      "{address, items: CloudEvent[], next: string|null, truncated?: Truncation}";
}

void declare_health(description& out) {
  out.add({.route = "GET /healthz",
           .summary = "Check that the process is alive",
           .needs = access::open,
           .plants = scope::none,
           .response = "{status: `ok`}",
           .label = "platform",
           .before_ready = true});
  out.add({.route = "GET /readyz",
           .summary = "Check that the node is ready to serve",
           .needs = access::open,
           .plants = scope::none,
           .response = "{status: `ok`}",
           .label = "platform",
           .before_ready = true});
  out.add({.route = "GET /metrics",
           .summary = "Read metrics in the Prometheus text format",
           .needs = access::open,
           .plants = scope::cluster,
           .other_responses = {{200, "string", "text/plain"}},
           .label = "platform",
           .before_ready = true});
  out.add({.route = "GET /openapi.json",
           .summary = "Read this document",
           .needs = access::open,
           .plants = scope::none,
           .response = R"({openapi, info: map<any>, security: map<string[]>[],
             paths: map<any>, components: map<any>})",
           .label = "platform",
           .before_ready = true});
  out.add({.route = "GET /asyncapi.json",
           .summary = "Read the AsyncAPI document of events and deliveries",
           .needs = access::open,
           .plants = scope::none,
           .response = R"({asyncapi, info: map<any>, defaultContentType, channels: map<any>,
             operations: map<any>, components: map<any>})",
           .label = "platform",
           .before_ready = true});
}

void declare_catalogue(description& out) {
  out.types["PlantStatus"] = R"({plant, generation: integer, term: integer, commit: integer,
      applied: integer, checkpoint: integer, resident: integer, in_flight: integer,
      parked: integer, timers: integer, quarantined: integer, chain_head?,
      supervision: Supervision, quarantined_actors?: {actor, reason}[]})";
  out.types["Kind"] = "{kind, collection, domain, steward, process: boolean}";
  out.types["KindDetails"] = R"({...Kind, commands: {name, doc?, fact: boolean, owners,
      creates: boolean, signed: boolean, lane: integer, fields: {name,
      type: `text`|`decimal`|`time`|`number`|`boolean`|`list`|`json`, required: boolean, doc?,
      values?: string[]}[]}[], events: string[], indexes: string[], rows: string[],
      refusals: {code, title?}[]})";
  out.add({.route = "GET /v1/plants",
           .summary = "List the plants with their journal positions",
           .needs = access::read,
           .plants = scope::filtered,
           .response = "page<PlantStatus>",
           .id = "plant.list"});
  out.add({.route = "GET /v1/schemas",
           .summary = "List the kinds",
           .needs = access::read,
           .plants = scope::none,
           .response = "page<Kind>"});
  out.add({.route = "GET /v1/schemas/{kind}",
           .summary = "Show a kind's commands, events, indexes and rejections",
           .needs = access::read,
           .plants = scope::none,
           .response = "KindDetails"});
  out.add({.route = "GET /v1/xref",
           .summary = "Find an actor by its number in an external system",
           .needs = access::read,
           .plants = scope::filtered,
           .query = "system, id",
           .response = "{items: Actor[], next: string|null, unreadable?: string[]}"});
  out.add({.route = "GET /v1/processes",
           .summary = "List long-running workflows with their steps and waits",
           .needs = access::read,
           .plants = scope::filtered,
           .query = "plant?, kind?, ...Paging",
           .response = "{items: Actor[], next: string|null, unreadable?: string[]}",
           .label = "process"});
}

void declare_bulk(description& out) {
  out.types["BulkCommand"] = R"({address "kind/id", command, body?: map<any>,
      idempotency_key?, if_match?})";
  out.types["BulkResult"] = R"({status: integer, replayed?: boolean, ...CommandResult} |
      {status: integer, replayed?: boolean, address?, problem: Problem})";
  out.add({.route = "POST /v1/plants/{plant}/commands",
           .summary = "Send up to 1,000 commands, each with its own result",
           .needs = access::write,
           .plants = scope::path,
           .request = "{commands: BulkCommand[]}|BulkCommand[]",
           .response = "{results: BulkResult[]}",
           .label = "bulk"});
}

void declare_events(description& out) {
  out.types["Hop"] =
      R"({at?: Time, what, plant?, actor?, type?, principal?, code?, detail?, system?,
      document?, index?: integer, sequence?: integer, attempt?: integer})";
  out.add({.route = "GET /v1/events",
           .summary = "Read events by page, or live as Server-Sent Events",
           .needs = access::read,
           .plants = scope::filtered,
           .query = R"(plant? "Comma-separated", after?
             "A cursor, 0 for the start, or now", type? "A prefix of the type",
             limit?: integer, actor? "kind/id", correlation?)",
           .response = "{items: CloudEvent[], next, at_head: boolean}",
           .other_responses = {{200, "string", "text/event-stream"}},
           .label = "events"});
  out.add({.route = "GET /v1/export",
           .summary = "Export events, one per line; Link names the next page",
           .needs = access::read,
           .plants = scope::filtered,
           .query = "plant?, from?, types?",
           .other_responses = {{200, "CloudEvent", "application/x-ndjson"}},
           .label = "events"});
  out.add({.route = "GET /v1/transactions/{correlation}",
           .summary = "Trace every hop of a business transaction",
           .needs = access::read,
           .plants = scope::filtered,
           .response = "{correlation, partial?: boolean, missing?: string[], hops: Hop[]}",
           .label = "process"});
}

void declare_audit(description& out) {
  out.types["AuditQuery"] = R"({plant, from? "A position or a time", to?
      "A position or a time", actor?, principal?, ...Paging})";
  out.types["Truncation"] = R"({first: integer
      "The oldest retained journal entry; the requested range begins earlier", since?: Time})";
  out.types["AuditRecord"] = R"({index: integer, record: integer, at?: Time, actor?,
      sequence: integer, source, command?, principal?, system?, on_behalf_of?, outcome, code?,
      detail?, correlation?, causation?, events?: Event[], signature?: {meaning, reason},
      parked?: {exception, code, reason?, principal?, body?: map<any>}, resolved?: {exception,
      how, reason?}, delivery?: {number: integer, end, document?, detail?, by?}})";
  out.types["AuditEntry"] = R"({index: integer, chain, term?: integer, type?, payload?
      "Base64", records?: AuditRecord[]})";
  out.add({.route = "GET /v1/audit",
           .summary = "Read a plant's audit trail, oldest first",
           .needs = access::operator_read,
           .plants = scope::query,
           .query = R"(...AuditQuery, clients?: boolean "Only commands that clients have sent")",
           .response = "{items: AuditRecord[], next: string|null, truncated?: Truncation}"});
  out.add({.route = "GET /v1/audit/entries",
           .summary = "Read journal entries with their hash chain",
           .needs = access::operator_read,
           .plants = scope::query,
           .query = "...AuditQuery",
           .response = R"({plant, generation: integer, before?, entries: AuditEntry[],
             version? "Of the node that wrote the records", truncated?: Truncation,
             next: string|null})"});
}

}  // namespace

void describe_platform(description& out) {
  declare_shared_types(out);
  declare_health(out);
  declare_catalogue(out);
  declare_bulk(out);
  declare_events(out);
  declare_audit(out);
}

}  // namespace millrace::api
