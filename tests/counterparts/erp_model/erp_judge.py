"""Compares what Millrace says with the ERP's own records. Each function yields what is false."""

import collections
import json
import re
import time
from collections.abc import Iterator
from typing import Any

from erp_books import Books, change_of
from erp_history import History, Hold
from erp_interface import USABLE, Place
from erp_site import PLANT

LEAVING = (Place.CUSTOMER, Place.OTHER_SITE)
tally: collections.Counter[str] = collections.Counter()  # how many claims were checked, so that an empty run shows


def is_enforced(state: dict[str, Any]) -> bool:
    return str(state.get("status")).startswith("enforced")


def missing_block(books: Books, stopped: set[str], lot: str, quantity: int) -> str:
    """Why the ERP does not block that quantity, or with 0 the whole lot."""
    blocked, inside = books.stock[lot, Place.HOLD], books.inside(lot)
    if not quantity and inside > 0 and lot not in stopped:
        return f"the ERP would ship {lot}"
    return f"the ERP blocks {blocked} of the {inside} in {lot}" if blocked < min(quantity or inside, inside) else ""


def newly_enforced(h: History) -> Iterator[str]:
    """The block is in the ERP as soon as a hold is enforced, unless a user has worked on the lot since it was placed.

    Stock that the input had not read by then is blocked after the next poll, and is judged at rest.
    """
    for hold in h.holds:
        if hold.released or hold.booked_before is not None or not is_enforced(h.site.state(f"holds/{hold.id}")):
            continue
        books, stopped = Books(h), h.erp.stopped(h.products)
        hold.booked_before = collections.Counter(books.movements)
        if hold.lot not in h.touched and hold.was_covered:
            tally["holds at the moment of enforcement"] += 1
            if (why := missing_block(books, stopped, hold.lot, hold.quantity)) and hold.lot not in stopped:
                yield f"false enforced: {hold.id} has just become enforced, but {why}"


def missing_escapes(books: Books, hold: Hold, state: dict[str, Any]) -> Iterator[str]:
    listed = {(one["batch"], one.get("customer")) for one in state.get("escaped", [])}
    since = collections.Counter(books.movements) - (hold.booked_before or collections.Counter(books.movements))
    for lot in sorted(books.with_descendants(hold.lot)):
        lost = [one for one in books.departures(lot, *LEAVING, Place.LOSS, Place.SUPPLIER) if one in since]
        if lot == hold.lot and hold.quantity:
            used = any(one.lot == lot and one.target is Place.PRODUCTION for one in since)
            due = lost[-1:] if books.inside(lot) < hold.quantity and not used else []
            if not any(one.lot == lot and one.target is Place.HOLD and not one.by_millrace for one in books.movements):
                due += [one for one in lost if one.source is Place.HOLD]  # the very pieces that were held
            named = False
        else:
            due, named = books.departures(lot, *LEAVING) + lost, True
        for one in due:
            if not any(batch == lot and (not named or one.customer in ("", customer)) for batch, customer in listed):
                yield f"false enforced: {hold.id} does not list the escape {one}"


def false_holds(h: History, books: Books, named: set[str]) -> Iterator[str]:
    stopped = h.erp.stopped(h.products)
    partial: collections.Counter[str] = collections.Counter()
    for hold in h.holds:
        state, lots = h.site.state(f"holds/{hold.id}"), books.with_descendants(hold.lot)
        if not (state["status"] == "released" if hold.released else is_enforced(state)):
            if not named & lots:
                yield f"stuck hold: {hold.id} is {state['status']} without an open problem: {state.get('waits_for')}"
        elif not hold.released:
            partial[hold.lot] += hold.quantity
            for lot in sorted(lots):
                if why := missing_block(books, stopped, lot, partial[lot] if lot == hold.lot and hold.quantity else 0):
                    yield f"false enforced: {hold.id} is {state['status']}, but {why}"
            yield from missing_escapes(books, hold, state)
    for lot in h.lots.keys() - named:
        by_users = sum(one.quantity for one in books.movements if one.lot == lot and one.target is Place.HOLD and not one.by_millrace)
        blocked = books.stock[lot, Place.HOLD] > by_users or lot in stopped and books.inside(lot, USABLE) > 0
        if blocked and not h.site.state(f"batches/{lot}").get("holds"):
            yield f"false released: {lot} has no hold, but the ERP still blocks it"


def false_postings(h: History) -> Iterator[str]:
    """The ERP has every posted report, and nothing twice. A planner's identical consumption can stand for the MES's."""
    posted = {(order.id, row["kind"], row["report"]) for order in h.orders if "mes" in order.booked_by
              for row in h.site.rows(f"production-confirmations/{order.id}/transactions") if row["status"] == "posted"}
    books = Books(h)
    for lot in h.lots:
        reports = [one for one in h.reports if one.lot == lot]
        unposted = [one.change for one in reports if (one.order, one.kind, one.id) not in posted]
        for order in [""] if unposted else [one.id for one in h.orders] + [""]:  # "" is all orders; a posting names its order last
            certain = sum(one.change for one in reports if order in ("", one.order)) - sum(unposted)
            ours, theirs = (sum(change_of(one) for one in books.of_productions(by_millrace) if one.lot == lot and order in ("", one.order)
                                and (by_millrace or change_of(one) < 0 and any(report.order == one.order for report in reports)))
                            for by_millrace in (True, False))
            if not certain + sum(min(0, one) for one in unposted) <= ours <= certain + sum(max(0, one) for one in unposted) - theirs:
                yield f"false posted: {certain:+} of {lot} are posted and {unposted} are open, but the ERP has {ours:+} {order}"
    for one in h.reports:
        if one.kind == "confirmation" and (one.order, one.kind, one.id) in posted and one.change not in h.erp.confirmations(one.order):
            yield f"false posted: the ERP lacks confirmation {one.id} of order {one.order}"


def false_recall(h: History, lot: str, books: Books, must_be_complete: bool = False) -> Iterator[str]:
    """`books` were read before the call, so the recall has to know all of them."""
    h.site.end_cancelled_orders()
    recall, lots = h.site.recall(lot), books.with_descendants(lot)
    tally["recalls"] += 1
    if not recall.get("complete"):
        if must_be_complete and not any(books.missing(one) > 0 or books.unlinked(one) > 0 or books.departures(one, Place.OTHER_SITE)
                                        for one in lots):
            yield f"needless incomplete: the recall of {lot}: {recall.get('incomplete')}"
        return
    tally["complete recalls"] += 1
    for gap in books.gaps(lots):
        yield f"false complete: the recall of {lot} does not say that {gap}"
    for missing in lots - {one["batch"] for one in recall["batches"]}:
        yield f"false complete: the recall of {lot} omits lot {missing}"
    listed: collections.Counter[tuple[str, str]] = collections.Counter()
    for line in recall["shipments"]:
        if not line["customer"].startswith("site/"):
            listed.update(dict.fromkeys([(line["batch"], line["customer"]), (line["batch"], "")], int(line["quantity"])))
    sold: collections.Counter[tuple[str, str]] = collections.Counter()
    for one in books.movements:
        if one.lot in lots and one.target is Place.CUSTOMER:
            sold.update(dict.fromkeys([(one.lot, one.customer), (one.lot, "")], one.quantity))
    for key in sorted(sold.keys() | {key for key in listed if not key[1] and key[0] in lots}):
        if sold[key] != listed[key]:
            yield f"false complete: the recall of {lot} lists {listed[key]} of {key[0]} for {key[1] or 'customers'}, not {sold[key]}"


def stock_differences(h: History, books: Books, named: set[str]) -> Iterator[str]:
    for lot in sorted(h.lots.keys() - named):
        ours = h.site.stock(lot)
        if not ours == books.inside(lot) == h.on_hand[lot]:
            yield f"silent difference: {lot} has {h.on_hand[lot]} pieces, Millrace {ours}, the ERP {books.inside(lot)}"


def open_problems(h: History, of_plant: list[dict[str, Any]]) -> list[str]:
    """Those of the history, with the deliveries that fail or wait for a dead letter. A problem with a report names that report's lot."""
    failing = [one for lot in h.lots for one in h.site.cluster.get(f"/v1/deliveries?plant={PLANT}&batch={lot}")["items"]
               if one.get("deadletter") or lot in one.get("last_error", "")]
    orders = "|".join(f'orders?/{order.id}"' for order in h.orders) or "$^"
    texts = [text for one in of_plant + failing for text in [json.dumps(one)] if h.prefix in text or re.search(orders, text)]
    return [" ".join([text, *(one.lot for one in h.reports if re.search(rf"\b{one.id}\b", text))]) for text in texts]


def at_rest(h: History, problems: list[str], routine: bool, final: bool) -> Iterator[str]:
    """All that has to be true once Millrace has had time to react."""
    named = h.lots.keys() & set(re.findall(r"\w+", " ".join(problems)))
    books = Books(h)
    yield from false_holds(h, books, named)
    yield from stock_differences(h, books, named)
    yield from false_postings(h)
    if routine:
        yield from (f"needless problem: {text}" for text in problems)
        for hold in h.holds:
            if lapse := h.site.state(f"holds/{hold.id}").get("last_lapse"):
                yield f"needless lapse: {hold.id}: {lapse}"
    for order in h.orders if routine else ():
        state = h.site.state(f"orders/{order.id}")
        if state.get("postings_open") or state.get("movements_open"):
            yield f"stuck posting: order {order.id}"
    for lot in [lot for lot, product in h.lots.items() if product == h.products[0]][:2] if final else ():
        yield from false_recall(h, lot, books, must_be_complete=routine)


def verdicts(histories: list[History], routine: bool, final: bool, patience_s: float) -> dict[History, list[str]]:
    """What is still false after `patience_s` seconds in which the outbox has made no progress. An empty list is a pass."""
    site, found, problems = histories[0].site, dict.fromkeys(histories, ["not judged"]), {}
    progress, deadline = None, 0.0
    site.catch_up()
    while any(found.values()):
        if (now := site.outbox().get("waiting", 0)) != progress and (progress is None or now < progress):
            progress, deadline = now, time.monotonic() + patience_s
            if now:
                time.sleep(2)
                continue
        site.end_cancelled_orders()
        last, of_plant = time.monotonic() > deadline, site.problems()
        for h in [h for h in histories if found[h]]:
            problems[h] = open_problems(h, of_plant)
            found[h] = list(at_rest(h, problems[h], routine, final))
        if last:
            break
        time.sleep(min(5.0, max(1.0, (time.monotonic() - deadline + patience_s) / 2)) if any(found.values()) else 0)
    for h in histories:
        tally["holds at rest"] += sum(not hold.released for hold in h.holds)
        if final:
            tally["reports of the MES"] += len(h.reports)
            tally["histories that end with an open problem"] += bool(problems[h])
            h.log += [f"# open: {text[:600]}" for text in problems[h]]
    return found
