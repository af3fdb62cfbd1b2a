#pragma once

#include <map>

#include "kernel/copy_locks.hpp"
#include "kernel/lock_table.hpp"

namespace crema::kernel {

/// Knows the transactions that span several shards by their ids, and ends transactions. A transaction within one shard is known only to its
/// coordinator and its locks.
class transaction_table {
 public:
  using by_id = std::map<storage::transaction_id, transaction_ptr>;

  transaction_table(shard_id here, lock_table& locks, copy_locks& copies, effects& out)
      : here_(here), locks_(locks), copies_(copies), out_(out) {}

  shard_id here() const noexcept { return here_; }
  bool is_coordinated_here(const transaction& t) const noexcept { return t.id.shard == here_; }
  const by_id& distributed() const noexcept { return distributed_; }
  transaction* find(const storage::transaction_id& id) const;
  void add(const transaction_ptr& t) { distributed_.try_emplace(t->id, t); }
  void forget(const storage::transaction_id& id) { distributed_.erase(id); }

  /// Ends a transaction whose steps in this shard have been appended. The caller must hold a reference to it.
  void commit(transaction& t);
  /// Aborts the transaction in this shard, and forgets it. If its coordinator is here, the other shards are told. Does nothing if the
  /// transaction has ended.
  void abort(transaction& t, setback why = setback::none);
  /// Releases all transactions without telling anybody. Call this when the shard has stopped.
  void clear();

  bool is_winding_down = false;  ///< see coordinator::wind_down()

 private:
  void end(transaction& t, transaction::phase as);

  const shard_id here_;
  lock_table& locks_;
  copy_locks& copies_;
  effects& out_;
  by_id distributed_;
};

}  // namespace crema::kernel
