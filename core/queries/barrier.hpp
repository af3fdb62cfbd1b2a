// A barrier (test-a-system.md#integration-tests) waits until all changes that were acknowledged before it have had their effects. It probes
// every shard in rounds, and has two stages:
//
// 1. Messages. All effects of a request share the request's trace id. A trace is in progress while any shard's outbox has a message or a
// commit decision of that trace. The barrier waits until no trace is in progress. It ignores traces that begin after the first two rounds,
// so later requests cannot delay it.
//
// One round is not enough to find the traces in progress. Shards are probed at different moments, so a message could move unseen from a
// shard that is probed later to a shard that was already probed. Two consecutive rounds are enough. Whatever is in an outbox between the
// two rounds was either listed in the first round, or was sent since then, which the second round reports. So a trace that appears in
// neither list has ended.
//
// 2. Followers. When all traces have ended, the current ends of the journals become the goal. The barrier then waits until everything that
// follows the journals (views, invariants and SQL copies) has reached the goal.
//
// The shards keep no state for a barrier, so their leaders may change at any time. This code does no I/O; the caller sends the probes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace crema {

/// The default and the maximum of the parameter timeoutMs. A proxy in front of a node may have a lower limit.
inline constexpr std::int64_t barrier_timeout_ms_default = 30'000, barrier_timeout_ms_max = 600'000;

/// One kind of unfinished work, such as all messages for one context that wait for the same reason.
struct pending_effect {
  std::string kind, name, state;  ///< such as "message", "drink" and "context stopped"
  std::string error = {};         ///< the error of a failed attempt, or empty if none has failed
  bool is_blocked = false;        ///< whether the work cannot finish until an operator acts

  /// The error is not compared, because it is only one example from the group of work.
  friend bool operator<(const pending_effect& a, const pending_effect& b) {
    return std::tie(a.kind, a.name, a.state) < std::tie(b.kind, b.name, b.state);
  }
};
using pending_effects = std::set<pending_effect>;

/// The request that a barrier sends to one shard in each round.
struct barrier_probe {
  std::uint64_t since = 0;            ///< the end of the shard's journal in the previous round; 0 in the first round
  std::int64_t timers_due_by_ms = 0;  ///< the shard's wall-clock time in the first round; 0 during that round
  /// The journal position of each shard that views must reach; empty while messages are still in progress.
  std::vector<std::uint64_t> goal{};
};

/// A shard's response to a barrier_probe. It reflects only committed data.
struct barrier_report {
  /// If a shard's outbox has more messages and commit decisions than this, its report does not list their trace ids.
  static constexpr std::size_t traces_max = 10'000;

  pending_effects pending{};
  // The following members are set only while the barrier waits for messages (its first stage).
  std::uint64_t end = 0;  ///< the end of the shard's journal
  std::int64_t timers_due_by_ms = 0;
  std::vector<std::uint64_t> waiting{};  ///< the traces in the shard's outbox, except those of blocked messages
  std::vector<std::uint64_t> sent{};     ///< the traces that have added to the outbox since the previous round
  /// Whether `waiting` and `sent` are complete. False if there are too many traces to list, or if a timer is due, because that timer will
  /// begin a new trace.
  bool lists_all_traces = true;
};

void to_json(nlohmann::json& to, const barrier_probe& probe);
void from_json(const nlohmann::json& from, barrier_probe& probe);
void to_json(nlohmann::json& to, const barrier_report& report);
void from_json(const nlohmann::json& from, barrier_report& report);

/// The report to use for a shard that has not responded. `name` is the result of describe_shard().
barrier_report report_of_unavailable_shard(std::string name, std::string error);

class barrier {
 public:
  explicit barrier(std::size_t shards) : previous_(shards), is_caught_up_(shards) {}

  /// The probe to send to a shard in the next round.
  barrier_probe probe_for(std::size_t shard) const;
  /// Processes one round. `reports` has one report for each shard. All probes of this round must have been sent after the previous round
  /// was complete.
  void complete_round(const std::vector<barrier_report>& reports);

  /// Whether all effects are complete, or only blocked effects remain.
  bool has_ended() const noexcept { return has_ended_; }
  /// The unfinished effects as of the last round. If the barrier has ended and this set is empty, all effects are complete.
  pending_effects pending() const;

 private:
  void follow_messages(const std::vector<barrier_report>& reports);
  void await_followers(const std::vector<barrier_report>& reports);

  std::vector<barrier_report> previous_;               // the last round in which all shards answered
  std::optional<std::set<std::uint64_t>> unfinished_;  // the traces that may still be in progress; nullopt while that is not known
  // The journal position of each shard that views must reach; empty while messages are in progress.
  std::vector<std::uint64_t> goal_;
  std::vector<bool> is_caught_up_;  // for each shard, whether its views, invariants and SQL copies have reached `goal_`
  pending_effects blocked_, in_progress_;
  bool has_ended_ = false;
};

}  // namespace crema
