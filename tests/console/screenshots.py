"""Takes every picture in docs/images again. Run it after a visible change to the console, and look at the results:

    MILLRACE_PROGRAM="$PWD/build/millrace" PYTHONPATH=tests/support python3 tests/console/screenshots.py
"""

from console_start_test import follow_page
from console_world import TOKENS, Plant, Systems, browse, spread_supplier_lot
from millrace_cluster import ROOT, Cluster


def main():
    images = str(ROOT / "docs/images")
    follow_page(images=images)
    with Systems() as systems, Cluster(settings=TOKENS) as cluster:
        bound = ("erp", "mes", "qms", "wms")
        hamburg, lyon = Plant(cluster, "hamburg", "Europe/Berlin", systems, bound), Plant(cluster, "lyon", "Europe/Paris", systems, bound)
        spread_supplier_lot(hamburg, lyon)
        browse("readme_picture.mjs", cluster, images=images)


if __name__ == "__main__":
    main()
