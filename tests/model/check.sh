#!/usr/bin/env bash
# Checks every state of the model of holds with Spin, and that Spin finds each of the model's deliberate bugs.
set -euo pipefail

model=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.." && pwd)/docs/adr/0137-holds.pml
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"

# search [-DBUG]: writes Spin's report to ./report.
search() {
  spin "$@" -a "$model"
  cc -O1 -w -DSAFETY -DNOREDUCE -o pan pan.c
  ./pan -w24 >report
}

search
if ! grep -q 'errors: 0' report || grep -q -e 'too small' -e 'not completed' report; then
  cat report
  exit 1
fi
echo "no violation in $(awk '/states, stored/ { print $1 }' report) states"

for bug in UNDO_ON_TIMEOUT REPLY_BEFORE_COMMIT NO_MARK ANSWER_WITHOUT_EPOCH; do
  search "-D$bug"
  if ! grep -q 'assertion violated' report; then
    echo "$bug is not found"
    exit 1
  fi
  echo "$bug is found"
done
