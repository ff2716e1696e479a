"""The other side of a RabbitMQ: amqp_peer.py PORT USER PASSWORD. rabbit_server.py runs it with Debian's Python, which has the clients.

Each line of the input is a JSON list of a method of Peer and its arguments. Each line of the output is that call's result.
"""

import json
import signal
import sys
from typing import Any

import pika
import proton
import proton.utils

PROPERTIES = ("id", "subject", "correlation_id", "reply_to", "content_type", "group_id", "durable", "properties")


class Peer:
    def __init__(self, port: str, user: str, password: str) -> None:
        self.port, self.user, self.password = int(port), user, password

    def with_0_9_1(self, host: str) -> Any:
        login = pika.PlainCredentials(self.user, self.password)
        return pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", self.port, host, login, heartbeat=0))

    def with_1_0(self, host: str) -> Any:
        return proton.utils.BlockingConnection(f"127.0.0.1:{self.port}", user=self.user, password=self.password, allowed_mechs="PLAIN",
                                               allow_insecure_mechs=True, virtual_host=f"vhost:{host}", timeout=120)

    def declare(self, host: str, queue: str, arguments: dict[str, Any]) -> None:
        with self.with_0_9_1(host) as connection:
            connection.channel().queue_declare(queue, durable=True, arguments=arguments)

    def status(self, host: str, queue: str) -> dict[str, int]:
        with self.with_0_9_1(host) as connection:
            found = connection.channel().queue_declare(queue, passive=True).method
            return {"ready": found.message_count, "consumers": found.consumer_count}

    def publish(self, host: str, queue: str, bodies: list[str]) -> None:
        with self.with_0_9_1(host) as connection:
            channel = connection.channel()
            channel.tx_select()
            for body in bodies:
                channel.basic_publish("", queue, body.encode("latin-1"), pika.BasicProperties(delivery_mode=2))
            channel.tx_commit()

    def send(self, host: str, address: str, body: Any, section: str, properties: dict[str, Any]) -> None:
        connection = self.with_1_0(host)
        content = body.encode("latin-1") if section == "data" else body
        connection.create_sender(address).send(proton.Message(content, durable=True, inferred=section != "value", **properties))
        connection.close()

    def take(self, host: str, address: str, queue: str) -> list[dict[str, Any]]:
        count, taken = self.status(host, queue)["ready"], []
        if not count:
            return []
        connection = self.with_1_0(host)
        receiver = connection.create_receiver(address, credit=0)
        for _ in range(count):
            message = receiver.receive()
            is_data = isinstance(message.body, (bytes, memoryview))
            body = bytes(message.body).decode("latin-1") if is_data else message.body
            taken.append({"body": body, "section": "data" if is_data else "value"} | {name: getattr(message, name) for name in PROPERTIES})
            receiver.accept()
        connection.create_sender(address)  # its response shows that the broker has the outcomes
        connection.close()
        return taken


if __name__ == "__main__":
    signal.signal(signal.SIGINT, signal.SIG_DFL)  # no traceback when Ctrl-C ends a demo
    peer = Peer(*sys.argv[1:])
    for line in sys.stdin:
        method, *arguments = json.loads(line)
        try:
            print(json.dumps({"result": getattr(peer, method)(*arguments)}), flush=True)
        except (pika.exceptions.AMQPError, proton.ProtonException) as error:
            print(json.dumps({"error": repr(error)}), flush=True)
