// This shard's part of the wait-for graph. Adding an edge starts a search for a deadlock (deadlocks.hpp), and the youngest transaction of
// each cycle is aborted.
#pragma once

#include <cstdint>
#include <span>

#include "kernel/transaction_table.hpp"

namespace crema::kernel {

class wait_graph {
 public:
  /// `unique` must differ between the leaders of all shards, because it names this leader's searches.
  wait_graph(transaction_table& transactions, effects& out, std::uint64_t unique)
      : transactions_(transactions), out_(out), last_search_(unique) {}

  /// Adds the edges of waiting commands. `who` is woken whenever one of the waiting or blocking transactions ends.
  void add(const watcher_ptr& who, std::span<const changed_wait> waits);
  /// Notes that asks of the transaction are blocked by other asks of the same transaction. The coordinator's shard collects these waits
  /// from all shards, and aborts the transaction if they form a cycle.
  void add_own_waits(transaction& t, const decision_waits& waits);
  /// Searches for a deadlock that includes `origin`, also in its other shards.
  void search_again(transaction& origin) { search_from(origin, 0); }
  /// Continues a search that the shard `from` has passed on to this shard. `at` is the transaction that the search has reached.
  void on_search(const storage::transaction_id& at, const deadlock_probe& probe, shard_id from);
  /// Aborts a transaction of this shard that another shard has chosen as the victim of a deadlock.
  void on_victim(const storage::transaction_id& id);

 private:
  enum class scope : std::uint8_t { all_shards, this_shard };

  void search_from(transaction& origin, std::uint64_t searched_shards, scope within = scope::all_shards);
  bool search(transaction& from, const deadlock_probe& probe, std::uint64_t searched_shards, scope within);
  void abort_victim(transaction& t);

  transaction_table& transactions_;
  effects& out_;
  std::uint64_t last_search_;
};

}  // namespace crema::kernel
