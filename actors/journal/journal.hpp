// The journal: batches the actors' appends, writes each batch in one transaction, then runs its callbacks.
//
// Actors call append() from any thread. It assigns the step its log position and queues it, so the effects of later sends are ordered after
// it. The journal's loop does the rest; in virtual time, a test calls pump(). A failed write stops the journal permanently: the batch's
// callbacks do not run, `on_failure` is called, and the node must restart. A failed sync is never retried.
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

/// A lane's actors carry the epoch in which they were started. Any other epoch is refused, so that leftover actors of a stopped partition
/// cannot write concurrently with its successor.
struct fence {
  storage::lane where;
  std::uint64_t epoch = 0;
};

using durable_callback = std::function<void()>;

struct append_request {
  std::optional<fence> guard = {};
  std::shared_ptr<storage::journal_record> record = {};  ///< may be null
  storage::commit_item derived = {};                     ///< rows, indexes and meta; record and body are filled in here
  std::vector<durable_callback> on_durable = {};         ///< run on the journal's thread once all of this is durable; must not block
  std::uint64_t not_before = 0;                          ///< the minimum sequence of the record
  bool deferrable = false;      ///< no caller waits, so it may wait briefly for an urgent commit; its callbacks run last
  bool is_bookkeeping = false;  ///< it is deferrable, and nothing follows from it, so it may wait for journal::bookkeeping_linger
};

using storage::committed_batch;
using storage::committed_batch_ptr;

class journal {
 public:
  static constexpr milliseconds bookkeeping_linger{250};

  journal(storage::store& store, const system_declaration& system, const runtime_settings& settings, const clock& time,
          telemetry::metrics& metrics);
  ~journal();

  /// Returns the appended record with its sequence, or null if the append was refused (stale epoch, or a failed or stopped journal) and has
  /// no effect. For a request without a record, the result carries the sequence of the preceding record.
  std::shared_ptr<const storage::journal_record> append(append_request&& request);

  /// Appends records that become durable together, and returns false if any is refused. Each request keeps its record. A partner's step
  /// without a root is linked with the first record, which is its root. Throws, without any effect, if one cannot be encoded.
  bool append_all(std::span<append_request* const> requests);

  /// Sends `message` to `receiver` once `request` and all earlier appends are durable. If refused, returns null and sends nothing.
  template <class Message>
  std::shared_ptr<const storage::journal_record> append_and_notify(append_request request, caf::event_based_actor* receiver,
                                                                   Message message) {
    request.on_durable.push_back([to = caf::actor_cast<caf::actor>(receiver), m = std::move(message)] { send_to(to, m); });
    return append(std::move(request));
  }
  /// A barrier: like append_and_notify() with an empty request. If `guard` is set, its lane must still accept the epoch.
  template <class Message>
  void after_durable(caf::event_based_actor* receiver, Message message, std::optional<fence> guard = {}) {
    append_and_notify({.guard = guard}, receiver, std::move(message));
  }
  /// Calls `tell` once the appended record with this sequence is durable: at once, or as a deferrable step's callback. Unlike a barrier,
  /// it waits for no later step, and does not confirm the leadership.
  void when_durable(std::uint64_t sequence, durable_callback tell);

  /// No later record gets a lower sequence. With several shards, this keeps effects behind their causes in the merged event stream.
  void advance_to(std::uint64_t sequence);
  /// All records so far have lower sequences.
  std::uint64_t next_sequence();

  /// From now on `where` accepts this epoch only.
  void set_epoch(storage::lane where, std::uint64_t epoch);
  bool accepts(const fence& guard);

  std::uint64_t durable() const noexcept { return durable_.load(std::memory_order_acquire); }  ///< next sequence not yet durable
  std::size_t depth() const noexcept { return depth_.load(std::memory_order_relaxed); }
  /// How long the queued steps may wait for others; nothing if there are none.
  std::optional<milliseconds> linger();
  bool failed() const noexcept { return failed_.load(); }
  /// How long the commit in progress has taken so far; 0 if there is none.
  std::chrono::microseconds commit_age() const noexcept;

  using listener = std::function<void(const committed_batch_ptr&)>;
  int add_listener(listener l);
  void remove_listener(int id);

  /// Called once, on the journal's thread.
  void on_failure(std::function<void(const std::string&)> f) { on_failure_ = std::move(f); }

  /// `confirm` runs before responses that need no write. It is called as transaction::try_commit() is. Set it before the start.
  void confirm_by(std::function<bool(const storage::waker&)> confirm) { confirm_ = std::move(confirm); }
  /// `add` may write to each commit. Set it before the start.
  void extend_commits_by(std::function<void(storage::transaction&)> add) { extend_ = std::move(add); }
  bool confirms() const noexcept { return confirm_ != nullptr; }

  /// The threads must outlive the journal.
  void start(actor_threads& threads);
  /// Writes what is queued, then ends the loop. Later appends are refused.
  void stop();
  /// Writes one batch. Returns false if the queue was empty. If is_committing() afterwards, call it again once `wake` was called.
  bool pump(const storage::waker& wake = {});
  bool is_committing() const noexcept { return commit_.has_value(); }
  /// Discards the queued steps, and the commit in progress. Not while the loop runs.
  void drop_queue();

 private:
  // Steps in the order of the log.
  struct batch {
    struct waiter {
      std::size_t step;
      durable_callback tell;
      bool deferrable;
    };
    std::vector<storage::commit_item> steps;
    std::vector<waiter> waiters;
  };
  struct commit {
    batch of;
    std::unique_ptr<storage::transaction> tx = nullptr;  // null: no step changes anything
    std::ptrdiff_t changing = 0;                         // steps
    bool has_begun = false;
  };
  enum class urgency : std::uint8_t { none, bookkeeping, deferrable, urgent };
  struct durable_waiter {
    std::uint64_t sequence;
    durable_callback tell;
  };
  bool is_refused(const std::optional<fence>& guard) const REQUIRES(mutex_);
  void link(std::span<append_request* const> requests) const REQUIRES(mutex_);
  milliseconds linger_of(urgency u) const noexcept REQUIRES(mutex_);
  bool enqueue(append_request& request) REQUIRES(mutex_);  ///< returns whether the loop must be woken, like the next
  bool hasten(urgency u) REQUIRES(mutex_);
  process::instant step();
  process::instant take_batch();
  batch take_queue() REQUIRES(mutex_);
  bool advance_commit(const storage::waker& wake);
  void answer(batch b);
  std::vector<durable_waiter> take_durable_waiters();
  void publish();
  void fail(const std::exception& why);

  const runtime_settings& settings_;
  const clock& time_;
  storage::journal_writer log_;
  alignas(64) mutex mutex_;
  std::condition_variable drained_;
  batch queue_ GUARDED_BY(mutex_);
  bool sleeps_ GUARDED_BY(mutex_) = false;              // the loop waits for steps
  urgency urgency_ GUARDED_BY(mutex_) = urgency::none;  // the highest among the queued steps. Many of them are urgent together
  std::chrono::steady_clock::time_point defer_until_ GUARDED_BY(mutex_);  // applies while no step is urgent
  boost::unordered_flat_map<storage::lane, std::uint64_t> epochs_ GUARDED_BY(mutex_);
  std::uint64_t next_sequence_ GUARDED_BY(mutex_), floor_ GUARDED_BY(mutex_) = 0;
  std::uint64_t first_queued_ GUARDED_BY(mutex_) =
      next_sequence_;  // if the queue is not urgent, its records have this sequence or a higher one
  std::vector<durable_waiter> durable_waiters_ GUARDED_BY(mutex_);
  bool stopping_ GUARDED_BY(mutex_) = false, is_drained_ GUARDED_BY(mutex_) = false;
  std::atomic<std::size_t> depth_{0};
  static constexpr std::int64_t no_commit = INT64_MAX;
  std::atomic<std::int64_t> commit_began_us_{no_commit};
  alignas(64) std::atomic<std::uint64_t> durable_;  // read by all threads, so it shares no cache line with what appends write
  std::atomic<bool> failed_{false};
  std::function<void(const std::string&)> on_failure_;
  std::function<bool(const storage::waker&)> confirm_;
  std::function<void(storage::transaction&)> extend_;
  mutex listeners_mutex_;
  std::map<int, listener> listeners_ GUARDED_BY(listeners_mutex_);
  int next_listener_ GUARDED_BY(listeners_mutex_) = 0;
  telemetry::histogram batch_records_, commit_seconds_;
  telemetry::counter events_;

  // Of the loop
  std::optional<commit> commit_;
  std::optional<process::instant> gathers_until_;  // by `batch_wait`
  std::vector<batch::waiter> unanswered_;          // with the next, what remains of the last commit
  std::shared_ptr<committed_batch> unpublished_;
  commit_rounds* rounds_ = nullptr;
  commit_rounds::member member_;
  storage::waker wake_ = [] {};
  std::shared_ptr<process::event_loop> loop_;  // `wake_` shares it, since the store may keep a copy of that
};

}  // namespace crema::actors
