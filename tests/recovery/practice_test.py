"""Runs "Practise a restore" of docs/operations/backup.md beside a live cluster."""

import json
import re
import sys
import unittest

from millrace_cluster import ROOT, Stub, eventually

sys.path.append(str(ROOT / "tests/e2e"))
from machines import Machines, until_done  # noqa: E402

GUIDE = (ROOT / "docs/operations/backup.md").read_text().partition("## Practise a restore")[2]
POLLED = {"mapping": "wms", "version": 1, "inbound": {
    "records": "/items", "key": "{/number}", "poll": {"path": "/list"}, "rules": [{"ignore": "Only the poll matters."}]}}


class Practice(Machines):
    def test_a_practice_node_contacts_no_system_also_after_a_restart(self):
        live, copy = self.create(1), self.machine(21)
        second = self.join(live, 2)
        old, new = (self.enterContext(Stub(lambda _: (200, {"items": []}))) for _ in range(2))
        until_done(live, "millrace kind plant commission p/p region=eu time_zone=UTC")
        (live.root / "wms.json").write_text(json.dumps(POLLED))
        endpoints = {"erp": "rest", "wms": "rest --direction in --set mapping=wms.json --set poll_interval_ms=100",
                     "ops": "webhook --set template=holds_chat --set secrets=signing"}
        live.type("echo whsec_$(openssl rand -base64 32) | millrace secret set signing")
        for name, words in endpoints.items():
            live.type(f"millrace endpoint add {name} --plant p --system {name} --connector {words} --set url={old.url}/{name}"
                      " --set allowed=127.0.0.1/32")
        client = "--token " + live.type("millrace client add systems --systems erp,qms")
        until_done(live, f"millrace kind material define p/M revision=A base_unit=EA {client}")
        live.type(f"millrace kind batch receive p/B material=M quantity=5 unit=EA {client}")
        folder = copy.root / "backups"
        copy.type("umask 077; openssl rand -hex 32 > backup.key; mkdir backups")
        urls = " ".join(f"--url https://{machine.ip}:8480" for machine in (live, second))
        until_done(live, f"millrace cluster backup {folder} --key {copy.root}/backup.key {urls}")
        backups = list(folder.iterdir())
        copy.type(f"mkdir {copy.data}; cp -p {live.data}/secret-store.key {copy.data}")
        # From here on, only the practice node knows the old address.
        for name in endpoints:
            live.type(f"millrace endpoint update {name} --plant p --set url={new.url}/{name}")
        eventually("the live cluster polls the new address", lambda: new.requests)
        old.requests.clear()

        def work(hold):
            """The live cluster does the same afterwards, which shows what a node would have sent by then."""
            for machine in (copy, live):
                until_done(machine, f"millrace kind batch place-hold p/B hold={hold} type=quality reason={hold} {client}")
            new.requests.clear()
            eventually("the live cluster polls", lambda: len([r for r in new.requests if r.path.startswith("/wms")]) > 20)
            until_done(live, f"millrace hold get p/{hold} until=status:enforced")
            self.assertEqual((old.requests, list(folder.iterdir())), ([], backups))

        for line in re.findall(r"```sh.*?\n(.*?)\n *```", GUIDE, re.S)[0].splitlines():
            copy.type(line.strip().replace("/backups", str(folder)))
        work("FIRST")
        copy.stop()
        with (copy.etc / "node.toml").open("a") as config:
            config.write(f'\n[backup]\nto = "{folder}"\nkey_file = "{copy.root}/backup.key"\nkeep = 1\n')
        copy.start()
        for words in ("cluster invite", f"cluster backup {folder} --key backup.key --keep 1", "endpoint test erp --plant p"):
            eventually(f"{words} is refused", lambda: "node.practice" in copy.shell(f"millrace {words}").stderr)
        self.assertIn("is a practice node", copy.shell("millrace cluster doctor").stdout)
        work("SECOND")
        self.assertEqual([node["up"] for node in live.json("millrace cluster status")["nodes"]], [True, True])

        # Without its mark the same node uses all three endpoints, so the silence was the mark's doing.
        copy.stop()
        (copy.data / "practice").unlink()
        copy.start()
        eventually("it sends", lambda: {request.path.split("/")[1] for request in old.requests} == set(endpoints))

    def test_a_failed_practice_is_not_continued_as_a_real_restore(self):
        machine = self.machine(31)
        line = f"millrace init --address {machine.ip}"
        self.assertIn("--from-backup", machine.shell(f"{line} --practice").stderr)
        self.assertNotEqual(machine.shell(f"{line} --from-backup missing --practice").returncode, 0)
        self.assertIn("unfinished practice", machine.shell(f"{line} --from-backup missing").stderr)


if __name__ == "__main__":
    unittest.main()
