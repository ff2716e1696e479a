"""What users can see of a plant's history, in a form that can be compared with another plant."""

from history_files import recall, review, send, settle
from millrace_cluster import eventually


def replace(cluster, plant, files, numbers, accept=False):
    got = send(cluster, plant, files, f"replace={numbers}" + "&accept=true" * accept).json
    assert got.get("outcome") == "started", got
    settle(cluster, plant)
    return got


def picked(entry, names):
    return [entry.get(name) for name in names.split()]


def listed(cluster, plant, collection, names):
    return {one["address"].rpartition("/")[2]: picked(one["state"], names)
            for one in cluster.items(f"/v1/plants/{plant}/{collection}")}


def recalled(cluster, plant, supplier_lot):
    found = recall(cluster, plant, supplier_lot=supplier_lot)
    return {"lots": sorted(picked(one, "batch material unit balance") for one in found["batches"]),
            "shipments": sorted(picked(one, "shipment batch customer quantity unit") for one in found["shipments"]),
            "doubts": sorted(one["cause"] for one in found["doubts"])}


def contents(cluster, plant, supplier_lots=("L-17",)):
    customers = cluster.get(f"/v1/plants/{plant}/history-imports/all/customers") or {"items": []}
    return {"materials": listed(cluster, plant, "materials", "base_unit description shelf_life_days batch_managed"),
            "lots": listed(cluster, plant, "batches", "material unit stock supplier supplier_lot sources other_suppliers document expires "
                                                      "arrived consumed shipped issued counted in_plant_since past"),
            "shipments": listed(cluster, plant, "shipments", "customer life items departures"),
            "customers": customers["items"],
            "review": review(cluster, plant),
            "recalls": {number: recalled(cluster, plant, number) for number in supplier_lots}}


def hold_figures(cluster, plant, hold):
    view = cluster.get(f"/v1/views/holds/{hold}?plant={plant}") or {"escaped": [], "customer_table": []}
    state = cluster.state(plant, f"holds/{hold}")
    return {"escaped": sorted(picked(one, "shipment batch customer quantity unit") for one in view["escaped"]),
            "customers": sorted(picked(one, "customer material sent unit") for one in view["customer_table"]),
            "count": state.get("escapes"),
            "stock": sorted(picked(one, "batch material quantity unit") for one in state.get("closure", [])
                            if one.get("quantity", "0") != "0")}


def assert_soon_equal(case, probe, expected):
    """Links and holds travel by messages, which may arrive after the import has finished."""
    try:
        eventually("the plants are equal", lambda: probe() == expected())
    except AssertionError:
        case.assertEqual(probe(), expected())
