#!/usr/bin/python3
"""Runs all tests of a ctest directory, and prints one table of its pieces. `./test.sh --soak` calls it after the build.

    tests/soak.py build/test -j 4

Each result is stored as soon as its test ends. After an interruption, the same command runs only the tests without a result, provided that
the sources have not changed. A test that has failed stays failed. After a complete run, the next one begins again.
"""

import collections
import hashlib
import json
import pathlib
import subprocess
import sys
import time

import progress

REPOSITORY = pathlib.Path(__file__).resolve().parents[1]
BUDGET_MINUTES = 100  # on two cores; tests/CMakeLists.txt has the seeds and sizes


def sources():
    """Identifies the commit and the changes to it. None outside a Git repository, where no run can be resumed."""
    commit, changes = (subprocess.run(["git", "-C", REPOSITORY, *command], capture_output=True) for command in
                       (["rev-parse", "--short", "HEAD"], ["diff", "HEAD"]))
    if commit.returncode != 0:
        return None
    return commit.stdout.decode().strip() + (f" with changes {hashlib.sha256(changes.stdout).hexdigest()[:8]}" if changes.stdout else "")


def piece_of(test):
    labels = next((p["value"] for p in test.get("properties", []) if p["name"] == "LABELS"), [])
    return "C++ test cases" if any(label.endswith("cases") for label in labels) else test["name"].partition(":")[0]


def print_table(tests, record):
    pieces = collections.defaultdict(list)
    for test in tests:
        pieces[piece_of(test)].append((test["name"], *record["results"].get(test["name"], ("not run", 0))))
    print(f"\n{'piece':<20}{'tests':>6}{'time':>8}  result")
    for piece, results in sorted(pieces.items()):
        others = collections.Counter(outcome for _, outcome, _ in results if outcome != "passed")
        summary = ", ".join(f"{count} {outcome}" for outcome, count in others.items()) or "passed"
        print(f"{piece:<20}{len(results):>6}{progress.minutes(sum(seconds for *_, seconds in results)):>8}  {summary}")
    print("Pieces run in parallel, so their times add up to more than the whole.")
    for name, outcome, _ in (result for results in pieces.values() for result in results):
        if outcome == "failed":
            print(f"Failed: {name}")
    print(f"Sources: {record['sources']}. Time: {progress.minutes(record['seconds'])}. The budget on two cores is {BUDGET_MINUTES} minutes.")


def main(directory, *arguments):
    ctest = ["ctest", "--test-dir", directory]
    tests = json.loads(subprocess.check_output([*ctest, "--show-only=json-v1"]))["tests"]
    file = pathlib.Path(directory) / "soak.json"
    record = json.loads(file.read_text()) if file.exists() else {}

    def numbers_without_result():
        return [str(number) for number, test in enumerate(tests, 1) if test["name"] not in record["results"]]

    if record and record["sources"] and record["sources"] == sources() and numbers_without_result():
        print(f"Resuming: {len(numbers_without_result())} of {len(tests)} tests are left. To begin again, delete {file}.", flush=True)
    else:
        record = {"sources": sources(), "seconds": 0, "results": {}}
    began = time.monotonic() - record["seconds"]

    def store(name, outcome, seconds):
        record["results"][name] = outcome, seconds
        record["seconds"] = time.monotonic() - began
        file.with_suffix(".new").write_text(json.dumps(record))
        file.with_suffix(".new").replace(file)

    progress.run([*ctest, *arguments, "-I", ",".join(["0,0,0", *numbers_without_result()])], store)
    print_table(tests, record)
    return 1 if numbers_without_result() or any(outcome == "failed" for outcome, _ in record["results"].values()) else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
