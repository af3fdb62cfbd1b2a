// Wraps a store and injects the failures of a fault_plan. Used for fault injection in a running node, and by tests that run a scenario once
// for each operation that could fail.
//
// Failures behave like those of a disk. After a failed put or erase, the transaction cannot be committed. A commit that fails with `io` may
// or may not be stored, and the store rejects writes until it is wrapped again, which simulates a restart.
// Threads: the plan is thread-safe; for the store, see storage/store.hpp.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <random>
#include <vector>

#include "core/base/process/mutex.hpp"
#include "storage/kv/faulty/commit_fault.hpp"
#include "storage/store.hpp"

namespace crema::storage {

enum class write_operation : std::uint8_t { put, erase, commit };

/// Whether a commit that failed with `io` is stored; real disks do both. Any other failure leaves the old state.
enum class failed_commit : std::uint8_t { lost, kept, by_seed };

class fault_plan {
 public:
  using sleeper = std::function<void(std::chrono::milliseconds)>;

  /// The seed decides by_seed; `sleep` (by default the thread sleeps) lets delays pass in virtual time.
  explicit fault_plan(std::uint64_t seed = 1, sleeper sleep = {});

  /// The nth operation of this kind from now on fails, once; 1 is the next one.
  void fail_nth(std::optional<write_operation> op, std::uint64_t nth, storage_errc code, failed_commit after = failed_commit::lost);
  /// The same, counted over all kinds: with nth = 1 … operations() of a good run, every place is tried.
  void fail_nth(std::uint64_t nth, storage_errc code, failed_commit after = failed_commit::lost) { fail_nth({}, nth, code, after); }
  /// Every operation fails until clear(). Simulates a full disk, a lost disk or a dying process.
  void fail_all(storage_errc code);
  /// If false, the disk has space only for work in progress (store::current_shortage).
  void set_space_available(bool yes) { room_ = yes; }
  bool is_space_available() const noexcept { return room_; }
  /// `ask` is called at each commit, on the writer's thread, and adds to the plan's own faults. {} removes it.
  void advise(commit_fault_hook ask);
  /// `die` is called at the start of a torn commit; it returns, and the process dies soon after. Without it, a torn commit fails with `io`,
  /// and the seed decides whether it is stored, as after a real crash.
  void on_torn(std::function<void()> die);
  /// Removes all faults. Keeps the counters.
  void clear();

  std::uint64_t operations() const;
  std::uint64_t operations(write_operation op) const;

  struct verdict {
    std::optional<storage_errc> failure;
    bool kept = false;
  };
  /// Called by the store: counts the operation, applies its delay and returns its outcome.
  verdict next(write_operation op);

 private:
  struct fault {
    std::optional<write_operation> op;  // nullopt: any
    std::uint64_t left;                 // operations until the fault fires; 0: fired
    storage_errc code;
    failed_commit after;
  };

  verdict fire_fault(write_operation op) REQUIRES(mutex_);

  mutable mutex mutex_;
  std::mt19937_64 random_ GUARDED_BY(mutex_);
  sleeper sleep_;
  std::vector<fault> faults_ GUARDED_BY(mutex_);
  std::optional<storage_errc> all_ GUARDED_BY(mutex_);
  std::array<std::uint64_t, 3> counts_ GUARDED_BY(mutex_){};
  commit_fault_hook ask_ GUARDED_BY(mutex_);
  std::function<void()> die_ GUARDED_BY(mutex_);
  std::atomic<bool> room_{true};
};

/// `inner` is shared, so that it outlives the node that wrote to it, and can be wrapped again by the next one.
std::unique_ptr<store> make_faulty_store(std::shared_ptr<store> inner, std::shared_ptr<fault_plan> plan);

}  // namespace crema::storage
