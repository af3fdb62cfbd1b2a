#!/usr/bin/env bash
# LMDB (the Python package lmdb 1.4.1, with LMDB 0.9.29) fills its pages when keys come in ascending order, also without MDB_APPEND. One
# single key that sorts behind them ends that: it stays in the last page, each split is then one into halves, and the same rows take twice
# the pages. That is every table in which several collections grow behind prefixes. Writing four of nine rows in a second pass avoids
# most of this, but only for small rows. storage/kv/lmdb/page_tail.hpp takes the key out of the page instead.
#
# Needs Python 3 with venv, and pages of 4 KiB. Exits with 1 when this has changed. Seen on 2026-12-25 with Python 3.11, as leaf pages:
seen='LMDB 0 9 29
alone 2128
before one payment 4166
in two passes 2315'
set -euo pipefail

directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
python3 -m venv "$directory/python"
"$directory/python/bin/pip" -q --disable-pip-version-check install lmdb==1.4.1

now=$("$directory/python/bin/python" - "$directory" <<'END'
import sys

import lmdb

print("LMDB", *lmdb.version())
orders = [b"order/%08d" % n for n in range(100_000)]
for name, keys in {"alone": orders, "before one payment": [b"payment/1", *orders],
                   "in two passes": [b"payment/1", *sorted(orders, key=lambda key: int(key[6:]) % 9 % 2)]}.items():
    with lmdb.open(f"{sys.argv[1]}/{name}", map_size=1 << 28) as store:
        with store.begin(write=True) as transaction:
            for key in keys:
                transaction.put(key, bytes(60))
        print(name, store.stat()["leaf_pages"])
END
)
echo "$now"
[[ $now == "$seen" ]]
