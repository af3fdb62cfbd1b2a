"""The context passed to every row: duration and number of rounds, and the data directory."""

import pathlib
import sys

import crema


class Bench:
    """rounds, seconds: per measurement. scale: the size factor for large rows. directory: for data, on the disk to be measured.
    before: another build that rows compare with, or None. layout, is_serializable: the options of the row `tpcc`."""

    def __init__(self, rounds, seconds, scale, directory, settings=None, before=None, layout="process", is_serializable=False):
        self.rounds, self.seconds, self.scale = rounds, seconds, scale
        self.directory = pathlib.Path(directory).resolve()
        self.settings = dict(settings or {})
        self.before = before
        self.layout, self.is_serializable = layout, is_serializable

    @property
    def warm_up_s(self):
        return min(2, self.seconds)

    def binary(self, name):
        return str(crema.BINARY.parent / "bench" / name)

    def programs(self, own):
        """The programs to measure by turns. `own` is the last."""
        return [self.before, own] if self.before else [own]

    def scaled(self, count):
        return max(1, round(count * self.scale))

    def progress(self, text):
        print(text, file=sys.stderr, flush=True)
