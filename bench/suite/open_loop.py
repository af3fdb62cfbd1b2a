"""Orders that arrive at random times, whatever the responses are. wrk cannot do this: each of its connections waits for its response."""

import asyncio
import dataclasses
import json
import random
import re


@dataclasses.dataclass(frozen=True)
class Answer:
    """The time is in seconds since the start of the load."""

    received_s: float
    status: int


async def offer(port, per_second, seconds, seed, basket):
    """Sends a Poisson stream of orders, and returns the Answers that arrived within `seconds`. `basket`: the body of every order."""
    clock, draw = asyncio.get_running_loop().time, random.Random(seed)
    body = json.dumps(basket)
    began, idle, writers, answers, orders = clock(), [], [], [], []

    async def order():
        reader, writer = idle.pop() if idle else await asyncio.open_connection("127.0.0.1", port)
        writers.append(writer)
        writer.write(f"POST /orders HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\nContent-Type: application/json\r\n"
                     f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
        head = await reader.readuntil(b"\r\n\r\n")
        await reader.readexactly(int(re.search(rb"Content-Length: (\d+)", head)[1]))
        answers.append(Answer(clock() - began, int(head[9:12])))
        idle.append((reader, writer))

    at_s = 0
    while True:
        at_s += draw.expovariate(per_second)
        await asyncio.sleep(began + min(at_s, seconds) - clock())
        if at_s >= seconds:
            break
        orders.append(asyncio.create_task(order()))
    for task in orders:
        if not task.cancel():
            task.result()  # a failed connection invalidates the run
    for writer in writers:
        writer.close()
    return answers
