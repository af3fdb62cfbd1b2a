// Start here. The state of all transactions in one shard (ADR 1). Each part takes an input, and leaves what must be done in `out`.
//
// Transactions are atomic after any crash, and whichever messages are lost, for these reasons:
// - The coordinator's record is the only commit point. It is appended only after every participant in another shard has voted, and a vote
//   means that the participant's intents are durable. Every step of a committed transaction can therefore still be recorded.
// - The commit decision is part of the coordinator's record. It is sent only when that record is durable, and is resent until each
//   participant has confirmed it.
// - An abort needs no record (presumed abort). If the coordinator's shard does not know a transaction, then either the transaction has not
//   committed, or all participants have already confirmed its commit. A transaction's id contains the epoch of its leader, so it is never
//   confused with a later transaction. A leader answers inquiries only after it has committed a record since that epoch.
// - A participant never drops a stored intent on its own. After a restart, it recovers its locks before it accepts any command.
//
// Transactions are serializable because they use two-phase locking. An intent, or the lock of a read, a search or a lookup, is kept until
// its transaction has acquired all the locks that it needs. Shared locks are never stored, so the coordinator validates those in other
// shards before it commits. A tentative step is no lock, and counts for nothing until it is prepared. A prepared step passes its aggregate
// on to the next transaction early, but that transaction commits later, and only if this one does.
//
// Not thread-safe.
#pragma once

#include "kernel/coordinator.hpp"
#include "kernel/participant.hpp"

namespace crema::kernel {

struct protocol {
  /// For `owners`, see copy_locks. For `unique`, see wait_graph.
  protocol(shard_id here, std::size_t contexts, std::uint64_t owners, std::uint64_t unique)
      : locks(contexts), copies(here, owners), transactions(here, locks, copies, out), waits(transactions, out, unique) {}

  effects out;
  lock_table locks;
  copy_locks copies;
  transaction_table transactions;
  wait_graph waits;
  kernel::coordinator coordinator{transactions, waits};
  kernel::participant participant{transactions, locks, waits, out};
};

}  // namespace crema::kernel
