// Tracks the senders (clients) whose commands are rejected because their earlier requests made application code fail
// (docs/explanation/failures.md#senders). Staff are never rejected. The caller passes in the time, as returned by steady_ms(). Thread-safe.
//
// A sender is rejected if one of its steps has crashed or timed out, or if more than `exceptions_max` of its steps have thrown an
// exception. The rejection ends, and the failures are forgotten, `period_ms` after the sender's last failure. Nodes exchange these
// rejection periods in their heartbeats.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/process/mutex.hpp"
#include "core/base/process/sender_id.hpp"

namespace crema::process {

class sender_quarantine {
 public:
  static constexpr std::int64_t period_ms = 60'000;
  static constexpr std::size_t exceptions_max = 5;
  /// Limits memory: while this many senders are tracked, the exceptions of further senders are not counted.
  static constexpr std::size_t senders_max = 10'000;

  /// A step that has failed. Repeated failures of the same step count as one failure.
  struct failure {
    std::uint64_t names = 0, identity = 0;  ///< hashes that identify the step, as in quarantine::entry
    bool is_fatal = false;                  ///< true if the step crashed or timed out, false if it threw

    bool operator==(const failure&) const = default;
  };
  /// The remaining time for which one sender is rejected.
  struct rejection_period {
    std::uint64_t sender = 0;  ///< sender_id::bits
    std::int64_t left_ms = 0;
  };
  struct rejected_sender : rejection_period {
    std::string name;    ///< the client's name; empty until set_name() is called
    std::string reason;  ///< empty if the failure was on another node
  };

  /// The process's single instance. It is never destroyed, because a thread that the watchdog has abandoned after a timeout may still use
  /// it while the process exits.
  static sender_quarantine& of_process();
  static std::int64_t steady_ms() noexcept;

  /// Records a failure. `reason` is one sentence for an operator, and must not contain customer data.
  void add(sender_id sender, const failure& f, std::string reason, std::int64_t at_ms);

  /// For how many more milliseconds the sender's commands are rejected, because of failures on any node. Returns nullopt if the sender is
  /// not rejected.
  std::optional<std::int64_t> rejected_for_ms(sender_id sender, std::int64_t now_ms) const;
  /// Whether a step must not run, although its request was already accepted. A step is blocked if its sender has already caused two crashes
  /// or timeouts in the same message handler, which `names` identifies.
  bool blocks_step(sender_id sender, std::uint64_t names, std::int64_t now_ms) const;
  /// A cheap filter for blocks_step(), which costs one atomic load. Returns false until the first crash or timeout of any sender's step.
  static bool may_block(sender_id sender) noexcept { return sender.has_quota() && has_fatal_failures_.load(std::memory_order_relaxed); }

  /// Stores the sender's name for reports. When a step fails, only a hash of the sender is known, so the name is taken from a later,
  /// rejected request of that sender. Does nothing if the sender is not tracked.
  void set_name(sender_id sender, std::string name);
  /// The senders that are rejected now, because of failures on any node.
  std::vector<rejected_sender> rejections(std::int64_t now_ms) const;
  /// Ends the rejection of a sender, and forgets its failures, including the failures that other nodes have reported. Returns whether the
  /// sender was rejected.
  bool lift(sender_id sender, std::int64_t now_ms);

  /// The rejection periods that result from failures in this process. The node sends them to the other nodes.
  std::vector<rejection_period> local_periods(std::int64_t now_ms) const;
  /// Stores the rejection periods that another node has reported. They replace that node's previous report.
  void set_periods_of(const std::string& node, const std::vector<rejection_period>& periods, std::int64_t now_ms);

 private:
  static constexpr std::int64_t long_ago_ms = INT64_MIN / 2;

  struct record {
    std::vector<failure> failures;
    std::int64_t failed_at_ms = long_ago_ms, lifted_at_ms = long_ago_ms;
    std::map<std::string, std::int64_t> remote_until_ms;  // for each other node, the end of the rejection period that it has reported
    std::string name, reason;

    std::int64_t local_until_ms() const;
    std::int64_t until_ms() const;
  };

  void prune(std::int64_t now_ms) REQUIRES(mutex_);

  static constinit inline std::atomic<bool> has_fatal_failures_{false};

  mutable mutex mutex_;
  std::map<std::uint64_t, record> senders_ GUARDED_BY(mutex_);
  std::int64_t pruned_at_ms_ GUARDED_BY(mutex_) = long_ago_ms;
};

}  // namespace crema::process
