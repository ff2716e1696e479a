"""Stands in for an ERP, MES or QMS: books each idempotency key once and returns a document number.

It shares the processor with the system under test, so it scans a batch for keys instead of parsing it.
"""

import re
import socketserver
import threading
import time

KEY_HEADER = re.compile(rb"^idempotency-key: *(\S+)", re.I | re.M)
LENGTH_HEADER = re.compile(rb"^content-length: *(\d+)", re.I | re.M)
KEY_IN_BATCH = re.compile(rb'"idempotency-key":"([^"]+)"')  # also the id of its request


class BookingHandler(socketserver.StreamRequestHandler):
    server: "BookingServer"
    disable_nagle_algorithm = True

    def handle(self) -> None:
        try:
            while head := self.read_head():
                if b"100-continue" in head:
                    self.wfile.write(b"HTTP/1.1 100 Continue\r\n\r\n")
                body = self.server.respond(head, self.rfile.read(sum(map(int, LENGTH_HEADER.findall(head)))))
                self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))
        except ConnectionError:
            pass  # the node was stopped

    def read_head(self) -> bytes:
        head = b""
        while (line := self.rfile.readline()).strip():
            head += line
        return head


class BookingServer(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 256

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), BookingHandler)
        self.port = self.server_address[1]
        self.documents: dict[bytes, int] = {}
        self.first_booking = self.last_booking = 0.0  # time.monotonic()
        self.lock = threading.Lock()
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()

    def book(self, key: bytes) -> bytes:
        return b'{"document":"%d"}' % self.documents.setdefault(key, 4_900_000_000 + len(self.documents))

    def respond(self, head: bytes, body: bytes) -> bytes:
        if head.startswith(b"OPTIONS"):  # a subscription's check
            return b""
        with self.lock:
            self.last_booking = time.monotonic()
            self.first_booking = self.first_booking or self.last_booking
            if not head.startswith(b"POST /$batch"):
                return self.book(KEY_HEADER.findall(head)[0])
            parts = [b'{"id":"%s","status":201,"body":%s}' % (key, self.book(key)) for key in KEY_IN_BATCH.findall(body)]
            return b'{"responses":[%s]}' % b",".join(parts)
