"""The contract that every connector of the event feed passes. Events are read from the receiver, and compared with GET /v1/events."""

import threading
import time

import counterparts  # noqa: F401
from millrace_cluster import Cluster, eventually, run
from plant_steps import PlantSteps
from stocked_plant import SHORT_JOURNAL, wait_truncated

PRIVATE = ("endpoint_set/", "endpoint_input/")


class FeedSteps(PlantSteps):
    system, connector = "ops", None
    only_events = {}  # the settings with which the receiver keeps no state
    repeats = False  # whether the receiver may have an event twice

    @classmethod
    def new_target(cls, name):
        """Prepare an empty topic or set of tables, and return the settings for it."""
        raise NotImplementedError

    def stored(self, name):
        """The events in that target as CloudEvents, in the receiver's order."""
        raise NotImplementedError

    def refuse(self, is_refusing):
        """Make the receiver reject the feed's writes for lack of rights."""
        raise NotImplementedError

    def unreachable(self):
        """The settings of a receiver that does not listen."""
        raise NotImplementedError

    @classmethod
    def add_feed(cls, name, **settings):
        settings = cls.new_target(name) | {"poll_interval_ms": "50"} | settings
        body = {"name": name, "system": cls.system, "connector": cls.connector, "settings": settings}
        cls.cluster.must("ops", cls.plant, "endpoints", body)

    def own_feed(self, **settings):
        name = self.name.lower()
        self.add_feed(name, **settings)
        self.addCleanup(self.cluster.request, "DELETE", self.path(name))
        return name

    def path(self, name=None):
        return f"/v1/plants/{self.plant}/endpoints/{name or self.endpoint}"

    def update(self, name=None, reset_cursor=False, **settings):
        got = self.cluster.request("PATCH", self.path(name), {"settings": settings, "reset_cursor": reset_cursor})
        self.assertEqual(got.status, 200, got)

    def status(self, name=None):
        return self.cluster.get(self.path(name))["feed"]

    def wait_caught_up(self, name=None):
        try:
            eventually("the feed has caught up", lambda: self.status(name)["caught_up"])
        except AssertionError:
            self.fail(self.cluster.get(self.path(name)))

    def journal(self, after="0"):
        page = self.cluster.get(f"/v1/events?plant={self.plant}&limit=1000&after={after}")
        return page["items"] + ([] if page["at_head"] else self.journal(page["next"]))

    def published(self, after="0"):
        return [event for event in self.journal(after) if not event["subject"].startswith(PRIVATE)]

    def head(self):
        return self.cluster.head(self.plant)

    def added_at(self, name):
        """The position of the event that added the feed."""
        def found():
            return [event["id"] for event in self.journal() if event["type"] == "platform.endpoint.configured.v1"
                    and event["data"]["endpoint"]["definition"]["name"] == name]

        return eventually("this node has the event", found)[0].split("/")[1]

    def receive(self, lot, **more):
        self.must("erp", f"batches/{lot}/receive", **{"material": "M", "quantity": "10", "unit": "EA"} | more)

    def work(self, name):
        """Several events of one lot, and some of its hold."""
        self.receive(name)
        self.must("qms", f"batches/{name}/place-hold", hold=name, type="quality", reason="Maß überschritten 🏭")
        self.wait_for(f"holds/{name}", status="enforced")

    def assert_has(self, expected, name=None):
        """`expected` returns the events. Each actor's must first arrive in their order."""
        def by_actor(events):
            found = {}
            for event in events:
                found.setdefault(event["subject"], {}).setdefault(event["id"], (event["type"], event["sequence"], event["data"]))
            return {subject: list(own.items()) for subject, own in found.items()}

        def complete():
            self.wait_caught_up(name)
            wanted, got = expected(), self.stored(name or self.endpoint)
            got = [event for event in got if not event["subject"].startswith("feed/")]
            return {e["id"] for e in wanted} == {e["id"] for e in got} and (wanted, got)

        wanted, got = eventually("the receiver has exactly these events", complete)
        self.assertTrue(wanted)
        self.assertEqual(by_actor(got), by_actor(wanted))
        if not self.repeats:
            self.assertEqual(len(got), len(wanted))

    def notices(self, name, what):
        return [event["data"] for event in self.stored(name) if event["type"] == f"platform.feed.{what}.v1"]

    def findings(self):
        report = self.cluster.get("/v1/cluster/doctor")
        return {one["code"] for one in report["findings"] + report["warnings"] if one["check"] in ("endpoint", "unchecked")}

    def endpoint_test(self, name=None):
        return run("endpoint", "test", name or self.endpoint, "--plant", self.plant, "--url", self.cluster.url, "--allow-writes")


class FaultContract(FeedSteps):
    """Lost writes, outages and failovers, on three nodes."""

    def lose_request(self):
        """Arrange for the next write to be lost. Returns a function that says whether that has happened."""
        raise NotImplementedError

    def lose_response(self):
        """Likewise, for the response to a write that is stored."""
        raise NotImplementedError

    @classmethod
    def connect(cls):
        cls.define()
        cls.add_feed(cls.endpoint)

    def work_through(self, fault):
        self.wait_caught_up()
        has_happened = fault()
        self.work(self.name)
        eventually("the fault has happened", has_happened)
        self.assert_has(self.published)

    def test_request_lost(self):
        self.work_through(self.lose_request)

    def test_response_lost_after_writing(self):
        self.work_through(self.lose_response)

    def test_refusing_receiver_delays_only_the_feed(self):
        self.wait_caught_up()
        self.refuse(True)
        self.addCleanup(self.refuse, False)
        self.work(self.name)
        worked = time.monotonic()
        self.head()  # the lag is the age of an event in this node's replica
        eventually("the failure is reported", lambda: "error" in self.status())
        waited_ms, feed = (time.monotonic() - worked) * 1000, self.status()
        self.assertFalse(feed["caught_up"])
        self.assertGreaterEqual(feed["lag_ms"], waited_ms - 1)
        eventually("the doctor reports it", lambda: self.findings() == {"feed_failing"})
        self.refuse(False)
        self.assert_has(self.published)
        eventually("all is well", lambda: not self.findings() and self.status()["lag_ms"] == 0)

    def test_leader_killed_in_mid_stream(self):
        self.released(self.name)
        halfway = threading.Event()

        def confirm():
            for number in range(60):
                self.must("mes", f"orders/{self.name}/confirm-operation", confirmation=str(number), operation="0010", **{"yield": "1"})
                if number == 20:
                    halfway.set()

        (sender := threading.Thread(target=confirm)).start()
        eventually("a third is sent", halfway.is_set)
        self.kill_leader()
        sender.join()
        self.wait_for(f"orders/{self.name}", **{"yield": "60"})
        self.assert_has(self.published)


class FeedContract(FaultContract):
    def test_filter_start_and_replay(self):
        before = self.head()
        self.work(f"{self.name}-before")
        name = self.own_feed(after="now", types=["quality.*", "inventory.batch.received.v1"], exclude_types="quality.hold.reached.v1")
        start = self.added_at(name)
        self.work(self.name)

        def wanted(after):
            return [e for e in self.published(after) if e["type"] != "quality.hold.reached.v1"
                    and e["type"].startswith(("quality.", "inventory.batch.received."))]

        self.assert_has(lambda: wanted(start), name)
        self.update(name, after=before)
        self.assert_has(lambda: wanted(before), name)
        self.update(name, after="1.999999.0")
        self.assertIn("has no position 1.999999.0", eventually("it is refused", lambda: self.status(name).get("error")))

    def test_new_receiver_gets_all_events(self):
        name = self.own_feed(types="quality.*")
        self.work(self.name)

        def wanted():
            return [event for event in self.published() if event["type"].startswith("quality.")]

        self.assert_has(wanted, name)
        self.update(name, **self.new_target(f"{name}_b"))
        self.wait_caught_up(name)
        self.assertEqual({event["id"] for event in self.stored(f"{name}_b")}, {event["id"] for event in wanted()})

    def test_unreachable_receiver_is_never_caught_up(self):
        name = self.own_feed(after="now", types="maintenance.*", **self.only_events)
        self.wait_caught_up(name)
        self.update(name, timeout_ms="300", **self.unreachable())

        def has_failed():
            feed = self.status(name)
            self.assertFalse(feed["caught_up"], feed)
            return "error" in feed

        eventually("the failure is reported", has_failed)

    def test_export_and_list_show_the_feed(self):
        self.wait_caught_up()
        folder, url = self.cluster.directory / self.name, ("--url", self.cluster.url)
        run("config", "export", folder, *url).check_returncode()
        self.assertIn(self.connector, (folder / f"plants/{self.plant}/endpoints/{self.endpoint}.toml").read_text())
        self.assertIn("Nothing was changed", (done := run("config", "apply", folder, *url)).stdout + done.stderr)
        self.assertRegex(run("endpoint", "list", *url).stdout, r"CAUGHT_UP +LAG_MS")

    def test_idle_feeds_write_nothing(self):
        name = self.own_feed()
        self.work(self.name)
        self.assert_has(self.published, name)

        def stays_quiet():
            head = self.head()
            time.sleep(1)  # ten times the interval at which these feeds save
            return self.head() == head

        eventually("the journal stops growing", stays_quiet)

    def test_endpoint_test_writes_nothing(self):
        self.work(self.name)
        result = self.endpoint_test()
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        self.assertIn("passed", result.stdout)
        self.assert_has(self.published)

    def test_bad_shared_settings(self):
        good = self.new_target(self.name.lower())
        for text, bad in (("matches no event", {"types": "quality.hold"}), ("matches no event", {"types": "platform.input.*"}),
                          ("matches no event", {"exclude_types": "system.*"}), ("such as 1.42.3", {"after": "yesterday"}),
                          ("such as 1.42.3", {"accepted_gap": "yes"}), ("from 1 to 1000", {"page_size": "0"})):
            self.assertIn(text, self.refused_settings(self.connector, **good | bad))
        got = self.cluster.command("ops", self.plant, "endpoints",
                                   {"name": "x", "system": "ops", "connector": self.connector, "direction": "in", "settings": good})
        self.assertEqual((got.status, "only sends" in got.body.decode()), (422, True))


class RestoreContract(FeedSteps):
    """Each case starts a node of its own."""

    def assert_restore_is_marked(self, name, lost, generation):
        """`lost` are the ids of the events that the restore has undone."""
        raise NotImplementedError

    @classmethod
    def setUpClass(cls):
        pass

    def use(self, cluster):
        self.addCleanup(cluster.close)
        type(self).cluster = cluster.start()

    def start_plant(self, settings=""):
        self.use(Cluster(1, settings, env=self.env))
        self.cluster.commission(self.plant)
        self.define()

    def test_restore_reuses_no_id(self):
        self.start_plant()
        name = self.name.lower()
        self.add_feed(name)
        self.work("KEPT")
        self.assert_has(self.published, name)
        backup, kept = self.cluster.directory / "backup", self.head()
        self.assertEqual(run("cluster", "backup", backup, "--url", self.cluster.url).returncode, 0)
        self.do_work_to_lose(name)
        self.cluster.live.kill()
        self.restore(backup, 7)
        self.assert_feed_continues(name, kept, 7)
        self.assertEqual(self.findings(), set())

    def do_work_to_lose(self, name):
        self.must("qms", "batches/KEPT/release-hold", hold="KEPT", reason="lost")
        self.must("erp", "batches/LOST/made-from", report="R", material="M", quantity="1", unit="EA",
                  inputs=[{"batch": "KEPT", "quantity": "1", "unit": "EA"}])
        self.wait_for("holds/KEPT", status="released")
        self.wait_for("batches/LOST", inputs=1, awaiting=[])
        self.assert_has(self.published, name)

    def restore(self, backup, generation):
        restored = Cluster(1, env=self.env)
        done = run("cluster", "restore", backup, "--config", restored.nodes[0].config, "--generation", generation)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.use(restored)

    def assert_feed_continues(self, name, kept, generation):
        self.work("NEW")
        new = {event["id"] for event in self.published(kept)}
        eventually("the new events arrive", lambda: new <= {event["id"] for event in self.stored(name)})
        self.wait_caught_up(name)
        lost = {event["id"] for event in self.stored(name) if not event["subject"].startswith("feed/")}
        lost -= {event["id"] for event in self.published()}
        self.assertTrue(lost)
        self.assert_restore_is_marked(name, lost, generation)


class HistoryContract(RestoreContract):
    def assert_gap_is_marked(self, name, gap):
        raise NotImplementedError

    def test_region_failover_marks_the_lost_events(self):
        self.use(Cluster(3, env=self.env))
        standby, name = self.cluster.join("west"), self.name.lower()
        self.cluster.commission(self.plant)
        self.define()
        self.add_feed(name)
        self.work("KEPT")

        def has_copy(plant):
            now = next(one for one in self.cluster.get("/v1/cluster")["plants"] if one["plant"] == plant)
            return "move" not in now and {one["node"]: one["lag"] for one in now["replicas"]} == {1: 0, 2: 0, 3: 0, 4: 0}

        for plant in (self.plant, "_system"):
            self.cluster.request("POST", f"/v1/cluster/plants/{plant}/move", {"voters": [1, 2, 3], "standbys": [4], "reason": "test"})
            eventually("the standby has a copy", lambda: has_copy(plant))
        kept = self.published()[-1]["id"].split("/")[1]
        eventually("the standby has it", lambda: has_copy(self.plant))
        standby.stop()
        self.do_work_to_lose(name)
        for node in self.cluster.nodes:
            node.kill()
        standby.start()
        failover = ["region", "failover", "local", "--url", standby.url, "--reason", "test", "--site-stopped", "test"]
        eventually("the failover succeeds", lambda: run(*failover).returncode == 0)
        self.assert_feed_continues(name, kept, 2)

    def test_gap_is_reported_until_it_is_accepted(self):
        self.start_plant(SHORT_JOURNAL)
        name = self.own_feed()
        self.work("FIRST")
        self.assert_has(self.published, name)
        self.refuse(True)
        self.addCleanup(self.refuse, False)
        for lot in range(80):
            self.receive(f"B-{lot}")
        self.cluster.live.stop()  # writes a checkpoint
        self.cluster.start()
        eventually("retention overtakes the feed", lambda: wait_truncated(self.cluster.live, self.plant) and "gap" in self.status(name))
        self.assertIn("feed_gap", self.findings())
        self.refuse(False)
        self.wait_caught_up(name)
        self.receive("LAST")
        eventually("the feed continues", lambda: "batch/LAST" in [event["subject"] for event in self.stored(name)])
        self.assertNotIn("batch/B-0", [event["subject"] for event in self.stored(name)])
        self.cluster.live.kill()
        self.cluster.start()
        self.wait_caught_up(name)
        gap = self.status(name)["gap"]
        self.assert_gap_is_marked(name, gap)
        doctor = run("cluster", "doctor", "--url", self.cluster.url)
        self.assertEqual((doctor.returncode, f"--set accepted_gap={gap['resumed']}" in doctor.stdout), (1, True), doctor.stdout)
        self.update(name, accepted_gap=gap["resumed"])
        self.assertEqual(("gap" in self.status(name), self.findings()), (False, set()))
        self.wait_caught_up(name)
        self.update(name, accepted_gap=None)  # as `config apply` does with older files
        self.assertNotIn("gap", self.status(name))

    def test_feed_with_nothing_to_send_has_no_gap(self):
        self.start_plant(SHORT_JOURNAL)
        name = self.own_feed(types="quality.*", **self.only_events)

        def receive_some(lots):
            for lot in lots:
                self.receive(f"B-{lot}")
            entry = int(self.cluster.get(f"/v1/events?plant={self.plant}&actor=batch/B-{lot}")["items"][-1]["id"].split(".")[1])
            eventually("the cursor follows", lambda: int(self.status(name).get("position", "0.0").split(".")[1]) >= entry)

        for first in range(0, 70, 10):  # fewer than the journal keeps for its idempotency keys
            receive_some(range(first, first + 10))
        self.cluster.live.stop()
        self.cluster.start()
        receive_some([70])
        wait_truncated(self.cluster.live, self.plant)
        start = self.head()
        self.work("H")
        self.assert_has(lambda: [event for event in self.published(start) if event["type"].startswith("quality.")], name)
        self.assertNotIn("gap", self.status(name))
