// The barrier (docs/testing.md#integration-tests) finds out when all changes that were acknowledged before it have had their effects. It
// probes every shard in rounds, and passes through two stages:
//
// 1. Messages. All effects of a request share its trace id. A trace is in progress while a shard's outbox has one of its messages or commit
//    decisions. The shards of a round are probed at different moments, so a message could move from a later shard to an earlier one unseen.
//    But there is one moment between two rounds, and whatever is in an outbox at that moment was either listed in the first round, or was
//    sent since. Every other trace has ended. Traces that begin after the first two rounds are ignored, so later requests cannot hold the
//    barrier up.
// 2. Followers. The ends of the journals at that point are the goal, which views, books and copies must reach.
//
// The shards keep no state for a barrier, so their leaders may change at any time. Pure.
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

/// The bounds of the parameter timeoutMs. A proxy in front of a node may have a lower limit.
inline constexpr std::int64_t barrier_timeout_ms_default = 30'000, barrier_timeout_ms_max = 600'000;

/// One kind of unfinished work, such as all messages for one context that wait for the same reason.
struct pending_effect {
  std::string kind, name, state;  ///< "message", "drink", "context stopped"
  std::string error = {};         ///< of a failed attempt; empty: there was none
  bool is_blocked = false;        ///< it cannot finish until an operator acts

  /// The error is only an example, so it does not distinguish two effects.
  friend bool operator<(const pending_effect& a, const pending_effect& b) {
    return std::tie(a.kind, a.name, a.state) < std::tie(b.kind, b.name, b.state);
  }
};
using pending_effects = std::set<pending_effect>;

/// What a barrier asks one shard.
struct barrier_probe {
  std::uint64_t since = 0;            ///< the end of its journal in the previous round; 0 in the first round
  std::int64_t timers_due_by_ms = 0;  ///< its wall clock in the first round; 0 in the first round
  std::vector<std::uint64_t> goal{};  ///< in the second stage: the end of each shard's journal
};

/// A shard's answer, from its committed data.
struct barrier_report {
  /// A shard with more messages and commit decisions than this does not list its traces.
  static constexpr std::size_t traces_max = 10'000;

  pending_effects pending{};
  // Only in the first stage
  std::uint64_t end = 0;  ///< of its journal
  std::int64_t timers_due_by_ms = 0;
  std::vector<std::uint64_t> waiting{};  ///< the traces in its outbox, without those of blocked messages
  std::vector<std::uint64_t> sent{};     ///< the traces that have added to its outbox since the previous round
  bool lists_all_traces = true;          ///< false also while a timer is due, because that timer will begin a trace
};

void to_json(nlohmann::json& to, const barrier_probe& probe);
void from_json(const nlohmann::json& from, barrier_probe& probe);
void to_json(nlohmann::json& to, const barrier_report& report);
void from_json(const nlohmann::json& from, barrier_report& report);

/// The report to use for a shard that has not answered. `name`: as describe_shard() gives it.
barrier_report report_of_unavailable_shard(std::string name, std::string error);

class barrier {
 public:
  explicit barrier(std::size_t shards) : previous_(shards), is_caught_up_(shards) {}

  /// For the next round.
  barrier_probe probe_for(std::size_t shard) const;
  /// `reports`: by shard. All probes of this round must have been sent after the previous round was complete.
  void complete_round(const std::vector<barrier_report>& reports);

  /// Whether all effects are complete, or only blocked ones remain.
  bool has_ended() const noexcept { return has_ended_; }
  /// As of the last round. If the barrier has ended and this is empty, all effects are complete.
  pending_effects pending() const;

 private:
  void follow_messages(const std::vector<barrier_report>& reports);
  void await_followers(const std::vector<barrier_report>& reports);

  std::vector<barrier_report> previous_;               // the last round in which all shards answered
  std::optional<std::set<std::uint64_t>> unfinished_;  // the traces that may be in progress; nullopt: any trace may be
  std::vector<std::uint64_t> goal_;                    // empty in the first stage
  std::vector<bool> is_caught_up_;                     // by shard, in the second stage
  pending_effects blocked_, in_progress_;
  bool has_ended_ = false;
};

}  // namespace crema
