"""Runs the commands of docs/operations/backup.md on three nodes made with `init` and `join`, and ends with working endpoints."""

import os
import re
import unittest

from gaps import close_machine_gaps
from machines import Machines, until_done
from millrace_cluster import ROOT, Stub, eventually

GUIDE = (ROOT / "docs/operations/backup.md").read_text()


def commands(pattern):
    for where, block in re.findall(rf"```sh ({pattern})\n(.*?)\n *```", GUIDE, re.S):
        for line in block.splitlines():
            yield where, line.strip()


class RestoreGuide(Machines):
    def test_a_scheduled_backup_is_restored_with_its_secrets(self):
        first = self.create(1)
        machines = [first, self.join(first, 2), self.join(first, 3)]
        folder = first.root / "backups"
        erp, mes = (self.enterContext(Stub()) for _ in range(2))

        def localized(line):
            line = line.replace("/etc/millrace/backup.key", str(first.etc / "backup.key"))  # "every node needs the key"
            return line.replace("/backups", str(folder)).replace("chown millrace", f"chown {os.getuid()}")

        first.type("millrace cluster doctor")
        until_done(first, "millrace kind plant commission hamburg/hamburg region=eu time_zone=UTC")
        first.type("echo from-the-cluster | millrace secret set erp-token")
        for machine in machines:
            (machine.data / "secrets").mkdir()
            (machine.data / "secrets/mes-token").write_text("from-a-file")
        for system, stub in (("erp", erp), ("mes", mes)):
            until_done(first, f"millrace endpoint add {system} --plant hamburg --system {system} --connector rest --set url={stub.url}"
                              f" --set token={system}-token --set allowed=127.0.0.1/32")
        client = "--token " + first.type("millrace client add systems --systems erp,qms")
        first.type(f"millrace kind material define hamburg/M revision=A base_unit=EA {client}")
        first.type(f"millrace kind batch receive hamburg/B material=M quantity=5 unit=EA {client}")

        for _, line in commands("schedule"):
            first.type(localized(line))
        with (first.etc / "node.toml").open("a") as config:
            config.write(localized(re.search("```toml\n(.*?)```", GUIDE, re.S)[1]))
        first.type("systemctl reload millrace")
        eventually("all is well", lambda: first.shell("millrace cluster doctor").stdout == "all is well\n")

        generation = None
        for where, line in commands("every node|one node"):
            for machine in machines if where == "every node" else [first]:
                if line == "systemctl stop millrace":
                    machine.stop()
                elif line == "systemctl start millrace":
                    machine.start()
                elif line == "millrace cluster doctor":
                    eventually("only gaps are left", lambda: {one["code"] for one in first.json(line).get("findings", [])} == {"gap_open"})
                    close_machine_gaps(first)
                    first.type(line)
                elif line.endswith("--check"):
                    generation = re.search(r"--generation (\d+)\n$", machine.shell(localized(line)).stderr)[1]
                else:
                    machine.type(localized(line).replace("GENERATION", str(generation)))
        self.assertEqual(len(list(first.root.glob("data/before-*"))), 1)

        first.kill()  # so that the other nodes' secrets count
        until_done(machines[1], f"millrace kind batch place-hold hamburg/B hold=H type=quality reason=cracks {client}")
        until_done(machines[1], "millrace hold get hamburg/H until=status:enforced")
        for stub, secret in ((erp, "from-the-cluster"), (mes, "from-a-file")):
            self.assertEqual({r.headers["authorization"] for r in stub.requests if b"cracks" in r.body}, {f"Bearer {secret}"})


if __name__ == "__main__":
    unittest.main()
