"""A TCP proxy that can stall the bodies of event streams, like a buffering proxy. Headers and all other responses pass through."""

import contextlib
import socket
import socketserver
import threading


class StallingProxy(socketserver.ThreadingTCPServer):
    """Use it in a `with` statement. Streams pass while `flowing` is set."""

    daemon_threads = True

    def __init__(self, node):
        super().__init__((node.host, 0), Connection)
        self.node, self.base = node, f"http://{node.host}:{self.server_address[1]}"
        self.flowing = threading.Event()
        self.flowing.set()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.flowing.set()
        self.shutdown()
        self.server_close()


class Connection(socketserver.BaseRequestHandler):
    def handle(self):
        with contextlib.suppress(OSError), socket.create_connection((self.server.node.host, self.server.node.port)) as node:
            threading.Thread(target=self.pass_requests, args=(node,), daemon=True).start()
            is_stream = False
            while data := node.recv(65536):
                if is_stream:
                    self.server.flowing.wait()
                self.request.sendall(data)
                is_stream = is_stream or b"Content-Type: application/x-ndjson" in data

    def pass_requests(self, node):
        with contextlib.suppress(OSError):
            while data := self.request.recv(65536):
                node.sendall(data)
            node.shutdown(socket.SHUT_WR)
