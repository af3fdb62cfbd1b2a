// Passes the commits of a shard's journal to the state machine, which proposes them to Raft, and tracks the request in progress.
//
// The Raft term is a fencing token. The actors belong to one term, and their commits are rejected once that term is over.
//
// The journal's thread makes the requests. The machine's loop completes them, and calls fail().
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "cluster/environment.hpp"
#include "cluster/host/driver/actor_loop.hpp"
#include "cluster/host/driver/input_queue.hpp"
#include "cluster/host/driver/published_status.hpp"
#include "core/base/process/mutex.hpp"
#include "storage/kv/logged/logged_store.hpp"

namespace crema::cluster {

class commit_proposer final : public storage::commit_order {
 public:
  commit_proposer(environment& env, input_queue& inputs, const published_status& status, const actor_loop& actors)
      : env_(env), inputs_(inputs), status_(status), actors_(actors) {}

  /// Commits a write set of the journal through Raft, and waits for the result. Throws storage::superseded if this node has lost its
  /// leadership since the actors started, even if it has been elected again.
  void commit(std::string_view changes) override;
  bool try_commit(std::string_view changes, const storage::waker& wake) override;
  /// Polls whether this node is still the leader. Returns true once a majority has confirmed that it led at the time of the first call.
  /// Like try_commit(), it returns false while it waits, calls `wake` when it should be called again, and throws storage::superseded if
  /// leadership is lost.
  bool confirm_leadership(const storage::waker& wake);

  /// Call this when the state machine has failed. Releases the request in progress, and makes later requests throw storage_error.
  void fail(const std::string& why);

 private:
  enum class progress : std::uint8_t { none, waiting, succeeded, failed };
  /// Starts a request to the state machine with `begin`, or polls the request in progress. Returns true once the request has succeeded. One
  /// `request_` is enough, because the journal makes only one request at a time.
  bool poll_request(const std::function<void(std::function<void(progress)>)>& begin, const storage::waker& wake);
  void wake_on_failure(storage::waker wake);

  environment& env_;
  input_queue& inputs_;
  const published_status& status_;
  const actor_loop& actors_;
  std::atomic<progress> request_{progress::none};
  mutex mutex_;  // never call a callback while holding it
  std::string machine_failure_ GUARDED_BY(mutex_);
  storage::waker wake_journal_ GUARDED_BY(mutex_);  // wakes the journal's pending request if the state machine fails
};

}  // namespace crema::cluster
