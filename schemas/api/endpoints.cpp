// Connectors, replicated endpoints and the records that they receive.
// See docs/guides/connect-a-system.md.
#include "schemas/api/areas.hpp"

namespace millrace::api {
namespace {

void declare_connectors(description& out) {
  out.types["Direction"] = "`in`|`out`|`both`";
  out.types["Connector"] = R"({name, summary, direction: Direction, settings: {name, type,
      required: boolean, secret: boolean, help, default?, min?: integer, max?: integer,
      choices?: string[]}[]})";
  out.add({.route = "GET /v1/connectors",
           .summary = "List the connectors with their settings",
           .needs = access::read,
           .plants = scope::none,
           .response = "{items: Connector[]}",
           .tag = "endpoints"});
  out.add({.route = "GET /v1/connectors/{name}",
           .summary = "Describe a connector",
           .needs = access::read,
           .plants = scope::none,
           .response = "Connector",
           .tag = "endpoints"});
}

void declare_endpoint_reads(description& out) {
  out.types["EndpointDefinition"] = R"({plant, name, system?, connector, direction: Direction,
      version: integer, changed_by, changed_at, reason?, settings: map<string|string[]>,
      files: map<{bytes: integer, sha256, version?: any}>})";
  out.types["EndpointInput"] = R"({received: integer, committed: integer, duplicate: integer,
      filtered: integer, rejected: integer, waiting: integer, discarded: integer, cursor,
      last_received_at?: Time, error?, failing_since?: Time, unread?: map<integer>})";
  out.types["EndpointOutput"] = R"({breaker, paused: boolean, waiting: integer, dead: integer,
      acknowledged: integer, last_success?: Time "Since the plant's leader took over",
      accepted?: integer "Of `waiting`, those that the system has, and whose result is to come",
      overdue?: integer, last_failure?: Time, last_error?})";
  out.types["EndpointFeed"] = R"({caught_up: boolean, copying: boolean, position?, lag_ms?: integer,
      set_aside?: integer "Messages of a subscription that are kept as rejected records",
      unreadable?: integer, last_success?: Time, error?, failing_since?: Time,
      gap?: {after, resumed?, found_at?: Time}})";
  out.types["Endpoint"] = R"({...EndpointDefinition, input?: EndpointInput,
      output?: EndpointOutput, feed?: EndpointFeed, nodes?: map<string>, replaced_by?,
      problems: string[] "The details of `findings`",
      findings: {code "That of the doctor's finding, or push_refused", detail, command?, subject?}[],
      last_test?: {at: Time, result: `passed`|`failed`|`skipped`, detail?} "Of this version",
      ignored_postings?: string[] "Posting types that the mapping keeps from the ERP",
      warnings?: MappingFinding[] "Faults of the mapping that do not prevent saving it"})";
  out.types["EndpointList"] = R"({items: Endpoint[], problems: string[], complete: boolean,
      missing: string[]})";
  out.add({.route = "GET /v1/cluster/endpoints",
           .summary = "List the endpoints of all plants with their problems",
           .needs = access::read,
           .plants = scope::filtered,
           .response = "EndpointList",
           .tag = "endpoints"});
  out.add({.route = "GET /v1/plants/{plant}/endpoints",
           .summary = "List a plant's endpoints",
           .needs = access::read,
           .plants = scope::path,
           .response = "EndpointList",
           .tag = "endpoints"});
  out.add({.route = "GET /v1/plants/{plant}/endpoints/{name}",
           .summary = "Show an endpoint's settings, counters and problems",
           .needs = access::read,
           .plants = scope::path,
           .response = "Endpoint",
           .tag = "endpoints"});
  out.add({.route = "GET /v1/plants/{plant}/endpoints/{name}/versions",
           .summary = "List every version of an endpoint",
           .needs = access::read,
           .plants = scope::path,
           .query = "...Paging",
           .response = "page<EndpointDefinition>",
           .tag = "endpoints"});
}

void declare_endpoint_changes(description& out) {
  out.types["EndpointChecks"] = R"({passed: boolean, checks: {name,
      result: `passed`|`skipped`|`warning`|`failed`, detail}[]})";
  out.add({.route = "POST /v1/plants/{plant}/endpoints",
           .summary = "Add an endpoint",
           .needs = access::operator_write,
           .plants = scope::path,
           .request = R"({name, system, connector, direction?: Direction,
             settings?: map<any>, reason?})",
           .response = "Endpoint",
           .tag = "endpoints"});
  out.add({.route = "PATCH /v1/plants/{plant}/endpoints/{name}",
           .summary = "Update an endpoint; a null setting is removed",
           .needs = access::operator_write,
           .plants = scope::path,
           .request = R"({connector?, direction?: Direction, settings?: map<any>,
             reset_cursor?: boolean, version?: integer, reason?})",
           .response = "Endpoint",
           .tag = "endpoints"});
  out.add({.route = "DELETE /v1/plants/{plant}/endpoints/{name}",
           .summary = "Remove an endpoint",
           .needs = access::operator_write,
           .plants = scope::path,
           .request = "{reason?}",
           .response = "{plant, name, removed: boolean}",
           .tag = "endpoints"});
  out.add({.route = "POST /v1/plants/{plant}/endpoints/{name}/test",
           .summary = "Check an endpoint against its external system",
           .needs = access::operator_write,
           .plants = scope::path,
           .request = "{allow_writes?: boolean, set_up?: boolean, batch?, material?}",
           .response = "EndpointChecks",
           .tag = "endpoints"});
  out.add({.route = "POST /v1/plants/{plant}/test-endpoint",
           .summary = "Check settings against the external system without saving them",
           .needs = access::operator_write,
           .plants = scope::path,
           .request = "{name, system, connector, direction?: Direction, settings?: map<any>}",
           .response = "EndpointChecks",
           .tag = "endpoints"});
}

void declare_mapping_tools(description& out) {
  out.types["MappingFinding"] = R"({pointer "The place in the mapping", detail})";
  out.types["MappingRequest"] = R"({name, status: `mapped`|`skipped`|`rejected`|`untried`,
      reason?, method?, path?, headers?: map<any>, body?: any, lookup?: any, ticket?})";
  out.types["MappingResult"] = R"({status: `mapped`|`ignored`|`filtered`|`rejected`|`unmapped`|
      `untried`,
      reason?, method?, path?, headers?: map<any>, body?: any, lookup?: any, ticket?, result?: any,
      source?, key?: any, commands?: any[], settles?: any[], stops?: any[], requests?: MappingRequest[]})";
  out.add({.route = "GET /v1/mappings/new",
           .summary = "Get a starting mapping for a system, with sample messages",
           .needs = access::read,
           .plants = scope::none,
           .query = "system, direction?: Direction",
           .response = R"({mapping "The file's text", envelopes: map<any>[], record?: map<any>})",
           .tag = "endpoints"});
  out.add({.route = "POST /v1/plants/{plant}/mappings/preview",
           .summary = "Check a mapping, and apply it to a sample without sending anything",
           .needs = access::operator_read,
           .plants = scope::path,
           .request = R"({mapping: string|map<any>, system? "Checks the coverage for this system",
             connector?, settings?: map<any>, sample? "Envelopes, or the system's message",
             format? "Of a sample that is a logged record"})",
           .response = R"({errors: MappingFinding[], warnings: MappingFinding[],
             results: MappingResult[], sample_error?})",
           .tag = "endpoints"});
  out.add({.route = "POST /v1/plants/{plant}/endpoints/{name}/replay",
           .summary = "Show which logged messages a changed mapping would treat differently",
           .needs = access::operator_read,
           .plants = scope::path,
           .request = R"({mapping: string|map<any>,
             limit?: integer "How many of the newest messages; default 1,000"})",
           .response = R"({replayed: integer, changed: integer,
             more: boolean "Older messages were not replayed",
             items: {message: map<any>, before: MappingResult, after: MappingResult,
                     changes: {pointer, before?: any, after?: any}[]}[] "The newest 100 that differ",
             warnings: MappingFinding[], complete: boolean, incomplete: string[]})",
           .tag = "endpoints"});
}

void declare_ingestion(description& out) {
  out.types["RecordReport"] = R"({id?, status, key, source, summary, code, reason,
      unread?: string[], commands: {kind, id, command, outcome, code?, detail?, body?: any,
      correlation?}[]})";
  out.types["IngestReport"] = R"({received: integer, committed: integer, duplicate: integer,
      filtered: integer, rejected: integer, records: RecordReport[]})";
  out.add({.route = "POST /v1/plants/{plant}/endpoints/{name}/records",
           .summary = "Push a message in the connector's format, with a token or a signature",
           .needs = access::write,
           .plants = scope::path,
           .query = "source?, dry_run?: boolean",
           .request = "bytes",
           .response = "IngestReport",
           .tag = "endpoints",
           .token_optional = true});
  out.add({.route = "POST /v1/plants/{plant}/documents",
           .summary = "Ingest IDoc or B2MML documents without a configured endpoint",
           .needs = access::write,
           .plants = scope::path,
           .query = "source?, dry_run?: boolean",
           .request = "bytes",
           .response = "IngestReport",
           .tag = "endpoints"});
}

void declare_rejected_records(description& out) {
  out.types["RejectedRecord"] = R"({id, status: `waiting`|`rejected`, received_at: Time, key,
      source, summary, code, reason, corrected: boolean})";
  out.add({.route = "GET /v1/plants/{plant}/endpoints/{name}/rejected",
           .summary = "List rejected records, oldest first",
           .needs = access::read,
           .plants = scope::path,
           .query = "...Paging",
           .response = "page<RejectedRecord>",
           .tag = "endpoints"});
  out.add({.route = "GET /v1/plants/{plant}/endpoints/{name}/rejected/{id}",
           .summary = "Show a rejected record with its content",
           .needs = access::read,
           .plants = scope::path,
           .response = "{...RejectedRecord, content?, content_base64, original_base64?}",
           .tag = "endpoints"});
  out.add({.route = "POST /v1/plants/{plant}/endpoints/{name}/rejected/{id}/retry",
           .summary = "Retry a rejected record",
           .needs = access::operator_write,
           .plants = scope::path,
           .request = "{}",
           .response = "IngestReport",
           .tag = "endpoints"});
  out.add({.route = "POST /v1/plants/{plant}/endpoints/{name}/rejected/{id}/correct",
           .summary = "Correct and retry a record",
           .needs = access::operator_write,
           .plants = scope::path,
           .request = "{content}|{content_base64}",
           .response = "IngestReport",
           .tag = "endpoints"});
  out.add({.route = "POST /v1/plants/{plant}/endpoints/{name}/rejected/{id}/discard",
           .summary = "Discard a rejected record",
           .needs = access::operator_write,
           .plants = scope::path,
           .request = "{reason}",
           .response = "{id, status: `discarded`}",
           .tag = "endpoints"});
}

}  // namespace

void describe_endpoints(description& out) {
  declare_connectors(out);
  declare_endpoint_reads(out);
  declare_endpoint_changes(out);
  declare_mapping_tools(out);
  declare_ingestion(out);
  declare_rejected_records(out);
}

}  // namespace millrace::api
