"""Operations, times and a plant's own fields, from a real Odoo to the MES and into a recall report."""

import unittest

from erp_plant import PLANT
from millrace_cluster import Stub, eventually
from odoo_company import children
from odoo_plant import connected_plant


class Plans(unittest.TestCase):
    def test_an_order_takes_its_operations_and_fields_along(self):
        fields = ["customer_order=order.origin", "gtin=product.barcode"]
        plant = self.enterContext(connected_plant(1, work_orders="true", custom_fields=fields))
        erp, mes = plant.erp, self.enterContext(Stub(lambda _: (200, {})))
        plant.add_endpoint("mes", "rest", url=mes.url)
        press = erp.admin.create("mrp.workcenter", name="Press", code="PRESS", time_start=10, time_stop=5)
        erp.admin.write("product.product", erp.products["PUMP"], barcode="4012345000016")
        erp.admin.write("mrp.bom", erp.admin.search("mrp.bom", [])[0]["id"],
                        operation_ids=children({"name": "Assemble", "workcenter_id": press, "time_cycle_manual": 6}))
        erp.receive(("HOUSING", "H", 10), ("OIL", "O", 10))
        eventually("the routing arrives", lambda: "PT6M" in str(plant.state("materials/PUMP")))
        production, order = erp.plan("PUMP", 4, confirm=False)
        erp.clerk.write("mrp.production", production, origin="PO-4500")
        erp.clerk.call("mrp.production", "action_confirm", production)
        dispatch = eventually("the MES has the order", lambda: [one.json for one in mes.requests if b"PO-4500" in one.body])[0]
        dispatch = dispatch.get("data", dispatch)
        self.assertEqual((dispatch["custom_fields"], dispatch["material_fields"]),
                         ([{"name": "customer_order", "value": "PO-4500"}], [{"name": "gtin", "value": "4012345000016"}]))
        step, = plant.state(f"orders/{order}")["operations"]
        self.assertEqual([step[name] for name in ("work_center", "setup_time", "machine_time")], ["PRESS", "PT15M", "PT24M"])
        self.assertEqual(erp.clerk.search("mrp.workorder", [], "duration_expected")[0]["duration_expected"], 15 + 24)
        for report, batch, material, quantity, unit in (("1", "H", "HOUSING", "4", "EA"), ("2", "O", "OIL", "1", "KGM")):
            plant.send("mes", f"orders/{order}/report-consumption", report=report, material=material, batch=batch, quantity=quantity,
                       unit=unit)
        plant.send("mes", f"orders/{order}/report-production", report="P", batch="P", quantity="4", unit="EA")
        plant.send("mes", f"orders/{order}/confirm-operation", confirmation="C", operation="0010", final=True, **{"yield": "4"})
        eventually("Odoo has finished the order", lambda: erp.clerk.read("mrp.production", production, "state") == "done")
        report = plant.cluster.get(f"/v1/views/trace-records?plant={PLANT}&batch=H")
        self.assertEqual({(one["id"], one["value"]) for one in report["custom_fields"]}, {(order, "PO-4500"), ("PUMP", "4012345000016")})
