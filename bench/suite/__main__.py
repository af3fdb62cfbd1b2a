"""Runs rows and prints the table. bench/run.sh builds what is needed and starts this."""

import argparse
import json
import pathlib
import sys
import traceback

import crema

from suite import machine, table
from suite.bench import Bench
from suite.figures import MeasuredWrongly, RowResult
from suite.rows import ROWS


def options_of(arguments):
    parser = argparse.ArgumentParser(prog="bench/run.sh", description="Measures Crema; docs/explanation/performance.md explains each row.",
                                     epilog="Exit codes: 0 done; 1 a row failed, or a goal was missed with --check; 2 usage.")
    parser.add_argument("rows", nargs="*", metavar="row", help=f"any of {', '.join(ROWS)}; default: all")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=8, help="duration of each measurement")
    parser.add_argument("--scale", type=float, default=1.0, help="size of the large rows: 0.1 for a quick run, 5 for five times the orders")
    parser.add_argument("--json", type=pathlib.Path, metavar="FILE", help="also write the results as JSON")
    parser.add_argument("--check", action="store_true", help="exit with 1 if a goal is missed")
    parser.add_argument("--check-gates", action="store_true",
                        help="exit with 1 if a gate is missed: post reaches 0.12 of the bare server, with a p99 of at most 40 ms")
    parser.add_argument("--directory", type=pathlib.Path, default=crema.BINARY.parent / "bench-data",
                        help="the data directory, on the disk to be measured")
    parser.add_argument("--set", action="append", default=[], metavar="NAME=VALUE", help="a Crema setting for every row")
    parser.add_argument("--before", type=pathlib.Path, metavar="PROGRAM",
                        help="another build to compare with: a crema for count, export, isolation, processor, recover, restore and scale, or a cafe for reconcile")
    parser.add_argument("--layout", choices=("process", "cluster", "microservices"), default="process",
                        help="for tpcc and reads: Crema as one process, on three nodes, or as microservices")
    parser.add_argument("--serializable", action="store_true", help="for tpcc: PostgreSQL at SERIALIZABLE, in place of READ COMMITTED")
    options = parser.parse_args(arguments)
    if options.before and not options.before.is_file():
        parser.error(f"--before: there is no file {options.before}")
    unknown = [row for row in options.rows if row not in ROWS]
    if unknown:
        parser.error(f"there is no row {unknown[0]}; there are {', '.join(ROWS)}")
    if options.rounds < 1 or options.seconds < 1 or not 0 < options.scale <= 10:
        parser.error("--rounds and --seconds must be at least 1; --scale must be above 0 and at most 10")
    return options


def run_row(bench, row):
    try:
        return ROWS[row](bench)
    except MeasuredWrongly as wrong:
        return RowResult(row, failed=str(wrong))
    except Exception as error:  # a failing row must not discard the results of the others
        traceback.print_exc()
        return RowResult(row, failed=repr(error))


def main(arguments):
    options = options_of(arguments)
    bench = Bench(options.rounds, options.seconds, options.scale, options.directory, dict(s.split("=", 1) for s in options.set),
                  options.before and options.before.resolve(), options.layout, options.serializable)
    bench.directory.mkdir(parents=True, exist_ok=True)
    measured_on = machine.describe(bench.directory)
    results = [run_row(bench, row) for row in options.rows or ROWS]
    print(table.to_text(measured_on, results, options.scale), end="")
    if options.json:
        options.json.write_text(json.dumps(table.to_json(measured_on, results, options.scale), indent=1) + "\n", encoding="utf-8")
    fine = all(r.failed is None for r in results)
    if options.check:
        fine = all(r.meets_goals() for r in results)
    if options.check_gates:
        fine = fine and all(r.meets_gates() for r in results)
    return 0 if fine else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
