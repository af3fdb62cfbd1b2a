// Tells requests when the aggregate that they wait for is no longer pending (Prefer: wait).
//
// It subscribes once to each shard. After a commit it reads either the rows that are waited for, or the new events and then only the
// rows that these name: whichever are fewer. So the work never grows with waiters times commits. While nobody waits, it reads nothing.
// Thread-safe.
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
  /// Nothing: the aggregate was removed or archived. Called at most once, on any thread. Must not block.
  using result_handler = std::function<void(std::optional<stored_row>)>;

  /// Destroying it cancels the wait.
  class waiter {
   public:
    virtual ~waiter() = default;
    /// The newest state that was seen.
    virtual stored_row latest() const = 0;
  };

  /// `known`: a pending state of the aggregate. `is_readable`: it was read from `facade`, whose queries may otherwise not see it yet.
  /// `run`: the executor of a shard's first waiter also serves all later ones.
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
