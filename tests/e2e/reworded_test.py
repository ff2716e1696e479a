"""No status, finding or exit code depends on the wording of a sentence.

The test scrambles the sentences in a copy of the program, each in its own way, and plays the same faults on both programs.
"""

import datetime
import json
import pathlib
import random
import re
import shutil
import string
import subprocess
import tempfile
import unittest

from millrace_cluster import PROGRAM, ROOT, Cluster, Stub
from shop import Shop, amount, becomes, line

SPEAKERS = "actors nodes/gateway nodes/health nodes/services nodes/cli/everyday".split()
LITERAL = re.compile(rb'(?<![R\\])"([^"\\\n]*[A-Za-z]{2,} [a-z]+ [a-z]{2,}[^"\\\n]*)"')
# Placeholders, commands and the notation of routes are not prose. The linker may share the last word with a shorter literal.
KEPT = re.compile(rb"(\{[^{}]*\}|`[^`]*`|%\w|\S*$)")
PUSHES = {"mapping": "erp", "version": 1, "deliveries": {"*": {"path": "/", "body": {"type": {"$from": "/type"}}}}, "inbound": {
    "key": "{/id}", "rules": [{"commands": [{"kind": "batch", "id": "{/lot}", "command": "set-reference", "body": {"erp_id": "{/id}"}}]}]}}


def scrambled(text):
    letters = string.ascii_lowercase.encode()
    table = bytes.maketrans(letters, bytes(random.Random(text).sample(letters, len(letters))))
    return b"".join(part if number % 2 else part.translate(table) for number, part in enumerate(KEPT.split(text)))


def reword(program):
    """Returns how many sentences it has changed."""
    sources = [path for folder in SPEAKERS for path in (ROOT / folder).rglob("*.?pp")]
    starts = {found[:24] for path in sources for found in LITERAL.findall(path.read_bytes()) if not found.startswith(b"millrace ")}
    image, changed = bytearray(program.read_bytes()), 0
    for found in re.finditer(rb"(?<=\0)[ -~]{8,}(?=\0)", bytes(image)):
        if found[0][:24] in starts:
            image[found.start(): found.end()] = scrambled(found[0])
            changed += 1
    program.write_bytes(image)
    return changed


class Faults(Shop):
    """Each step waits for its statuses, and notes them with the sentences that came along."""

    def __init__(self, cluster, program, erp):
        super().__init__(cluster, "hamburg")
        self.program, self.erp, self.seen, self.sentences = program, erp, [], set()
        self.endpoint = "/v1/plants/hamburg/endpoints/erp"

    def exit_code(self, *arguments):
        return subprocess.run([self.program, *arguments, "--url", self.cluster.url], capture_output=True, check=False).returncode

    def observe(self, findings, doubts, status):
        def statuses():
            doctor, hold = self.cluster.get("/v1/cluster/doctor"), self.cluster.get("/v1/views/holds/H") or {}
            recall = self.cluster.get("/v1/views/recall?plant=hamburg&batch=L")
            found = [one for one in doctor["findings"] + doctor["warnings"] if one["check"] in ("endpoint", "hold", "deadletter")]
            self.sentences |= {one["detail"] for one in found} | set(recall["incomplete"])
            return sorted({one["code"] for one in found}), sorted({one["cause"] for one in recall["doubts"]}), hold.get("status")

        becomes(statuses, (findings.split(), doubts.split(), status))
        commands = ("cluster", "doctor"), ("recall", "--lot", "hamburg/L"), ("hold", "show", "hamburg/H")
        self.seen.append([self.exit_code(*command) for command in commands])

    def play(self):
        self.cluster.commission(self.plant)
        settings = {"url": self.erp.url, "mapping": PUSHES}
        self.send("ops", "endpoints", {"name": "erp", "system": "erp", "connector": "rest", "settings": settings})
        self.define("C")
        self.define("P", line("C"))
        self.receive("L", 100)
        self.hold("L")
        self.observe("", "", "enforced")
        self.lose_reports()
        self.lose_deliveries()
        self.assert_ok("PATCH", self.endpoint, {"direction": "out"})
        self.observe("dead_letters endpoint_misconfigured hold_unproven", "system_missing", "unknown")
        self.assert_ok("DELETE", self.endpoint, {})
        self.observe("dead_letters endpoint_misconfigured hold_in_doubt hold_unenforced", "system_missing", "partially_enforced")

    def lose_reports(self):
        self.cluster.request("POST", f"{self.endpoint}/records", {"id": "1"}, "nobody")
        self.observe("endpoint_misconfigured hold_in_doubt", "push_refused", "enforced")
        self.cluster.request("POST", f"{self.endpoint}/records", {"id": "2"}, "erp")
        self.observe("hold_in_doubt records_kept", "records_kept", "enforced")
        [record] = self.cluster.get(f"{self.endpoint}/rejected")["items"]
        self.assert_ok("POST", f"{self.endpoint}/rejected/{record['id']}/discard", {"reason": "test"})

    def lose_deliveries(self):
        pause = "/v1/endpoints/hamburg/erp/pause"
        until = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(hours=1)
        self.assert_ok("POST", pause, {"until": until.strftime("%Y-%m-%dT%H:%M:%SZ"), "reason": "test"})
        self.send("wms", "batches/REFUSED/receive", {"material": "C"} | amount(1))
        self.observe("deliveries_paused", "", "enforced")
        self.assert_ok("POST", pause, {"reason": "test"})
        self.observe("dead_letters", "", "enforced")

    def assert_ok(self, method, path, body):
        got = self.cluster.request(method, path, body)
        assert got.status in (200, 202), got


def played_on(program):
    def refuse_movements(request):
        return (422, {}) if json.loads(request.body)["type"] == "inventory.batch.movement.v1" else (200, {})

    with Stub(refuse_movements) as erp, Cluster(program=program) as cluster:
        faults = Faults(cluster, program, erp)
        faults.play()
        return faults


class Reworded(unittest.TestCase):
    def test_statuses_findings_and_exit_codes_stay_the_same(self):
        copy = pathlib.Path(shutil.copy(PROGRAM, self.enterContext(tempfile.TemporaryDirectory())))
        self.assertGreater(reword(copy), 500)
        original, reworded = played_on(PROGRAM), played_on(str(copy))
        self.assertEqual(reworded.seen, original.seen)
        self.assertGreater(len({tuple(codes) for codes in original.seen}), 2, original.seen)
        self.assertEqual(reworded.sentences & original.sentences, set())


if __name__ == "__main__":
    unittest.main()
