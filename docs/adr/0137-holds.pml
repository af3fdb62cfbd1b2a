/* The protocol of holds between two shards (ADR 137), for the Spin model checker. tests/model/check.sh runs it.
 *
 * Each side has one failover. The asker's deposed leader goes on running, but cannot commit. A message that was sent may arrive any number
 * of times, in any order, and arbitrarily late. Each -D names a bug that the checker must find.
 */
#define ASKS 3
#define AT(leader, ask) state[leader * ASKS + ask]

mtype = { none, waiting, claimed, proposed, pending, held, confirmed, undone };

/* The asker's shard. Durable: */
bit leader;
bool has_epoch[2];      /* that leader has committed a reservation */
bool recorded[ASKS];    /* its own step, with the verdict in its outbox */
bool receipted[ASKS];   /* the verdict has left the outbox */
/* In the memory of each leader: */
mtype state[2 * ASKS] = none;
byte asked;             /* ids increase, also from one leader to the next */
bit epoch_of[ASKS];

/* The partner's shard. Durable, except `pending` and `mark`. A mark is the highest id, plus 1. */
mtype step[ASKS] = none;
byte mark, durable_mark;
bool has_failed_over;

/* Messages that were sent. */
bool reply[ASKS], inquiry[ASKS], undo[ASKS];

#ifdef ANSWER_WITHOUT_EPOCH
#define KNOWS(l, i) true
#else
#define KNOWS(l, i) (has_epoch[l] && epoch_of[i] <= l)
#endif

#ifdef NO_MARK
#define IS_NEW(i) (step[i] != pending && step[i] != held)
#else
#define IS_NEW(i) (i >= mark)
#endif

#ifdef REPLY_BEFORE_COMMIT
#define MAY_REPLY(i) (step[i] == held || step[i] == pending)
#else
#define MAY_REPLY(i) (step[i] == held)
#endif

/* What leader `l` does about ask `i`. It may give up at any time before it proposes its record. */
proctype asker(bit l; byte i) {
end:
  do
  :: d_step { l == leader && !has_epoch[l] -> has_epoch[l] = true }
  :: d_step { l <= leader && has_epoch[l] && asked == i && (i == 0 || epoch_of[i - 1] <= l) -> asked++; epoch_of[i] = l; AT(l, i) = waiting }
  :: d_step { AT(l, i) == waiting -> AT(l, i) = none }
  :: d_step { AT(l, i) == waiting && reply[i] -> AT(l, i) = claimed }
  :: d_step { AT(l, i) == claimed -> AT(l, i) = none; undo[i] = true }
  :: d_step { AT(l, i) == claimed -> AT(l, i) = proposed }
  :: d_step { l == leader && AT(l, i) == proposed && !recorded[i] -> recorded[i] = true }
  :: d_step { l == leader && recorded[i] && !receipted[i] && step[i] == confirmed -> receipted[i] = true; AT(l, i) = none }
  :: d_step { l <= leader && inquiry[i] && !undo[i] && KNOWS(l, i) && AT(l, i) == none -> undo[i] = true }
  od
}

proctype partner(byte i) {
end:
  do
  :: d_step { i < asked && IS_NEW(i) -> assert(step[i] == none); mark = (mark > i -> mark : i + 1); step[i] = pending }
  :: d_step { step[i] == pending -> step[i] = held; durable_mark = (durable_mark > i -> durable_mark : i + 1) }
  :: d_step { MAY_REPLY(i) && !reply[i] -> reply[i] = true }
  :: d_step { step[i] == held && !inquiry[i] -> inquiry[i] = true }
  :: d_step { step[i] == held && undo[i] -> step[i] = undone }
  :: d_step { step[i] == held && recorded[i] -> step[i] = confirmed }
#ifdef UNDO_ON_TIMEOUT
  :: d_step { step[i] == held -> step[i] = undone }
#endif
  od
}

init {
  byte i;
  atomic {
    for (i : 0 .. ASKS - 1) { run asker(0, i); run asker(1, i); run partner(i) }
    i = 0
  }
  do
  :: d_step { /* The new leader of the asker rebuilds its claims from the outbox. A proposal that was lost never commits. */
       leader == 0 -> leader = 1;
       for (i : 0 .. ASKS - 1) { AT(1, i) = (recorded[i] && !receipted[i] -> proposed : none) }
       i = 0
     }
  :: d_step { /* The new leader of the partner has only what was committed. */
       !has_failed_over -> has_failed_over = true; mark = durable_mark;
       for (i : 0 .. ASKS - 1) { step[i] = (step[i] == pending -> none : step[i]) }
       i = 0
     }
  :: timeout -> break
  od;
  /* When nothing is left to do, no step is held, and each chain is whole or undone. */
  for (i : 0 .. ASKS - 1) { assert(step[i] != held && step[i] != pending && recorded[i] == (step[i] == confirmed)) }
}

/* At any time, an asker's record stands on a durable step. */
active proctype never_half_done() {
end:
  atomic {
    (recorded[0] && step[0] != held && step[0] != confirmed) || (recorded[1] && step[1] != held && step[1] != confirmed) ||
    (recorded[2] && step[2] != held && step[2] != confirmed) -> assert(false)
  }
}
