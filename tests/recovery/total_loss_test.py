"""Only a backup and its key are left. Runs "Recover from a total loss" of docs/operations/backup.md on new machines."""

import os
import re
import signal
import subprocess
import sys
import unittest

from gaps import close_machine_gaps
from millrace_cluster import LEVEL_4, ROOT, Cluster, Stub, eventually, run
from stocked_plant import LOT, stock

sys.path.append(str(ROOT / "tests/e2e"))
from machines import Machines, until_done  # noqa: E402

GUIDE = (ROOT / "docs/operations/backup.md").read_text().partition("## Recover from a total loss")[2]


def voters(machine):
    return {plant["plant"]: len(plant["voters"]) for plant in machine.json("millrace cluster status").get("plants", [])}


class TotalLoss(Machines):
    def lose_a_cluster(self):
        """Its first node hosts neither the system group nor the plant, and its CA was rotated."""
        first = self.create(1)
        machines = [first, *(self.join(first, number) for number in (2, 3, 4))]
        self.erp, self.kept = self.enterContext(Stub()), self.machine(9).root
        first.type("millrace cluster doctor")
        until_done(first, "millrace kind plant commission hamburg/hamburg region=eu time_zone=UTC")
        for name in ("erp-token", "recall-drill-key"):
            first.type(f"echo former-value | millrace secret set {name}")
        until_done(first, f"millrace endpoint add erp --plant hamburg --system erp --connector rest --set url={self.erp.url}"
                          " --set token=erp-token --set allowed=127.0.0.1/32")
        self.client = "--token " + first.type("millrace client add systems --systems erp,qms")
        until_done(first, f"millrace kind material define hamburg/M revision=A base_unit=EA {self.client}")
        first.type(f"millrace kind batch receive hamburg/B material=M quantity=5 unit=EA {self.client}")
        first.type("millrace plant move _system --to 2,3,4 --reason test")
        first.type("millrace plant move hamburg --to 1,3,4 --reason test")
        first.type("millrace cluster doctor")
        first.type("millrace certificate rotate-ca > both.pem && cp both.pem /etc/millrace/ca.pem")
        first.type("millrace certificate rotate-ca --finish")
        first.type(f"umask 077; openssl rand -hex 32 > {self.kept}/backup.key; mkdir {self.kept}/backups")
        urls = " ".join(f"--url https://{machine.ip}:8480" for machine in machines)
        until_done(first, f"millrace cluster backup {self.kept}/backups --key {self.kept}/backup.key {urls}")
        for machine in machines:
            machine.kill()

    def test_the_guide_leads_from_a_backup_to_working_endpoints(self):
        self.lose_a_cluster()
        machines, invitations = {number: self.machine(number) for number in (11, 12, 13)}, []
        first = machines[11]
        self.assertIn("key", first.shell(f"millrace init --from-backup {self.kept}/backups --address {first.ip}").stderr)
        self.assertFalse((first.etc / "node.toml").exists())
        (first.root / "erp-token").write_text("new-value")
        for number, block in re.findall(r"```sh 10.1.0.(\d+)\n(.*?)\n *```", GUIDE, re.S):
            for line in map(str.strip, block.splitlines()):
                line = line.replace("/backups", f"{self.kept}/backups").replace("backup.key", f"{self.kept}/backup.key")
                if line == "millrace cluster doctor":
                    advice = {f"millrace secret set {name}" for name in ("erp-token", "recall-drill-key")}
                    eventually("the doctor names them", lambda: advice <= {one["command"] for one in first.json(line).get("findings", [])})
                    first.type("millrace secret remove recall-drill-key")
                elif line == "millrace cluster invite":
                    invitations.append(eventually("an invitation", lambda: first.shell(line).stdout.strip()))
                else:
                    machines[int(number)].type(line.replace("INVITATION", invitations.pop()) if "INVITATION" in line else line)
        self.assertIn("may have lost movements and holds", first.shell("millrace recall --plant hamburg --batch B -o json").stdout)
        close_machine_gaps(first)
        first.type("millrace cluster doctor")
        self.assertEqual(voters(first), {"_system": 3, "enterprise": 3, "hamburg": 3})

        credentials = f"export MILLRACE_URL=https://{machines[12].ip}:8480 MILLRACE_CA_FILE={first.etc}/ca.pem\n"
        first.kill()
        machines[12].sourced = credentials
        until_done(machines[12], f"millrace kind batch place-hold hamburg/B hold=H type=quality reason=cracks {self.client}")
        until_done(machines[12], f"millrace hold get hamburg/H until=status:enforced {self.client}")
        self.assertEqual({r.headers["authorization"] for r in self.erp.requests if b"cracks" in r.body}, {"Bearer new-value"})

    def test_a_kept_key_file_brings_the_secrets_back_and_a_missing_one_is_named(self):
        old, new = self.create(41), self.machine(42)
        old.type("echo kept-value | millrace secret set erp-token")
        old.type("millrace certificate rotate-ca")
        until_done(old, f"millrace cluster backup {new.root}/backup")
        old.stop()
        new.data.mkdir()
        (old.data / "secret-store.key").rename(new.data / "secret-store.key")
        rehearsed = old.shell(f"millrace cluster restore {new.root}/backup --config /etc/millrace/node.toml --check --rehearse")
        self.assertIn("has no secret-store.key", rehearsed.stderr)
        new.type(f"millrace init --from-backup backup --address {new.ip}")
        new.start()
        new.type(". /etc/millrace/operator.env")
        close_machine_gaps(new)
        new.type("millrace cluster doctor")
        self.assertEqual([(one["name"], one["key_missing_on"]) for one in new.json("millrace secret list")["items"]], [("erp-token", [])])

    def test_a_node_without_endpoints_delivers_nothing_and_the_doctor_says_so(self):
        machine, erp = self.create(51), self.enterContext(Stub())
        machine.type("millrace kind plant commission p/p region=eu time_zone=UTC")
        machine.type(f"millrace endpoint add erp --plant p --system erp --connector rest --set url={erp.url} --set allowed=127.0.0.1/32")
        client = "--token " + machine.type("millrace client add systems --systems erp,qms")
        machine.stop()
        machine.start("--without-endpoints")
        for words in ("material define p/M revision=A base_unit=EA", "batch receive p/B material=M quantity=5 unit=EA",
                      "batch place-hold p/B hold=H type=quality reason=cracks"):
            until_done(machine, f"millrace kind {words} {client}")
        self.assertIn("runs with --without-endpoints", machine.shell("millrace cluster doctor").stdout)
        machine.stop()
        self.assertEqual([request for request in erp.requests if request.body], [])
        machine.start()
        eventually("the hold is delivered", lambda: any(b"cracks" in request.body for request in erp.requests))

    def test_a_restore_onto_other_keys_or_addresses_is_refused_before_it_changes_anything(self):
        old = self.create(21)
        others = [self.join(old, 22), self.join(old, 23)]
        old.type("millrace cluster doctor")
        until_done(old, "millrace cluster backup backup")
        for machine in (old, *others):
            machine.stop()
        new = self.create(24)
        new.stop()
        moved = others[0].etc / "node.toml"
        moved.write_text(moved.read_text().replace(others[0].ip, new.ip))
        for machine, cause in ((new, "by another key"), (others[0], f"at tcp://{others[0].ip}")):
            before = sorted(machine.data.iterdir())
            for options in ("--check --rehearse", "--replace --generation 9"):
                done = machine.shell(f"millrace cluster restore {old.root}/backup --config /etc/millrace/node.toml {options}")
                self.assertRegex(done.stderr, f"{cause}.*init --from-backup")
                self.assertEqual((done.returncode, sorted(machine.data.iterdir())), (1, before))
        others[1].type(f"millrace cluster restore {old.root}/backup --config /etc/millrace/node.toml --check --rehearse")

    def test_a_backup_of_the_last_release(self):
        machine = self.machine(31)
        with Cluster(3, program=LEVEL_4) as cluster:
            stock(cluster, "hamburg", 1)
            cluster.must("erp", "hamburg", "batches/KEPT/receive", LOT)
            eventually("a backup", lambda: run("cluster", "backup", machine.root / "backup", "--url", cluster.url).returncode == 0)
            run("cluster", "backup", machine.root / "partial", "--url", cluster.url, "--plant", "_system").check_returncode()
        done = machine.shell(f"millrace init --from-backup partial --address {machine.ip}")
        self.assertIn("The backup lacks plant hamburg", done.stderr)
        line = f"millrace init --from-backup backup --address {machine.ip}"
        with subprocess.Popen(line.split(), env=machine.env, cwd=machine.root, start_new_session=True) as interrupted:
            eventually("the restored node runs", lambda: (log := machine.etc / "init.log").exists() and "http on" in log.read_text())
            os.killpg(interrupted.pid, signal.SIGKILL)
        self.refused(machine, f"millrace init --address {machine.ip}", "unfinished restore", 3)
        until_done(machine, line)
        machine.start()
        machine.type(". /etc/millrace/operator.env")
        until_done(machine, "millrace kind batch get hamburg/KEPT")
        until_done(machine, "millrace cluster upgrade --finish --reason test")
        self.assertEqual(set(voters(machine).values()), {1})


if __name__ == "__main__":
    unittest.main()
