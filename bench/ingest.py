#!/usr/bin/env python3
"""Ten times as many documents may take at most 12 times as long, within 200 MB of extra memory.

The documents are IDoc materials, released IDoc orders, B2MML lots and B2MML performance reports, a quarter each.
Further runs read flat-file IDocs, EPCIS transformations in JSON and EPCIS shipping events in XML.
Every run has a new node. Memory is the growth of its peak resident set, mapped files included.
"""

import argparse
import json
import pathlib
import re
import subprocess
import sys
import time
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests/support"))
from millrace_cluster import ROOT, Cluster, eventually  # noqa: E402

PLANT = "bench"
RATIO_MAX = 12
EXTRA_MB_MAX = 200
MATERIAL = ("<MATMAS05><IDOC><EDI_DC40><MESTYP>MATMAS</MESTYP></EDI_DC40>"
            "<E1MARAM><MATNR>STEEL</MATNR><MEINS>KGM</MEINS><XCHPF>X</XCHPF></E1MARAM></IDOC></MATMAS05>\n")


def documents(count: int) -> list[str]:
    names = ["lot-v0600.xml", "order.idoc.xml", "performance-v0701.xml"]
    forms = [MATERIAL] + [(ROOT / "tests/connectors/files" / name).read_text(encoding="utf-8") for name in names]
    return [form.replace("STEEL", f"STEEL{n}").replace("PUMP-1", f"PUMP-{n}").replace("000000004711", "4711").replace(">4711<", f">O{n}<")
            for n in range(count // len(forms)) for form in forms]


def one_file(cluster: Cluster, texts: list[str], *options: str) -> float:
    file = cluster.directory / "documents.xml"
    file.write_text("".join(texts), encoding="utf-8")
    started = time.monotonic()
    done = subprocess.run([cluster.live.program, "ingest", file, "--plant", PLANT, "--url", cluster.url, *options],
                          capture_output=True, text=True)
    assert f"\n{len(texts)} committed" in done.stdout, done.stdout[-2000:] + done.stderr
    return time.monotonic() - started


def flat_idocs(cluster: Cluster, texts: list[str]) -> float:
    data = f"{'E2MARAM005':30}{1:025}{0:08}"
    return one_file(cluster, [f"EDI_DC40  100{n + 1:016}\n{data}005{f'M{n}':106}KGM\n" for n in range(len(texts))])


def epcis_events(cluster: Cluster, texts: list[str]) -> float:
    """Each event adds a supplier's input to one of 100 lots."""
    for n in range(100):
        cluster.must("erp", PLANT, f"batches/P{n}/receive", {"material": "PUMP", "quantity": "1", "unit": "EA", "supplier": "ACME"})

    def lots(number: str) -> list[dict[str, object]]:
        return [{"epcClass": f"urn:epc:class:lgtin:4012345.011111.{number}", "quantity": 1}]

    events = [json.dumps({"type": "TransformationEvent", "eventTime": "2026-07-01T08:00:00Z", "inputQuantityList": lots(f"RAW{n}"),
                          "outputQuantityList": lots(f"P{n % 100}")}) for n in range(len(texts))]
    return one_file(cluster, ["[" + events[0], *("," + event for event in events[1:-1]), f",{events[-1]}]"])


def epcis_shipping(cluster: Cluster, texts: list[str]) -> float:
    """Each event ships a piece of one of 100 lots. Ten events share a despatch advice."""
    for n in range(100):
        cluster.must("erp", PLANT, f"batches/P{n}/receive", {"material": "PUMP", "quantity": str(len(texts)), "unit": "EA"})
    head, event, tail = re.split("(<ObjectEvent>.*</ObjectEvent>)", (ROOT / "tests/connectors/files/shipping.epcis.xml").read_text(),
                                 flags=re.S)
    event = event.replace("12.5</quantity><uom>KGM</uom>", "1</quantity>")
    events = [event.replace(".L1<", f".P{n % 100}<").replace("D-9", f"D-{n // 10}") for n in range(len(texts))]
    return one_file(cluster, [head + events[0], *events[1:-1], events[-1] + tail], "--set", "sites=4012345000016")


def time_of_appearance(cluster: Cluster, folder: pathlib.Path, name: str) -> float:
    """Polls at a fixed rate. A growing pause would start the clock late, which favours a short run."""
    deadline = time.monotonic() + 1800
    while not (folder / name).exists():
        assert cluster.live.running and not (folder / "error").exists() and time.monotonic() < deadline
        time.sleep(0.01)
    return time.monotonic()


def drop_folder(cluster: Cluster, texts: list[str]) -> float:
    """A file per document: first the IDocs, then the B2MML messages."""
    seconds = 0.0
    for connector in ("idoc", "b2mml"):
        folder = cluster.directory / connector
        folder.mkdir()
        own = [text for text in texts if ("<IDOC" in text) == (connector == "idoc")]
        for number, text in enumerate(own):
            (folder / f"{number:06}.xml").write_text(text, encoding="utf-8")
        settings = {"directory": str(folder), "ready": "rename"} | ({"speaks_for": "mes"} if connector == "b2mml" else {})
        endpoint = {"name": connector, "system": "erp", "connector": connector, "settings": settings}
        added = cluster.command("ops", PLANT, "endpoints", endpoint)
        assert added.status in (200, 201), added.body
        started = time_of_appearance(cluster, folder, ".processing")
        seconds += time_of_appearance(cluster, folder, f"archive/{len(own) - 1:06}.xml") - started
    return seconds


def memory_mb(cluster: Cluster, field: str) -> float:
    assert cluster.live.process
    status = pathlib.Path(f"/proc/{cluster.live.process.pid}/status").read_text()
    return int(re.findall(rf"{field}:\s*(\d+)", status)[0]) * 1024 / 1e6


def measure(program: str, send: Callable[[Cluster, list[str]], float], count: int) -> tuple[float, float]:
    with Cluster(program=program) as cluster:
        cluster.commission(PLANT)
        cluster.must("erp", PLANT, "materials/PUMP/define", {"revision": "A", "base_unit": "EA"})
        before = memory_mb(cluster, "VmRSS")
        seconds = send(cluster, documents(count))
        extra = memory_mb(cluster, "VmHWM") - before
        for n in (0, count // 4 - 1) if send in (one_file, drop_folder) else ():
            eventually("the reports are posted", lambda: bool(cluster.state(PLANT, f"batches/STEEL{n}-1").get("consumed") == "12.5"))
    print(f"{send.__name__:12} {count:6} documents {seconds:7.2f} s {count / seconds:7.0f}/s {extra:6.0f} MB extra", flush=True)
    return seconds, extra


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help="build directory that holds the millrace binary")
    parser.add_argument("--documents", type=int, default=10_000, help="size of the larger run, a multiple of 40")
    arguments = parser.parse_args()
    program = str(arguments.build.resolve() / "millrace")
    passed = True
    sources: list[Callable[[Cluster, list[str]], float]] = [one_file, drop_folder, flat_idocs, epcis_events, epcis_shipping]
    for send in sources:
        before, _ = measure(program, send, arguments.documents // 10)
        large, extra = measure(program, send, arguments.documents)
        after, _ = measure(program, send, arguments.documents // 10)
        small = (before + after) / 2  # the machine's speed drifts
        within = large / small <= RATIO_MAX and extra <= EXTRA_MB_MAX
        print(f"{send.__name__:12} ratio {large / small:.1f} (limits: {RATIO_MAX}, {EXTRA_MB_MAX} MB): {'ok' if within else 'FAILED'}")
        passed &= within
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
