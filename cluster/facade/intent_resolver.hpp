// Ensures that a read of rows sees every transaction that had committed when the read began. shard_router calls it before such a read.
//
// A participant's shard records the participant's step some time after the coordinator's shard has committed. Until then, the participant's
// shard has only an intent, and the row does not include the step. For example, a client could see a new order but not its payment.
//
// A read that finds an intent therefore looks for the commit decision in the coordinator's shard. That shard keeps the commit decision
// until all participants have recorded their steps. There are two cases:
// - The commit decision exists. The read waits until the participant's shard has recorded the step.
// - The commit decision does not exist. Either the transaction has not committed, or the step has been recorded in the meantime. The read
//   does not wait.
//
// If either shard does not answer in time, the outcome is unknown, and the resolver names that shard. The read must then be rejected
// (core/reads/unknown_outcome.hpp), unless its client accepts partial data.
//
// Thread-safe. No method blocks.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "core/base/process/event_loop.hpp"
#include "core/base/process/mutex.hpp"
#include "core/ports/system_facade.hpp"
#include "storage/layout/open_records.hpp"

namespace crema::cluster {

/// Receives the intents or commit decisions that a shard has found. It is called once, on any thread, and must not block.
using open_entries_handler = std::function<void(result<std::vector<storage::open_entry>>)>;

/// Reads the intents or commit decisions that `wanted` selects from a local store. A failure of the store is returned as a rejection.
result<std::vector<storage::open_entry>> open_entries_in(const storage::store& state, const storage::open_query& wanted);

/// Makes a read wait until the shards have applied the intents of all transactions that have already committed.
class intent_resolver {
 public:
  /// The longest time that a read waits for the commit decisions, and for a shard to apply the intents of committed transactions.
  static constexpr std::chrono::milliseconds wait_max{1000};

  /// The resolver's access to one shard. Everything that it refers to must stay valid until stop() has returned.
  struct shard {
    const shard_facade& facade;
    /// Reads intents or commit decisions, linearizably and without blocking. `is_current` is true if await_linearizable() has just
    /// succeeded for this shard, so that the read need not repeat it.
    std::function<void(const storage::open_query& wanted, bool is_current, open_entries_handler done)> read;
  };

  intent_resolver(std::function<process::instant()> now, const process::loop_factory& make_loop);

  /// Adds a shard. Add all shards in the order of their ids, before the first call of await_steps().
  void add(shard s) { shards_.push_back(std::move(s)); }
  void stop() { loop_->stop(); }

  /// Waits until each shard in `among` has applied the intents of committed transactions. `intents` selects which intents matter. Call it
  /// after await_linearizable() has succeeded for these shards.
  ///
  /// Afterwards, `resume` is called on any thread. It receives the shards that leave the outcome of an intent unknown: a coordinator's
  /// shard that has not answered, or a participant's shard that has not recorded a committed step within `wait_max`. The read does not wait
  /// for a coordinator's shard that is in `skipped`, or that is known to be unavailable.
  void await_steps(storage::open_query intents, shard_mask among, shard_mask skipped, std::function<void(shard_mask silent)> resume);

 private:
  class waiting_read;
  struct participant;
  using read_ptr = std::shared_ptr<waiting_read>;
  using participant_ptr = std::shared_ptr<participant>;

  void read_commit_decisions(const read_ptr& read, shard_id of, std::vector<storage::open_entry> intents);
  void on_commit_decisions(const participant_ptr& p, const result<std::vector<storage::open_entry>>& commit_decisions,
                           shard_id coordinator);
  void await_recorded(const participant_ptr& p, std::chrono::milliseconds next_delay);
  void run_after(std::chrono::milliseconds delay, std::function<void()> work);
  process::instant step();

  const std::function<process::instant()> now_;
  std::vector<shard> shards_;
  mutex mutex_;
  std::multimap<process::instant, std::function<void()>> timers_ GUARDED_BY(mutex_);
  const std::unique_ptr<process::event_loop> loop_;
};

}  // namespace crema::cluster
