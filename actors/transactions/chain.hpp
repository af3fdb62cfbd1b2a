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

/// One attempt of a transaction, as far as it has reached this shard. Only transaction_manager uses the members that are neither constant
/// nor atomic.
struct chain : std::enable_shared_from_this<chain> {
  enum class phase : std::uint8_t { open, committed, aborted };
  /// A participant's shard asks the coordinator this often whether the transaction has ended.
  static constexpr milliseconds inquire_every{200};

  chain(const storage::chain_id& name, chain_age began, storage::address of, std::int64_t now_ms, std::int64_t participates_as = 0)
      : id(name), age(began), root(std::move(of)), since_ms(now_ms), participation(participates_as) {}

  const storage::chain_id id;
  const chain_age age;
  const storage::address root;  ///< without its key
  const std::int64_t since_ms;  ///< when it reached this shard; steady clock
  /// Identifies this object in a shard other than the coordinator's. If the shard loses the object with its shared locks, a later ask of
  /// the transaction gets another participation. So the coordinator notices the loss when it validates its reads.
  const std::int64_t participation;
  std::atomic<phase> state{phase::open};
  std::atomic<bool> must_repeat{false};                ///< if it fails, its root runs it again, and its caller notices nothing
  std::atomic<bool> has_steps{false};                  ///< in any shard
  std::atomic<bool> has_remote_reads{false};           ///< see remote_work::reads
  std::atomic<bool> has_waited{false};                 ///< for a lock
  std::atomic<std::uint8_t> reference_use{0};          ///< see remote_work::reference_use
  std::atomic<std::uint32_t> awaited_votes{0};         ///< of partners that have replied early. Until then, this shard does not vote
  std::atomic<std::uint32_t> unanswered_inquiries{0};  ///< in a row
  std::atomic<bool> coordinator_restarts{false};       ///< as planned, so its silence will end soon

  std::list<intent> intents;  ///< in the order of their decisions
  std::vector<read_lock_ptr> reads;
  std::vector<std::uint16_t> locked_collections;  ///< by context
  std::set<storage::participant> stored_intents;  ///< in any shard but the root's
  std::vector<remote_read> remote_reads;          ///< likewise
  caf::actor root_entity;                         ///< empty in other shards
  std::uint32_t open_asks = 0;                    ///< from other shards
  std::uint64_t shards = 0;  ///< a bit for each other one that it has reached. Once it has committed: that has not confirmed this

  // For waiting, and for the search for deadlocks
  std::vector<caf::actor> watchers;  ///< the entities at which it waits, or makes others wait
  std::vector<std::weak_ptr<const lock_wait>> waits;
  std::uint64_t last_search = 0;
  boost::unordered_flat_set<std::uint64_t> searches;
  decision_waits own_waits;
  std::unique_ptr<const rejection> failure;  ///< set before it aborts, if it waits for itself. Anybody may read it afterwards

  // Of a root that has committed with intents in other shards
  storage::outbox_ref verdict;
  std::vector<storage::participant> participants;

  bool is_open() const noexcept { return state == phase::open; }
  /// For how long its coordinator has not answered, at least. Always 0 in the coordinator's shard.
  milliseconds silence() const noexcept { return inquire_every * (std::max(1U, unanswered_inquiries.load()) - 1); }
  /// Whether its coordinator's shard is probably down, so that nobody can tell when it will end.
  bool is_in_doubt() const noexcept { return silence() >= std::chrono::seconds(1); }
};
using chain_ptr = std::shared_ptr<chain>;

/// Tells an ask's chain from the others that are under way. 0: it is no ask.
inline std::uint64_t chain_tag(const delivery& d) noexcept { return d.chain() ? d.chain()->id.number << 8U | d.chain()->id.shard : 0; }

/// For an ask whose root no longer waits for it.
inline rejection chain_has_ended() {
  return rejection::overloaded("The transaction was aborted before this request was handled. Nothing was changed; try again.");
}

}  // namespace crema::actors
