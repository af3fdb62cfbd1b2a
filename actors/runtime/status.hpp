// What a node's actors show of themselves: figures for health, metrics and operators. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <numeric>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "behaviors/core/record.hpp"
#include "storage/tables/used_numbers.hpp"

namespace crema::actors {

enum class circuit_state : std::uint8_t { closed, open, half_open };
constexpr std::string_view name_of(circuit_state s) noexcept {
  constexpr std::string_view names[] = {"CLOSED", "OPEN", "HALF_OPEN"};
  return names[static_cast<std::size_t>(s)];
}

struct circuit_counts {
  std::uint32_t calls = 0, failed = 0, slow = 0;
};

/// Why a circuit opened.
struct circuit_opening {
  timestamp at;
  circuit_counts window;   ///< as it was then
  std::string last_error;  ///< of the calls that failed; empty: they were only slow
};

/// A value that any thread may read or replace.
template <class T>
class synchronized {
 public:
  T get() const {
    const std::lock_guard lock(mutex_);
    return value_;
  }
  void set(T next) {
    const std::lock_guard lock(mutex_);
    value_ = std::move(next);
  }

 private:
  mutable std::mutex mutex_;
  T value_;
};

/// What a bulkhead shows of itself.
struct bulkhead_status {
  std::atomic<circuit_state> state{circuit_state::closed};
  std::atomic<std::uint32_t> calls{0}, window_failed{0}, window_slow{0}, in_flight{0}, queued{0};
  std::atomic<std::uint64_t> passed{0}, refused{0}, timed_out{0}, failed{0};
  synchronized<std::optional<circuit_opening>> opening;  ///< the last one; nothing: it was closed all the time
};

/// One context's live figures.
struct context_status {
  std::atomic<bool> running{false};
  std::atomic<bool> has_run{false};  ///< in this life of the node: until then it is starting, not stopped
  std::atomic<std::int64_t> awake{0};
  std::vector<std::atomic<std::int64_t>> awake_in;  ///< by partition
  std::atomic<std::int64_t> mailbox{0};             ///< deliveries on their way or waiting
  std::atomic<std::int64_t> outbox{0};              ///< durable messages whose consumption is not on disk yet
  std::vector<std::atomic<std::int64_t>> leaving;   ///< … and of those that leave for this context elsewhere, by shard
  std::atomic<std::uint64_t> restarts{0};
  std::atomic<std::uint64_t> dead_letters{0};
  std::atomic<std::uint64_t> failing_receivers{0};      ///< of notifications: who could not be told lately …
  std::atomic<std::uint64_t> waiting_for_receivers{0};  ///< … and what waits until the receiver is tried again
  std::atomic<int> lanes_closed{0};                     ///< partitions that do not take requests yet
  std::atomic<std::uint64_t> last_id{0};                ///< highest number allocated
  storage::used_numbers recorded;                       ///< aggregates that have recorded something
  bulkhead_status bulkhead;

  std::int64_t all_waiting() const noexcept {
    return std::accumulate(leaving.begin(), leaving.end(), outbox.load(), [](auto sum, const auto& n) { return sum + n.load(); });
  }
};

/// What the scrub of the store has seen since the node started.
struct scrub_status {
  std::atomic<std::uint64_t> bytes{0}, rounds{0};
  std::atomic<std::uint64_t> damaged{0};  ///< places found by the last whole round or, where those are more, by the present one so far
};

/// The supervision tree as it stands, by path ("payment/partition-3"). Changes when an actor starts, fails or stops: rarely.
class supervision_board {
 public:
  struct entry {
    std::string state;
    std::uint64_t restarts = 0;
    std::string last_failure = {};
    std::int64_t waits_ms = 0;  ///< restarting: the back-off
  };
  void show(const std::string& path, entry e) {
    const std::lock_guard lock(mutex_);
    entries_[path] = std::move(e);
  }
  std::map<std::string, entry> all() const {
    const std::lock_guard lock(mutex_);
    return entries_;
  }
  /// When the children of one supervisor failed lately. `path` is that of its children: "" of the root, "payment/" of a context.
  void show_failures(const std::string& path, std::vector<std::int64_t> at_ms) {
    const std::lock_guard lock(mutex_);
    failures_[path] = std::move(at_ms);
  }
  std::vector<std::int64_t> failures_of(const std::string& path) const {
    const std::lock_guard lock(mutex_);
    const auto at = failures_.find(path);
    return at == failures_.end() ? std::vector<std::int64_t>{} : at->second;
  }

 private:
  mutable std::mutex mutex_;
  std::map<std::string, entry> entries_;
  std::map<std::string, std::vector<std::int64_t>> failures_;
};

}  // namespace crema::actors
