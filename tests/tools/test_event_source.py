"""The EventSource from npm follows the events, and resumes automatically at its position after a crash."""

import json
import os
import subprocess
import threading

from crema import all_events, barrier, place, wait_until
from tools import HERE, TOOLS


class Follower:
    def __init__(self, url):
        self.opened, self.events = 0, []
        self.process = subprocess.Popen(["node", HERE / "follow.cjs", url], stdout=subprocess.PIPE, text=True,
                                        env={**os.environ, "NODE_PATH": str(TOOLS / "node_modules")})
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        for line in self.process.stdout:
            told = json.loads(line)
            if told.pop("opened", False):
                self.opened += 1
            else:
                self.events.append(told)

    def offsets(self):
        return [e["data"]["offset"] for e in self.events]

    def __enter__(self):
        return self

    def catch_up(self, node):
        barrier(node)
        offsets = [event["offset"] for event in all_events(node)]
        wait_until(lambda: len(self.events) >= len(offsets), "all events")
        assert self.offsets() == offsets

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()


def test_it_follows_over_a_crash_and_misses_and_doubles_nothing(make_node):
    node = make_node()
    place(node)
    with Follower(f"{node.base}/events") as follower:
        follower.catch_up(node)
        place(node)
        follower.catch_up(node)
        node.kill9()
        node.start()
        place(node)
        follower.catch_up(node)
        assert follower.opened >= 2
        told = all_events(node)
    assert [e["data"] for e in follower.events] == told
