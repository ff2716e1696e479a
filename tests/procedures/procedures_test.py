"""A short run of `./mill procedures`, and proof that its checks can fail."""

import contextlib
import unittest
from unittest import mock

import checks
import commands
import outcomes
from draw import Draw
from installation import Failure, Installation
from millrace_cluster import PATIENCE_S, PROGRAM
from run import Sequence
from systems import LIFT


class Procedures(unittest.TestCase):
    def setUp(self):
        self.sequence = Sequence(PROGRAM, verbose=True)
        self.addCleanup(self.sequence.close)

    def test_moves_and_a_failover_after_a_restore(self):
        self.sequence.play("install regions=east,east,east,west journal=short")
        self.sequence.play("move plant=_system to=2,3,4")  # the first node is restored without it
        self.sequence.play("restore disks=lost")
        log = self.sequence.site.machines[1].log
        restored_at = log.stat().st_size
        self.sequence.play("move plant=hamburg to=1,2,3 standby=4 & move plant=enterprise to=1,2,3 standby=4 & move plant=_system to=1,2,4")
        # Node 2 is a voter all along. Only a second group, founded by node 1, would have to add it.
        self.assertNotIn(b"plant=_system moves: node 2 joins", log.read_bytes()[restored_at:])
        self.sequence.play("failover region=east site=returns")
        self.sequence.play("kill node=4")

    def test_a_lost_disk_lost_keys_and_a_total_loss(self):
        self.sequence.play("install regions=east,east,east")
        self.sequence.play("rotate-secret & rotate-key & remove-key nodes=1,2,3")
        self.sequence.play("empty-disk node=1")
        self.sequence.play("total-loss")
        next(file for file, owner in sorted(self.sequence.site.owners.items()) if file.exists()).unlink()
        with self.fails("a good backup is deleted early"):
            checks.check_backups(self.sequence.site)

    def test_wrong_clocks(self):
        self.sequence.play("install regions=east,east,east")
        self.sequence.play("wrong-clock node=3 seconds=2678400")
        self.sequence.play("wrong-time-server seconds=7200")

    def test_a_survivor_that_lacks_the_last_shift(self):
        self.sequence.play("install regions=east,east,east")
        self.sequence.play("lose-majority nodes=1,2 behind=3 site=returns")
        self.sequence.play("lose-majority nodes=2,3 behind=1 site=lost")

    def test_a_drawn_sequence(self):
        for line in Draw(self.sequence.operator, seed=4, without=set()).lines(2):
            self.sequence.play(line)

    def test_the_checks_notice_what_is_wrong(self):
        site, workload, operator = self.sequence.site, self.sequence.workload, self.sequence.operator
        self.sequence.play("install regions=east,east,east")
        operator.backup()
        checks.check_serving(site, workload)
        operator.restore(disks="lost")
        with self.fails("the doctor overlooks a loss", doctor=(0, [])):
            self.sequence.advice.settle()
        workload.lost = []  # the operator closes the gaps, and the senders repeat nothing
        self.sequence.advice.settle()
        with self.fails("a complete recall is wrong"):
            outcomes.check_recalls(site, workload)
        with self.fails("acknowledged commands are lost"):
            workload.check_kept()

        operator.machine(1).kill()
        with self.fails("the doctor exits with 0 too early", doctor=(0, [])):
            self.sequence.advice.settle()
        with self.fails("the doctor's advice does not lead to exit code 0", doctor=(1, [{"detail": "down", "command": "wait"}])):
            self.sequence.advice.settle()

        operator.machine(2).kill()
        with self.fails("a plant does not serve"):
            checks.check_serving(site, workload)

    def test_the_checks_notice_what_is_wrong_in_the_erp(self):
        site, workload, erp = self.sequence.site, self.sequence.workload, self.sequence.workload.erp
        self.sequence.play("install regions=east,east,east")
        self.enterContext(workload.paused())
        with erp.lock:
            booking = erp.bookings.pop(next(c.document for c in workload.acknowledged if c.document))[0]
        with self.fails("a fact is not booked"):
            outcomes.check_bookings(site, workload)
        for kind, keys, change in (("a fact is booked twice", "ab", {}), ("the ERP books what has not happened", "c", {"quantity": "7"}),
                                   ("two facts share a key", "a", {"document": "other"})):
            for key in keys:
                erp.book(key, "movement", booking | change)
            with self.fails(kind):
                outcomes.check_bookings(site, workload)

        erp.releases.add("other")
        erp.book("d", LIFT, {"hold": "other", "batch": next(iter(workload.holds_since)).actor, "last": True})
        with self.fails("a block is lifted without a release", doctor=(1, [])):
            outcomes.check_holds(site, workload)
        workload.holds_since[commands.hold("hamburg", "L", "never sent")] = float("-inf")
        with self.fails("the doctor overlooks a waiting hold", doctor=(0, [])):
            outcomes.check_holds(site, workload)

    @contextlib.contextmanager
    def fails(self, kind, doctor=None):
        """The expected check gives up after one attempt. Reads within it keep their patience."""
        def wait(check, obstacle):
            site.patience_s = 0 if check in (kind, "") else PATIENCE_S
            Installation.wait(site, check, obstacle)

        site = self.sequence.site
        with mock.patch.object(site, "wait", wait), mock.patch.object(site, "doctor", lambda: doctor):
            with self.assertRaises(Failure) as raised:
                yield
        site.patience_s = PATIENCE_S
        self.assertEqual(raised.exception.kind, kind, raised.exception)


if __name__ == "__main__":
    unittest.main()
