"""The senders of `./mill bench transports`. Each adds the endpoint `mes`, yields its sender, and then checks that its source is drained."""

import contextlib
import json
import subprocess
from collections.abc import Callable, Iterator
from typing import Any

from connectors import ORDERS, PAGE, PLANT, Sender, connect
from file_servers import FileServer, FtpServer, SftpServer
from kafka_mock import KafkaMock
from millrace_cluster import Cluster, eventually
from rabbit_server import PASSWORD, RabbitServer
from sql_plant import Postgres

FILE_ROWS, PUBLISHED_TOGETHER = 1_000, 2_000
PARTITIONS = 8  # the mock cluster keeps 5 MB of each


def report(number: int) -> dict[str, str]:
    return {"Id": str(number), "Order": str(number % ORDERS), "Operation": "0010", "Yield": "1", "Time": "2026-01-05T08:00:00Z"}


def as_xml(number: int) -> str:
    return "<Report>" + "".join(f"<{name}>{value}</{name}>" for name, value in report(number).items()) + "</Report>"


def xml_list(numbers: range) -> str:
    return '<Reports xmlns="urn:mes">\n' + "\n".join(map(as_xml, numbers)) + "\n</Reports>"


def mapping(at: str = "", **inbound: Any) -> str:
    """`at` points to the report within a record."""
    body = {"confirmation": {"$from": f"{at}/Id"}, "operation": {"$from": f"{at}/Operation"}, "yield": {"$from": f"{at}/Yield"},
            "occurred_at": {"$from": f"{at}/Time", "as": "time"}}
    rule = {"commands": [{"kind": "order", "id": f"{{{at}/Order}}", "command": "confirm-operation", "body": body}]}
    return json.dumps({"mapping": "reports", "version": 1, "inbound": {"key": f"{{{at}/Id}}", "rules": [rule]} | inbound})


def pages(count: int, size: int) -> Iterator[range]:
    return (range(first, min(count, first + size)) for first in range(0, count, size))


def push(cluster: Cluster, body: str, media_type: str) -> None:
    got = cluster.request("POST", f"/v1/plants/{PLANT}/endpoints/mes/records", body, "mes", {"Content-Type": media_type})
    assert got.status == 200, got


def stored_secrets(cluster: Cluster, values: dict[str, str]) -> dict[str, str]:
    """Returns the settings that name them."""
    for name, value in values.items():
        assert cluster.request("POST", f"/v1/secrets/{name}", {"value": value}).status == 200
    return {name: name for name in values}


def files(cluster: Cluster, server: FileServer, rules: str, contents: Callable[[int], Iterator[tuple[str, str]]]) -> Iterator[Sender]:
    names: list[str] = []

    def send(count: int) -> None:
        for name, content in contents(count):
            server.put(f"in/{name}", content.encode())
            names.append(name)

    with server:
        direct = {"port": str(server.server_port)}  # without the tests' relay
        connect(cluster, server.connector, server.settings() | direct | stored_secrets(cluster, server.secrets()) |
                {"directory": "in", "mapping": rules, "ready": "rename", "poll_interval_ms": "200"})
        yield send
        eventually("every file is archived", lambda: not server.names("in") and server.names("in/archive") == sorted(names))


@contextlib.contextmanager
def sftp(cluster: Cluster) -> Iterator[Sender]:
    """one XML file"""
    yield from files(cluster, SftpServer(), mapping(content="xml", records="/Reports/Report"),
                     lambda count: iter([("reports.xml", xml_list(range(count)))]))


@contextlib.contextmanager
def ftp(cluster: Cluster) -> Iterator[Sender]:
    """CSV files of 1,000 rows, with TLS"""
    def table(numbers: range) -> tuple[str, str]:
        rows = [report(0).keys(), *(report(number).values() for number in numbers)]
        return f"reports-{numbers.start:06}.csv", "".join(";".join(row) + "\r\n" for row in rows)

    yield from files(cluster, FtpServer(), mapping(content="csv"), lambda count: map(table, pages(count, FILE_ROWS)))


@contextlib.contextmanager
def amqp(cluster: Cluster) -> Iterator[Sender]:
    """a durable XML message each"""
    def send(count: int) -> None:
        for numbers in pages(count, PUBLISHED_TOGETHER):
            rabbit.publish("reports", list(map(as_xml, numbers)))

    with RabbitServer() as rabbit:
        connect(cluster, "amqp", rabbit.settings() | stored_secrets(cluster, {"password": PASSWORD}) |
                {"receive_from": rabbit.queue("reports"), "mapping": mapping("/Report", content="xml")})
        yield send
        # The broker counts a message that was never acknowledged only after its consumer has left.
        moved = cluster.request("PATCH", f"/v1/plants/{PLANT}/endpoints/mes", {"settings": {"receive_from": rabbit.queue("empty")}})
        assert moved.status == 200, moved
        eventually("the queue is empty", lambda: not any(rabbit.status("reports").values()))


@contextlib.contextmanager
def kafka_topics(cluster: Cluster) -> Iterator[Sender]:
    """a JSON record each, in 8 partitions"""
    sent: list[int] = []

    def send(count: int) -> None:
        lines = "".join(f"{number % ORDERS}\t{json.dumps(report(number))}\n" for number in range(count))
        subprocess.run(["kcat", "-P", "-b", kafka.addresses[0], "-t", "reports", "-K", "\t"], input=lines, text=True, check=True)
        sent.append(count)

    def offsets() -> list[int]:
        return list(json.loads(cluster.state(PLANT, "endpoint-inputs/mes")["cursor"])["topics"]["reports"])

    with contextlib.closing(KafkaMock(brokers=1)) as kafka:
        kafka.topic("reports", PARTITIONS)
        connect(cluster, "kafka_topics", {"brokers": kafka.addresses, "tls": "false", "receive_from": "reports", "mapping": mapping()})
        yield send
        eventually("the stored offsets are at the end", lambda: sum(offsets()) == sum(sent))


@contextlib.contextmanager
def sql(cluster: Cluster) -> Iterator[Sender]:
    """a row with XML each, deleted by `acknowledge`"""
    poll = {"sql": "SELECT id, document FROM outbox ORDER BY id",
            "acknowledge": {"sql": "DELETE FROM outbox WHERE id = ?", "parameters": [{"$from": "/row/id"}]}}
    with contextlib.closing(Postgres()) as database:
        database.run("CREATE TABLE outbox (id serial PRIMARY KEY, document text); GRANT ALL ON outbox TO millrace")
        connection = {name: database.settings[name] for name in ("host", "port", "tls", "database", "username", "poll_interval_ms")}
        connect(cluster, "sql", connection | {"mapping": mapping("/document/Report", key="{/id}", decode={"/document": "xml"}, poll=poll)})
        yield lambda count: database.run("COPY outbox (document) FROM STDIN;\n" + "\n".join(map(as_xml, range(count))) +
                                         "\n\\.\nANALYZE outbox")
        eventually("the table is empty", lambda: database.run("SELECT count(*) FROM outbox") == ["0"])


@contextlib.contextmanager
def soap(cluster: Cluster) -> Iterator[Sender]:
    """500 in each pushed request"""
    def send(count: int) -> None:
        for numbers in pages(count, PAGE):
            push(cluster, '<s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/">'
                          f"<s:Body>{xml_list(numbers)}</s:Body></s:Envelope>", "text/xml")

    connect(cluster, "rest", {"mapping": mapping(content="soap", namespace="urn:mes", records="/Reports/Report")})
    yield send


SOURCES = {source.__name__: source for source in (sftp, ftp, amqp, kafka_topics, sql, soap)}
