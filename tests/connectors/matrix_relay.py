"""A relay that withholds one direction of a connection, so that a test can act while a message is in flight."""

import contextlib
import select
import socket
import threading

from file_servers import Relay


def never(*_):
    return False


class WithholdingRelay(Relay):
    """While `mutes_client` or `mutes_server` is true, what that side sends is lost.

    Both get all that the client and the server have sent on the connection so far, and must stay true once they are.
    """

    def __init__(self, target):
        self.mutes_client = self.mutes_server = never
        self.clients, self.lock = set(), threading.Lock()
        super().__init__(target)

    def forward(self, client):
        with self.lock:
            self.clients.add(client)
        with contextlib.suppress(OSError), client, socket.create_connection(("127.0.0.1", self.target)) as server:
            sent = {client: b"", server: b""}
            for end in sent:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            speaking = list(sent)
            while True:
                source = select.select(speaking, [], [])[0][0]
                sent[source] += (data := source.recv(1 << 16))
                with self.lock:
                    is_muted = (self.mutes_client if source is client else self.mutes_server)(sent[client], sent[server])
                if not data and is_muted and source is server:
                    speaking.remove(server)  # the end of the connection is withheld too
                elif not data:
                    return
                elif not is_muted:
                    (server if source is client else client).sendall(data)

    def drop_connections(self, stay_away=False):
        """Later connections work again, unless `stay_away`."""
        with self.lock:
            self.mutes_client, self.mutes_server = lambda *_: stay_away, never
            while self.clients:
                with contextlib.suppress(OSError):
                    self.clients.pop().shutdown(socket.SHUT_RDWR)
