"""deliveries.md: the messages that Millrace sends to external systems."""

import re
import sys

from .fields import FieldTables
from .markdown import blocks, code_list, sentence, table
from .sources import api_document, referenced_name, source_text

RECEIVERS = "nodes/adapters/authoring/delivery_types.cpp"

# For the types whose schema has no comment, or one that relies on its neighbour.
MEANINGS = {
    "production.order.change.v1": "An order that the MES already has was changed.",
    "production.order.cancel.v1": "The MES is to cancel the order.",
    "production.confirmation.post.v1": "The ERP is to post the confirmation of an operation.",
    "production.confirmation.cancel.v1": "The ERP is to cancel a confirmation.",
    "production.goods_movement.post.v1": "The ERP is to post a goods movement of an order.",
    "quality.hold.lift.v1": "Undoes `quality.hold.place.v1`. The ERP posts it when `last` is set.",
    "quality.supplier.unblock_procurement.v1": "The ERP is to allow purchasing from the supplier again.",
    "quality.supplier.unrestrict_material.v1": "The MES may use the supplier's lots again.",
}


def deliveries() -> str:
    components = api_document("asyncapi")["components"]
    messages = {message["x-delivery"]: message for message in components["messages"].values() if "x-delivery" in message}
    receivers = dict(re.findall(r'\{"([\w.]+\.v\d+)",\s*"([a-z ]+)"', source_text(RECEIVERS)))
    if differing := sorted(messages.keys() ^ receivers.keys()):
        sys.exit(f"{RECEIVERS} and the AsyncAPI document differ in {', '.join(differing)}")
    fields = FieldTables(components["schemas"], is_input=False)
    overview, sections = [], []
    for name, message in sorted(messages.items()):
        systems, meaning = code_list(receivers[name].split()), sentence(MEANINGS.get(name, message.get("summary", "")))
        data = referenced_name(message["payload"]["allOf"][1]["properties"]["data"])
        overview.append((f"[`{name}`](#{name.replace('.', '')})", systems, meaning))
        sections += [f"### {name}", meaning, f"Sent to {systems}.", fields.of(data)]
    return blocks(
        "# Delivery types",
        "A delivery is a message from a plant to an external system. A [mapping](mappings.md) turns it into that system's own request.\n"
        "[Postings](postings.md) says what each type does to the ERP's stock, and `millrace api asyncapi` has an example of each.",
        table(("Type", "Sent to", "Meaning"), overview),
        "## Envelope",
        "Every delivery has these fields. The content of `data` depends on `type`.",
        fields.of("Delivery"),
        "## Data",
        "A delivery omits the fields that are empty.",
        *sections,
        fields.objects(),
    )
