#pragma once

#include <atomic>
#include <boost/unordered/unordered_flat_set.hpp>
#include <caf/actor.hpp>
#include <cstdint>
#include <list>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "actors/dispatch/delivery.hpp"
#include "actors/transactions/intent.hpp"
#include "actors/transactions/locks/deadlocks.hpp"
#include "actors/transactions/locks/lock_wait.hpp"
#include "actors/transactions/locks/read_lock.hpp"
#include "actors/transactions/remote/remote_work.hpp"

namespace crema::actors {

/// One attempt of a transaction, as this shard sees it. Each shard that the transaction reaches has its own object. Only the
/// transaction_manager may access the members that are neither constant nor atomic.
struct transaction : std::enable_shared_from_this<transaction> {
  enum class phase : std::uint8_t { open, committed, aborted };
  /// A participant's shard asks the coordinator this often whether the transaction has ended.
  static constexpr milliseconds inquire_every{200};

  transaction(const storage::transaction_id& name, transaction_age began, storage::address of, std::int64_t now_ms,
              std::int64_t participates_as = 0)
      : id(name), age(began), coordinator(std::move(of)), since_ms(now_ms), participation(participates_as) {}

  const storage::transaction_id id;
  const transaction_age age;
  const storage::address coordinator;  ///< the coordinator's context and id; its key is left empty
  const std::int64_t since_ms;         ///< when the transaction reached this shard, on the steady clock
  /// Lets the coordinator detect that a participant's shard has lost the transaction's shared locks, for example in a failover. That shard
  /// then loses this object too, and a later ask of the transaction creates a new object with a different number. Before the coordinator
  /// commits, it checks that the number is still the same as when the locks were taken.
  const std::int64_t participation;
  std::atomic<phase> state{phase::open};
  /// If true and this attempt fails, the coordinator runs the transaction again, and the client sees no error.
  std::atomic<bool> must_repeat{false};
  std::atomic<bool> has_steps{false};         ///< whether the transaction has intents in any shard
  std::atomic<bool> has_remote_reads{false};  ///< whether the transaction holds shared locks outside the coordinator's shard
  std::atomic<bool> has_waited{false};        ///< whether the transaction has waited for a lock
  /// Whether the transaction has read or changed reference data (see remote_work::reference_use).
  std::atomic<std::uint8_t> reference_use{0};
  /// How many participants have replied before their intents were durable, and have not voted to commit yet. This shard does not send its
  /// own vote until the count is 0.
  std::atomic<std::uint32_t> awaited_votes{0};
  /// How often this shard has asked the coordinator's shard for the transaction's outcome since that shard last answered.
  std::atomic<std::uint32_t> unanswered_inquiries{0};
  /// True if the coordinator's shard is in a planned restart, and will therefore answer again soon.
  std::atomic<bool> coordinator_restarts{false};

  std::list<intent> intents;  ///< in the order in which they were decided
  std::vector<read_lock_ptr> reads;
  std::vector<std::uint16_t> locked_collections;  ///< the contexts whose collections the transaction has locked
  std::set<storage::participant> stored_intents;  ///< the known intents in all shards except the coordinator's
  std::vector<remote_read> remote_reads;          ///< the known shared locks in all shards except the coordinator's
  caf::actor coordinator_entity;                  ///< empty unless the coordinator is in this shard
  std::uint32_t open_asks = 0;                    ///< how many asks from other shards are being handled here
  /// One bit for each other shard that the transaction has reached. After the commit, one bit for each shard that has not yet confirmed the
  /// commit decision.
  std::uint64_t shards = 0;

  // These members serve lock waits and the search for deadlocks.
  /// The entities to notify when this transaction ends. An entity is listed if this transaction waits for a lock there, or if another
  /// command there waits for this transaction.
  std::vector<caf::actor> watchers;
  std::vector<std::weak_ptr<const lock_wait>> waits;
  std::uint64_t last_search = 0;
  boost::unordered_flat_set<std::uint64_t> searches;
  decision_waits own_waits;
  /// The error for a transaction whose asks wait for each other in a cycle. It is set before the transaction aborts, and any thread may
  /// read it afterwards.
  std::unique_ptr<const rejection> failure;

  // These members are set in the coordinator's shard, once the transaction has committed with intents in other shards.
  storage::outbox_ref commit_decision;
  std::vector<storage::participant> participants;

  bool is_open() const noexcept { return state == phase::open; }
  /// How long, at least, the coordinator's shard has left this shard's inquiries about the transaction unanswered. Always 0 in the
  /// coordinator's shard.
  milliseconds unresponsive_for() const noexcept { return inquire_every * (std::max(1U, unanswered_inquiries.load()) - 1); }
  /// Whether the coordinator's shard is probably down, so that it is unknown when the transaction will end.
  bool is_in_doubt() const noexcept { return unresponsive_for() >= std::chrono::seconds(1); }
};
using transaction_ptr = std::shared_ptr<transaction>;

/// A number that distinguishes the transaction of an ask from the other running transactions. Returns 0 if the delivery is not an ask.
inline std::uint64_t transaction_tag(const delivery& d) noexcept {
  return d.transaction() ? d.transaction()->id.number << 8U | d.transaction()->id.shard : 0;
}

/// The rejection for an ask whose transaction has already ended, so that its coordinator no longer waits for the reply.
inline rejection transaction_has_ended() {
  return rejection::overloaded("The transaction was aborted before this request was handled, so none of its steps took effect. Try again.");
}

}  // namespace crema::actors
