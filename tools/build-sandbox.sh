#!/usr/bin/env bash
# Builds the payment sandbox if its sources have changed, and prints the program's path. Needs Go: tools/install-deps.sh sandbox.
#   tools/build-sandbox.sh
set -euo pipefail

source_dir=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.." && pwd)
program=$source_dir/build/sandbox/crema-sandbox
mkdir -p "${program%/*}"
exec 9>"$program.lock"  # several test suites may start concurrently
flock 9
if [[ ! -x $program || -n $(find "$source_dir/tools/sandbox" -newer "$program") ]]; then
  (cd "$source_dir/tools/sandbox" && CGO_ENABLED=0 go build -buildvcs=false -o "$program" .) >&2
  touch "$program"
fi
echo "$program"
