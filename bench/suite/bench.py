"""The context passed to every row: duration and number of rounds, the data directory, and results shared between rows."""

import pathlib
import sys

import crema


class Bench:
    """rounds, seconds: per measurement. scale: the size factor for large rows. directory: for data, on the disk to be measured.
    before: the program that rows compare with, instead of building an earlier commit."""

    def __init__(self, rounds, seconds, scale, directory, settings=None, before=None):
        self.rounds, self.seconds, self.scale = rounds, seconds, scale
        self.directory = pathlib.Path(directory).resolve()
        self.settings = dict(settings or {})
        self.before = before
        self._made = {}

    @property
    def warm_up_s(self):
        return min(2, self.seconds)

    def binary(self, name):
        return str(crema.BINARY.parent / "bench" / name)

    def scaled(self, count):
        return max(1, round(count * self.scale))

    def progress(self, text):
        print(text, file=sys.stderr, flush=True)

    def once(self, key, make):
        """Caches the result of make() across rows. A failure is cached too, because a retry would take as long again."""
        if key not in self._made:
            try:
                self._made[key] = make(), None
            except Exception as error:
                self._made[key] = None, error
        made, error = self._made[key]
        if error is not None:
            raise error
        return made
