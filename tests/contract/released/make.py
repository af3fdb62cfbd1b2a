#!/usr/bin/python3
"""Saves data of the current build, which later versions must be able to use (docs/compatibility.md).

    tests/contract/released/make.py 0.1       writes 0.1-cafeteria.tar.gz and so on; never run it again after that release

Each archive has the data directory of a killed node, a backup, the same data in three shards, and the events and rows that the API returned.
"""

import json
import pathlib
import shutil
import sys
import tarfile
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1] / "support"))

from crema import Node, all_events, barrier, run_ok  # noqa: E402
from samples import SETTINGS, SYSTEMS, Sample  # noqa: E402

SMALL = {"data.logSegmentBytes": 65536, "data.preallocateBytes": 0}


def without_logs_and_owner(entry):
    entry.uid, entry.gid, entry.uname, entry.gname = 0, 0, "", ""
    return None if "/logs" in entry.name else entry


def write_data(system, directory):
    node = Node(directory, {**SETTINGS, **SMALL, **SYSTEMS[system].settings}, system=system).start()
    try:
        sample = Sample(node)
        barrier(node)
        rows = {name: [{field: row[field] for field in row if field != "_links"} for row in sample.rows(name)] for name in sample.collections}
        (directory / "expected.json").write_text(json.dumps({"events": all_events(node), "rows": rows}))
        node.kill9()
        shutil.copytree(node.data, directory / "killed")  # before the backup, which moves the log's entries to the data file
        run_ok("backup", directory / "backup", "--url", node.start().base, "--token", SETTINGS["http.managementToken"])
    finally:
        node.kill9()
    run_ok("restore", directory / "backup", "--data", directory / "shards", "--shards", 3, "--system", system,
          *(f"--set={name}={value}" for name, value in SMALL.items()))


def main(version):
    for system in SYSTEMS:
        with tempfile.TemporaryDirectory() as directory:
            write_data(system, pathlib.Path(directory))
            with tarfile.open(HERE / f"{version}-{system}.tar.gz", "w:gz") as archive:
                for name in ("killed", "backup", "shards", "expected.json"):
                    archive.add(f"{directory}/{name}", name, filter=without_logs_and_owner)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(sys.argv[1])
