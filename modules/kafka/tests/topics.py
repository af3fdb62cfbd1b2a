"""Helpers for the Kafka tests."""

import itertools
import socket
import struct

from confluent_kafka import TopicPartition

from cluster import answered, place_with_key
from crema import DEADLINE_S, barrier, wait_until
from kafka_clients import address_of

PHONES = (f"0102{n:07d}" for n in itertools.count())


def order(node, count):
    """Places orders, and waits until all their effects are complete."""
    for _ in range(count):
        place_with_key(node, next(PHONES))
    barrier(node)


def event_lines(node, **parameters):
    with node.get("/events", params=parameters, stream=True) as answer:
        assert answer.status_code == 200, answer.text
        yield from filter(None, answer.iter_lines(1 << 16))


def group_of(node, name="billing"):
    """The group as the management API shows it. A group that does not exist has no members or partitions."""
    answer = answered(lambda: node.get("/actuator/groups"))
    return next((group for group in answer.json() if group["name"] == name), {"state": "Dead", "lag": None, "members": [], "partitions": []})


def committed_of(node):
    return {p["partition"]: p["committed"] for p in group_of(node)["partitions"] if "committed" in p}


def partitions(topic, offset=0, count=8):
    return [TopicPartition(topic, p, offset) for p in range(count)]


def take(consumer, count):
    messages = []
    wait_until(lambda: messages.extend(consumer.consume(count - len(messages), 0.05)) or len(messages) == count, f"{count} messages", pause_s=0)
    assert [m.error() for m in messages if m.error()] == []
    return messages


def text(value):
    return struct.pack(">h", len(value)) + value.encode()


def sized(value):
    return struct.pack(">i", len(value)) + value


def array(*entries):
    return struct.pack(">i", len(entries)) + b"".join(entries)


def short(answer, at=0):
    return struct.unpack_from(">h", answer, at)[0]


class Wire:
    """A raw connection for requests that no client would send. Uses the oldest request versions."""

    HEADER_BYTES = 10

    def __init__(self, node):
        host, port = address_of(node).split(":")
        self.socket = socket.create_connection((host, int(port)), timeout=DEADLINE_S)

    def send(self, api, version, body=b""):
        self.socket.sendall(sized(struct.pack(">hhi", api, version, 7) + text("") + body))

    def receive(self):
        """Returns the response body, or None if the node has closed the connection."""
        try:
            with self.socket.makefile("rb") as stream:
                size = stream.read(4)
                return stream.read(struct.unpack(">i", size)[0])[4:] if size else None
        except ConnectionResetError:
            return None

    def ask(self, *request):
        self.send(*request)
        return self.receive()

    def sign_in(self, key):
        assert short(self.ask(17, 1, text("PLAIN"))) == 0
        assert short(self.ask(36, 0, sized(b"\0\0" + key.encode()))) == 0
        return self

    def begin_fetch(self, topic, offset=0, wait_ms=0, bytes_max=1 << 20, partition=0):
        self.send(1, 4, struct.pack(">iiiib", -1, wait_ms, 1, 1 << 20, 0) + array(text(topic) + array(struct.pack(">iqi", partition, offset, bytes_max))))

    def end_fetch(self):
        """Returns the error code and the record batch."""
        answer = self.receive()
        at = 18 + short(answer, 8)
        return short(answer, at), answer[at + 26:]

    def fetch(self, *what, **how):
        self.begin_fetch(*what, **how)
        return self.end_fetch()

    def commit(self, group, topic, metadata="", offset=0):
        """Returns the error code."""
        entry = text(topic) + array(struct.pack(">iq", 0, offset) + text(metadata))
        return short(self.ask(8, 2, text(group) + struct.pack(">i", -1) + text("") + struct.pack(">q", -1) + array(entry)), -2)

    def begin_join(self, group, topic, assignors=1, session_ms=30000):
        subscription = struct.pack(">h", 0) + array(text(topic)) + sized(b"")
        self.send(11, 0, text(group) + struct.pack(">i", session_ms) + text("") + text("consumer") + array(*[text("range") + sized(subscription)] * assignors))

    def join(self, *what, **how):
        """Returns the error code."""
        self.begin_join(*what, **how)
        return short(self.receive())
