// The journal of one shard, with group commit: it collects the actors' appends in batches, writes each batch in one storage transaction,
// and then runs the batch's callbacks. One queued append is called a step.
//
// Actors call append() from any thread. append() assigns the step its position in the journal and queues it. So if the actor sends a
// message afterwards, the effects of that message come later in the journal. The journal's own loop commits the queue; in virtual time, the
// test calls pump() instead.
//
// A failed write stops the journal permanently: the batch's callbacks do not run, `on_failure` is called, and the node must restart. A
// failed sync is never retried.
#pragma once

#include <atomic>
#include <boost/unordered/unordered_flat_map.hpp>
#include <caf/event_based_actor.hpp>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "actors/execution/actor_threads.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/execution/clock.hpp"
#include "actors/settings.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/metrics.hpp"
#include "storage/journal/journal_follower.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

/// A fencing token for one outbox queue. The actors that consume the queue attach to each append the epoch in which they were started. The
/// journal rejects an append with an outdated epoch, so leftover actors of a stopped partition cannot write concurrently with their
/// successors.
struct fence {
  storage::outbox_queue where;
  std::uint64_t epoch = 0;
};

using durable_callback = std::function<void()>;

struct append_request {
  std::optional<fence> guard = {};
  std::shared_ptr<storage::journal_record> record = {};  ///< null if the request writes no record
  /// The changes to rows, indexes and metadata that this request commits. Do not put the record itself here: the journal adds the record
  /// and its body.
  storage::commit_item derived = {};
  std::vector<durable_callback> on_durable = {};  ///< called on the journal's thread once the request is durable; must not block
  std::uint64_t not_before = 0;                   ///< the minimum sequence of the record
  /// No client waits for this request, so it may wait briefly to share a commit with an urgent request. Its callbacks run last.
  bool deferrable = false;
  /// The request is internal bookkeeping that nothing waits for, so its commit may be delayed for as long as
  /// journal::control_record_linger.
  bool is_control_record = false;
};

using storage::committed_batch;
using storage::committed_batch_ptr;

class journal {
 public:
  static constexpr milliseconds control_record_linger{250};

  journal(storage::store& store, const system_declaration& system, const runtime_settings& settings, const clock& time,
          telemetry::metrics& metrics);
  ~journal();

  /// Queues the request, and returns its record with the assigned sequence. Returns null if the append is rejected, because its epoch is
  /// stale or the journal has failed or stopped; a rejected append has no effect. For a request without a record, the result is a
  /// placeholder with the sequence of the preceding record.
  std::shared_ptr<const storage::journal_record> append(append_request&& request);

  /// Appends several records that become durable in the same commit. Returns false, and appends nothing, if any request is rejected. Each
  /// request keeps its record. The first record is the transaction's coordinator, and the records of participants are linked to it. If a
  /// record cannot be encoded, this function throws and has no effect.
  bool append_all(std::span<append_request* const> requests);

  /// Appends `request`, and sends `message` to `receiver` once the request and all earlier appends are durable. If the append is rejected,
  /// returns null and sends nothing.
  template <class Message>
  std::shared_ptr<const storage::journal_record> append_and_notify(append_request request, caf::event_based_actor* receiver,
                                                                   Message message) {
    request.on_durable.push_back([to = caf::actor_cast<caf::actor>(receiver), m = std::move(message)] { send_to(to, m); });
    return append(std::move(request));
  }
  /// A barrier: sends `message` to `receiver` once all earlier appends are durable. If `guard` is set and its epoch is stale, nothing is
  /// sent.
  template <class Message>
  void after_durable(caf::event_based_actor* receiver, Message message, std::optional<fence> guard = {}) {
    append_and_notify({.guard = guard}, receiver, std::move(message));
  }
  /// Calls `callback` once the appended record with this sequence is durable, or immediately if it already is. Unlike after_durable(), this
  /// does not wait for later appends, and does not confirm that this node is still the leader.
  void when_durable(std::uint64_t sequence, durable_callback callback);

  /// Ensures that no later record gets a sequence below `sequence`. With several shards, this keeps effects after their causes in the
  /// merged event stream.
  void advance_to(std::uint64_t sequence);
  /// Returns a sequence that is higher than the sequence of every record that has been appended so far.
  std::uint64_t next_sequence();

  /// From now on, appends for the outbox queue `where` are accepted only with this epoch.
  void set_epoch(storage::outbox_queue where, std::uint64_t epoch);
  bool accepts(const fence& guard);

  /// Returns the first sequence that is not durable yet.
  std::uint64_t durable() const noexcept { return durable_.load(std::memory_order_acquire); }
  std::size_t depth() const noexcept { return depth_.load(std::memory_order_relaxed); }
  /// Returns how long the queued appends may wait for more appends to share their commit, or nullopt if the queue is empty.
  std::optional<milliseconds> linger();
  bool failed() const noexcept { return failed_.load(); }
  /// Returns how long the commit in progress has taken so far, or 0 if no commit is in progress.
  std::chrono::microseconds commit_age() const noexcept;

  using listener = std::function<void(const committed_batch_ptr&)>;
  int add_listener(listener l);
  void remove_listener(int id);

  /// Sets the function that is called when a write fails. It is called at most once, on the journal's thread.
  void on_failure(std::function<void(const std::string&)> f) { on_failure_ = std::move(f); }

  /// Sets the check that confirms this node's leadership before a batch that writes nothing is acknowledged. `confirm` is polled in the
  /// same way as write_transaction::try_commit(). Call this before start().
  void set_leadership_check(std::function<bool(const storage::waker&)> confirm) { confirm_ = std::move(confirm); }
  /// Sets a function that may add writes to each commit. Call this before start().
  void set_commit_hook(std::function<void(storage::write_transaction&)> add) { extend_ = std::move(add); }
  bool confirms() const noexcept { return confirm_ != nullptr; }

  /// Starts the journal's loop. `threads` must outlive the journal.
  void start(actor_threads& threads);
  /// Writes what is queued, then ends the loop. Later appends are rejected.
  void stop();
  /// Writes one batch, for tests in virtual time. Returns false if the queue was empty. If is_committing() is true afterwards, call pump()
  /// again after `wake` has been called.
  bool pump(const storage::waker& wake = {});
  bool is_committing() const noexcept { return commit_.has_value(); }
  /// Discards the queued steps and the commit in progress. It must not be called while the journal's loop is running.
  void drop_queue();

 private:
  // Queued appends (steps) in journal order, and the callbacks that wait for them.
  struct batch {
    struct waiter {
      std::size_t step;
      durable_callback callback;
      bool deferrable;
    };
    std::vector<storage::commit_item> steps;
    std::vector<waiter> waiters;
  };
  struct commit {
    batch of;
    std::unique_ptr<storage::write_transaction> tx = nullptr;  // null if no step changes anything
    std::ptrdiff_t changing = 0;                               // how many steps change something
    bool has_begun = false;
  };
  enum class urgency : std::uint8_t { none, control_record, deferrable, urgent };
  struct durable_waiter {
    std::uint64_t sequence;
    durable_callback callback;
  };
  bool is_rejected(const std::optional<fence>& guard) const REQUIRES(mutex_);
  void link(std::span<append_request* const> requests) const REQUIRES(mutex_);
  milliseconds linger_of(urgency u) const noexcept REQUIRES(mutex_);
  /// enqueue() and raise_urgency() return true if the caller must wake the journal's loop.
  bool enqueue(append_request& request) REQUIRES(mutex_);
  bool raise_urgency(urgency u) REQUIRES(mutex_);
  process::instant step();
  process::instant take_batch();
  batch take_queue() REQUIRES(mutex_);
  bool advance_commit(const storage::waker& wake);
  void acknowledge(batch b);
  std::vector<durable_waiter> take_durable_waiters();
  void publish();
  void fail(const std::exception& why);

  const runtime_settings& settings_;
  const clock& time_;
  storage::journal_writer log_;
  alignas(64) mutex mutex_;
  std::condition_variable drained_;
  batch queue_ GUARDED_BY(mutex_);
  bool sleeps_ GUARDED_BY(mutex_) = false;  // the loop is waiting for steps, and must be woken
  // The highest urgency among the queued steps. A long queue counts as urgent, even if each of its steps is deferrable.
  urgency urgency_ GUARDED_BY(mutex_) = urgency::none;
  // The latest time at which the queue is committed, if none of its appends is urgent.
  std::chrono::steady_clock::time_point defer_until_ GUARDED_BY(mutex_);
  boost::unordered_flat_map<storage::outbox_queue, std::uint64_t> epochs_ GUARDED_BY(mutex_);
  std::uint64_t next_sequence_ GUARDED_BY(mutex_), floor_ GUARDED_BY(mutex_) = 0;
  // A lower bound of the sequences of the queued records. The value is valid only while no queued append is urgent.
  std::uint64_t first_queued_ GUARDED_BY(mutex_) = next_sequence_;
  std::vector<durable_waiter> durable_waiters_ GUARDED_BY(mutex_);
  bool stopping_ GUARDED_BY(mutex_) = false, is_drained_ GUARDED_BY(mutex_) = false;
  std::atomic<std::size_t> depth_{0};
  static constexpr std::int64_t no_commit = INT64_MAX;
  std::atomic<std::int64_t> commit_began_us_{no_commit};
  // Aligned, so that this value, which all threads read, shares no cache line with the data that appends write.
  alignas(64) std::atomic<std::uint64_t> durable_;
  std::atomic<bool> failed_{false};
  std::function<void(const std::string&)> on_failure_;
  std::function<bool(const storage::waker&)> confirm_;
  std::function<void(storage::write_transaction&)> extend_;
  mutex listeners_mutex_;
  std::map<int, listener> listeners_ GUARDED_BY(listeners_mutex_);
  int next_listener_ GUARDED_BY(listeners_mutex_) = 0;
  telemetry::histogram batch_records_, commit_seconds_;
  telemetry::counter events_;

  // The following members are used only by the journal's loop.
  std::optional<commit> commit_;
  std::optional<process::instant> gathers_until_;  // the end of the wait for more steps (runtime_settings::batch_wait)
  // The callbacks and the records of the last commit that publish() has not processed yet.
  std::vector<batch::waiter> deferred_waiters_;
  std::shared_ptr<committed_batch> unpublished_;
  commit_rounds* rounds_ = nullptr;
  commit_rounds::member member_;
  storage::waker wake_ = [] {};
  std::shared_ptr<process::event_loop> loop_;  // shared with `wake_`, because the store may keep a copy of `wake_`
};

}  // namespace crema::actors
