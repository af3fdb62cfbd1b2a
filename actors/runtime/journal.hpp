// The journal: gathers what the actors append, writes it in one transaction, then releases what waited for it.
//
// append() is called by actors (any thread): it gives the step its place in the one log order and queues it, so whatever the
// caller sends afterwards is behind it. A thread of its own does the rest; in virtual time a test does it by hand, with pump().
// A failed write stops the journal for good: nothing of the batch is released, `on_failure` is told, the node must restart.
// A sync is never tried again.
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
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/settings.hpp"
#include "base/telemetry/metrics.hpp"
#include "storage/journal/record.hpp"
#include "storage/journal/stored_journal.hpp"

namespace crema::actors {

/// A lane's actors carry the epoch in which they were started. Any other epoch is refused, so that what is left of a
/// stopped partition cannot write beside its successor.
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
  std::uint64_t not_before = 0;                          ///< the record gets no lower sequence
  bool deferrable = false;  ///< nobody waits for it: it may wait a little for a commit that somebody waits for; its callbacks run last
};

/// What one commit made durable: the records in log order. `previous` is the sequence up to which (exclusive) the commits
/// before reached, so a reader notices a gap.
struct committed_batch {
  std::uint64_t previous = 0, next = 0;
  std::vector<std::shared_ptr<const storage::journal_record>> records;
};
using committed_batch_ptr = std::shared_ptr<const committed_batch>;

class journal {
 public:
  journal(storage::store& store, const system_declaration& system, const runtime_settings& settings, const clock& time,
          telemetry::metrics& metrics);
  ~journal();

  /// The appended record with its sequence; null where it was refused (older epoch, or the journal has failed or stopped) and
  /// nothing of it will happen. Without a record: an object with the sequence of the last record before it.
  std::shared_ptr<const storage::journal_record> append(append_request request);

  /// `message` comes to `receiver` once what `request` carries, and all that was appended before it, is durable. Null: it was refused, and
  /// nothing comes.
  template <class Message>
  std::shared_ptr<const storage::journal_record> append_and_tell(append_request request, caf::event_based_actor* receiver,
                                                                 Message message) {
    request.on_durable.push_back([to = caf::actor_cast<caf::actor>(receiver), m = std::move(message)] { send_to(to, m); });
    return append(std::move(request));
  }
  /// The same, with nothing but the message; under `guard`, for as long as that lane accepts it.
  template <class Message>
  void after_durable(caf::event_based_actor* receiver, Message message, std::optional<fence> guard = {}) {
    append_and_tell({.guard = guard}, receiver, std::move(message));
  }

  /// From now on `where` accepts this epoch only.
  void set_epoch(storage::lane where, std::uint64_t epoch);

  std::uint64_t durable() const noexcept { return durable_.load(std::memory_order_acquire); }  ///< next sequence not yet durable
  std::size_t depth() const noexcept { return depth_.load(std::memory_order_relaxed); }
  bool failed() const noexcept { return failed_.load(); }

  using listener = std::function<void(const committed_batch_ptr&)>;
  int add_listener(listener l);
  void remove_listener(int id);

  /// Told once, on the journal's thread.
  void on_failure(std::function<void(const std::string&)> f) { on_failure_ = std::move(f); }

  /// Done before callers are answered where nothing has to be written; what it throws is a failed write. Set before the start, or never.
  void confirm_by(std::function<void()> confirm) { confirm_ = std::move(confirm); }
  bool confirms() const noexcept { return confirm_ != nullptr; }

  void start();
  /// Writes what is queued, then ends the thread. Later appends are refused.
  void stop();
  /// Writes one batch. False: there was nothing.
  bool pump();
  /// Lets go of what is queued: it never happened.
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
  void work();
  batch take_queue();  ///< under the lock
  void write(batch b);
  void publish(batch& b);
  void fail(const std::exception& why);

  const runtime_settings& settings_;
  const clock& time_;
  storage::journal_writer log_;
  alignas(64) std::mutex mutex_;
  std::condition_variable changed_;
  batch queue_;
  bool sleeps_ = false;                                // the thread does
  bool waits_ = false, urgent_ = false;                // steps for the next batch; one that is not deferrable, or many
  std::chrono::steady_clock::time_point defer_until_;  // where none is urgent
  boost::unordered_flat_map<storage::lane, std::uint64_t> epochs_;
  std::uint64_t next_sequence_;
  bool stopping_ = false;
  std::atomic<std::size_t> depth_{0};
  alignas(64) std::atomic<std::uint64_t> durable_;  // read by all, and apart from what each append writes
  std::atomic<bool> failed_{false};
  std::function<void(const std::string&)> on_failure_;
  std::function<void()> confirm_;
  std::mutex listeners_mutex_;
  std::map<int, listener> listeners_;
  int next_listener_ = 0;
  std::thread thread_;
  telemetry::histogram batch_records_, commit_seconds_;
};

}  // namespace crema::actors
