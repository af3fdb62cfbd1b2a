#!/usr/bin/env bash
# Runs the benchmarks of docs/explanation/performance.md and prints a table. Installs missing packages and builds the required programs.
#   bench/run.sh                          every row
#   bench/run.sh post rival --rounds 3    selected rows; --help lists rows and options
#   bench/run.sh growth --scale 0.1       a quick run of a large row
#   bench/run.sh draw DIRECTORY FILE…     charts from the output of --json FILE
# CREMA_BIN selects another binary to measure. The benchmark programs are then taken from the bench/ directory next to it.
set -euo pipefail

source_dir=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.." && pwd)
"$source_dir/tools/install-deps.sh" bench >&2
# Two rows need Kafka's Java client, and use the tests' installation.
if [[ $# -eq 0 || " $* " == *" kafka "* || " $* " == *" feed "* ]]; then
  "$source_dir/tools/install-deps.sh" all >&2
  "$source_dir/tests/tools/install.sh"
fi
export PYTHONPATH="$source_dir/bench:$source_dir/tests/support" PYTHONDONTWRITEBYTECODE=1
[[ ${1:-} == draw ]] && exec /usr/bin/python3 -m suite.charts "${@:2}"

[[ -n ${CREMA_BIN:-} ]] || "$source_dir/tools/build.sh" release crema bank cafe tpcc searching crema-sandbox bench >&2
exec /usr/bin/python3 -m suite "$@"
