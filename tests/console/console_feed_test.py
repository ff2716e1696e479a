"""An operator watches and restarts an event feed, in Chromium."""

import contextlib
import unittest

import counterparts  # noqa: F401
from console_world import TOKENS, browse
from kafka_mock import KafkaMock
from millrace_cluster import Cluster, Stub, eventually


class Feed(unittest.TestCase):
    def test_status_and_restart(self):
        with contextlib.closing(KafkaMock()) as kafka, Cluster(settings=TOKENS) as cluster:
            cluster.commission("hamburg")
            cluster.must("erp", "hamburg", "materials/PUMP/define", {"revision": "A", "base_unit": "EA"})
            settings = kafka.topic("events") | {"types": "masterdata.*"}
            cluster.must("ops", "hamburg", "endpoints", {"name": "events", "system": "erp", "connector": "kafka", "settings": settings})
            browse("feed.mjs", cluster)
            ids = [record.event["id"] for record in kafka.records("events")]
            self.assertGreater(len(ids), len(set(ids)))

    def test_a_message_that_is_set_aside(self):
        responses = [(422, {"detail": "No such product"})]
        with (Stub(lambda _: responses.pop() if responses else (200, {})) as receiver,
              Cluster(settings=TOKENS, env={"MILLRACE_SECRET_NEWS": receiver.url}) as cluster):
            cluster.commission("hamburg")
            cluster.must("erp", "hamburg", "materials/PUMP/define", {"revision": "A", "base_unit": "EA"})
            settings = {"secret_url": "news", "template": "master_data"}
            cluster.must("ops", "hamburg", "endpoints", {"name": "news", "system": "ops", "connector": "webhook", "settings": settings})
            eventually("it is set aside", lambda: cluster.get("/v1/plants/hamburg/endpoints/news")["feed"].get("set_aside"))
            browse("subscription.mjs", cluster)


if __name__ == "__main__":
    unittest.main()
