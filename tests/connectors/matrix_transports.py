"""The rows of transport_matrix_test.py. Each class is another system that speaks one format over its transport.

The systems of a row share one server, which `start_server` starts. `keep` takes a context manager, and ends it with the row.
"""

import contextlib
import itertools
import json
import pathlib
import socket
import subprocess
import urllib.request

import counterparts  # noqa: F401
from file_servers import FtpServer, LocalFolders, SftpServer
from kafka_mock import KafkaMock
from matrix_formats import Soap
from matrix_relay import WithholdingRelay
from millrace_cluster import Stub, eventually, free_port, tied
from mqtt_plant import Broker, Subscriber
from rabbit_server import PASSWORD, RabbitServer
from sql_plant import Postgres

REFERENCE = {"$from": "/millrace/reference"}


class System:
    connector = ""
    repeats = False  # whether the manual lets a message arrive again under its id
    responds = True  # to a message, so that the response can be lost
    is_acknowledged = True  # for what it sends, so that the acknowledgement can be lost
    takes_lists = True  # of records in one message

    @staticmethod
    def start_server(keep):
        raise NotImplementedError

    def __init__(self, server, cluster, plant, syntax, keep):
        self.server, self.cluster, self.plant, self.format = server, cluster, plant, syntax
        self.keep, self.bodies = keep, []
        self.connect()

    def connect(self):
        """Create its folders, queues or tables, and set the endpoint's `settings`."""
        raise NotImplementedError

    def relay_to(self, port):
        self.relay = self.keep(contextlib.closing(WithholdingRelay(int(port))))
        return {"port": str(self.relay.port)}

    def secrets(self):
        """The value of each secret setting."""
        return {}

    def rule(self, record):
        """The mapping's rule that sends this record."""
        return {"content": self.format.content, "body": self.format.template("Submit", record)}

    def inbound(self):
        """The members of the mapping's `inbound` that read a message, and the pointer to its record."""
        return self.format.splitting("Report"), ""

    def send(self, body):
        raise NotImplementedError

    def collect(self):
        """Bring `bodies` up to date."""

    def received(self):
        """Every record that has arrived, with its repeats."""
        self.collect()
        return [record for body in list(self.bodies) for record in self.format.parse("Submit", body)]

    def unacknowledged(self):
        """The messages that Millrace would get again. The connection may end for this."""
        raise NotImplementedError

    def withhold_response(self, subject):
        """The message about this subject arrives, but Millrace does not learn that."""
        self.relay.mutes_server = lambda requests, _: subject.encode() in requests

    def withhold_acknowledgement(self, subject):
        """Millrace reads the message about this subject, but the source does not learn that."""
        self.relay.mutes_client = lambda _, responses: subject.encode() in responses

    def restore(self):
        """What was withheld is lost, and all works again."""
        self.relay.drop_connections()


class Http(System):
    """It responds with a ticket, can be asked for a message, and pushes its own. spyne serves SOAP."""

    connector = "rest"

    @staticmethod
    def start_server(keep):
        return None

    def connect(self):
        self.unanswered, self.loses_responses = [], False
        self.port = self.start_spyne() if isinstance(self.format, Soap) else self.keep(Stub(self.respond)).server.server_port
        self.settings = {"url": f"http://127.0.0.1:{self.relay_to(self.port)['port']}"}

    def start_spyne(self):
        port, script = free_port(), pathlib.Path(__file__).with_name("matrix_soap_service.py")
        process = self.keep(subprocess.Popen(tied("/usr/bin/python3", "-B", str(script), str(port), self.format.name),
                                             stderr=subprocess.DEVNULL))
        self.keep(contextlib.ExitStack()).callback(process.kill)

        def listens():
            assert process.poll() is None, f"{script} has ended"
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        eventually("spyne listens", listens)
        return port

    def respond(self, request):
        if request.method != "POST":
            return 200, ""
        if request.headers["content-type"].partition(";")[0] != self.format.media_type:
            return 415, ""
        operation = request.path.strip("/")
        [record] = self.format.parse(operation, request.body)
        if operation == "Submit":
            self.bodies.append(request.body)
        elif record["id"] not in [one["id"] for one in self.received()]:
            return 204, ""
        return 200, self.format.write(f"{operation}Response", [{"id": f"T-{record['id']}"}]), {"Content-Type": self.format.media_type}

    def request(self, operation, record):
        return {"path": f"/{operation}", "content": self.format.content, "response_content": self.format.content,
                "body": self.format.template(operation, record), "document": self.format.first(f"{operation}Response") + "/id"}

    def rule(self, record):
        return self.request("Submit", record) | {"accepted": {}, "lookup": self.request("Find", {"id": REFERENCE})}

    def received(self):
        if not isinstance(self.format, Soap):
            return super().received()
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://127.0.0.1:{self.port}") as response:
            return json.load(response)

    def send(self, body):
        """A sender repeats a push until it has the response."""
        got = self.cluster.request("POST", f"/v1/plants/{self.plant}/endpoints/erp/records", body, "erp",
                                   {"Content-Type": self.format.media_type})
        if body != self.format.malformed:
            assert got.status == 200, got
            if isinstance(self.format, Soap):
                self.format.parse("ReportResponse", got.body)
        if self.loses_responses:
            self.unanswered.append(body)

    def unacknowledged(self):
        return self.unanswered

    def withhold_acknowledgement(self, subject):
        self.loses_responses = True

    def restore(self):
        super().restore()
        self.loses_responses = False
        while self.unanswered:
            self.send(self.unanswered.pop(0))


class Files(System):
    """It takes each file away, so that a second one would show."""

    def connect(self):
        self.connector, self.home, self.numbers = self.server.connector, self.server.home / self.plant, itertools.count()
        self.settings = self.connection() | {"ready": "rename", "poll_interval_ms": "500"}
        for setting, folder in (("directory", "in"), ("output_directory", "out"), ("archive_directory", "kept/archive")):
            self.server.make_folder(f"{self.plant}/{folder}")
            self.settings[setting] = str(self.home / folder)

    def connection(self):
        return self.server.settings() | self.relay_to(self.server.server_port)

    def secrets(self):
        return self.server.secrets()

    def send(self, body):
        self.server.put(f"{self.plant}/in/{next(self.numbers)}.{self.format.name}", body)

    def collect(self):
        for name in self.server.names(f"{self.plant}/out"):
            self.bodies.append((self.home / "out" / name).read_bytes())
            (self.home / "out" / name).unlink()

    def unacknowledged(self):
        left = []
        for path in (self.home / "in").rglob("*"):
            with contextlib.suppress(FileNotFoundError, IsADirectoryError):
                left += [] if path.is_relative_to(self.home / "in/error") else [path.read_bytes()]
        return left

    def withhold_response(self, subject):
        """The connection is encrypted, so the folder shows when the file is there."""
        taken = len(self.received())
        self.relay.mutes_server = lambda *_: self.server.names(f"{self.plant}/out") or len(self.bodies) > taken

    def withhold_acknowledgement(self, subject):
        """A file is in the place of the archive."""
        (self.home / "kept").rename(self.home / "away")
        (self.home / "kept").touch()

    def restore(self):
        super().restore()
        self.restore_archive()

    def restore_archive(self):
        if (self.home / "away").exists():
            (self.home / "kept").unlink()
            self.server.make_folder(f"{self.plant}/kept/archive")


class Folder(Files):
    responds = False

    @staticmethod
    def start_server(keep):
        return keep(LocalFolders())

    def connection(self):
        return {}

    def restore(self):
        self.restore_archive()


class Sftp(Files):
    @staticmethod
    def start_server(keep):
        return keep(SftpServer())


class Ftps(Files):
    @staticmethod
    def start_server(keep):
        return keep(FtpServer())


class Mqtt(System):
    connector, repeats = "mqtt", True

    @staticmethod
    def start_server(keep):
        return keep(contextlib.closing(Broker()))

    def connect(self):
        self.settings = self.server.settings | self.relay_to(self.server.port)
        self.settings |= {"client_id": self.plant, "topics": f"{self.plant}/in", "command_topic": f"{self.plant}/out"}
        self.keep(contextlib.closing(Subscriber(self.server, f"{self.plant}/out/#", self.bodies.append)))

    def inbound(self):
        return self.format.splitting("Report"), "/payload"

    def send(self, body):
        eventually("Millrace has subscribed", lambda: self.cluster.state(self.plant, "endpoint-inputs/erp").get("cursor"))
        assert self.server.publish(f"{self.plant}/in", body)

    def unacknowledged(self):
        """Take over Millrace's session, and read it up to a last message."""
        self.relay.drop_connections(stay_away=True)
        assert self.server.publish(f"{self.plant}/in", b"end")
        command = tied("mosquitto_sub", *self.server.address, "-t", "unused", "-c", "-i", self.plant, "-F", "%x", "-W", "120")
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as reader:
            left = []
            while (body := bytes.fromhex(next(reader.stdout))) != b"end":
                left.append(body)
            reader.kill()
        return left


class Sql(System):
    """Each message is a document in a column."""

    connector, takes_lists = "sql", False

    @staticmethod
    def start_server(keep):
        return keep(contextlib.closing(Postgres()))

    def connect(self):
        self.inbox, self.outbox = (f"{self.plant.replace('-', '_')}_{name}" for name in ("inbox", "outbox"))
        self.server.run(f"""CREATE TABLE {self.inbox} (reference text, document text);
                            CREATE TABLE {self.outbox} (id serial, document text);
                            GRANT ALL ON {self.inbox}, {self.outbox} TO millrace""")
        self.settings = {name: self.server.settings[name] for name in ("host", "tls", "database", "username")}
        self.settings |= self.relay_to(self.server.port) | {"poll_interval_ms": "500"}

    def rule(self, record):
        document = {"$encode": self.format.template("Submit", record), "content": self.format.content}
        return {"sql": f"INSERT INTO {self.inbox} VALUES (?, ?)", "parameters": [REFERENCE, document],
                "lookup": {"sql": f"SELECT reference FROM {self.inbox} WHERE reference = ?", "parameters": [REFERENCE],
                           "document": "/rows/0/reference"}}

    def inbound(self):
        poll = {"sql": f"SELECT id, document FROM {self.outbox} ORDER BY id",
                "acknowledge": {"sql": f"DELETE FROM {self.outbox} WHERE id = ?", "parameters": [{"$from": "/row/id"}]}}
        return {"poll": poll, "decode": {"/document": self.format.content}, "key": "{/id}"}, "/document" + self.format.first("Report")

    def send(self, body):
        self.server.run(f"INSERT INTO {self.outbox} (document) VALUES (convert_from('\\x{body.hex()}', 'UTF8'))")

    def documents(self, table):
        return list(map(bytes.fromhex, self.server.run(f"SELECT encode(convert_to(document, 'UTF8'), 'hex') FROM {table}")))

    def collect(self):
        self.bodies = self.documents(self.inbox)

    def unacknowledged(self):
        return self.documents(self.outbox)

    def withhold_response(self, subject):
        self.relay.mutes_server = lambda requests, _: b"COMMIT" in requests.partition(subject.encode())[2]


class Amqp(System):
    connector, repeats = "amqp", True

    @staticmethod
    def start_server(keep):
        return keep(RabbitServer())

    def connect(self):
        self.settings = self.server.settings() | self.relay_to(self.server.port)
        self.settings |= {"send_to": self.server.queue(f"{self.plant}-out"), "receive_from": self.server.queue(f"{self.plant}-in")}

    def secrets(self):
        return {"password": PASSWORD}

    def send(self, body):
        self.server.publish(f"{self.plant}-in", [body])

    def collect(self):
        for message in self.server.take(f"{self.plant}-out"):
            assert message["content_type"].partition(";")[0] == self.format.media_type, message
            self.bodies.append(message["body"])

    def unacknowledged(self):
        self.relay.drop_connections(stay_away=True)
        eventually("no consumer holds a message", lambda: not self.server.status(f"{self.plant}-in")["consumers"])
        return [message["body"] for message in self.server.take(f"{self.plant}-in")]


class Kafka(System):
    """The mock cluster names its own address to clients, so it is the mock that withholds a response."""

    connector, repeats, is_acknowledged = "kafka_topics", True, False

    @staticmethod
    def start_server(keep):
        return keep(contextlib.closing(KafkaMock(brokers=1)))

    def connect(self):
        self.inbox, self.outbox = f"{self.plant}-inbox", f"{self.plant}-outbox"
        self.settings = {"brokers": self.server.addresses, "tls": "false", "send_to": self.inbox, "receive_from": self.outbox}
        for topic in (self.inbox, self.outbox):
            self.server.topic(topic, 1)

    def kcat(self, *arguments, body=None):
        """No message contains the delimiter."""
        command = ["kcat", "-q", "-b", self.server.addresses[0], "-D", "|", *arguments]
        return subprocess.run(command, input=body, capture_output=True, check=True).stdout.split(b"|")[:-1]

    def read(self, topic, offset):
        return self.kcat("-C", "-e", "-t", topic, "-o", str(offset), "-X", "fetch.wait.max.ms=10")

    def send(self, body):
        self.kcat("-P", "-t", self.outbox, body=body)

    def collect(self):
        self.bodies = self.read(self.inbox, 0)

    def unacknowledged(self):
        [offset] = json.loads(self.cluster.state(self.plant, "endpoint-inputs/erp")["cursor"])["topics"][self.outbox]
        return self.read(self.outbox, offset)

    def withhold_response(self, subject):
        self.server.delay_next_write(600_000)

    def restore(self):
        self.server.set_up(False)
        self.server.set_up(True)


TRANSPORTS = {"http": Http, "folder": Folder, "sftp": Sftp, "ftps": Ftps, "mqtt": Mqtt, "sql": Sql, "amqp": Amqp, "kafka": Kafka}
