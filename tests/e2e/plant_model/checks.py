"""Compares what Millrace says with what is true."""

import collections
import dataclasses
import json
import re

import limit_checks
import tally
from actions import key_of, lines_in
from erp import CLOSED, count
from history import Failed, Failure, serials
from physical import FREE, Lot, Search

QUEUED = ("waiting", "sending", "retrying", "blocked")
BALANCE_PARTS = ("in_stock", "in_transit", "consumed", "moved_to_lots", "shipped", "scrapped", "returned", "unexplained")


@dataclasses.dataclass
class Books:
    """What Millrace shows for the history's plants."""

    lots: dict  # states by (plant, lot)
    exceptions: list
    dead_letters: list
    waiting: int  # deliveries
    deliveries: dict  # the open ones by (plant, lot); read only if there is a dead letter

    @staticmethod
    async def read(h):
        books = Books({}, [], [], 0, {})
        for (plant, real), outbox in zip(h.plants.items(), await h.outboxes()):
            books.lots |= {(plant, item["address"].rpartition("/")[2]): item["state"] for item in await h.rows(plant, "batches")}
            books.exceptions += await h.items(f"/v1/exceptions?plant={real}")
            books.dead_letters += await h.items(f"/v1/deadletters?plant={real}") if outbox["dead"] else []
            books.waiting += outbox["waiting"]
        for plant, name in books.lots if books.dead_letters else ():
            books.deliveries[plant, name] = (await h.get(f"/v1/deliveries?plant={h.plants[plant]}&batch={name}")).get("items", [])
        return books

    def named_in_problems(self):
        return words_in(self.exceptions + self.dead_letters)

    def behind_dead_letters(self, h):
        """The lots that a dead letter names, or a delivery that waits for one."""
        plants = {real: plant for plant, real in h.plants.items()}
        blocked = [one for some in self.deliveries.values() for one in some if one.get("deadletter")]
        lots = {lot for lot, some in self.deliveries.items() if any(one.get("deadletter") for one in some)}
        for one in self.dead_letters + blocked:
            plant, body = plants.get(one["plant"]), one.get("body", {})
            movement = body["movement"] if isinstance(body.get("movement"), dict) else body
            lots |= {(plant, movement.get("batch")), (plants.get(body.get("to_plant"), plant), body.get("to_batch"))}
        return lots


def words_in(value):
    return set(re.findall(r"[\w-]+", json.dumps(value)))


def shown(lines):
    return "{" + ", ".join(f"{line or 'no place'}: {quantity}" for line, quantity in sorted(lines.items())) + "}"


async def unlisted_escapes(h, holds):
    """Suspect pieces that have left, and that no hold lists."""
    left = [one for one in h.floor.departures if not one.report or one.report.acknowledged]
    due = [(hold, one) for hold in holds for covers in [hold.search()] for one in left if any(map(covers, one.pieces))]
    listed = collections.defaultdict(set)
    for hold, one in due:
        h.tally.judges(tally.ESCAPES, (hold, one.lot))
    for plant in h.plants if due else ():
        for item in await h.rows(plant, "holds"):
            name, state = item["address"].rpartition("/")[2], item["state"]
            rows = [row["row"]["escape"] for row in await h.rows(plant, f"holds/{name}/escaped")] if state["escapes"] > 100 else []
            for escape in rows or state["escaped"]:
                listed[escape["shipment"]].add(name)
    return [Failure(f"suspect stock left and is not listed as an escape ({hold.cause})", f"{one.shipment} took {one.lot} ({hold})")
            for hold, one in due if not any(lists_for(hold, name) for name in listed[one.shipment])]


def lists_for(hold, name):
    """A reopened nonconformance holds as `<id>~<n>`. The product of stock that is held by location or pallet gets its own hold."""
    by_location = hold.on_pallet or any(scope.location for scope in hold.scopes.values())
    return hold.id in (None, name.partition("~")[0]) or by_location and name.startswith("unreleased-")


async def escapes_are_listed(h, hold):
    """Called before a hold is released, because the release ends the evidence."""
    failures = []

    async def listed():
        failures[:] = await unlisted_escapes(h, [hold])
        return not failures

    if not await h.until(listed):
        raise Failed(*failures)


def free_suspects(h, lots, suspects):
    """A lot must not offer more than its books have beyond the suspect pieces. If their lines are unknown, all stock types count."""
    by_lot = collections.defaultdict(list)
    for piece in suspects:
        by_lot[piece.lot].append(piece)
    for lot, pieces in by_lot.items():
        h.tally.judges(tally.SUSPECTS, lot)
        state, by_totals = lots.get(key_of(lot), {}), lot.misplaced and len(lot.lines()) > 1
        pieces = [piece for piece in pieces if by_totals or piece.line.stock == FREE]
        booked = sum(quantity for line, quantity in lines_in(state).items() if by_totals or line.stock == FREE)
        offered = count(state.get("allocatable", "0"))
        if pieces and offered > max(0, booked - len(pieces)):
            hold = max(h.suspicion.holds.values(), key=lambda one: sum(map(one.search(), pieces)))
            detail = f"{hold} covers {len(pieces)} of {lot}, and {offered} of {booked} are allocatable"
            yield Failure(f"suspect stock is free ({hold.cause})", detail)


async def enforced_is_true(h, hold, origin):
    """As soon as the hold is enforced, its stock is stopped in Millrace and in the ERP."""
    enforced = await h.reaches(origin.plant, f"holds/{hold.id}", lambda state: state["status"].startswith("enforced"))
    marks = {lot for lot, holds in h.erp.marks.items() if hold.id in holds}
    suspects = {piece: hold for piece in filter(hold.search(), h.floor.pieces) if not piece.fate and enforced}
    lots = {key_of(lot): await h.state(lot.plant, f"batches/{lot.name}") for lot in {piece.lot for piece in suspects}}
    for lot in lots:
        h.tally.judges(tally.ENFORCED, lot)
    failures = [Failure("a hold is enforced, but its stock is free", one.detail) for one in free_suspects(h, lots, suspects)]
    failures += [Failure("a hold is enforced, but the ERP does not have it", f"{hold} on {'/'.join(lot)}")
                 for lot, state in lots.items() if lot not in marks and lines_in(state)]
    if failures:
        raise Failed(*failures)


def parked_returns(books, consumption):
    """The return of a parked consumption waits at its order, and names only that report. A repeat has its own exception."""
    key = consumption["plant"], f"order/{consumption['body']['order']}", consumption["body"]["report"]
    returns = [one for one in books.exceptions if one["command"] == "return-consumption"]
    bodies = {one["body"]["report"]: one["body"] for one in returns if (one["plant"], one["actor"], one["body"]["consumption"]) == key}
    return sum(count(body["quantity"]) for body in bodies.values())


def parked_at(h, books, lot):
    """The quantity of the lot's parked consumptions, which stays in its books, and whether another exception may explain a difference."""
    consumed, unclear = 0, False
    for one in books.exceptions:
        here = (one["plant"], one["actor"]) == (h.plants[lot.plant], f"batch/{lot.name}")
        if here and one["command"] == "consume":
            consumed += count(one["body"]["quantity"]) - parked_returns(books, one)
        elif here:
            # A departure of stock that the books have is recorded, although it may raise an exception.
            unclear |= one["command"] != "depart" or one["code"] in ("batch.short_stock", "batch.serials_mismatch")
        elif not one["actor"].startswith("batch/"):
            unclear |= lot.name in words_in(one)
    return consumed, unclear


async def stock_differences(h, books):
    """Millrace, the ERP and the floor have the same stock. An exception or a dead letter excuses only its own lots."""
    named, blocked, failures = words_in(books.exceptions), books.behind_dead_letters(h), []
    for key in sorted(set(books.lots) | set(h.floor.lots) | set(h.erp.stock)):
        lot, ours, theirs = h.floor.lots.get(key) or Lot(*key, ""), lines_in(books.lots.get(key, {})), +h.erp.stock[key]
        real, (parked, unclear) = lot.lines(), parked_at(h, books, lot)
        detail = f"{lot}: floor {shown(real)}, Millrace {shown(ours)}, ERP {shown(theirs)}"
        excuse = unclear and "exception" or lot.uncounted and "partial disposition"
        if h.tally.judges(tally.QUANTITIES, key, excuse) and ours.total() != real.total() + lot.unreported + parked:
            failures.append(Failure("Millrace has another quantity than the floor", detail))
        excuse = excuse or parked and "parked consumption"
        if not excuse and serials(piece for piece in h.floor.pieces if piece.lot is lot):
            failures += await unit_differences(h, lot)
        if h.tally.judges(tally.PLACES, key, excuse or lot.misplaced and "misplaced") and ours != real:
            failures.append(Failure("Millrace has the stock in another place or type than the floor", detail))
        excuse = key in blocked and "dead letter" or key in h.erp.ahead and lot.name in named and "parked report of the ERP"
        if h.tally.judges(tally.ERP_STOCK, key, "ERP abandoned" if h.abandoned == "erp" else excuse) and ours != theirs:
            failures.append(Failure("the ERP has other stock than Millrace", detail))
    return failures


async def unit_differences(h, lot):
    rows = await h.rows(lot.plant, f"batches/{lot.name}/serials")
    shipped = {piece.serial for piece in h.floor.pieces if piece.lot is lot and piece.fate in ("shipped", "back from the customer")}
    ours, real = {row["key"] for row in rows if not row["row"].get("gone") and not row["row"].get("order")}, set(serials(lot.pieces))
    if ours - shipped == real - shipped:
        return []
    return [Failure("Millrace has other units than the floor", f"{lot}: floor {sorted(real)}, Millrace {sorted(ours)}")]


def dead_letters(h):
    """The ERP has everything that the floor has, so it never lacks stock for a posting that comes in its turn."""
    return [Failure("the ERP had to refuse a posting", refusal) for refusal in h.erp.refusals[:1]]


def stopped_good_stock(h, books):
    doubted, named = h.suspicion.doubted(), books.named_in_problems()
    for lot in h.floor.stocked():
        free, state = sum(piece.line.stock == FREE for piece in lot.pieces), books.lots.get(key_of(lot), {})
        if lot.misplaced:  # only the books know how much of its total is unrestricted
            free = sum(quantity for line, quantity in lines_in(state).items() if line.stock == FREE)
        if lot in doubted or not h.tally.judges(tally.GOOD_STOCK, lot, lot.name in named and "exception or dead letter"):
            continue
        if count(state.get("allocatable", "0")) < free:
            holds = [hold["hold"] for hold in state.get("holds", [])]
            claims = {name: state[name] for name in ("awaiting", "reservations", "allocations", "quality") if state.get(name)}
            yield Failure("good stock cannot ship", f"{lot}: {state.get('allocatable')} of {free} allocatable, holds {holds}, {claims}")


def open_problems(books):
    for one in books.exceptions:
        yield Failure(f"a routine history leaves the exception {one['code']}", json.dumps(one))
    for one in books.dead_letters:
        if CLOSED not in one["last_error"]:
            yield Failure("a routine history leaves a dead letter", json.dumps(one))


def excuses_anything(doubt):
    """This floor reports every receipt, ships nothing before its history, and reports without the ERP's input."""
    return doubt["class"] == "unread" and doubt["cause"] not in ("no_receipt", "before_history", "system_missing")


def doubted_uses(h, doubts):
    """A doubt about where a lot's stock went covers the unreported uses of that lot, and no others."""
    places = [doubt.get("sign_at", {}) for doubt in doubts if doubt["class"] == "unknown_destination" and doubt["cause"] != "count_gain"]
    lots = {(place.get("plant"), place.get("batch")) for place in places}
    unreported = {use for piece in h.floor.pieces for use in piece.parts if not use.report}
    return [use for use in unreported if any((h.plants[piece.lot.plant], piece.lot.name) in lots for piece in use.pieces)]


def with_doubts(page):
    """Version 0.3 says only that a recall is incomplete."""
    doubts = [] if page["complete"] else [{"cause": "incomplete", "class": "unread"}]
    return page | {"doubts": doubts, "possible_batches": [], "possible_shipments": []}


async def recall_faults(h, supplier_lot, final):
    """A recall names every lot and customer, or a doubt covers it. Before the end, it need not know what nobody has reported yet."""
    lots_before, departures_before = h.floor.recall(supplier_lot, reported=not final)
    plants = {real: plant for plant, real in h.plants.items()}
    path = f"/v1/views/recall?supplier={h.supplier}&supplier_lot={h.shared(supplier_lot)}"
    pages = [await h.get(f"{path}&plant={real}") for real in plants if lots_before]
    if not h.api.has("batches/explain-difference", "doubt"):
        pages = list(map(with_doubts, pages))
    doubts = [doubt for page in pages for doubt in page["doubts"]]
    if any(page["complete"] == bool(page["doubts"]) for page in pages):
        return [Failure("a recall's doubts contradict its status", f"{supplier_lot}: {doubts}")]
    # Histories share a cluster and its materials, so a missing system or a return of unknown origin in another history's plant
    # is a doubt too. It excuses nothing here.
    doubts = [doubt for doubt in doubts if doubt["cause"] != "system_missing" or doubt["plant"] in plants]
    own = [doubt for doubt in doubts if doubt["cause"] != "no_receipt"
           and not (doubt["cause"] == "unknown_return" and all(lot["plant"] not in plants for lot in doubt["lots"]))]
    missing = {plants.get(doubt["plant"]) for doubt in doubts if doubt["cause"] == "system_missing"}
    if missing - set(h.missing):
        return [Failure("a recall doubts a system that is not missing", f"{supplier_lot}: {doubts}")]
    if any(page["complete"] for plant, page in zip(h.plants, pages) if plant in h.missing):
        return [Failure("a recall is complete without the ERP's endpoint", supplier_lot)]
    if own and final and h.setup.routine:
        return [Failure("the recall of a routine history is incomplete", f"{supplier_lot}: {own}")]
    unread = "+".join(sorted({doubt["cause"] for doubt in own if excuses_anything(doubt)}))
    reached, (lots, departures) = {lot for lot, _ in lots_before}, h.floor.recall(supplier_lot, not final, doubted_uses(h, own))
    # A racing report may have been acknowledged only after the recall had read the plant.
    lots, departures = lots & lots_before, [one for one in departures if one in departures_before]
    due = {lot for lot, _ in lots}
    for lot in reached:
        h.tally.judges(tally.RECALLS, (supplier_lot, lot), unread or lot not in due and "unknown destination")
    if unread:
        return []
    named, possible = ({(plants.get(one["plant"]), one["batch"], one.get("serial")): one for page in pages for one in page[name]}
                       for name in ("batches", "possible_batches"))
    told = {(one["shipment"], one["customer"]) for page in pages for one in page["shipments"] + page["possible_shipments"]}
    causes = sorted({doubt["cause"] for doubt in own})
    failures = [Failure("a recall omits a lot that no doubt covers", f"{supplier_lot}: {lot} {unit or ''} {causes}")
                for lot, unit in lots if {(*key_of(lot), None), (*key_of(lot), unit)}.isdisjoint(named | possible)]
    failures += [Failure("a recall omits a customer that no doubt covers", f"{supplier_lot}: {one.shipment} to {one.customer} {causes}")
                 for one in departures if (one.shipment, one.customer) not in told]
    failures += omitted_pallets(h, supplier_lot, pages, {key[:2] for key in named}, departures)
    for (plant, name, unit), entry in named.items() if final else ():
        if "balance" in entry and (plant, name) in h.floor.lots:
            failures += balance_faults(h, h.floor.lots[plant, name], unit, entry["balance"])
    return failures


def omitted_pallets(h, supplier_lot, pages, named, departures):
    """A recall says on which pallets the stock of its lots stands, and on which it has left."""
    contains = Search(lambda piece: piece.supplier_lot == supplier_lot, reported=True)
    standing = {(one["handling_unit"], one.get("location")) for page in pages for one in page.get("handling_units", ())}
    left = {(one["shipment"], pallet) for page in pages for one in page["shipments"] for pallet in one.get("handling_units", ())}
    due = [(pallet, pallet.pieces, (pallet.name, pallet.location) in standing) for pallet in h.floor.pallets]
    due += [(one.pallet, one.pieces, (one.shipment, one.pallet.name) in left) for one in departures if one.pallet]
    for pallet, pieces, listed in due:
        if any(key_of(piece.lot) in named and contains(piece) for piece in pieces):
            h.tally.judges(tally.PALLETS, (supplier_lot, pallet))
            if not listed:
                yield Failure("a recall omits a pallet", f"{supplier_lot}: {pallet} at {pallet.location}")


def balance_faults(h, lot, unit, balance):
    if count(balance["entered"]) != sum(count(balance[part]) for part in BALANCE_PARTS):
        yield Failure("a balance does not add up", f"{lot}: {balance}")
    elif h.setup.routine:
        pieces = [piece for piece in h.floor.pieces if piece.lot is lot and unit in (None, piece.serial)]
        fates = collections.Counter(piece.fate or "in_stock" for piece in pieces)
        fates["scrapped"] += fates["sampled"]
        if any(count(balance[part]) != fates[part] for part in ("in_stock", "consumed", "shipped", "scrapped", "returned")):
            yield Failure("a balance differs from the floor", f"{lot}: floor {dict(fates)}, Millrace {balance}")


async def at_the_end(h, books):
    in_stock = [piece for lot in h.floor.stocked() for piece in lot.pieces]
    failures = [*dead_letters(h), *free_suspects(h, books.lots, h.suspicion.suspects(in_stock))]
    failures += limit_checks.free_limited(h, books.lots, h.limits.stops)
    failures += await unlisted_escapes(h, h.suspicion.holds.values())
    failures += await stock_differences(h, books)
    failures += stopped_good_stock(h, books)
    failures += open_problems(books) if h.setup.routine else ()
    if books.waiting and not books.dead_letters:
        failures.append(Failure("postings wait without a dead letter", f"{books.waiting} deliveries"))
    for one in [one for some in books.deliveries.values() for one in some if one["state"] in QUEUED and not one.get("deadletter")][:1]:
        failures.append(Failure("postings wait without a dead letter", json.dumps(one)))
    for supplier_lot in sorted({piece.supplier_lot for piece in h.floor.pieces} - {None}):
        failures += await recall_faults(h, supplier_lot, final=True)
    return failures
