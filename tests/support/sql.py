"""DuckDB, from build/tools, where tests/tools/install.sh installs it."""

import sys

from crema import REPOSITORY, run_ok

sys.path += map(str, REPOSITORY.glob("build/tools/python/lib/python3*/site-packages"))  # appended, so Debian's packages take precedence

import duckdb  # noqa: E402


def exported(node, directory, *options):
    """Exports the node's collections, and returns a connection to a database that has imported them."""
    run_ok("export", directory, "--url", node.base, *options, binary=node.binary)
    return duckdb.connect().execute(f"IMPORT DATABASE '{directory}'")
