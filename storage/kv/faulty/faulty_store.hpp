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

/// Whether a commit that failed with an I/O error is stored nevertheless. On a real disk, either can happen. A commit that fails with any
/// other error is never stored.
enum class failed_commit : std::uint8_t { lost, kept, by_seed };

class fault_plan {
 public:
  using sleeper = std::function<void(std::chrono::milliseconds)>;

  /// `seed` decides the outcome of failed_commit::by_seed. `sleep` applies injected delays, so that a test can use virtual time; by default
  /// the thread really sleeps.
  explicit fault_plan(std::uint64_t seed = 1, sleeper sleep = {});

  /// Makes the nth operation of this kind from now on fail, once. 1 means the next operation.
  void fail_nth(std::optional<write_operation> op, std::uint64_t nth, storage_errc code, failed_commit after = failed_commit::lost);
  /// Makes the nth operation of any kind fail. To try every possible failure, a test counts the operations() of a successful run, and
  /// repeats the run with nth = 1, 2, … up to that count.
  void fail_nth(std::uint64_t nth, storage_errc code, failed_commit after = failed_commit::lost) { fail_nth({}, nth, code, after); }
  /// Every operation fails until clear(). Simulates a full disk, a lost disk or a dying process.
  void fail_all(storage_errc code);
  /// With false, the store reports a shortage of disk space (store::current_shortage), but its writes still succeed.
  void set_space_available(bool yes) { room_ = yes; }
  bool is_space_available() const noexcept { return room_; }
  /// `hook` is called at each commit, on the writer's thread, and its faults are injected in addition to those of the plan. An empty
  /// function removes the hook.
  void set_commit_hook(commit_fault_hook hook);
  /// Sets the callback that simulates a crash in the middle of a commit (a "torn" commit). `crash` is called when that commit starts. It
  /// must return, and kill the process soon afterwards. Without this callback, a torn commit fails with `io`, and the random seed decides
  /// whether the commit is stored.
  void on_torn(std::function<void()> crash);
  /// Removes all faults. Keeps the counters.
  void clear();

  std::uint64_t operations() const;
  std::uint64_t operations(write_operation op) const;

  struct fault_outcome {
    std::optional<storage_errc> failure;
    bool kept = false;
  };
  /// Called by the store: counts the operation, applies its delay and returns its outcome.
  fault_outcome next(write_operation op);

 private:
  struct fault {
    std::optional<write_operation> op;  // nullopt matches any operation
    std::uint64_t left;                 // operations until the fault fires; 0 once it has fired
    storage_errc code;
    failed_commit after;
  };

  fault_outcome fire_fault(write_operation op) REQUIRES(mutex_);

  mutable mutex mutex_;
  std::mt19937_64 random_ GUARDED_BY(mutex_);
  sleeper sleep_;
  std::vector<fault> faults_ GUARDED_BY(mutex_);
  std::optional<storage_errc> all_ GUARDED_BY(mutex_);
  std::array<std::uint64_t, 3> counts_ GUARDED_BY(mutex_){};
  commit_fault_hook hook_ GUARDED_BY(mutex_);
  std::function<void()> crash_ GUARDED_BY(mutex_);
  std::atomic<bool> room_{true};
};

/// `inner` is shared, so that it outlives the node that wrote to it. A test simulates a restart by wrapping it again for a new node.
std::unique_ptr<store> make_faulty_store(std::shared_ptr<store> inner, std::shared_ptr<fault_plan> plan);

}  // namespace crema::storage
