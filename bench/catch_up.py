#!/usr/bin/env python3
"""Time how long a backlog of postings takes to reach an ERP whose calls take 100 ms: one at a time, and on several connections."""

import argparse
import importlib
import json
import pathlib
import sys
import time
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests/support"))
import counterparts  # noqa: E402, F401
from erp_books import Books, change_of  # noqa: E402
from erp_history import History, Order  # noqa: E402
from erp_site import connected_site  # noqa: E402
from millrace_cluster import Request, eventually  # noqa: E402
from write_faults import Reply  # noqa: E402

POSTINGS_PER_ORDER = 3


def released_orders(h: History, count: int) -> list[tuple[Order, str]]:
    """Each with a lot of its own."""
    lots = [h.receive(10) for _ in range(count)]
    eventually("the lots are read", lambda: all(h.site.stock(lot) for lot in lots))
    orders = [h.plan(h.products[0], 2) for _ in lots]
    for order in orders:
        eventually("the order is released", lambda: h.site.state(f"orders/{order.id}").get("life") == "released")
    eventually("the releases are delivered", lambda: not h.site.outbox().get("waiting"))
    return list(zip(orders, lots))


def postings_per_s(options: argparse.Namespace, program: str, concurrency: str) -> float:
    def delayed(_: Request, forward: Callable[[], Reply]) -> Reply:
        time.sleep(options.call_ms / 1000)
        return forward()

    erp_type = getattr(importlib.import_module(f"{options.erp}_erp"), f"{options.erp.title()}Erp")
    with connected_site(erp_type, program=program, verify_interval_s="", concurrency=concurrency) as site:
        h = History(site, "B")
        orders = released_orders(h, options.orders)
        with site.paused():
            for order, lot in orders:
                h.mes_consumes(order, lot, 2)
                h.mes_produces(order, 2)
                h.mes_finishes(order)
            eventually("all postings wait", lambda: site.outbox().get("waiting") == POSTINGS_PER_ORDER * len(orders))
            site.intercept = delayed
            start = time.perf_counter()
        while (outbox := site.outbox()).get("waiting"):
            assert not outbox.get("dead"), site.problems()
            time.sleep(0.05)
        seconds = time.perf_counter() - start
        booked = Books(h).of_productions(by_millrace=True)
        for order, _ in orders:
            found = [change_of(one) for one in booked if one.order == order.id], site.erp.confirmations(order.id)
            assert found == ([-2, 2], [2]), f"the ERP has {found} on order {order.id}"
        return POSTINGS_PER_ORDER * len(orders) / seconds


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", help="the directory of the millrace binary")
    parser.add_argument("--baseline", metavar="BINARY", help="a release that posts one at a time; by default this build with concurrency=1")
    parser.add_argument("--erp", default="sap", choices=("sap", "tryton", "odoo"), help="the SAP simulator, or a real server")
    parser.add_argument("--orders", type=int, default=32, help="each has a consumption, an output and a final confirmation")
    parser.add_argument("--concurrency", type=int, default=8)
    parser.add_argument("--call-ms", type=int, default=100, help="added to each request")
    options = parser.parse_args()
    program = f"{options.build}/millrace"
    serial = postings_per_s(options, options.baseline or program, "" if options.baseline else "1")
    parallel = postings_per_s(options, program, str(options.concurrency))
    print(json.dumps({"erp": options.erp, "postings": POSTINGS_PER_ORDER * options.orders, "concurrency": options.concurrency,
                      "one_at_a_time_per_s": round(serial, 2), "parallel_per_s": round(parallel, 2), "ratio": round(parallel / serial, 2)}))


if __name__ == "__main__":
    main()
