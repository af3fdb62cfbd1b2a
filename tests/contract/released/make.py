#!/usr/bin/python3
"""Writes a data directory of each system as the present crema leaves it when it is killed: what later versions must still read.

    tests/contract/released/make.py 0.1       writes 0.1-cafeteria.tar.gz …: once, with the release 0.1

With the data goes events.json: what the node told of it. test_released.py starts a node on each.
"""

import json
import pathlib
import sys
import tarfile
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1] / "support"))

from crema import Node, all_events, nothing_under_way  # noqa: E402
from samples import SETTINGS, SYSTEMS, Sample  # noqa: E402

SMALL = {"data.logSegmentBytes": 65536, "data.preallocateBytes": 0}


def main(version):
    for system, sample in SYSTEMS.items():
        with tempfile.TemporaryDirectory() as directory:
            node = Node(directory, {**SETTINGS, **SMALL, **sample.settings}, system=system).start()
            Sample(node)
            assert system != "cafeteria" or node.post("/orders/3/pay", json={"paymentMethod": "Cash", "amt": 1000}).ok  # ends its timer
            nothing_under_way(node)
            events = all_events(node)
            node.kill9()
            (node.data / "events.json").write_text(json.dumps(events))
            with tarfile.open(HERE / f"{version}-{system}.tar.gz", "w:gz") as archive:
                archive.add(node.data, "data", filter=lambda entry: None if "/logs" in entry.name else entry)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(sys.argv[1])
