"""Compares recalls, the ERP's books and the doctor with the workload's record of what has happened."""

import collections
import datetime
import json
import time

from commands import BULK, Command, new_command, supplier_lot
from installation import Failure, Installation, Json
from workload import Workload

HOLD_WAIT_S = 60
CLOCK_TOLERANCE_S = 60
# These doubts end by themselves, so they do not warn of a loss.
PASSING_DOUBTS = {"input_starting", "input_behind", "input_failing", "plant_unavailable", "grants_unread", "departure_unrecorded"}


def expected_in_recall(plant: str, commands: list[Command]) -> collections.Counter[str]:
    expected: collections.Counter[str] = collections.Counter()
    for command in (c for c in commands if c.plant == plant):
        if "supplier_lot" in command.body:
            expected[f"received in {command.actor}"] += int(command.body["quantity"])
        elif command.verb == "report-departure":
            expected[f"shipped to {command.body['customer']}"] += 1
        elif command.verb == "post-movement":
            expected[f"scrapped of {BULK}"] += 1
    return expected


def found_in_recall(recall: Json) -> collections.Counter[str]:
    found: collections.Counter[str] = collections.Counter()
    for lot in recall["batches"]:
        found[f"received in {lot['batch']}"] += int(lot["balance"]["entered"])
        found[f"scrapped of {lot['batch']}"] += int(lot["balance"]["scrapped"])
    for shipment in recall["shipments"]:
        found[f"shipped to {shipment['customer']}"] += int(shipment["quantity"])
    return found


def check_recalls(site: Installation, workload: Workload, after_loss: bool = False) -> None:
    """A complete recall has all that happened before it, and nothing that has not happened. Only a loss excuses a lasting doubt."""
    def obstacle(plant: str) -> str | None:
        least = expected_in_recall(plant, workload.acknowledged[:])
        done = site.attempt("recall", supplier_lot(plant), "-o", "json")
        if not done.stdout:
            return done.stderr
        recall = json.loads(done.stdout)
        causes = {doubt["cause"] for doubt in recall["doubts"]}
        # Quality would sign `wrong_clock`, because these recalls select nothing by time. So the result has to be right in spite of it.
        excused = {"wrong_clock"} if site.ran_ahead else set()
        if not recall["complete"] and not (causes and causes <= excused):
            return None if after_loss and causes - PASSING_DOUBTS - excused else f"{plant}: {recall['incomplete']}"
        found, most = found_in_recall(recall), expected_in_recall(plant, list(workload.begun))
        if least - found or found - most:
            raise Failure("a complete recall is wrong", f"{plant}: it lacks {dict(least - found)}, and adds {dict(found - most)}")
        return None

    for plant in workload.factories:
        site.wait("a recall stays incomplete", lambda: obstacle(plant))


def check_bookings(site: Installation, workload: Workload) -> None:
    """The ERP has booked each movement once, with its lot and quantity, and nothing else."""
    erp, movements = workload.erp, [c for c in workload.acknowledged[:] if c.document]

    def obstacle() -> str | None:
        with erp.lock:
            if erp.shared_keys:
                raise Failure("two facts share a key", erp.shared_keys[0])
            happened = {c.document: c for c in list(workload.begun)}
            for document, bookings in erp.bookings.items():
                if not (command := happened.get(document)) or not all(books(booking, command) for booking in bookings):
                    raise Failure("the ERP books what has not happened", f"{command}: {bookings}")
                if len(bookings) > 1 + (document in workload.rekeyed):
                    raise Failure("a fact is booked twice", f"{command}, as {' and '.join(booking['key'] for booking in bookings)}")
            return next((str(c) for c in movements if c.document not in erp.bookings), None)

    site.wait("a fact is not booked", obstacle)


def books(booking: Json, command: Command) -> bool:
    line = command.body["lines"][0] if "lines" in command.body else command.body | {"batch": command.actor}
    movement = "101" if command.verb == "receive" else line.get("movement")
    return (booking.get("batch"), booking.get("quantity"), booking.get("movement")) == (line["batch"], line["quantity"], movement)


def check_holds(site: Installation, workload: Workload) -> None:
    """A hold blocks its lot in the plant and in the ERP until it is released, and no longer."""
    erp, latest = workload.erp, {c.body["hold"]: c for c in workload.acknowledged[:] if "hold" in c.body}

    def obstacle() -> str | None:
        check_waiting_holds(site, workload)
        states = {(plant, kind): workload.states(plant, kind) for plant in workload.factories for kind in ("holds", "batches")}
        if erp.wrong_lifts:
            raise Failure("a block is lifted without a release", erp.wrong_lifts[0])
        for hold, command in latest.items():
            status = states[command.plant, "holds"].get(hold, {}).get("status")
            at_lot = [one["hold"] for one in states[command.plant, "batches"].get(command.actor, {}).get("holds", [])].count(hold)
            at_erp = hold in erp.blocks[command.actor]
            if command.verb == "place-hold" and hold in erp.releases:
                continue  # its release is under way
            if status == "enforced" and command.verb == "place-hold" and not at_erp:
                raise Failure("a hold is enforced without the ERP", f"{command.plant}/{hold}")
            if (status, at_lot, at_erp) != (("enforced", 1, True) if command.verb == "place-hold" else ("released", 0, False)):
                return f"after {command}, it is {status}; at the lot: {at_lot}; in the ERP: {at_erp}"
        return None

    site.wait("a hold or its release is not enforced", obstacle)


def check_waiting_holds(site: Installation, workload: Workload) -> None:
    """A hold counts only if it has waited from before the doctor's start until after its end."""
    overdue = {c.body["hold"] for c, since in list(workload.holds_since.items()) if time.monotonic() > since + HOLD_WAIT_S}
    overdue -= workload.erp.releases | workload.erp.holds_seen
    if overdue and site.doctor()[0] == 0 and (waiting := overdue - workload.erp.holds_seen):
        raise Failure("the doctor overlooks a waiting hold", f"{min(waiting)} has not been sent to the ERP for {HOLD_WAIT_S} s")


def check_nothing_lost(workload: Workload) -> None:
    """Call it when the doctor has exited with 0."""
    if lost := workload.missing(workload.lost):
        raise Failure("the doctor overlooks a loss", f"{len(lost)} acknowledged commands, first {lost[0]}")
    workload.lost = []


def check_times(site: Installation, workload: Workload) -> None:
    """A new receipt gets the real time."""
    for plant in workload.factories:
        began = time.time()
        workload.carry_out(command := new_command(plant))
        at = site.get(f"/v1/plants/{plant}/batches/{command.actor}")["state"]["received_at"]
        if not began - CLOCK_TOLERANCE_S < datetime.datetime.fromisoformat(at).timestamp() < time.time() + CLOCK_TOLERANCE_S:
            raise Failure("a plant has a wrong time", f"{command} has the time {at}")
