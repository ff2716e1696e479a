"""librdkafka's mock cluster on loopback, inside this process. It is read with kcat."""

import ctypes
import dataclasses
import json
import subprocess
from typing import Any

PRODUCE = 0  # the API key
# Error codes of the Kafka protocol, and librdkafka's own for a closed connection.
NOT_LEADER, MESSAGE_TOO_LARGE, NOT_ENOUGH_REPLICAS, TOPIC_AUTHORIZATION_FAILED, CLOSED = 6, 10, 19, 29, -195


@dataclasses.dataclass
class Record:
    partition: int
    key: str
    headers: str
    event: Any


class KafkaMock:
    def __init__(self, brokers: int = 3) -> None:
        self.library, self.brokers = ctypes.CDLL("librdkafka.so.1"), range(1, brokers + 1)
        for name in ("conf_new", "new", "mock_cluster_new"):
            getattr(self.library, f"rd_kafka_{name}").restype = ctypes.c_void_p
        self.library.rd_kafka_mock_cluster_bootstraps.restype = ctypes.c_char_p
        conf, why = ctypes.c_void_p(self.library.rd_kafka_conf_new()), ctypes.create_string_buffer(256)
        self.library.rd_kafka_conf_set(conf, b"log_level", b"0", why, ctypes.c_size_t(len(why)))
        self.owner = ctypes.c_void_p(self.library.rd_kafka_new(0, conf, why, ctypes.c_size_t(len(why))))
        self.cluster = ctypes.c_void_p(self.library.rd_kafka_mock_cluster_new(self.owner, brokers))
        self.addresses: list[str] = self.call("cluster_bootstraps").decode().split(",")

    def call(self, name: str, *arguments: Any) -> Any:
        """A function of rdkafka_mock.h, without its prefix and its first argument."""
        return getattr(self.library, f"rd_kafka_mock_{name}")(self.cluster, *(a.encode() if isinstance(a, str) else a for a in arguments))

    def topic(self, name: str, partitions: int = 3) -> dict[str, Any]:
        """Create a topic, and return the settings of an endpoint for it."""
        assert self.call("topic_create", name, partitions, len(self.brokers)) == 0
        return {"brokers": self.addresses, "topic": name, "tls": "false"}

    def fail_writes(self, *codes: int) -> None:
        """The next Produce requests get these errors. Without any, all succeed again."""
        self.call("clear_request_errors", PRODUCE)
        self.call("push_request_errors_array", PRODUCE, ctypes.c_size_t(len(codes)), (ctypes.c_int * len(codes))(*codes))

    def delay_next_write(self, milliseconds: int, code: int = 0) -> None:
        """Each broker responds late to its next Produce request, and stores it unless `code` is an error.

        The mock ignores `fail_writes` from then on."""
        for broker in self.brokers:
            self.call("broker_push_request_error_rtts", broker, PRODUCE, ctypes.c_size_t(1), code, milliseconds)

    def set_up(self, is_up: bool) -> None:
        for broker in self.brokers:
            self.call("broker_set_up" if is_up else "broker_set_down", broker)

    def kcat(self, *arguments: str) -> str:
        return subprocess.run(["kcat", "-q", "-b", self.addresses[0], *arguments], check=True, capture_output=True, text=True).stdout

    def records(self, topic: str) -> list[Record]:
        """Everything in the topic, in order within each partition."""
        text = self.kcat("-C", "-e", "-t", topic, "-o", "beginning", "-X", "fetch.wait.max.ms=10", "-f", "%p\t%k\t%h\t%s\n")
        fields = (line.split("\t", 3) for line in text.split("\n")[:-1])
        return [Record(int(partition), key, headers, json.loads(value)) for partition, key, headers, value in fields]

    def close(self) -> None:
        self.call("cluster_destroy")
        self.library.rd_kafka_destroy(self.owner)
