"""limits.md. In its text, `{cell.command_bytes_max}` is the constant of that name in the file that SOURCES calls `cell`.

A line that ends in a backslash continues on the next one.
"""

from .constants import Constants, ListLimits, Number

SOURCES = {
    "acceptances": "cluster/state/acceptances.hpp",
    "allowance": "nodes/adapters/mapping/script_allowance.cpp",
    "amqp_codec": "nodes/adapters/amqp/message_codec.hpp",
    "amqp_input": "nodes/adapters/amqp/amqp_receiver.cpp",
    "batch": "actors/inventory/batch.cpp",
    "batch_record": "nodes/gateway/domain/batch_record.cpp",
    "bodies": "nodes/http/body_budget.cpp",
    "capa": "actors/quality/capa.cpp",
    "cell": "cluster/cell/cell.hpp",
    "cell_run": "cluster/cell/cell_run.cpp",
    "clients": "actors/system/client_set.hpp",
    "custom": "actors/common/custom_fields.cpp",
    "custom_index": "actors/common/custom_fields.hpp",
    "departures": "actors/logistics/shipment_departures.cpp",
    "dry_run": "nodes/gateway/domain/rules_dry_run.cpp",
    "endpoint_jobs": "nodes/services/endpoints/endpoint_service.cpp",
    "epcis_chains": "nodes/adapters/epcis/epcis_chains.cpp",
    "epcis_event": "nodes/adapters/epcis/epcis_goods.hpp",
    "epcis_goods": "nodes/adapters/epcis/epcis_goods.cpp",
    "epcis_history": "actors/logistics/epcis_history.cpp",
    "expiry": "actors/inventory/effects/expiry.cpp",
    "export": "nodes/gateway/export.cpp",
    "file_names": "nodes/adapters/folder/file_names.hpp",
    "fixed": "nodes/adapters/format/fixed_format.cpp",
    "fixed_field": "nodes/adapters/format/fixed_field.cpp",
    "folders": "nodes/adapters/kit/files/folders.hpp",
    "format": "nodes/adapters/format/format.hpp",
    "grants": "actors/inventory/batch_grants.cpp",
    "handling_unit": "actors/logistics/handling_unit.cpp",
    "held_units": "actors/inventory/batch_held_units.cpp",
    "history": "actors/inventory/history/history_import.hpp",
    "host": "cluster/host/host_port.hpp",
    "http": "nodes/http/message.hpp",
    "idoc": "nodes/adapters/idoc/idoc_notations.hpp",
    "idoc_flat": "nodes/adapters/idoc/idoc_flat.cpp",
    "inspection": "actors/quality/inspection_parts.hpp",
    "json": "nodes/common/json_input.hpp",
    "json_reader": "nodes/common/json_input.cpp",
    "kafka_position": "nodes/adapters/kafka/read_position.hpp",
    "kind": "cluster/kind.hpp",
    "lanes": "cluster/host/lanes.hpp",
    "ledger": "nodes/services/engine/input_ledger.cpp",
    "log_queue": "nodes/services/messages/message_log.hpp",
    "logged": "nodes/services/endpoints/message_sources.hpp",
    "lot_inspections": "actors/inventory/model/inspections.hpp",
    "lot_lines": "actors/inventory/model/ledger.hpp",
    "lot_searches": "actors/inventory/rules/searches.hpp",
    "mapping": "nodes/adapters/mapping.cpp",
    "mapping_requests": "nodes/adapters/mapping/mapping_requests.hpp",
    "mapping_rules": "nodes/adapters/mapping/request_rendering.cpp",
    "material": "actors/masterdata/material.cpp",
    "migration": "actors/platform/erp_migration.cpp",
    "native": "nodes/native/client_envelope.hpp",
    "node_toml": "config/node.toml",
    "nonconformance": "actors/quality/nonconformance.cpp",
    "onboarding": "actors/platform/onboarding.cpp",
    "order_holds": "actors/production/order_holds.cpp",
    "order_movements": "actors/production/order_movements.cpp",
    "ownership": "actors/policy/ownership.cpp",
    "package": "nodes/tables/workbook_package.hpp",
    "package_parts": "nodes/tables/workbook_package.cpp",
    "poll": "nodes/adapters/kit/http/http_access.hpp",
    "preview": "nodes/gateway/endpoints/mapping_handlers.cpp",
    "query": "cluster/host/host_query.cpp",
    "recipe": "actors/production/recipe.cpp",
    "rest": "nodes/adapters/rest/rest_adapter.hpp",
    "run": "actors/production/batch_run_parts.hpp",
    "script": "nodes/adapters/mapping/mapping_script.cpp",
    "secret_routes": "nodes/gateway/admin/secret_routes.cpp",
    "secrets": "actors/system/secret_set.hpp",
    "sending": "actors/inventory/batch_sending.cpp",
    "session": "nodes/http/session.cpp",
    "settings": "nodes/ingress/settings.hpp",
    "shipment": "actors/logistics/shipment.cpp",
    "sparkplug": "nodes/adapters/mqtt/sparkplug_payload.hpp",
    "settle": "nodes/adapters/mapping/mapping_settle.cpp",
    "sql": "nodes/adapters/sql/database.hpp",
    "stops": "nodes/adapters/kit/stops.hpp",
    "supplier": "actors/masterdata/supplier_parts.hpp",
    "sync": "actors/masterdata/master_data_sync.cpp",
    "table_header": "nodes/tables/header.cpp",
    "table_reader": "nodes/tables/reader.cpp",
    "timeline": "nodes/gateway/lookup/order_timeline.cpp",
    "transcript": "nodes/adapters/kit/transcript.hpp",
    "turns": "nodes/services/endpoints/upload_budget.hpp",
    "view": "nodes/gateway/domain/views.hpp",
    "views": "nodes/gateway/domain/views.cpp",
    "waiters": "actors/common/waiters.hpp",
    "window": "cluster/state/window.hpp",
    "work_center": "actors/maintenance/work_center.hpp",
    "workbook": "nodes/tables/workbook.cpp",
    "xml": "nodes/adapters/kit/xml/xml_text.hpp",
    "xml_split": "nodes/adapters/kit/xml/xml_split.cpp",
    "xml_stream": "nodes/tables/xml_stream.cpp",
    "xml_tags": "nodes/adapters/kit/xml/xml_tree.hpp",
    "xml_tree": "nodes/adapters/kit/xml/xml_tree.cpp",
}

PAGE = """# Limits

A limit rejects a request or splits a response into pages. It does not shorten a result silently.

There is no limit on the reports of an order, the lots of a material, the holds, reservations and genealogy links of a lot,
the lots of a hold, the results and samples of an inspection, or the size of an imported table.

## Requests

The [configuration](configuration.md) limits HTTP bodies, headers and bulk requests, and [Schemas](schemas.md) limits ids.
JSON may nest {json_reader.input_depth_max} levels deep, and a [native frame](native-protocol.md) may have \
{native.envelope_tables_max} tables.
One command may have {cell.command_bytes_max:bytes} in binary form (413 `request.too_large`).
Beyond {host.slot_stash_max} waiting requests per actor or {lanes.inputs_max} per plant, clients get 429 `plant.overloaded`
and should retry.

By default, a plant remembers idempotency keys for {window.age_us_max:days}, up to {window.ids_max} of them.
A UUIDv7 key from before that window gets `command.expired`.
A message that is uploaded to `…/documents` or `…/records` may have {http.document_bytes_max:bytes} (`document_bytes_max`).
It may take {session.upload_time_factor} times `handling_ms_max`, which is {push_minutes} minutes by default. \
If the sender stops waiting, the push continues,
unless it still waits for its turn or runs [Lua scripts](#connectors-and-files).
A node handles {endpoint_jobs.jobs_per_class_max} pushes with a token at a time, and as many without. \
Further ones get 429 `plant.overloaded`.

### Large bodies

A node reads a body of up to {http.small_body_bytes_max:bytes} from anyone. For a larger one it first checks the header,
so that nobody without the right can fill its memory:

| Request | Result |
| --- | --- |
| To a route that needs no token, such as `/v1/cluster/join` | 413 `request.too_large` |
| With a missing or wrong token; without the right for the route or plant | 401; 403 |
| A webhook to `…/records` without a valid token | Read, because its signature covers the body |

Large bodies share one budget per node, from their header until their response. It is a multiple of the larger of `document_bytes_max`
and `body_bytes_max`. Uploads and webhooks get only a part, so that they cannot crowd out bulk commands. A body that does not fit gets
503 `node.not_ready` with `Retry-After`. Bodies of up to {http.small_body_bytes_max:bytes} do not count.

| Bodies | Multiple | By default |
| --- | --- | --- |
| All | {bodies.largest_bodies_max} | {all_bodies:bytes} |
| Uploads to `…/documents` and `…/records` with a token | {uploads} | {all_uploads:bytes} |
| Webhooks without a token | {webhooks} | {all_webhooks:bytes} |

So that one sender cannot delay larger holds, a full budget still has a reserve of {bodies.reserved_bodies_max} bodies.
Each token may use it for one `place-hold` and one other request at a time, but not for uploads.

The budget counts the bytes as sent. The [records](#input-records) that are read from them take further memory. Anyone who can reach the
port can occupy the webhooks' part, for `body_ms_max` at a time. If that matters, give the sender a token.

Parsing and mapping a pushed message takes many times its size, so large pushes to a node take turns.
A push waits while the running ones have {turns.running_bytes_max:bytes} or more together. A very large one counts as only a part of that,
so it leaves room for others. A push of up to {turns.small_bytes_max:bytes} never waits, so that a pushed hold is not delayed.
At most {turns.waiting_max} pushes wait. Further ones get 503 `node.not_ready`, and should be sent again later.

A request has at most {json.json_values_max} JSON values (413 `request.too_large`). Each object, array, string, number, boolean and null
is one value. In a bulk request the limit applies to each entry.

### Fields

A list or text that is too long for its field gets 422 `request.invalid` with the field's name. The pages of the [kinds](kinds.md) have
every such limit. The main ones, per command:

| List | Items |
| --- | --- |
| Components of a material; of an order | {items[material.Define.components]}; {items[order.Create.components]} |
| Operations of a routing; of an order | {items[material.Define.routing]}; {items[order.Create.operations]} |
| Alternatives of a component | {items[material.Component.alternatives]} |
| Unit conversions of a material | {items[material.Define.conversions]} |
| Formula items; parameters of a recipe | {items[recipe.Define.formula]}; {items[recipe.Define.parameters]} |
| Phases of a recipe | {items[recipe.Define.phases]} |
| Characteristics of an inspection plan | {items[material.SetInspectionPlan.characteristics]} |
| Characteristics of an inspection | {items[inspection.Create.characteristics]} |
| Serial numbers in a lot command; in an order report | {items[batch.Receive.serials]}; {items[order.ReportProduction.serials]} |
| Serial numbers in an allocation; in a sample | {items[shipment.Allocate.serials]}; {items[inspection.DrawSample.serials]} |
| Items of a shipment | {items[shipment.Plan.items]} |
| Supplier lots of a quality event | {items[supplier.ReportQualityEvent.supplier_lots]} |
| Materials of a quality event | {items[supplier.ReportQualityEvent.materials]} |
| Lines of a disposition | {items[nonconformance.Dispose.lines]} |
| Lines in one part of a stock report | {items[stock_reconciliation.ReportStock.lines]} |

## Every actor

| Item | Limit | Beyond it |
| --- | --- | --- |
| State, without child rows | {kind.schema_state_bytes_max:bytes} | 413 `entry.too_large` |
| One decision | {cell.decision_bytes_max:bytes}, about 100,000 events or 50,000 messages | 413 `entry.too_large` |
| Parked facts from clients | {cell.cell_parked_max} or {cell.cell_parked_bytes_max:bytes} | 503 `exceptions.full`; \
the sender keeps the fact |
| Parked facts, including those from other actors | Twice as much | `exceptions.full` is journaled, \
and returned if the actor asked for a response |

If the decision on an internal message, timer or delivery result fails or is too large, and nobody waits for the response,
the input is listed at `/v1/exceptions`. Its code is `entry.too_large`, `kind.fault`, `decimal.range` or `command.poison`.
It is not retried automatically. Remove the cause, then `retry` or `discard` it as `ops`.

## Business objects

| Object | Limit | Beyond it (409) |
| --- | --- | --- |
| Lot | {grants.allocations_max} open allocations, naming {grants.allocated_serial_bytes_max:bytes} of serial numbers (about 40,000) \
| `batch.too_many` |
| Lot | {sending.transits_max} transfers in transit; {lot_inspections.inspections_max} inspections; {batch.stock_lines_max} stock lines \
| `batch.too_many` |
| Lot | {batch.counts_max} counts of a receipt or result at a place \
| `batch.too_many` |
| Handling unit | {handling_unit.contents_max} contents; {handling_unit.nested_units_max} handling units at all levels \
| `handling_unit.too_many` |
| Material | {material.revisions_max} revisions that are not retired | `material.revisions_full` |
| Recipe | {recipe.revisions_max} revisions that are not obsolete | `recipe.revisions_full` |
| Batch run | 10,000 each of parameters, milestones, input lots and output lots | `batch_run.too_large`; the report is parked |
| Shipment | {shipment.allocations_max} allocations, and {departures.departures_max} lines of reported departures | `shipment.too_many` |
| Nonconformance | {nonconformance.affected_max} named lots (descendants do not count); {nonconformance.capas_max} CAPAs \
| `nonconformance.too_many` |
| CAPA | {capa.actions_max} actions; {capa.links_max} nonconformances | `capa.too_many` |
| Work center | 2,000 open downtimes | `work_center.downs_full`; a reported downtime is parked |
| Master data distribution | {sync.plants_max} plants | `master_data_sync.too_many` |
| Plant | {ownership.delegations_max} delegations | `ownership.delegations_full` |
| Onboarding | {onboarding.files_max} files | `onboarding.too_many` |
| ERP migration | {migration.interfaces_max} legacy interfaces | `erp_migration.too_many` |

An object has at most {custom.custom_fields_max} [fields of your own](../domain/custom-fields.md), each with a name of 40 characters
and a value of 500 bytes. A command beyond that is rejected as a whole. \
Search finds only values of up to {custom_index.indexed_value_bytes_max:bytes}.

These limits reject nothing and err on the safe side:

- A lot tells {lot_lines.arrivals_max} untested receipts apart. Beyond that, the newest are inspected together. \
Of its other receipts, it tracks as many.
- A lot combines up to {lot_searches.kept_counts_max} of the latest counts of `locate`. \
If stock of an earlier count stays in doubt, send that count again.
- One hold that names more than {held_units.named_bytes_max:bytes} of serial numbers in one lot (about 30,000) holds the whole lot.
- A lot without batch management keeps {expiry.expiry_dates_max} expiry dates. Beyond that, \
the two closest dates merge into the earlier one.
- A material, supplier, work center or plant notifies {waiters.waiters_max} waiting order releases of a change. \
Others recheck on their timer.

### Below feature level 3

Until an [upgrade](../operations/upgrade.md) to feature level 3 is finished, these lower limits apply:

| Object | Limit |
| --- | --- |
| Any actor | {cell_run.early_parked_max} parked facts; about 1 MiB for one decision |
| Order | {order_movements.lots_max} input lots, and as many output lots; {order_holds.holds_max} holds |
| Lot | {grants.grants_max} reservations; {grants.grants_max} allocations, which name up to {grants.named_units_max} serial numbers |
| Inspection | {inspection.results_in_state} results; {inspection.samples_in_state} samples |
| Batch run | {run.parameters_max} parameters; {run.milestones_max} milestones; {run.lots_max} input lots, and as many output lots; \
{run.entries_max} entries |
| Material; recipe | {material.revisions_max_level_2}; {recipe.revisions_max_level_2} revisions |
| Work center | 100 open downtimes; {work_center.maintenance_in_state_max} open maintenance orders |
| Supplier | {supplier.containments_max} open containments |

## Clients, secrets and endpoints

| Item | Limit | Beyond it |
| --- | --- | --- |
| Clients of a cluster | {clients.clients_max} | `client_set.full` |
| One secret | {secret_routes.secret_bytes_max:bytes} | rejected |
| All secrets of a cluster, once encrypted | {secrets.total_bytes_max:bytes} | `secret_set.full` |
| Settings of an endpoint, including its mapping | {cell.command_bytes_max:bytes} | rejected |

## Responses

| Response | Limit | Beyond it |
| --- | --- | --- |
| Lists, rows, events, exceptions | {query.list_max} items a page | `next` cursor |
| A view without `?plant=` | {view.view_plants_max} plants | 422 |
| All pages of a trace | 500,000 lots, or the page size if larger | `complete: false`; narrow it by plant or depth |
| `/v1/export` | about {export.export_events_max} events or {export.export_bytes_max:bytes} | continue with `Link` or `Next-Cursor` |
| Order timeline | {timeline.timeline_related_max} each of lots, batch runs, exceptions per actor, \
and queued deliveries per key and system | `incomplete` names what is left out |
| Rules dry run | {dry_run.events_max} events | `next` cursor |
| Batch record | {batch_record.record_bytes_max:bytes} | 413 `request.too_large` |
| `/v1/transactions/{{id}}` | {query.hops_entries_max} journal entries per plant | a last hop `truncated`; \
page through `/v1/events?correlation=` |

Some states list only their first entries, such as a hold's lots. Their counts are complete, and the
rest are child rows. `waits_for` names only the first causes. See also the [limits per client](../operations/security.md).

### Pages

While a response has `next`, repeat the request with that value, URL-encoded, as `cursor`.

A page of a **recall or genealogy** has `genealogy_nodes_max` lots ({settings.genealogy_nodes_max}), or a smaller `limit`.
Only the last page can be `complete`. Each page repeats the trace. Status 410 means that earlier pages have changed: start again.
EPCIS has `millrace:next`.

A page of **`/v1/plants/{{plant}}/stock`** has `stock_batches_max` lots ({settings.stock_batches_max}), or `limit`.

- The first page has the sums over all lots: per material in `materials`, and at the top level if there is one material.
- `truncated` refers only to `items`. An unreadable lot fails the request with `actor.quarantined`.
- With `material`, only lots that have stock are read, and `as_of` is the time of the request. Otherwise, and in a plant commissioned
  below feature level 3, used-up lots are read too, and `as_of` is the latest change of any lot that was read.

A page of **`/v1/views/hold-board` and the other views** has {view.view_items_max} items per section, plant and status.
`count` is the size of the page and `total` covers all pages. Exceptions are counted in full;
`/v1/exceptions` lists those beyond the oldest {views.exceptions_shown_max}.

## Input records

These limits apply while a file, webhook, polled page or MQTT message is read. Input beyond a limit is kept as a
[rejected record](../guides/connect-a-system.md), and nothing of a file with too many records takes effect.
A poll fails instead, and is repeated.

| Item | Limit |
| --- | --- |
| Records in a file, webhook or `rest` page | {xml.documents_per_file_max} |
| Metrics in a Sparkplug message | {sparkplug.payload_metrics_max} |
| All records of a file or webhook, each with its key, its copy of the header and the file's name | {xml.fragment_bytes_max:bytes} |
| JSON values in one record; around the list of records | {json.json_values_max} each |
| Commands that one record makes; holds that a kept record sends | {stops.record_commands_max} each |
| Tags; attributes in one XML document | {xml_tags.tags_per_document_max}; {xml_tree.attributes_per_document_max} |
| Attributes of one XML element | {xml_split.attributes_max} ({xml_stream.assignments_per_tag_max} through a mapping) |
| Levels of an XML document | {xml.xml_depth_max} |
| Different names, namespaces and `xml:id` values in one XML document | 80 kB together |

A node keeps the {mapping.entries_max} mappings that it used last in parsed form, up to {mapping.text_bytes_max:bytes} of their text.

## Connectors and files

| Item | Limit | Beyond it |
| --- | --- | --- |
| Mapped request | {mapping_rules.rendered_bytes_max:bytes} or {mapping_rules.rendered_growth_max} times the message, whichever is more \
| dead letter `mapping.too_large` |
| Requests of one delivery rule | {mapping_requests.listed_requests_max} | the mapping is rejected |
| Lua script, per message | {script.script_steps_max} instructions, {script.script_bytes_max:bytes} allocated, \
about {script.script_cpu_s_max} s of CPU time | `mapping.script` |
| All Lua scripts of one HTTP request | {allowance.script_time_base} s, and one more for each \
{allowance.body_bytes_per_script_second:bytes} of its body; {allowance.script_time_after_leaving} s if the client has disconnected \
| 413 `request.too_large`; the records committed so far stay |
| Sample for a mapping preview | {preview.preview_sample_bytes_max:bytes} | 422; use `millrace mapping try` |
| Ticket of an accepted delivery | {acceptances.ticket_bytes_max:bytes} | dead letter with an unknown outcome |
| Reference, document or reason of a `settle` | {settle.result_text_bytes_max:bytes} | the record is rejected; a reason ends in `[cut]` |
| Response to a delivery | {rest.answer_bytes_max:bytes} | the attempt fails |
| Response to a `rest`, `sap`, `tryton` or `odoo` poll | {poll.response_bytes_max:bytes} | the poll fails |
| SQL poll | `page_size` rows and {sql.result_bytes_max:bytes} | the next poll continues; a single larger row is rejected |
| Cursor of an [OPC UA](../connectors/opcua.md) endpoint | {ledger.cursor_bytes_max:bytes}, about 400 nodes \
| the input fails; divide the nodes among several endpoints |
| Message from an [AMQP](../connectors/amqp.md) queue | {amqp_input.message_bytes_max:bytes}; a map or list as its body has \
{amqp_codec.value_depth_max} levels and 65,535 values | the message is rejected at the broker, and a rejected record names it |
| Partitions that one [Kafka](../connectors/kafka.md) input reads | {kafka_position.partitions_max} \
| the input fails; divide the topics among several endpoints |
| Compressed Sparkplug payload | {sparkplug.inflated_bytes_max:bytes} unpacked | rejected |
| A plant's [imported history](../guides/import-history.md) | {history.movements_max} movements in {history.imports_max} imports; \
{all_uploads:bytes} in one upload | `request.too_large`, `history_import.too_many` |
| Document file in a folder, on a file server or for `millrace ingest` | {folders.file_bytes_max:bytes} | rejected |
| Listing of a folder on an SFTP or FTP server | {folders.file_bytes_max:bytes} | the poll fails |
| Name of an [outbound file](../connectors/sftp.md#writing-files), with its subfolders | {file_names.file_name_bytes_max} bytes \
| a dead letter |
| [XML through a mapping](../connectors/file.md) | {json.json_values_max} elements and attributes in a record; \
{xml_stream.nesting_max} levels | the file is rejected |
| Message in a [format](formats.md) | {format.message_bytes_max:bytes}, unless its transport allows less; \
{xml.xml_depth_max} levels of XML; {table_reader.row_bytes_max:bytes} in a received CSV row | rejected, or a dead letter |
| Received tree of a format: a response, a record or a document in a field | {json.json_values_max} values; \
{json_reader.input_depth_max} levels of JSON | rejected |
| Fixed-width layout | {fixed.line_types_max} types of line with {fixed.line_fields_max} fields each; \
{fixed_field.field_width_max} characters and {fixed_field.implied_decimals_max} decimals in a field | the mapping is invalid |
| Flat-file IDoc | {idoc.flat_segments_max} segments in {idoc_flat.segment_levels_max} levels; \
{idoc_flat.data_width} characters in a data record | the IDoc is rejected |
| [EPCIS](../connectors/epcis.md) event | {epcis_event.lots_per_event_max} lots in one list; {epcis_links} links from \
inputs to outputs; {epcis_goods.objects_per_event_max} units and containers behind it | rejected |
| EPCIS entries remembered for one container or unit | {epcis_history.statements_per_object_max} | rejected |
| Lots that an EPCIS file makes from one event's outputs, if those are not in this plant \
| {epcis_chains.hint_bytes_max:bytes} of product and lot numbers, about 100 lots | rejected |
| Row of a table file | {table_reader.row_bytes_max:bytes} | the row is rejected |
| Header of a table file | within the first {table_header.rows_searched} rows | the file is rejected |

### Workbooks

A [workbook](table-files.md) beyond one of these limits is rejected.

| Item | Limit |
| --- | --- |
| File | {table_reader.workbook_bytes_max:bytes} |
| Unpacked size | {package.unpacked_bytes_max:bytes} for each part, and three times that for all reads; the chosen sheet is read twice |
| Shared strings; the sheet as text | {package.sheet_bytes_max:bytes} each |
| Cell | {workbook.cell_bytes_max:bytes} |
| Sheets; merged ranges | {package_parts.sheets_max}; {workbook.merged_ranges_max} |
| Rows; columns | {workbook.sheet_rows_max}; {workbook.sheet_columns_max} |
| Styles, relationships and the list of sheets | {package_parts.small_part_elements_max} elements and {workbook_attributes:bytes} \
of attributes each |

### Message log

The [message log](../operations/message-log.md) is a node's record of its traffic, so its limits affect no command or delivery.

| Item | Limit | Beyond it |
| --- | --- | --- |
| Size, for all plants of a node | `message_log_bytes` ({node_toml.message_log_bytes:bytes}) | the oldest messages are deleted |
| Age in days | `message_log_days` ({node_toml.message_log_days}) | the message is deleted |
| Record or envelope | {logged.logged_input_bytes_max:bytes} and {logged.logged_commands_max} commands \
| the rest is left out, and the message has `cut` |
| Body of an exchange | {transcript.exchange_body_bytes_max:bytes} | the rest is left out, and the message has `cut` |
| Exchanges of one attempt | {transcript.transcript_exchanges_max}, with {transcript.transcript_bytes_max:bytes} in all \
| the earliest are left out and counted in `omitted_exchanges` |
| Messages that wait to be written | {log_queue.log_queue_bytes_max:bytes} | further messages are dropped |
"""


def limits() -> str:
    files = {name: Constants(path) for name, path in SOURCES.items()}
    largest_body = max(files["http"].document_bytes_max, files["node_toml"].body_bytes_max)
    uploads, webhooks = (files["bodies"].element("largest_bodies_by_class_max", position) for position in (1, 2))
    return PAGE.format(
        **files,
        items=ListLimits(),
        workbook_attributes=Number(files["package"].sheet_bytes_max // 4),
        epcis_links=Number(10 * files["epcis_event"].lots_per_event_max),
        push_minutes=Number(files["session"].upload_time_factor * files["http"].handling_ms_max // 60_000),
        uploads=uploads,
        webhooks=webhooks,
        all_bodies=Number(largest_body * files["bodies"].largest_bodies_max),
        all_uploads=Number(largest_body * uploads),
        all_webhooks=Number(largest_body * webhooks),
    )
