"""A clerk's slips never make a recall silently wrong, if the files show them. See "History model" in docs/testing.md."""

import collections
import json
import os
import pathlib
import unittest

from history_files import recall, send, settle
from millrace_cluster import Cluster
from past_model import as_csv
from slip_audit import inconsistencies
from slip_clerk import SmallPlant, draw_slip, with_slips
from slip_judge import Judge, doubts_of

FIRST = int(os.environ.get("HISTORY_SEED", "0"))
SEEDS = range(FIRST, FIRST + int(os.environ.get("HISTORY_SEEDS", "40")))
FAILED_SEEDS = [21512063, 7301407]  # 621 for 261; a batch with the number of an ingredient
SAVE = os.environ.get("HISTORY_SAVE")
PLANTS_PER_NODE = 20
HARMLESS = ("Date", "Delivery note", "Material Document", "Customer")  # a customer counts under the name that was written


def draw_slips(past, tables, tally):
    """No reader can notice a slip that leaves the files consistent. It is drawn again, unless it leaves all links intact."""
    slips, shown, wanted = [], set(), past.random.choice((1, 1, 1, 2, 3))
    while len(slips) < wanted:
        slip = draw_slip(past.random, tables)
        if any(slip.table == other.table and set(slip.rows) & set(other.rows) for other in slips):
            continue
        alone = inconsistencies(with_slips(tables, [slip]))
        harmless = slip.column in HARMLESS or slip.kind == "doubled"
        if (alone or harmless) and shown | alone <= inconsistencies(with_slips(tables, [*slips, slip])):
            slips.append(slip)
            shown |= alone
        else:
            tally["slips that the files do not show"] += 1
    tally["slips"] += len(slips)
    return slips


def as_files(tables):
    return {f"{name}.csv": as_csv([list(rows[0]), *(list(row.values()) for row in rows)]) for name, rows in tables.items()}


def unread_cells(preview, tables, slips):
    rows = [tables[one["table"].removesuffix(".csv")][one["row"] - 2] for one in preview["remarks"] if one["level"] == "unread"]
    meant = {slip.meant for slip in slips for row in rows if slip.column and row.get(slip.column) == slip.written}
    return meant | {cell for row in rows for cell in row.values()}


class Slips(unittest.TestCase):
    def play(self, check, seeds):
        self.tally = collections.Counter()
        for start in range(0, len(seeds), PLANTS_PER_NODE):
            with Cluster() as self.cluster:
                for seed in seeds[start:start + PLANTS_PER_NODE]:
                    with self.subTest(seed=seed):
                        self.plant = f"p{seed}"
                        self.cluster.commission(self.plant)
                        check(SmallPlant(seed))
        print(f"{len(seeds)} seeds: {dict(self.tally)}")

    def save(self, name, content):
        if SAVE:
            path = pathlib.Path(SAVE, self.plant, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(content if isinstance(content, bytes) else json.dumps(content, indent=1).encode())

    def load(self, tables, query=""):
        """The user answers no question."""
        files = as_files(tables)
        got = send(self.cluster, self.plant, files, query)
        for name, content in (files | {"preview.json": got.json}).items():
            self.save(name, content)
        self.assertEqual(got.json.get("outcome"), "started", got.json.get("questions") or got.json.get("remarks") or got.body)
        settle(self.cluster, self.plant)
        return got.json

    def recalls(self, past):
        deliveries = collections.defaultdict(list)
        for lot in past.bought:
            deliveries[lot.supplier, lot.supplier_lot].append(lot)
        for (supplier, number), lots in deliveries.items():
            got = recall(self.cluster, self.plant, supplier_lot=number, supplier=supplier)
            self.save(f"recall-{number}.json", got)
            self.assertEqual(got["complete"], not got["doubts"])
            self.tally["recalls"] += 1
            yield lots, got

    def check_clean(self, past):
        tables = past.tables()
        self.assertEqual(inconsistencies(tables), set())
        self.load(tables)
        for deliveries, got in self.recalls(past):
            lots = {lot for one in deliveries for lot in one.products()}
            self.assertEqual((doubts_of(got), got["possible_batches"]), ([], []))
            self.assertEqual({one["batch"] for one in got["batches"]}, {lot.number for lot in lots})
            self.assertCountEqual([(one["batch"], one["customer"], int(one["quantity"])) for one in got["shipments"]],
                                  [(lot.number, move.partner, move.quantity) for lot in lots for move in lot.uses if not move.output])

    def check_slips(self, past):
        clean = past.tables()
        slips = draw_slips(past, clean, self.tally)
        tables, failures = with_slips(clean, slips), []
        unread = unread_cells(self.load(tables, "accept=true"), tables, slips)
        for deliveries, got in self.recalls(past):
            misses = dict(Judge(past, slips, unread, got).misses(deliveries))
            causes = [doubt["cause"] for doubt in doubts_of(got)]
            self.tally["with a miss" if misses else "right, with a doubt" if causes else "right"] += 1
            if uncovered := [what for what, covered in misses.items() if not covered]:
                failures.append(f"{deliveries[0].supplier_lot} misses {uncovered[:3]} with the doubts {causes}")
        if failures:
            self.fail(f"{failures[0]}; {slips}; {list(tables)} show {sorted(inconsistencies(tables), key=str)[:4]}")

    def test_clean_histories_are_exact_and_have_no_doubt(self):
        self.play(self.check_clean, SEEDS[::4])

    def test_a_recall_is_right_or_a_doubt_covers_what_it_misses(self):
        self.play(self.check_slips, [*SEEDS, *(seed for seed in FAILED_SEEDS if seed not in SEEDS)])
        self.assertGreaterEqual(self.tally["with a miss"], len(SEEDS) // 10, "too few slips broke a trace")


if __name__ == "__main__":
    unittest.main()
