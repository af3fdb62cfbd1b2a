#!/usr/bin/env bash
# Checks every state of the model of transactions with Spin, and that Spin finds each of the model's deliberate bugs.
set -euo pipefail

model=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.." && pwd)/docs/internals/adr/0001-transactions.pml
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"

# search OPTIMIZATION SCENARIO [BUG]: writes Spin's report to ./report.
search() {
  spin "-D$2" ${3:+"-D$3"} -a "$model"
  cc "$1" -w -DSAFETY -DNOREDUCE -o pan pan.c
  ./pan -w22 >report
}

for scenario in OPPOSITE_ORDER MUTUAL NESTED RETURNING DUPLICATE CANCEL STALE_READ WRITE_SKEW NESTED_SKEW UNCHANGED_ANSWER READ_SKEW \
  NESTED_READS LOST_UPDATE SIBLINGS REJECTION PARALLEL_REJECTIONS RECORDED_REJECTION; do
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
    echo "$bug does not violate $property in $scenario"
    exit 1
  fi
  echo "$bug violates $property in $scenario"
done <<'END'
NO_MARK                 DUPLICATE            is_applied_once
NO_INCARNATION          DUPLICATE            is_applied_once
DECIDE_ON_INTENTS       CANCEL               ignores_dropped_steps
READ_FROM_INTENTS       DUPLICATE            ignores_dropped_steps
READ_PAST_INTENTS       STALE_READ           agrees_with_real_time
NO_SHARED_LOCK          WRITE_SKEW           is_serializable
NO_LOCK_FOR_REJECTION   RECORDED_REJECTION   is_serializable
NO_LOCK_FOR_REJECTION   PARALLEL_REJECTIONS  is_serializable
UPGRADE_PAST_READERS    WRITE_SKEW           is_serializable
NO_TURNS                SIBLINGS             is_serializable
NO_VALIDATION           READ_SKEW            is_serializable
VALIDATE_BEFORE_LOCK    WRITE_SKEW           is_serializable
VALIDATE_WITHOUT_TOKEN  READ_SKEW            is_serializable
VALIDATE_WHEN_DEPOSED   WRITE_SKEW           is_serializable
HOLDER_QUEUES           LOST_UPDATE          has_no_deadlock
NO_DETECTION            MUTUAL               has_no_deadlock
NO_EDGE_FOR_UPGRADE     WRITE_SKEW           has_no_deadlock
ABORT_WITHOUT_CYCLE     DUPLICATE            aborts_only_in_deadlock
NO_INQUIRY              DUPLICATE            leaves_no_lock
REPLY_BEFORE_SYNC       DUPLICATE            is_atomic
VOTE_ON_EARLY_REPLY     NESTED               is_atomic
DECISION_BEFORE_SYNC    DUPLICATE            is_atomic
CONFIRM_BEFORE_SYNC     DUPLICATE            is_atomic
ABORT_ON_TIMEOUT        DUPLICATE            is_atomic
ANSWER_WITHOUT_EPOCH    DUPLICATE            is_atomic
END
