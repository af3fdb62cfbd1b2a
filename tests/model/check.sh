#!/usr/bin/env bash
# Checks every state of the model of chains with Spin, and that Spin finds each of the model's deliberate bugs.
set -euo pipefail

model=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.." && pwd)/docs/adr/0001-chains.pml
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"

# search OPTIMIZATION SCENARIO [BUG]: writes Spin's report to ./report.
search() {
  spin "-D$2" ${3:+"-D$3"} -a "$model"
  cc "$1" -w -DSAFETY -DNOREDUCE -o pan pan.c
  ./pan -w22 >report
}

for scenario in OPPOSITE_ORDER MUTUAL NESTED RETURNING DUPLICATE CANCEL; do
  search -O1 "$scenario"
  if ! grep -q 'errors: 0' report || grep -q -e 'too small' -e 'not completed' report; then
    cat report
    exit 1
  fi
  echo "$scenario: no violation in $(awk '/states, stored/ { print $1 }' report) states"
done

while read -r bug scenario property; do
  search -O0 "$scenario" "$bug"
  if ! grep -q "assertion violated $property" report; then
    cat report
    echo "$bug does not violate $property"
    exit 1
  fi
  echo "$bug violates $property"
done <<'END'
NO_MARK               DUPLICATE  is_applied_once
NO_INCARNATION        DUPLICATE  is_applied_once
DECIDE_ON_INTENTS     CANCEL     ignores_dropped_steps
ANSWER_FROM_INTENTS   DUPLICATE  ignores_dropped_steps
ANSWER_PAST_INTENTS   CANCEL     is_serializable
NO_WOUND              MUTUAL     has_no_deadlock
REJOIN_AFTER_RESTART  MUTUAL     has_no_deadlock
NO_INQUIRY            DUPLICATE  leaves_no_intent
REPLY_BEFORE_SYNC     DUPLICATE  is_atomic
VOTE_ON_EARLY_REPLY   NESTED     is_atomic
VERDICT_BEFORE_SYNC   DUPLICATE  is_atomic
CONFIRM_BEFORE_SYNC   DUPLICATE  is_atomic
ABORT_ON_TIMEOUT      DUPLICATE  is_atomic
ANSWER_WITHOUT_EPOCH  DUPLICATE  is_atomic
END
