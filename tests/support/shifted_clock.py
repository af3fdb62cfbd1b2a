"""One wall clock for several nodes, which a test sets. Unlike the fault `jump`, it outlasts restarts and elections."""

import datetime
import pathlib
import struct
import subprocess


class ShiftedClock:
    """Start the nodes with `environment`, and with runtime.clockSettleMs=0 so that they follow at once."""

    def __init__(self, directory):
        library, self.file, self.shift_s = directory / "shifted_clock.so", directory / "shift", 0
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, pathlib.Path(__file__).with_suffix(".c")], check=True)
        self.file.write_bytes(struct.pack("q", 0))
        self.environment = {"LD_PRELOAD": str(library), "SHIFTED_CLOCK_FILE": str(self.file)}

    def now(self):
        return datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=self.shift_s)

    def set(self, moment):
        """Sets the clock, which keeps running. Returns the shift in seconds."""
        by_s = round((moment - self.now()).total_seconds())
        self.shift_s += by_s
        with open(self.file, "r+b") as file:  # in place: the nodes have mapped it
            file.write(struct.pack("q", self.shift_s))
        return by_s
