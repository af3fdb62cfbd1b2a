// Implements the header Prefer: wait, with which a client delays its response until an aggregate has left its pending state. This class
// notifies the waiting request. HTTP sessions call it, on any thread.
//
// It subscribes once to each shard. After a commit, it does the cheaper of two things: it reads all rows that requests wait for, or it
// reads the new events and then only the rows that those events name. So the work never grows as the number of waiters times the number of
// commits. While no request waits, it reads nothing.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "core/base/process/mutex.hpp"
#include "core/ports/system_facade.hpp"

namespace crema::http {

class pending_rows {
 public:
  /// Runs `work` later. With `may_block`, on a thread that may wait for other nodes. Called on any thread; must not block.
  using executor = std::function<void(std::function<void()> work, bool may_block)>;
  /// Receives the row that is no longer pending, or nullopt if the aggregate was removed or archived. Called at most once, on any thread.
  /// Must not block.
  using result_handler = std::function<void(std::optional<stored_row>)>;

  /// A handle for one wait. Destroying the handle cancels the wait.
  class waiter {
   public:
    virtual ~waiter() = default;
    /// Returns the newest state of the row that has been read during the wait.
    virtual stored_row latest() const = 0;
  };

  /// Starts waiting until the aggregate has left its pending state. `known` is its current state.
  ///
  /// `is_readable` says that `known` was read from `facade`. If it is false, this node's replica may not have the row yet, so a missing row
  /// is not taken as removed. Only the first wait in each shard uses its `run`; later waits in that shard share that executor.
  std::unique_ptr<waiter> wait(system_facade& facade, const context_declaration& context, stored_row known, bool is_readable,
                               const executor& run, result_handler done);
  /// Ends the subscriptions. Afterwards no commit starts any work.
  void stop();

 private:
  class shard_follower;
  struct followed_shard {
    std::shared_ptr<shard_follower> follower;
    std::unique_ptr<subscription> wakes;
  };

  mutex mutex_;
  std::map<const shard_facade*, followed_shard> shards_ GUARDED_BY(mutex_);
  bool is_stopped_ GUARDED_BY(mutex_) = false;
};

}  // namespace crema::http
