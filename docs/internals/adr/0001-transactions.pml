/* The locks and the commit protocol of transactions (ADR 1), for the Spin model checker. tests/model/check.sh runs it.
 *
 * There are two transactions, and either may get a second attempt. An attempt has up to three steps: that of its
 * coordinator, and those of two asks. Most variables are sets of steps, with one bit for each. One -D selects a scenario. A second -D adds
 * a bug that the checker must find.
 *
 * Any one shard may fail once, and then keeps only what it has synced. Its deposed leader goes on answering inquiries. A coordinator may give up
 * at any time. A message may be lost, repeated, reordered or arbitrarily late, so the model has no channels: a message can arrive at any
 * time after its cause.
 *
 * The model leaves out overlapping steps, lookups of reference data, and cycles within one transaction. It tests the wait-for graph for a
 * cycle in one atomic step, so it has no probes either.
 */

/* The rules of aggregates. A state is the set of steps that were recorded in it. */
#define APPEND 1   /* records a step that depends on the whole state */
#define READ 2     /* answers with the whole state */
#define ONCE 3     /* records a step only if the state is empty */
#define UNDO 4     /* records a step unless the state is empty */
#define REQUIRE 5  /* rejects if the state is empty, and records nothing */
#define CONSTANT 6 /* answers with something that no step changes */

/* Scenarios. AGGREGATES and RULES have a digit for each step of the older transaction, then of the younger one, and 0 for no step. SHARDS
 * has a digit for each of the aggregates 1 to 4. A coordinator makes its two asks in parallel, unless they are SEQUENTIAL or NESTED.
 */
#if defined(OPPOSITE_ORDER) /* Both ask a local and a remote participant, in opposite orders. */
#define SEQUENTIAL
#define AGGREGATES 134243
#define RULES 111111
#define SHARDS 1112
#elif defined(MUTUAL) /* Each asks the coordinator of the other. The older one also asks another aggregate of that shard. */
#define AGGREGATES 123310
#define RULES 111110
#define SHARDS 1220
#elif defined(NESTED) /* The first participant makes the second ask: through three shards, and against the other transaction. */
#define AGGREGATES 123320
#define RULES 111110
#define SHARDS 1230
#elif defined(RETURNING) /* Likewise, but the second ask returns to the coordinator's shard. */
#define NESTED
#define AGGREGATES 123320
#define RULES 111110
#define SHARDS 1210
#elif defined(DUPLICATE) /* Both send a command that is answered from the state if it was done before. */
#define AGGREGATES 130230
#define RULES 130130
#define SHARDS 1120
#elif defined(CANCEL) /* They have one coordinator. The younger one cancels the step of the older one, if there is one. */
#define AGGREGATES 120120
#define RULES 110140
#define SHARDS 1200
#elif defined(STALE_READ) /* The younger one only reads what the older one changes. */
#define AGGREGATES 130230
#define RULES 110220
#define SHARDS 1120
#elif defined(WRITE_SKEW) /* Each reads the coordinator of the other, and then changes its own. */
#define AGGREGATES 120210
#define RULES 120120
#define SHARDS 1200
#elif defined(NESTED_SKEW) /* Likewise, but between a participant of the older one and the coordinator of the younger one. */
#define NESTED
#define AGGREGATES 123320
#define RULES 112120
#define SHARDS 1230
#elif defined(UNCHANGED_ANSWER) /* As WRITE_SKEW, but the step of the younger one does not change what the older one reads. */
#define AGGREGATES 120210
#define RULES 160120
#define SHARDS 1200
#elif defined(READ_SKEW) /* The older one only reads two aggregates of another shard, and the younger one changes both. */
#define AGGREGATES 123230
#define RULES 222110
#define SHARDS 1220
#elif defined(NESTED_READS) /* Likewise, but the first reader asks the second, which is in a third shard. */
#define NESTED
#define AGGREGATES 123320
#define RULES 222110
#define SHARDS 1230
#elif defined(LOST_UPDATE) /* Both read an aggregate, and then change it. */
#define SEQUENTIAL
#define AGGREGATES 133233
#define RULES 121121
#define SHARDS 1120
#elif defined(SIBLINGS) /* Two parallel asks change one aggregate, each after asks of its own. The younger one reads that aggregate. */
#define ASKS_OTHERS
#define AGGREGATES 122320
#define RULES 111120
#define SHARDS 1210
#elif defined(REJECTION) /* The older one reads, and its next ask is rejected unless the younger one has committed. */
#define SEQUENTIAL
#define AGGREGATES 123230
#define RULES 225110
#define SHARDS 1220
#elif defined(PARALLEL_REJECTIONS) /* Likewise, but two parallel asks may be rejected. The client gets the rejection of the first. */
#define AGGREGATES 123230
#define RULES 255110
#define SHARDS 1220
#elif defined(RECORDED_REJECTION) /* As WRITE_SKEW, but the older one reads by a rejection, which its coordinator records. */
#define AGGREGATES 120210
#define RULES 150120
#define SHARDS 1200
#endif

#define STEPS 12
#define OLDER 63             /* 000 000 111 111 */
#define SECOND_ATTEMPTS 3640 /* 111 000 111 000 */
#define COORDINATORS 585            /* 001 001 001 001 */
#define OPEN_ATTEMPTS ((deciding & COORDINATORS) * 7)

/* Constants. For each step: its aggregate, rule, shard and asker, and the steps that it asks, on its aggregate, and in its shard. */
hidden byte aggregate[STEPS], rule[STEPS], shard[STEPS], asker[STEPS];
hidden short asks[STEPS], same_aggregate[STEPS], same_shard[STEPS];
hidden short far;       /* the steps outside the shard of their coordinator */
hidden short askers;    /* the steps that make asks, also of participants outside the model */
hidden short read_only; /* the steps whose rule is READ */

/* In memory */
short queued;      /* asks that have reached their aggregate */
short shared;      /* they have recorded nothing, and hold a shared lock */
short sensitive;   /* shared locks whose answer a further step would change */
short deciding;    /* they wait for their participants, and hold an update lock. A coordinator stays here until it concludes */
short intents;     /* they have a step, and hold an exclusive lock */
short recorded;    /* appended to the journal. For a coordinator, its attempt has concluded; a read-only coordinator waits for the same sync */
short forgotten;   /* coordinators whose commit decision all shards have confirmed */
short in_progress; /* asks whose reply has not left */
short answered;    /* asks whose reply has arrived */
short awaited;     /* nested asks whose early reply has arrived, but not their vote */
short tokens;      /* asks whose reply carries a token that the coordinator has yet to validate */
short taken;       /* the ask servers' marks */

/* On disk */
short stored_intents, stored_records;

/* In the network */
short sent;           /* asks; and coordinators that have begun */
short for_old_server; /* asks that name the incarnation before the failure */
short deposed_aborts; /* coordinators about which the deposed leader answers an inquiry with an abort */
short deposed_locks;  /* shared locks that the deposed leader would validate */

/* Faults stop at some time. Otherwise, a deadline would hide each deadlock. */
bool has_failed, is_calm;

/* For the checks */
short from_state; /* asks that recorded nothing */
short saw[STEPS]; /* the steps in the state on which each one was decided */
short latecomers; /* coordinators that began after the other transaction's client could have its response */
short cycle;      /* the coordinators of a cycle in the wait-for graph */

hidden byte i, may_be_first, may_be_second;
hidden byte is_applied_once, has_no_deadlock, aborts_only_in_deadlock, leaves_no_lock, is_atomic, ignores_dropped_steps;
hidden byte is_serializable, agrees_with_real_time;
hidden short kept, waiters;
hidden int digits;
#define CHECK(property, condition) property = ((condition) -> 1 : 0); assert(property)

/* These refer to the step `s`. */
#define BIT(n) (1 << (n))
#define COORDINATOR_OF(n) BIT((n) / 3 * 3)
#define HAS(set) (((set) & BIT(s)) != 0)
#define COORDINATOR COORDINATOR_OF(s)
#define OWN (7 * COORDINATOR)
#define OWN_HERE (OWN & same_shard[s])
#define MAY_COMMIT (((deciding | recorded) & COORDINATOR) != 0)
#define IS_REMOTE (shard[asker[s]] != shard[s])
#define IS_SYNCED ((((intents & far) ^ stored_intents | recorded ^ stored_records) & same_shard[s]) == 0)
#define HAS_REPLY (HAS(in_progress & ~queued & ~deciding) && MAY_REPLY)
#define IS_AWAITED ((deciding & BIT(asker[s])) != 0 && HAS(sent & ~answered))
#define HAS_ALL_REPLIES (HAS(deciding & ~intents) && (asks[s] & ~answered) == 0)
#define OTHER_TRANSACTION (HAS(OLDER) -> ~OLDER : OLDER)
#ifdef SEQUENTIAL
#define EARLIER_ASKS (asks[asker[s]] & (BIT(s) - 1))
#else
#define EARLIER_ASKS 0
#endif

#define STATE_OF(steps) ((steps) & same_aggregate[s] & ~read_only)
#define OWN_STATE STATE_OF(recorded | intents & OWN)
#define PENDING_STATE STATE_OF(recorded | intents)
#define RECORDS(state) (rule[s] == APPEND || rule[s] == ((state) == 0 -> ONCE : UNDO))
#define REJECTS(state) (rule[s] == REQUIRE && (state) == 0)
/* As much of a state as the rule's answer depends on */
#define ANSWER(state) (rule[s] == CONSTANT -> 0 : (rule[s] == ONCE || rule[s] == REQUIRE -> (state) != 0 : (state)))

#define OTHERS(locks) ((locks) & same_aggregate[s] & ~OWN)
#define IS_READ (!HAS(askers) && !RECORDS(READ_STATE))
/* The locks of other attempts for which a queued ask waits. A decision that makes asks meets the readers only when it has a step. */
#define BLOCKERS (IS_READ -> BLOCKS_READ : OTHERS(BLOCKS_DECISION | (HAS(askers) -> 0 : sensitive)))
#define MAY_RUN (HAS(queued) && BLOCKERS == 0 && !AWAITS_SIBLING && (GOES_FIRST || !IS_BEHIND_OLDER))
#define IS_BEHIND_OLDER (!HAS(OLDER) && (queued & same_aggregate[s] & OLDER) != 0)

/* The rules of the protocol, each with the bugs that break it */

/* An ask is taken once at most. */
#if defined(NO_MARK)
#define IS_NEW (!HAS(for_old_server))
#elif defined(NO_INCARNATION)
#define IS_NEW (!HAS(taken))
#else
#define IS_NEW (!HAS(taken | for_old_server))
#endif

/* A decision waits for the steps and the decisions of others. */
#ifdef DECIDE_ON_INTENTS
#define BLOCKS_DECISION 0
#else
#define BLOCKS_DECISION (intents | deciding)
#endif

/* A read passes the steps of others only if its answer is the same, however their transactions end. */
#if defined(READ_FROM_INTENTS)
#define READ_STATE PENDING_STATE
#else
#define READ_STATE OWN_STATE
#endif
#if defined(READ_PAST_INTENTS)
#define BLOCKS_READ 0
#else
#define BLOCKS_READ (ANSWER(READ_STATE) == ANSWER(PENDING_STATE) -> 0 : OTHERS(intents))
#endif

/* An ask that records nothing takes a shared lock. A rejection needs none if its transaction takes no lock after it: no ask runs in
 * parallel, and the coordinator records nothing. */
#if defined(NO_SHARED_LOCK)
#define TAKES_SHARED_LOCK false
#elif defined(NO_LOCK_FOR_REJECTION)
#define TAKES_SHARED_LOCK (!REJECTS(READ_STATE))
#elif defined(SEQUENTIAL)
#define TAKES_SHARED_LOCK (!REJECTS(READ_STATE) || (read_only & COORDINATOR) == 0)
#else
#define TAKES_SHARED_LOCK true
#endif

/* An update lock admits readers, so it becomes exclusive only after those have left whose answer the step would change. */
#ifdef UPGRADE_PAST_READERS
#define BLOCKS_UPGRADE 0
#else
#define BLOCKS_UPGRADE (RECORDS(OWN_STATE) -> OTHERS(sensitive) : 0)
#endif

/* The asks of one transaction to one aggregate take turns. */
#ifdef NO_TURNS
#define AWAITS_SIBLING false
#else
#define AWAITS_SIBLING ((deciding & OWN & same_aggregate[s]) != 0)
#endif

/* A queue is served oldest first. But a holder of the lock goes first, because the older ask may wait for it. */
#ifdef HOLDER_QUEUES
#define GOES_FIRST false
#else
#define GOES_FIRST (((shared | intents) & OWN & same_aggregate[s]) != 0)
#endif

/* Another shard may lose shared locks. So the coordinator validates them once its attempt has all its locks, and concludes only then. */
#define HAS_ALL_ASKED ((deciding & COORDINATOR) != 0 && (asks[s / 3 * 3] & ~answered) == 0)
#ifdef VALIDATE_BEFORE_LOCK
#define MAY_VALIDATE HAS_ALL_ASKED
#else
#define MAY_VALIDATE (HAS_ALL_ASKED && ((intents | read_only) & COORDINATOR) != 0)
#endif
#ifdef NO_VALIDATION
#define GETS_TOKEN false
#else
#define GETS_TOKEN (HAS(far) && MAY_COMMIT)
#endif

/* A token names one participation of a shard, whose locks all end together. So it is valid as long as the lock of its ask exists. */
#ifdef VALIDATE_WITHOUT_TOKEN
#define IS_VALID (((shared | intents) & OWN_HERE) != 0)
#else
#define IS_VALID ((tokens & OWN_HERE & ~shared & ~deposed_locks) == 0)
#endif

/* Only a leader that has confirmed its leadership validates a token. */
#ifdef VALIDATE_WHEN_DEPOSED
#define LOCKS_OF_DEPOSED (shared & same_shard[s])
#else
#define LOCKS_OF_DEPOSED 0
#endif

/* The younger transaction is aborted if each of the two waits for the other. */
#if defined(NO_DETECTION)
#define IS_CYCLE false
#elif defined(ABORT_WITHOUT_CYCLE)
#define IS_CYCLE ((waiters & OLDER) != 0)
#else
#define IS_CYCLE ((waiters & OLDER) != 0 && (waiters & ~OLDER) != 0)
#endif
#ifdef NO_EDGE_FOR_UPGRADE
#define EDGES (HAS(queued) -> BLOCKERS : 0)
#else
#define EDGES (HAS(queued) -> BLOCKERS : (HAS_ALL_REPLIES -> BLOCKS_UPGRADE : 0))
#endif

/* No reply, commit decision or confirmation leaves its shard before its cause is durable. */
#ifdef REPLY_BEFORE_SYNC
#define MAY_REPLY true
#elif defined(VOTE_ON_EARLY_REPLY)
#define MAY_REPLY (!IS_REMOTE || IS_SYNCED)
#else
#define MAY_REPLY (!IS_REMOTE || IS_SYNCED && (asks[s] & awaited) == 0)
#endif
#ifdef DECISION_BEFORE_SYNC
#define COMMIT_ARRIVES ((recorded & COORDINATOR) != 0)
#else
#define COMMIT_ARRIVES ((stored_records & COORDINATOR) != 0)
#endif
#ifdef CONFIRM_BEFORE_SYNC
#define IS_CONFIRMED ((intents & OWN) == 0)
#else
#define IS_CONFIRMED (((intents | stored_intents) & OWN) == 0)
#endif

/* A participant inquires, and an attempt that the coordinator's shard does not know has aborted. A leader does not answer for a later epoch. */
#if defined(ABORT_ON_TIMEOUT)
#define ABORT_ARRIVES true
#elif defined(NO_INQUIRY)
#define ABORT_ARRIVES false
#else
#define ABORT_ARRIVES (((deciding | recorded & ~forgotten) & ~deposed_aborts & COORDINATOR) == 0)
#endif
#ifdef ANSWER_WITHOUT_EPOCH
#define OF_THIS_EPOCH COORDINATORS
#else
#define OF_THIS_EPOCH (COORDINATORS & sent)
#endif

#define drop(steps) \
  kept = ~(steps); \
  queued = queued & kept; deciding = deciding & kept; intents = intents & kept; in_progress = in_progress & kept; \
  shared = shared & kept; sensitive = sensitive & kept; awaited = awaited & kept << 1

/* The checks ignore attempts that have aborted, so these leave no trace that would only multiply the states. */
#define note_basis(state) saw[s] = (MAY_COMMIT -> (state) : 0)
inline forget_aborted() {
  for (i : 0 .. STEPS - 1) {
    kept = (((deciding | recorded) & COORDINATOR_OF(i)) != 0 -> -1 : ~BIT(i));
    saw[i] = (kept == -1 -> saw[i] : 0); from_state = from_state & kept
  }
  tokens = tokens & OPEN_ATTEMPTS; latecomers = latecomers & (deciding | recorded);
  answered = answered & (OPEN_ATTEMPTS | (deciding & ~COORDINATORS) << 1)
}

inline abort_at_coordinator() {
  drop(OWN & same_shard[s / 3 * 3]);
  forget_aborted()
}

inline record_own_intents() {
  recorded = recorded | intents & OWN_HERE;
  drop(OWN_HERE)
}

inline enqueue() {
  CHECK(is_applied_once, !HAS(intents | recorded));
  queued = queued | BIT(s); in_progress = in_progress | BIT(s)
}

inline answer_from_state() {
  from_state = from_state | (MAY_COMMIT -> BIT(s) : 0);
  if
  :: TAKES_SHARED_LOCK ->
     shared = shared | BIT(s); tokens = tokens | (GETS_TOKEN -> BIT(s) : 0);
     sensitive = sensitive | (ANSWER(READ_STATE) != ANSWER(READ_STATE | BIT(STEPS)) -> BIT(s) : 0)
  :: else
  fi
}

proctype coordinator(byte s) {
end:
  do
  :: d_step { /* The second attempt is the coordinator's own, or its client's after a failure. */
       !HAS(sent) && OTHERS(BLOCKS_DECISION) == 0 && !IS_BEHIND_OLDER &&
       (!HAS(SECOND_ATTEMPTS) || (sent & SECOND_ATTEMPTS) == 0 && HAS((sent & ~deciding & ~recorded) << 3)) ->
       sent = sent | BIT(s); deciding = deciding | BIT(s); saw[s] = PENDING_STATE;
       latecomers = latecomers | ((stored_records & COORDINATORS & OTHER_TRANSACTION) != 0 -> BIT(s) : 0)
     }
  :: d_step { HAS_ALL_REPLIES && !HAS(read_only) && BLOCKS_UPGRADE == 0 -> intents = intents | BIT(s) }
  :: d_step { /* The commit point, once it is synced. The intents in this shard are in the same commit. */
       HAS_ALL_ASKED && HAS(intents | read_only) && (tokens & OWN) == 0 -> recorded = recorded | BIT(s); record_own_intents()
     }
  :: d_step { HAS(deciding) && !is_calm -> abort_at_coordinator() } /* a deadline, a rejection, or the victim of a deadlock */
  :: d_step { HAS(stored_records & ~forgotten) && IS_CONFIRMED -> forgotten = forgotten | BIT(s) }
  od
}

proctype ask(byte s) {
end:
  do
  /* At its asker */
  :: d_step {
       !HAS(sent) && (deciding & BIT(asker[s])) != 0 && (EARLIER_ASKS & ~answered) == 0 ->
       sent = sent | BIT(s);
       if
       :: IS_REMOTE
       :: else -> enqueue()
       fi
     }
  :: d_step { /* A repeated ask gets `retry`, which ends the asker's decision. */
       IS_AWAITED && IS_REMOTE && !HAS(in_progress) && !IS_NEW ->
       if
       :: asker[s] % 3 == 0 -> abort_at_coordinator()
       :: else -> drop(BIT(asker[s]))
       fi
     }
  :: d_step { /* Likewise after an early reply. The asker then answers `retry` itself. */
       HAS(awaited & ~in_progress) && !IS_NEW -> in_progress = in_progress & ~BIT(asker[s]); awaited = awaited & ~BIT(s)
     }

  /* At the ask server */
  :: d_step {
       IS_REMOTE && HAS(sent & ~in_progress) && IS_NEW ->
       taken = taken | BIT(s);
       if
       :: HAS(far) || (deciding & COORDINATOR) != 0 -> enqueue()
       :: else
       fi
     }
  :: d_step { /* The early reply */
       HAS(far & far << 1 & intents & in_progress) && asker[s] % 3 != 0 && IS_REMOTE && IS_AWAITED ->
       answered = answered | BIT(s); awaited = awaited | BIT(s)
     }
  :: d_step {
       HAS_REPLY -> in_progress = in_progress & ~BIT(s); awaited = awaited & ~BIT(s); answered = answered | (IS_AWAITED -> BIT(s) : 0)
     }
  :: d_step { HAS_REPLY && IS_REMOTE && !is_calm -> in_progress = in_progress & ~BIT(s) } /* it is lost */
  :: d_step { HAS(far & intents) && COMMIT_ARRIVES -> record_own_intents() }
  :: d_step { HAS(far & (queued | shared | deciding | intents)) && ABORT_ARRIVES -> drop(OWN_HERE) }
  :: d_step { HAS(far & shared) && (intents & OWN_HERE) == 0 && !is_calm -> drop(OWN_HERE) } /* the coordinator is silent */
  :: d_step { /* The validation. A shard that has only read takes no part in the second phase. */
       HAS(tokens) && MAY_VALIDATE ->
       if
       :: IS_VALID -> tokens = tokens & ~OWN_HERE; drop(((intents & OWN_HERE) == 0 -> OWN_HERE : 0))
       :: else -> abort_at_coordinator()
       fi
     }

  /* At its aggregate */
  :: d_step {
       MAY_RUN ->
       queued = queued & ~BIT(s); note_basis((IS_READ -> READ_STATE : PENDING_STATE));
       if
       :: HAS(askers) -> deciding = deciding | BIT(s)
       :: IS_READ -> answer_from_state()
       :: else -> intents = intents | BIT(s)
       fi
     }
  :: d_step {
       HAS_ALL_REPLIES && BLOCKS_UPGRADE == 0 ->
       deciding = deciding & ~BIT(s);
       if
       :: RECORDS(OWN_STATE) -> intents = intents | BIT(s)
       :: else -> answer_from_state()
       fi
     }
  od
}

inline fail_over() {
  deposed_aborts = OF_THIS_EPOCH & same_shard[s] & ~(recorded & ~forgotten);
  deposed_locks = LOCKS_OF_DEPOSED;
  for_old_server = sent & ~COORDINATORS & same_shard[s];
  taken = taken & ~same_shard[s];
  drop(same_shard[s]);
  intents = intents | stored_intents & same_shard[s];
  recorded = recorded & ~same_shard[s] | stored_records & same_shard[s];
  forget_aborted()
}

/* The shard of step `s` */
proctype disk(byte s) {
end:
  do
  :: d_step {
       !IS_SYNCED ->
       stored_intents = stored_intents & ~same_shard[s] | intents & far & same_shard[s];
       stored_records = stored_records | recorded & same_shard[s]
     }
  :: d_step { !is_calm && !has_failed -> fail_over(); has_failed = true }
  od
}

inline look_up(digit, number, place, last) {
  digits = number;
  for (i : place .. last - 1) { digits = digits / 10 }
  digit = digits % 10
}

inline set_up() {
  for (s : 0 .. STEPS - 1) {
    look_up(aggregate[s], AGGREGATES, s / 6 * 3 + s % 3, 5);
    look_up(rule[s], RULES, s / 6 * 3 + s % 3, 5);
    look_up(shard[s], SHARDS, aggregate[s], 4);
#ifdef NESTED
    asker[s] = (s % 3 == 0 -> s : s - 1);
#else
    asker[s] = s / 3 * 3;
#endif
    asks[asker[s]] = asks[asker[s]] | (aggregate[s] != 0 && !HAS(COORDINATORS) -> BIT(s) : 0);
#ifdef ASKS_OTHERS
    askers = askers | (rule[s] == APPEND -> BIT(s) : 0);
#endif
    askers = askers | (aggregate[s] != 0 -> BIT(asker[s]) : 0);
    read_only = read_only | (rule[s] == READ -> BIT(s) : 0);
    far = far | (shard[s] != shard[s / 3 * 3] -> BIT(s) : 0)
  }
  for (s : 0 .. STEPS - 1) {
    for (i : 0 .. STEPS - 1) {
      same_aggregate[s] = same_aggregate[s] | (aggregate[i] == aggregate[s] -> BIT(i) : 0);
      same_shard[s] = same_shard[s] | (shard[i] == shard[s] -> BIT(i) : 0)
    }
  }
}

inline find_cycle() {
  waiters = 0;
  for (s : 0 .. STEPS - 1) { waiters = waiters | (HAS(OPEN_ATTEMPTS) && (EDGES & OPEN_ATTEMPTS) != 0 -> BIT(s) : 0) }
  cycle = (IS_CYCLE -> deciding & COORDINATORS : 0)
}

/* Whether the step would have given the same answer if the transactions had run one after the other, and its own one after `earlier` */
#define IS_SAME_AFTER(earlier) (ANSWER(saw[s]) == ANSWER(STATE_OF(recorded & (earlier)) | saw[s] & OWN))

/* When nothing is left to do */
inline check_outcome() {
  CHECK(leaves_no_lock, ((shared | intents) & ~OPEN_ATTEMPTS) == 0);
  CHECK(has_no_deadlock, (queued | deciding) == 0);
  may_be_first = true; may_be_second = true; /* the older transaction, in a serial order */
  for (s : 0 .. STEPS - 1) {
    if
    :: shard[s] != 0 && (recorded & COORDINATOR) != 0 ->
       CHECK(is_atomic, HAS(recorded | from_state));
       CHECK(ignores_dropped_steps, (saw[s] & ~recorded) == 0);
       may_be_first = may_be_first && IS_SAME_AFTER((HAS(OLDER) -> 0 : OLDER));
       may_be_second = may_be_second && IS_SAME_AFTER((HAS(OLDER) -> ~OLDER : 0));
       for (i : 0 .. s - 1) { /* Of two steps in one aggregate, one has seen the other. */
         CHECK(is_serializable, !HAS(recorded) || (STATE_OF(recorded & OWN) & BIT(i) & ~saw[s]) == 0 || HAS(saw[i]))
       }
    :: else -> CHECK(is_atomic, !HAS(recorded))
    fi
  }
  CHECK(is_serializable, may_be_first || may_be_second);
  CHECK(agrees_with_real_time, may_be_first && (latecomers & OLDER) == 0 || may_be_second && (latecomers & ~OLDER) == 0)
}

init {
  byte s;
  atomic {
    set_up();
    for (s : 0 .. STEPS - 1) {
      if
      :: HAS(COORDINATORS) -> run coordinator(s)
      :: !HAS(COORDINATORS) && shard[s] != 0 -> run ask(s)
      :: else
      fi;
      if
      :: shard[s] != 0 && (same_shard[s] & (BIT(s) - 1)) == 0 -> run disk(s)
      :: else
      fi
    }
  }

  /* A cycle that is found at any moment is a real deadlock: if no victim is aborted, the two attempts do not both conclude. */
  d_step { is_calm = true; find_cycle() }
  timeout;
  d_step { CHECK(aborts_only_in_deadlock, cycle == 0 || (cycle & ~recorded) != 0); find_cycle() }

  /* Each deadlock is a cycle, and ends with its victim. */
  do
  :: d_step { cycle != 0 -> s = ((cycle & BIT(6)) != 0 -> 6 : 9); abort_at_coordinator() }
     timeout;
     d_step { find_cycle() }
  :: cycle == 0 -> break
  od;
  skip;
  d_step { check_outcome() }
}
