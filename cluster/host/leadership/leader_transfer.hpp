// One leadership transfer.
//
//   probing ──▶ a candidate proves that it is current ──▶ the actors end ──▶ Raft is asked ──▶ another node leads
//
// A shard accepts no commands during a transfer, so a failed transfer is an outage. A recently seen node may by now be dead, unable to
// receive, or far behind. So the leader keeps serving until a candidate answers a fresh probe. A candidate answers only after it has
// reached the index that the leader had applied when it probed.
//
// Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "cluster/environment.hpp"
#include "cluster/host/members/membership.hpp"

namespace crema::cluster {

class leader_transfer {
 public:
  static constexpr std::chrono::milliseconds probe_interval{500}, reply_timeout{1000}, probe_time_max{2000}, election_time_max{2000};
  /// The actors wait for their running steps, so this is longer than the default of runtime.stepTimeoutMs.
  static constexpr std::chrono::milliseconds actors_time_max{15'000};

  /// What the leader has to do now.
  enum class action : std::uint8_t { wait, probe, ask_raft, finish };

  /// `transfer_timeout`: the transfer has failed if this node still leads this long after asking Raft.
  leader_transfer(std::vector<replica_id> candidates, std::uint64_t term, instant now, std::chrono::milliseconds transfer_timeout)
      : candidates_(std::move(candidates)),
        term_(term),
        transfer_timeout_(transfer_timeout),
        since_(now),
        probed_at_(now - probe_interval) {}

  const std::vector<replica_id>& candidates() const noexcept { return candidates_; }
  /// The number of the latest probe: its time.
  std::uint64_t probe() const noexcept { return static_cast<std::uint64_t>(to_ms(probed_at_)); }
  /// 0: none is chosen yet, and the actors go on.
  replica_id successor() const noexcept { return successor_; }
  /// After action::finish. Nothing: the successor leads.
  const std::optional<rejection>& failure() const noexcept { return failure_; }

  void receive_response(const probe_reply& a, instant now) {
    if (a.term != term_) return;
    if (!a.accepts) return drop(a.from);
    const bool is_fresh = to_ms(now - reply_timeout) <= static_cast<std::int64_t>(a.probe);
    if (successor_ != 0 || !is_fresh || !has(candidates_, a.from)) return;
    successor_ = a.from;
    since_ = now;
  }
  /// Removes a candidate that declined or is disconnected.
  void drop(replica_id candidate) { std::erase(candidates_, candidate); }

  action step(const consensus_status& raft, bool has_actors, instant now) {
    const bool leads = raft.as == role::leader && raft.term == term_;
    if (has_asked_raft_) {
      if (raft.leader == successor_) return action::finish;
      if (!leads && raft.leader != 0) return fail(rejection::conflict("Another node was elected meanwhile; try again."));
      if (now - since_ < (leads ? transfer_timeout_ : election_time_max)) return action::wait;
      return fail(rejection::outcome_unknown("The node did not take over in time"));
    }
    if (!leads) return fail(rejection::stopped("This node is no longer the leader; try again."));
    if (successor_ == 0) return step_probing(now);
    if (!has(candidates_, successor_)) return fail(not_current());
    if (has_actors)
      return now - since_ < actors_time_max ? action::wait : fail(rejection::overloaded("The leader is too busy; try again."));
    has_asked_raft_ = true;
    since_ = now;
    return action::ask_raft;
  }

 private:
  static rejection not_current() {
    return rejection::conflict("The node does not answer, is behind, or does not reach a majority, so leadership was not transferred.");
  }
  action step_probing(instant now) {
    if (candidates_.empty() || now - since_ >= probe_time_max) return fail(not_current());
    if (now - probed_at_ < probe_interval) return action::wait;
    probed_at_ = now;
    return action::probe;
  }
  action fail(rejection why) {
    failure_ = std::move(why);
    return action::finish;
  }

  std::vector<replica_id> candidates_;
  std::uint64_t term_;
  std::chrono::milliseconds transfer_timeout_;
  instant since_, probed_at_;  // since_: the present phase
  replica_id successor_ = 0;
  bool has_asked_raft_ = false;
  std::optional<rejection> failure_;
};

}  // namespace crema::cluster
