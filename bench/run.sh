#!/usr/bin/env bash
# Measures Crema and prints the table of docs/benchmarks.md. Installs what is missing, builds what it needs.
#   bench/run.sh                          every row
#   bench/run.sh post get --rounds 3      some of them; --help lists rows and options
#   bench/run.sh growth --scale 0.1       a quick try of a large one
#   bench/run.sh draw DIRECTORY FILE…     charts of what --json FILE wrote
# CREMA_BIN names another binary to measure; the benchmark's own programs are then taken from the folder bench/ beside it.
set -euo pipefail

source_dir=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.." && pwd)
"$source_dir/tools/install-deps.sh" bench >&2
# The rows with a browser and with Java have them from the tests.
if [[ $# -eq 0 || " $* " == *" pages "* || " $* " == *" kafka "* ]]; then
  "$source_dir/tools/install-deps.sh" all >&2
  "$source_dir/tests/tools/install.sh"
fi
export PYTHONPATH="$source_dir/bench:$source_dir/tests/support" PYTHONDONTWRITEBYTECODE=1
[[ ${1:-} == draw ]] && exec /usr/bin/python3 -m suite.charts "${@:2}"

[[ -n ${CREMA_BIN:-} ]] || "$source_dir/tools/build.sh" release installable bare_server many_customers commit_cost bulk_load crema_profiled >&2
exec /usr/bin/python3 -m suite "$@"
