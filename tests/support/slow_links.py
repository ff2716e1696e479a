"""A cluster whose nodes reach each other only through relays that delay every byte, like a line between regions."""

import asyncio
import contextlib
import re
import threading
from collections.abc import Iterator

from millrace_cluster import PROGRAM, Cluster, free_port


class Line:
    """`cut` names the nodes whose traffic vanishes without a reset, as when their region loses its connection."""

    def __init__(self, round_trip_ms: int) -> None:
        self.delay_s = round_trip_ms / 2000
        self.cut: set[int] = set()
        self.loop = asyncio.new_event_loop()
        self.servers: list[asyncio.Server] = []
        threading.Thread(target=self.loop.run_forever, daemon=True).start()

    def relay(self, target: int, ends: set[int]) -> int:
        async def connect(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            with contextlib.closing(writer), contextlib.suppress(OSError, asyncio.CancelledError):
                far_reader, far_writer = await asyncio.open_connection("127.0.0.1", target)
                with contextlib.closing(far_writer):
                    await asyncio.gather(self.copy(reader, far_writer, ends), self.copy(far_reader, writer, ends))

        port = free_port()
        self.servers.append(asyncio.run_coroutine_threadsafe(asyncio.start_server(connect, "127.0.0.1", port), self.loop).result())
        return port

    async def copy(self, source: asyncio.StreamReader, sink: asyncio.StreamWriter, ends: set[int]) -> None:
        def arrive(data: bytes) -> None:
            if not sink.is_closing():
                sink.write(data) if data else sink.close()

        while True:
            data = await source.read(1 << 16)
            while ends & self.cut:
                await asyncio.sleep(0.05)
            self.loop.call_later(self.delay_s, arrive, data)
            if not data:
                return

    def close(self) -> None:
        async def end() -> None:
            for server in self.servers:
                server.close()
            for task in asyncio.all_tasks() - {asyncio.current_task()}:
                task.cancel()

        asyncio.run_coroutine_threadsafe(end(), self.loop).result()


@contextlib.contextmanager
def three_regions(round_trip_ms: int, program: str = PROGRAM) -> Iterator[tuple[Cluster, Line]]:
    """Node N is in region rN."""
    with contextlib.closing(Line(round_trip_ms)) as line, contextlib.closing(Cluster(3, program=program)) as cluster:
        for node in cluster.nodes:
            sections = node.config.read_text().split("[[cluster.peers]]")
            for index, text in enumerate(sections):
                number = int(re.findall(r"(?m)^node = (\d+)", text)[0])
                text = text.replace('region = "local"', f'region = "r{number}"')
                for port in re.findall(r"127\.0\.0\.1:(\d+)", text) if index else []:
                    text = text.replace(f":{port}", f":{line.relay(int(port), {node.number, number})}")
                sections[index] = text
            node.config.write_text("[[cluster.peers]]".join(sections))
        yield cluster.start(), line
