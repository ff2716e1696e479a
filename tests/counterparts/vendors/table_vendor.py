"""A vendor whose interface is tables in a real PostgreSQL server. Millrace's role gets only the rights that the interface needs."""

import json
from typing import Any

from sql_plant import Postgres
from vendor_books import Vendor


def quoted(text: str) -> str:
    return "'" + text.replace("'", "''") + "'"


class TableVendor(Vendor):
    has_queue = queues_holds = True

    def __init__(self, schema: str) -> None:
        super().__init__()
        self.database = Postgres()
        self.resources.callback(self.database.close)
        self.database.run(schema)

    def rows(self, query: str) -> list[Any]:
        return [json.loads(line) for line in self.database.run(f"SELECT to_jsonb(found) FROM ({query}) found")]
