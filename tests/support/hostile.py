"""A client that tries to use up a café's quotas with valid requests. It connects only to loopback, from the addresses 127.0.1.x.

It runs in a process of its own, at the lowest priority, because a real one would use another machine's processors.
"""

import asyncio
import contextlib
import dataclasses
import json
import os
import random
import re
import resource
import socket
import ssl
import subprocess
import sys

from cafe import GUEST

NOTE = "never paid"
CONNECTIONS = {"stay_silent": 1000, "read_slowly": 400, "follow": 100, "flood": 50, "cancel": 50, "be_rejected": 50, "leave_unpaid": 50}


@dataclasses.dataclass
class Hostile:
    """A context manager. `order`: the one to cancel; by default the first that it places. `connections`: of all addresses, by behavior.
    `forwards`: it acts as a proxy for ever new addresses of one IPv6 /48."""

    ports: list
    basket: dict
    rejected_basket: dict
    order: int = 0
    addresses: int = 1
    tls: bool = False
    forwards: bool = False
    connections: dict = dataclasses.field(default_factory=CONNECTIONS.copy)

    def __enter__(self):
        self.process = subprocess.Popen([sys.executable, "-B", __file__, json.dumps(dataclasses.asdict(self))], stdin=subprocess.PIPE)
        return self

    def __exit__(self, *_):
        was_running = self.process.poll() is None
        self.process.kill()
        self.process.communicate()
        assert was_running, "the hostile client has failed"


def request(plan, method, path, body=None):
    content = "" if body is None else json.dumps(body)
    headers = {"Host": "localhost", **GUEST, "Content-Type": "application/json", "Content-Length": len(content)}
    if plan.forwards:
        headers["X-Forwarded-For"] = f"2001:db8:1:{random.getrandbits(16):x}::1"
    return "\r\n".join([f"{method} {path} HTTP/1.1", *(f"{name}: {value}" for name, value in headers.items()), "", content]).encode()


async def repeat(plan, reader, writer, *what):
    while True:
        writer.write(request(plan, *what))
        head = (await reader.readuntil(b"\r\n\r\n")).lower()
        if not plan.order and (placed := re.search(rb"location: .*/orders/(\d+)", head)):
            plan.order = int(placed[1])
        await reader.readexactly(int(head.partition(b"content-length:")[2].partition(b"\r")[0] or 0))


async def behave(plan, behavior, reader, writer):
    match behavior:
        case "stay_silent":
            await reader.read()
        case "read_slowly":
            writer.transport.pause_reading()
            writer.write(request(plan, "GET", "/pictures?size=1000") + request(plan, "GET", "/openapi.json"))
            await asyncio.sleep(random.uniform(10, 20))
        case "follow":
            writer.write(request(plan, "GET", "/events?context=menu&follow=true"))
            await reader.read()
        case "flood":
            await repeat(plan, reader, writer, "GET", "/products")
        case "cancel" if plan.order:
            await repeat(plan, reader, writer, "PATCH", f"/orders/{plan.order}", {"status": "OrderCanceled"})
        case "be_rejected":
            await repeat(plan, reader, writer, "POST", "/orders", plan.rejected_basket)
        case "leave_unpaid":
            await repeat(plan, reader, writer, "POST", "/orders", plan.basket | {"paymentMethod": "Counter", "note": NOTE})


async def keep_connected(plan, behavior, source, tls):
    while True:
        await asyncio.sleep(random.uniform(0, 5))
        with contextlib.suppress(OSError, EOFError):
            raw = socket.socket()
            raw.setblocking(False)
            raw.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2048)
            raw.bind((source, 0))
            await asyncio.get_running_loop().sock_connect(raw, ("127.0.0.1", random.choice(plan.ports)))
            reader, writer = await asyncio.open_connection(sock=raw, **({} if behavior == "stay_silent" else tls))
            try:
                await behave(plan, behavior, reader, writer)
            finally:
                writer.transport.abort()


async def run(plan):
    """Ends with its parent, which holds the standard input."""
    tls = {"ssl": ssl._create_unverified_context(), "server_hostname": "localhost"} if plan.tls else {}
    asyncio.get_running_loop().add_reader(sys.stdin, os._exit, 0)
    await asyncio.gather(*(keep_connected(plan, behavior, f"127.0.1.{1 + n % plan.addresses}", tls)
                           for behavior, count in plan.connections.items() for n in range(count)))


if __name__ == "__main__":
    os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    asyncio.run(run(Hostile(**json.loads(sys.argv[1]))))
