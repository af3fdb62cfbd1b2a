#!/usr/bin/python3
"""Saves data of the current build, which later versions must be able to use (docs/reference/compatibility.md).

    tests/contract/released/make.py 0.1       writes 0.1-cafeteria.tar.gz and so on, but never replaces a file

The archive of a system has the data directory of a killed node, a backup, the same data in three shards, and the events and rows that the API
returned. unfinished.py describes the archives of the cluster and the microservices. 0.1-interface.txt lists settings, commands, HTTP operations
and metrics. The programs `cafe` and `subscriptions` must be beside CREMA_BIN.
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
from interface import interface  # noqa: E402
from samples import SETTINGS, SYSTEMS, Sample  # noqa: E402
from unfinished import write_cluster, write_microservices  # noqa: E402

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


def is_missing(file):
    if file.exists():
        print(f"{file.name} exists, and is left as it is: only the released program may write it.")
    return not file.exists()


def main(version):
    layouts = {"cluster": write_cluster, "microservices": write_microservices}
    for subject in (*SYSTEMS, *layouts):
        if not is_missing(file := HERE / f"{version}-{subject}.tar.gz"):
            continue
        with tempfile.TemporaryDirectory() as temporary:
            directory = pathlib.Path(temporary)
            if subject in layouts:
                layouts[subject](directory, directory / "nodes")
            else:
                write_data(subject, directory)
            with tarfile.open(file, "x:gz") as archive:
                for name in ("killed", "backup", "backup.key", "shards", "expected.json"):
                    if (directory / name).exists():
                        archive.add(directory / name, name, filter=without_logs_and_owner)
    if is_missing(file := HERE / f"{version}-interface.txt"):
        with tempfile.TemporaryDirectory() as temporary:
            file.write_text("".join(f"{name}\n" for name in sorted(interface(pathlib.Path(temporary)))))


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(sys.argv[1])
