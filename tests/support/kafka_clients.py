"""Kafka's real clients, which modules/kafka/tests/install.sh installs when they are first needed.

A reader is a program in modules/kafka/tests/clients. It reads a topic as a group until it is killed, from the beginning if the group is new, and commits
in its library's usual way. It prints a line for each event: partition, offset and value.
"""

import functools
import os
import select
import subprocess
import sys
import time

from crema import DEADLINE_S, REPOSITORY, free_port

SOURCES, INSTALLED = REPOSITORY / "modules/kafka/tests/clients", REPOSITORY / "build/kafka"


@functools.cache
def installed(kind):
    subprocess.run([REPOSITORY / "modules/kafka/tests/install.sh", kind], check=True)
    return INSTALLED / kind


def use_python_clients():
    sys.path.append(str(installed("python") / "packages"))


def java(kind, main, options=("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")):
    return ["java", *options, "-Dfile.encoding=UTF-8", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", f"{installed(kind)}:{installed(kind)}/*", main]


def listening():
    """The setting that enables a node's Kafka listener."""
    return {"kafka.listen": f"127.0.0.1:{free_port()}"}


def address_of(*nodes):
    return ",".join(node.settings["kafka.listen"] for node in nodes)


def command_of(client):
    if client in ("librdkafka", "kafka-python", "aiokafka"):
        return ["env", f"PYTHONPATH={installed('python')}/packages", "/usr/bin/python3", SOURCES / "python/reader.py", client]
    if client in ("franz-go", "sarama"):
        return [installed("go") / "reader", client]
    if client == "kafkajs":
        return ["env", f"NODE_PATH={installed('node')}/node_modules", "node", SOURCES / "node/reader.cjs"]
    return java(*{"java": ("java", "Reader"), "spring": ("tools", "SpringReader"), "flink": ("flink", "FlinkReader")}[client])


class Readers:
    """The readers of one group, and their combined output. They make progress only during read_until()."""

    def __init__(self, address, topic, group):
        self.arguments = [address, topic, group]
        self.running = {}  # by output pipe: the process and its incomplete line
        self.hashes = {}  # hashes of the values, by partition and offset
        self.committed = {}  # by partition: no event before this offset may be redelivered
        self.count = self.repeated = 0

    def start(self, client):
        process = subprocess.Popen([*command_of(client), *self.arguments], stdout=subprocess.PIPE)
        self.running[process.stdout] = [process, b""]
        return process

    def kill(self, process):
        process.kill()
        process.wait()
        while self._take(process.stdout):
            pass
        del self.running[process.stdout]

    def end(self):
        for process, _ in self.running.values():
            process.kill()
            process.wait()

    def read_until(self, condition, what, deadline_s=DEADLINE_S):
        end = time.monotonic() + deadline_s
        while not condition():
            assert time.monotonic() < end, f"{what} did not come true within {deadline_s} s; {self.count} events were read"
            for output in select.select(list(self.running), [], [], 0.05)[0]:
                assert self._take(output), "a reader has ended"

    def note_committed(self, offsets):
        """Any output still in the pipes was printed before these commits."""
        for output in select.select(list(self.running), [], [], 0)[0]:
            self._take(output)
        self.committed = offsets

    def _take(self, output):
        more = os.read(output.fileno(), 1 << 16)
        *lines, self.running[output][1] = (self.running[output][1] + more).split(b"\n")
        for line in lines:
            partition, offset, value = line.split(b" ", 2)
            self._note(int(partition), int(offset), hash(value))
        return bool(more)

    def _note(self, partition, offset, value):
        seen = self.hashes.setdefault(partition, {})
        if offset in seen:
            assert seen[offset] == value, f"offset {offset} of partition {partition} is another event now"
            assert offset >= self.committed.get(partition, 0), f"offset {offset} of partition {partition} came again after its commit"
            self.repeated += 1
        else:
            seen[offset] = value
            self.count += 1

    def check_against(self, hashes):
        """Checks that the readers received the events with these hashes, in this order within each partition, without gaps in the
        offsets."""
        place = {value: at for at, value in enumerate(hashes)}
        by_partition = [[place[seen[offset]] for offset in range(len(seen))] for seen in self.hashes.values()]
        assert all(places == sorted(places) for places in by_partition), "a partition is out of order"
        assert self.count == len({at for places in by_partition for at in places}) == len(hashes), "events are missing, or there twice"
