// Lets a read of rows see every transaction that had committed when the read began.
//
// A participant's shard records its step some time after the coordinator's shard has committed. Until then it has only an intent, and its
// row lacks the step. A read that meets an intent therefore looks for the commit decision in the coordinator's shard, which keeps its
// verdict open until all participants have recorded their steps:
// - The verdict is there. The read waits until the participant's shard has recorded the step.
// - It is not there. Either the transaction has not committed, or the step is recorded by now. The read does not wait.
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

/// Called once, on any thread. Must not block.
using open_entries_handler = std::function<void(result<std::vector<storage::open_entry>>)>;

/// Reads a state in this process. A failure of the store becomes a rejection.
result<std::vector<storage::open_entry>> open_entries_in(const storage::store& state, const storage::open_query& wanted);

class intent_resolver {
 public:
  static constexpr std::chrono::milliseconds wait_max{1000};

  /// All of it outlives stop().
  struct shard {
    const shard_facade& facade;
    /// A linearizable read that does not block. `is_current`: await_linearizable() has just succeeded, and need not be repeated.
    std::function<void(const storage::open_query& wanted, bool is_current, open_entries_handler done)> read;
  };

  intent_resolver(std::function<process::instant()> now, const process::loop_factory& make_loop);

  /// Adds the next shard, before the first read.
  void add(shard s) { shards_.push_back(std::move(s)); }
  void stop() { loop_->stop(); }

  /// Call it after await_linearizable() of the shards `among`. Calls `go`, on any thread, once they have recorded the steps of the selected
  /// intents that have committed. `go` receives the shards for which that is not certain within `wait_max`.
  void await_steps(storage::open_query intents, shard_mask among, std::function<void(shard_mask pending)> go);

 private:
  class waiting_read;
  struct participant;
  using read_ptr = std::shared_ptr<waiting_read>;
  using participant_ptr = std::shared_ptr<participant>;

  void read_verdicts(const read_ptr& read, shard_id of, std::vector<storage::open_entry> intents);
  void take_verdicts(const participant_ptr& p, const result<std::vector<storage::open_entry>>& verdicts, shard_id coordinator);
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
