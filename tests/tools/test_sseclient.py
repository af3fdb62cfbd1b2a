"""sseclient-py returns a partial event if it cannot detect a truncated stream. That is invalid JSON, so it cannot pass as complete."""

import socket
import threading

import pytest

from crema import all_events, barrier, place
from tools import HERE, TOOLS, run_tool


class CuttingProxy:
    """Truncates the first stream in its second event. With HTTP/1.0, a client cannot distinguish that from a normal end."""

    def __init__(self, port, version):
        self.port, self.version, self.connections = port, version, 0
        self.door = socket.create_server(("127.0.0.1", 0))
        self.base = f"http://127.0.0.1:{self.door.getsockname()[1]}"
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self):
        while True:
            client, _ = self.door.accept()
            self.connections += 1
            with client, socket.create_connection(("127.0.0.1", self.port)) as node:
                node.sendall(client.recv(65536).replace(b"HTTP/1.1", self.version, 1))
                self._pass_on(node, client, cut=self.connections == 1)

    @staticmethod
    def _pass_on(node, client, cut):
        seen = b""
        try:
            while piece := node.recv(65536):
                seen += piece
                if cut and seen.count(b"data: {") >= 2:
                    client.sendall(seen[:seen.index(b"data: {", seen.index(b"data: {") + 1) + 30])
                    return
                if not cut:
                    client.sendall(piece)
        except OSError:
            return  # the client is done


@pytest.mark.parametrize("version, seen_as", [(b"HTTP/1.0", "JSONDecodeError"), (b"HTTP/1.1", "ChunkedEncodingError")])
def test_a_cut_stream_is_followed_on_without_loss(make_node, version, seen_as):
    node = make_node()
    place(node)
    barrier(node)
    offsets = [str(event["offset"]) for event in all_events(node)]
    proxy = CuttingProxy(node.port, version)
    followed = run_tool(TOOLS / "python" / "bin" / "python", HERE / "events.py", f"{proxy.base}/events", len(offsets))
    assert followed.split() == [seen_as, *offsets] and proxy.connections == 2
