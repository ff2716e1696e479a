"""The contract that every connector passes, on three real nodes.

    class Mine(OutputContract, InputContract, unittest.TestCase):
        @classmethod
        def connect(cls): ...

Inherit the sides that the connector has. Outcomes are read from the external system.
"""

import contextlib
import http.client
import itertools
import threading
import time
import urllib.parse

from millrace_cluster import PROGRAM, PATIENCE_S, Cluster, Stub, eventually, run


class FaultProxy(Stub):
    """Forwards to the test's own server at `target`. `is_write` picks the requests that book something."""

    def __init__(self, target, is_write=lambda request: request.method != "GET"):
        self.target, self.is_write = urllib.parse.urlsplit(target).netloc, is_write
        self.next_write = []  # functions that each handle one write, given a function that forwards it
        self.unauthorized = False
        self.writes = 0
        super().__init__(self.handle)

    def handle(self, request):
        if self.unauthorized:
            return 401, {"error": "expired"}
        if self.is_write(request):
            self.writes += 1
            if self.next_write:
                return self.next_write.pop()(lambda: self.forward(request))
        return self.forward(request)

    def forward(self, request):
        with contextlib.closing(http.client.HTTPConnection(self.target, timeout=PATIENCE_S)) as connection:
            with contextlib.suppress(OSError, http.client.HTTPException):
                connection.request(request.method, request.path, request.body or None, request.headers)
                got = connection.getresponse()
                framing = ("content-length", "transfer-encoding", "connection")
                return got.status, got.read(), {k.title(): v for k, v in got.getheaders() if k.lower() not in framing}


class Contract:
    plant, system, endpoint = "hamburg", "erp", "contract"
    program = PROGRAM
    env = {}  # for the nodes, such as MILLRACE_SECRET_<NAME>
    names = (f"K{n}" for n in itertools.count(1))

    @classmethod
    def connect(cls):
        """Start the external system and call `add_endpoint`."""
        raise NotImplementedError

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(nodes=3, program=cls.program, env=cls.env)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.start().commission(cls.plant)
        cls.connect()

    @classmethod
    def add_endpoint(cls, connector, **settings):
        body = {"name": cls.endpoint, "system": cls.system, "connector": connector, "settings": settings}
        got = cls.cluster.request("POST", f"/v1/plants/{cls.plant}/endpoints", body)
        assert got.status in (200, 201), got

    def setUp(self):
        self.name = next(self.names)

    def logged(self, query):
        """The newest such message of the endpoint in the message log, with its bodies."""
        found = eventually("it is logged", lambda: self.cluster.get(f"/v1/messages?endpoint={self.endpoint}&{query}")["items"])
        return self.cluster.get(f"/v1/messages/{found[0]['id']}")

    def kill_leader(self):
        leader = self.cluster.leader(self.plant)
        leader.kill()
        self.addCleanup(leader.wait_ready)
        self.addCleanup(leader.start)


class OutputContract(Contract):
    proxy = None  # a FaultProxy in front of a system that speaks HTTP

    def bookings(self, name):
        """How often the external system has booked the delivery for `name`."""
        raise NotImplementedError

    def prepare(self, name):
        """Create what `deliver` needs, before any fault is set."""
        self.cluster.must("erp", self.plant, f"batches/{name}/receive", {"material": "M", "quantity": "10", "unit": "EA"})

    def deliver(self, name):
        self.cluster.must("qms", self.plant, f"batches/{name}/place-hold", {"hold": name, "type": "quality", "reason": "test"})

    def acknowledged(self, name):
        return self.cluster.state(self.plant, f"holds/{name}").get("status") == "enforced"

    def outbox(self):
        return self.cluster.get(f"/v1/endpoints/{self.plant}/{self.system}") or {}

    def assert_booked_once(self):
        eventually("the delivery is acknowledged", lambda: self.acknowledged(self.name))
        eventually("the outbox is empty", lambda: not self.outbox().get("waiting"))
        self.assertEqual(self.bookings(self.name), 1)
        self.assertFalse(self.outbox().get("dead"))

    def prepare_fault(self):
        if not self.proxy:
            self.skipTest("the protocol has no requests and responses")
        self.prepare(self.name)

    def deliver_through(self, fault):
        self.prepare_fault()
        done = threading.Event()

        def handle(forward):
            try:
                return fault(forward)
            finally:
                done.set()

        self.proxy.next_write.append(handle)
        self.deliver(self.name)
        self.assertTrue(done.wait(PATIENCE_S))
        self.assert_booked_once()

    def test_delivery_is_booked_once(self):
        self.prepare(self.name)
        self.deliver(self.name)
        self.assert_booked_once()
        delivery = urllib.parse.quote(self.logged("outcome=acknowledged")["delivery"])

        def with_the_request():
            """After a change of leader, the last attempt may only have read what an earlier one wrote."""
            attempts = self.cluster.get(f"/v1/messages?endpoint={self.endpoint}&delivery={delivery}")["items"]
            found = [one for attempt in attempts for one in self.cluster.get(f"/v1/messages/{attempt['id']}").get("exchanges", [])]
            return found if any(one.get("request") and one.get("status") for one in found) else None

        exchanges = eventually("the request is logged with its status", with_the_request)
        for name, secret in self.env.items():
            if name.startswith("MILLRACE_SECRET_") and len(secret) >= 6:
                self.assertNotIn(secret, str(exchanges))

    def test_request_lost(self):
        self.deliver_through(lambda forward: None)

    def test_response_lost_after_booking(self):
        self.deliver_through(lambda forward: forward() and None)

    def test_gateway_error_after_booking(self):
        self.deliver_through(lambda forward: forward() and (504, "Gateway Timeout"))

    def update(self, **settings):
        got = self.cluster.request("PATCH", f"/v1/plants/{self.plant}/endpoints/{self.endpoint}", {"settings": settings})
        self.assertEqual(got.status, 200, got)

    def test_slow_system(self):
        """The response is withheld until the attempt has timed out. Only then does the timeout become generous again."""
        if self.proxy:
            self.update(timeout_ms="5000")
        failures = self.outbox().get("failures", 0)

        def slowly(forward):
            response = forward()
            eventually("the attempt times out", lambda: self.outbox().get("failures", 0) > failures or self.acknowledged(self.name))
            self.update(timeout_ms="60000")
            return response

        self.deliver_through(slowly)

    def test_expired_credentials(self):
        self.prepare_fault()
        self.proxy.unauthorized = True
        self.addCleanup(setattr, self.proxy, "unauthorized", False)
        self.deliver(self.name)
        eventually("the breaker opens", lambda: self.outbox().get("breaker") == "open")
        self.assertFalse(self.acknowledged(self.name))
        self.proxy.unauthorized = False

        def has_recovered():
            """A pause after refused logons can last 15 minutes. If the error announces one, follow its advice."""
            if "logons pause" in self.outbox().get("last_error", ""):
                self.endpoint_test(node=self.cluster.leader(self.plant))
            return self.acknowledged(self.name)

        eventually("the endpoint works again", has_recovered)
        self.assert_booked_once()

    def test_leader_killed_in_mid_delivery(self):
        if self.proxy:
            return self.deliver_through(lambda forward: forward() and self.kill_leader())
        self.prepare(self.name)
        self.deliver(self.name)
        self.kill_leader()
        self.assert_booked_once()

    def endpoint_test(self, *options, node=None):
        url = (node or self.cluster).url
        return run("endpoint", "test", self.endpoint, "--plant", self.plant, "--url", url, "--token", "dev-ops", *options)

    def test_endpoint_test_writes_nothing(self):
        before = self.proxy and self.proxy.writes
        result = self.endpoint_test()
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        self.assertEqual(self.proxy and self.proxy.writes, before)


class InputContract(Contract):
    def send(self, name, version):
        """Offer that version (1, 2, ...) of the object `name`. The same arguments give the same record."""
        raise NotImplementedError

    def version(self, name):
        """The version that Millrace has, or None."""
        raise NotImplementedError

    def counters(self):
        counted = self.cluster.get(f"/v1/plants/{self.plant}/endpoints/{self.endpoint}")["input"]
        self.assertEqual(counted["received"], sum(counted[k] for k in ("committed", "duplicate", "filtered", "rejected")))
        return counted

    def send_and_wait(self, name, version):
        self.send(name, version)
        eventually(f"{name} has version {version}", lambda: self.version(name) == version)

    def assert_stays_at(self, version):
        self.send_and_wait(next(self.names), 1)  # everything before it has been read by then
        self.assertEqual(self.version(self.name), version)
        counted = self.counters()
        self.assertEqual(counted["rejected"], counted["discarded"])

    def test_duplicate_record(self):
        self.send_and_wait(self.name, 1)
        self.send(self.name, 1)
        self.assert_stays_at(1)
        message = self.logged("outcome=committed")
        self.assertTrue(message["input"] and message["commands"] and message["links"], message)

    def test_reordered_records(self):
        self.send_and_wait(self.name, 2)
        self.send(self.name, 1)
        self.assert_stays_at(2)

    def test_late_duplicate_after_failover(self):
        self.send_and_wait(self.name, 1)
        self.send(self.name, 2)
        self.kill_leader()
        eventually("the change arrives", lambda: self.version(self.name) == 2)
        self.send(self.name, 1)
        self.assert_stays_at(2)


class QuietInputContract(InputContract):
    """For an input whose cursor moves only with its source's data."""

    def test_idle_input_writes_nothing(self):
        self.send_and_wait(self.name, 1)

        def stays_quiet():
            before = self.cluster.head(self.plant)
            time.sleep(3)  # longer than two polls
            return self.cluster.head(self.plant) == before

        eventually("the journal stops growing", stays_quiet)
