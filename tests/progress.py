#!/usr/bin/python3
"""Runs ctest, and reports the remaining and running tests every 20 seconds. From ctest's output, it shows failures and the summary.

    tests/progress.py ctest --test-dir build/release
"""

import os
import re
import subprocess
import sys
import threading
import time

LISTED = re.compile(r"^ +Test +#(\d+): (.*)", re.MULTILINE)
STARTED = re.compile(r" *Start +(\d+): (.*)")
ENDED = re.compile(r" *\d+/(\d+) Test +#(\d+): .*?( Passed +[\d.]+ sec)?$")
NAME_WIDTH = 40


def minutes(seconds):
    return f"{int(seconds) // 60}:{int(seconds) % 60:02}"


class Progress:
    def __init__(self, names, on_result):
        self.began, self.names, self.on_result = time.monotonic(), names, on_result  # the names are by number
        self.running = {}  # start times, by test number
        self.left, self.failed = len(names), 0

    def take(self, line):
        """Returns whether to show the line. The tests of a nested ctest run are not counted."""
        if started := STARTED.match(line):
            if self.names.get(started[1]) == started[2]:
                self.running[started[1]] = time.monotonic()
            return False
        if ended := ENDED.match(line):
            total, number, passed = ended.groups()
            if int(total) == len(self.names) and (started_at := self.running.pop(number, None)):
                outcome = "passed" if passed else "skipped" if "***Skipped" in line else "failed"
                self.left -= 1
                self.failed += outcome == "failed"
                self.on_result(self.names[number], outcome, time.monotonic() - started_at)
            return not passed
        return True

    def __str__(self):
        now = time.monotonic()
        running = ", ".join(f"{self.names[number][:NAME_WIDTH]} ({minutes(now - since)})" for number, since in list(self.running.items()))
        failed = f", {self.failed} failed" if self.failed else ""
        return f"Testing: {minutes(now - self.began)}. {self.left} of {len(self.names)} tests are left{failed}. Now: {running}"


def run(command, on_result=lambda name, outcome, seconds: None):
    """Returns the exit code of ctest. The outcome of a test is "passed", "skipped" or "failed"."""
    listed = subprocess.run([*command, "--show-only"], capture_output=True, text=True, errors="replace").stdout
    progress, ended = Progress(dict(LISTED.findall(listed)), on_result), threading.Event()

    def speak():
        while not ended.wait(float(os.environ.get("CREMA_PROGRESS_S", 20))):
            print(progress, flush=True)

    speaker = threading.Thread(target=speak)
    speaker.start()
    try:
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, errors="replace") as ctest:
            for line in ctest.stdout:
                if progress.take(line):
                    print(line, end="", flush=True)
        return ctest.returncode
    except KeyboardInterrupt:
        return 130
    finally:
        ended.set()
        speaker.join()


if __name__ == "__main__":
    sys.exit(run(sys.argv[1:]))
