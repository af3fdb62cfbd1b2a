/* The commit protocol of chains (ADR 1), for the Spin model checker. tests/model/check.sh runs it.
 *
 * There are two chains, and either may get a second attempt. An attempt has up to three steps: its root's, and those of two asks. Most
 * variables are sets of steps, with one bit for each. One -D selects a scenario. A second -D adds a bug that the checker must find.
 *
 * Any one shard may fail once, and then keeps only what it has synced. Its deposed leader goes on answering inquiries. A root may give up
 * at any time. A message may be lost, repeated, reordered or arbitrarily late, so the model has no channels: a message can arrive at any
 * time after its cause. Steps that overlap are not modeled; the simulation checks them.
 */

/* Scenarios. AGGREGATES has a digit for each step of the older chain, then of the younger one, and 0 for no step. SHARDS has a digit for
 * each of the aggregates 1 to 4. RECORDS is the partners' rule: whether an ask records a step, given the steps in its aggregate's state.
 */
#if defined(OPPOSITE_ORDER) /* Both ask a local and a remote partner, in opposite orders. */
#define AGGREGATES 134243
#define SHARDS 1112
#elif defined(MUTUAL) /* Each asks the root of the other. The older one has asked that shard before. */
#define AGGREGATES 123310
#define SHARDS 1220
#elif defined(NESTED) /* The first partner makes the second ask: through three shards, and against the other chain. */
#define AGGREGATES 123320
#define SHARDS 1230
#elif defined(RETURNING) /* Likewise, but the second ask returns to the root's shard. */
#define NESTED
#define AGGREGATES 123320
#define SHARDS 1210
#elif defined(DUPLICATE) /* Both send a command that is answered from the state if it was done before. */
#define AGGREGATES 130230
#define SHARDS 1120
#define RECORDS(state) ((state) == 0)
#elif defined(CANCEL) /* They have one root. The younger one cancels the step of the older one, if there is one. */
#define AGGREGATES 120120
#define SHARDS 1200
#define RECORDS(state) (HAS(OLDER_CHAIN) || (state) != 0)
#endif
#ifndef RECORDS
#define RECORDS(state) true
#endif

#define STEPS 12
#define OLDER_CHAIN 63       /* 000 000 111 111 */
#define SECOND_ATTEMPTS 3640 /* 111 000 111 000 */
#define ROOTS 585            /* 001 001 001 001 */
#define OPEN_ATTEMPTS ((deciding & ROOTS) * 7)

/* Constants. For each step: its aggregate, shard and asker, and the steps that it asks, on its aggregate, and in its shard. */
hidden byte aggregate[STEPS], shard[STEPS], asker[STEPS];
hidden short asks[STEPS], same_aggregate[STEPS], same_shard[STEPS];
hidden short far; /* the steps outside the shard of their root */

/* In memory */
short queued;        /* asks that have reached their aggregate */
short deciding;      /* they wait for their partners, and hold their aggregate */
short intents;       /* decided; they hold their aggregate */
short recorded;      /* appended to the journal. For a root, its chain has committed */
short forgotten;     /* roots whose verdict all shards have confirmed */
short in_progress;   /* asks whose reply has not left */
short answered;      /* asks whose reply has arrived */
short awaited;       /* nested asks whose early reply has arrived, but not their vote */
short recovered;     /* the steps, in the failed shard, of attempts whose intents it has read from its disk */
short waits, blocks; /* the conflict flags, at the step that has raised them */
short taken;         /* the ask servers' marks */

/* On disk */
short stored_intents, stored_records;

/* In the network */
short sent;           /* asks; and roots that have begun */
short for_old_server; /* asks that name the incarnation before the failure */
short deposed_aborts; /* roots about which the deposed leader answers an inquiry with an abort */

/* Faults stop at some time. Otherwise, a deadline would hide each deadlock. */
bool has_failed, is_calm;

/* For the checks */
short from_state; /* asks that recorded nothing */
short saw[STEPS]; /* the steps in the state on which each one was decided */

hidden byte i, k, is_first, is_second;
hidden byte is_applied_once, has_no_deadlock, leaves_no_intent, is_atomic, ignores_dropped_steps, is_serializable;
hidden short kept;
hidden int digits;
#define CHECK(property, condition) property = ((condition) -> 1 : 0); assert(property)

/* These refer to the step `s`. */
#define BIT(n) (1 << (n))
#define ROOT_OF(n) BIT((n) / 3 * 3)
#define HAS(set) (((set) & BIT(s)) != 0)
#define ROOT ROOT_OF(s)
#define OWN (7 * ROOT)
#define OWN_HERE (OWN & same_shard[s])
#define MAY_COMMIT (((deciding | recorded) & ROOT) != 0)
#define IS_REMOTE (shard[asker[s]] != shard[s])
#define IS_SYNCED ((((intents & far) ^ stored_intents | recorded ^ stored_records) & same_shard[s]) == 0)
#define COMMITTED_STATE (recorded & same_aggregate[s])
#define PENDING_STATE ((recorded | intents) & same_aggregate[s])
#define HOLDERS ((intents | deciding) & same_aggregate[s] & ~OWN)
#define IS_FREE (HOLDERS == 0 && (queued & same_aggregate[s] & OLDER) == 0)
#define HAS_REPLY (HAS(in_progress & ~queued & ~deciding) && MAY_REPLY)
#define IS_AWAITED ((deciding & BIT(asker[s])) != 0 && HAS(sent & ~answered))

/* Each attempt of a chain has its age. That is not stored, so a recovered attempt counts as the youngest. */
#define OLDER (HAS(recovered) -> ~recovered : (HAS(OLDER_CHAIN) -> 0 : OLDER_CHAIN & ~recovered))
#define YOUNGER (HAS(recovered) -> 0 : (HAS(OLDER_CHAIN) -> ~OLDER_CHAIN | recovered : recovered))

/* The rules of the protocol, each with the bugs that break it */

/* An ask is taken once at most. */
#if defined(NO_MARK)
#define IS_NEW (!HAS(for_old_server))
#elif defined(NO_INCARNATION)
#define IS_NEW (!HAS(taken))
#else
#define IS_NEW (!HAS(taken | for_old_server))
#endif

/* A chain asks no more of a shard that has forgotten its age. */
#ifdef REJOIN_AFTER_RESTART
#define MAY_JOIN (HAS(far) || (deciding & ROOT) != 0)
#else
#define MAY_JOIN (HAS(far & ~recovered) || !HAS(far) && (deciding & ROOT) != 0)
#endif

/* Only the holder of an aggregate decides a step. */
#ifdef DECIDE_ON_INTENTS
#define MAY_DECIDE true
#else
#define MAY_DECIDE IS_FREE
#endif

/* An ask need not wait if it records nothing, however the holders end. */
#if defined(ANSWER_FROM_INTENTS)
#define NEED_NOT_WAIT (!RECORDS(PENDING_STATE))
#define ANSWERED_FROM PENDING_STATE
#elif defined(ANSWER_PAST_INTENTS)
#define NEED_NOT_WAIT (!RECORDS(COMMITTED_STATE))
#define ANSWERED_FROM COMMITTED_STATE
#else
#define NEED_NOT_WAIT (!RECORDS(COMMITTED_STATE) && !RECORDS(PENDING_STATE))
#define ANSWERED_FROM COMMITTED_STATE
#endif

/* A chain that waits, and blocks an older one, runs again. */
#ifdef NO_WOUND
#define IS_WOUNDED false
#else
#define IS_WOUNDED ((waits & OWN) != 0 && (blocks & OWN) != 0)
#endif

/* No vote, verdict or confirmation leaves its shard before its cause is durable. */
#ifdef REPLY_BEFORE_SYNC
#define MAY_REPLY true
#elif defined(VOTE_ON_EARLY_REPLY)
#define MAY_REPLY (!IS_REMOTE || IS_SYNCED)
#else
#define MAY_REPLY (!IS_REMOTE || IS_SYNCED && (asks[s] & awaited) == 0)
#endif
#ifdef VERDICT_BEFORE_SYNC
#define COMMIT_ARRIVES ((recorded & ROOT) != 0)
#else
#define COMMIT_ARRIVES ((stored_records & ROOT) != 0)
#endif
#ifdef CONFIRM_BEFORE_SYNC
#define IS_CONFIRMED ((intents & OWN) == 0)
#else
#define IS_CONFIRMED (((intents | stored_intents) & OWN) == 0)
#endif

/* A partner inquires, and an attempt that the root's shard does not know has aborted. A leader does not answer for a later epoch. */
#if defined(ABORT_ON_TIMEOUT)
#define ABORT_ARRIVES true
#elif defined(NO_INQUIRY)
#define ABORT_ARRIVES false
#else
#define ABORT_ARRIVES (((deciding | recorded & ~forgotten) & ~deposed_aborts & ROOT) == 0)
#endif
#ifdef ANSWER_WITHOUT_EPOCH
#define OF_THIS_EPOCH ROOTS
#else
#define OF_THIS_EPOCH (ROOTS & sent)
#endif

#define drop(steps) \
  kept = ~(steps); \
  queued = queued & kept; deciding = deciding & kept; intents = intents & kept; in_progress = in_progress & kept; \
  recovered = recovered & kept; waits = waits & kept; blocks = blocks & kept; awaited = awaited & kept << 1

/* The checks ignore attempts that have aborted, so these leave no trace that would only multiply the states. */
#define note_basis(state) saw[s] = (MAY_COMMIT -> (state) : 0)
inline forget_aborted() {
  for (i : 0 .. STEPS - 1) {
    kept = (((deciding | recorded) & ROOT_OF(i)) != 0 -> -1 : ~BIT(i));
    saw[i] = (kept == -1 -> saw[i] : 0); from_state = from_state & kept
  }
  answered = answered & (OPEN_ATTEMPTS | (deciding & ~ROOTS) << 1)
}

inline abort_at_root() {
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

proctype root(byte s) {
end:
  do
  :: d_step { /* The second attempt is the root's own, or its client's after a failure. */
       !HAS(sent) && IS_FREE &&
       (!HAS(SECOND_ATTEMPTS) || (sent & SECOND_ATTEMPTS) == 0 && HAS((sent & ~deciding & ~recorded) << 3)) ->
       sent = sent | BIT(s); deciding = deciding | BIT(s); saw[s] = COMMITTED_STATE
     }
  :: d_step { /* The commit point, once it is synced. The intents in this shard are in the same commit. */
       HAS(deciding) && (asks[s] & ~answered) == 0 -> recorded = recorded | BIT(s); record_own_intents()
     }
  :: d_step { HAS(deciding) && IS_WOUNDED -> abort_at_root() } /* inquiries bring the flags of other shards */
  :: d_step { HAS(deciding) && !is_calm -> abort_at_root() }   /* a deadline, or a refusal */
  :: d_step { HAS(stored_records & ~forgotten) && IS_CONFIRMED -> forgotten = forgotten | BIT(s) }
  od
}

proctype ask(byte s) {
end:
  do
  /* At its asker, which makes one ask after the other */
  :: d_step {
       !HAS(sent) && (deciding & BIT(asker[s])) != 0 && (asks[asker[s]] & (BIT(s) - 1) & ~answered) == 0 ->
       sent = sent | BIT(s);
       if
       :: IS_REMOTE
       :: else -> enqueue()
       fi
     }
  :: d_step { /* A repeated ask gets `retry`, which ends the asker's decision. */
       IS_AWAITED && IS_REMOTE && !HAS(in_progress) && !IS_NEW ->
       if
       :: asker[s] % 3 == 0 -> abort_at_root()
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
       :: MAY_JOIN -> enqueue()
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
  :: d_step { HAS(far & (queued | deciding | intents)) && ABORT_ARRIVES -> drop(OWN_HERE) }

  /* At its aggregate */
  :: d_step {
       HAS(queued) && NEED_NOT_WAIT ->
       queued = queued & ~BIT(s); from_state = from_state | (MAY_COMMIT -> BIT(s) : 0); note_basis(ANSWERED_FROM)
     }
  :: d_step {
       HAS(queued) && !NEED_NOT_WAIT && MAY_DECIDE ->
       queued = queued & ~BIT(s); note_basis(PENDING_STATE);
       if
       :: asks[s] != 0 -> deciding = deciding | BIT(s)
       :: else -> intents = intents | BIT(s)
       fi
     }
  :: d_step { HAS(deciding) && (asks[s] & ~answered) == 0 -> deciding = deciding & ~BIT(s); intents = intents | BIT(s) }
  :: d_step { /* It waits, and wounds the younger holders. Before the calm, their roots may give up anyway. */
       is_calm && HAS(queued) && !NEED_NOT_WAIT && !MAY_DECIDE && (!HAS(waits) || (HOLDERS & YOUNGER & ~blocks) != 0) ->
       waits = waits | BIT(s); blocks = blocks | HOLDERS & YOUNGER
     }
  od
}

inline fail_over() {
  deposed_aborts = OF_THIS_EPOCH & same_shard[s] & ~(recorded & ~forgotten);
  for_old_server = sent & ~ROOTS & same_shard[s];
  taken = taken & ~same_shard[s];
  drop(same_shard[s]);
  intents = intents | stored_intents & same_shard[s];
  recorded = recorded & ~same_shard[s] | stored_records & same_shard[s];
  for (i : 0 .. STEPS - 1) {
    recovered = recovered | ((stored_intents & same_shard[s] & BIT(i)) != 0 -> 7 * ROOT_OF(i) & same_shard[s] : 0)
  }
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

inline set_up() {
  for (s : 0 .. STEPS - 1) {
    digits = AGGREGATES;
    for (i : s / 6 * 3 + s % 3 .. 4) { digits = digits / 10 }
    aggregate[s] = digits % 10;
    digits = SHARDS;
    for (i : aggregate[s] .. 3) { digits = digits / 10 }
    shard[s] = digits % 10;
#ifdef NESTED
    asker[s] = (s % 3 == 0 -> s : s - 1);
#else
    asker[s] = s / 3 * 3;
#endif
    asks[asker[s]] = asks[asker[s]] | (aggregate[s] != 0 && !HAS(ROOTS) -> BIT(s) : 0);
    far = far | (shard[s] != shard[s / 3 * 3] -> BIT(s) : 0)
  }
  for (s : 0 .. STEPS - 1) {
    for (i : 0 .. STEPS - 1) {
      same_aggregate[s] = same_aggregate[s] | (aggregate[i] == aggregate[s] -> BIT(i) : 0);
      same_shard[s] = same_shard[s] | (shard[i] == shard[s] -> BIT(i) : 0)
    }
  }
}

/* When nothing is left to do */
inline check_outcome() {
  CHECK(leaves_no_intent, (intents & ~OPEN_ATTEMPTS) == 0);
  CHECK(has_no_deadlock, (queued | deciding) == 0);
  is_first = false; is_second = false; /* the older chain, in the order that some decision implies */
  for (s : 0 .. STEPS - 1) {
    if
    :: shard[s] != 0 && (recorded & ROOT) != 0 ->
       CHECK(is_atomic, HAS(recorded | from_state));
       CHECK(ignores_dropped_steps, (saw[s] & ~recorded) == 0);
       if
       :: (COMMITTED_STATE & ~OWN) == 0
       :: else ->
          k = ((saw[s] != 0) != HAS(OLDER_CHAIN));
          is_first = is_first || k; is_second = is_second || !k
       fi
    :: else -> CHECK(is_atomic, !HAS(recorded))
    fi
  }
  CHECK(is_serializable, !(is_first && is_second))
}

init {
  byte s;
  atomic {
    set_up();
    for (s : 0 .. STEPS - 1) {
      if
      :: HAS(ROOTS) -> run root(s)
      :: !HAS(ROOTS) && shard[s] != 0 -> run ask(s)
      :: else
      fi;
      if
      :: shard[s] != 0 && (same_shard[s] & (BIT(s) - 1)) == 0 -> run disk(s)
      :: else
      fi
    }
  }
  is_calm = true;
  timeout;
  d_step { check_outcome() }
}
