"""Load that lasts as long as a `with` block, so that no test has to guess a duration."""

import concurrent.futures
import threading

from crema import wait_until


class Clients:
    """Calls each function again and again, in a thread of its own. `results` has what they return, except None. An exception in one of them
    fails the block."""

    def __init__(self, *acts):
        self.acts, self.results, self.over = acts, [], threading.Event()

    def __enter__(self):
        self.pool = concurrent.futures.ThreadPoolExecutor(len(self.acts))
        self.running = [self.pool.submit(self._repeat, act) for act in self.acts]
        return self

    def __exit__(self, *_):
        self.over.set()
        self.pool.shutdown()
        self._raise_failure()

    def _repeat(self, act):
        while not self.over.is_set():
            if (result := act()) is not None:
                self.results.append(result)

    def _raise_failure(self):
        for client in self.running:
            if client.done():
                client.result()

    def await_more(self, count):
        """Waits for this many further results."""
        goal = len(self.results) + count
        wait_until(lambda: self._raise_failure() or len(self.results) >= goal, f"{count} further results of the clients")
