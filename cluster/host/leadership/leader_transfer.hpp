// The state machine of one leadership transfer, which transfer_coordinator runs on the leader.
//
//   probe the candidates ──▶ a candidate proves that it is current ──▶ the actors stop ──▶ Raft transfers ──▶ another node leads
//
// A shard accepts no commands during a transfer, so a failed transfer is an outage. A recently seen node may by now be dead, unable to
// receive, or far behind. So the leader keeps serving until a candidate answers a fresh probe. A candidate answers only after it has
// reached the index that the leader had applied when it probed.
//
// This class does no I/O and reads no clock.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "cluster/environment.hpp"
#include "cluster/host/context/membership.hpp"

namespace crema::cluster {

class leader_transfer {
 public:
  static constexpr std::chrono::milliseconds probe_interval{500}, reply_timeout{1000}, probe_time_max{2000}, election_time_max{2000};
  /// How long the actors may take to stop. They first finish the messages that they are handling, so this is longer than the default time
  /// limit for one message (runtime.stepTimeoutMs).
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
  /// The number that identifies the latest probe. It is the time at which the probe was sent, so a reply shows its own age.
  std::uint64_t probe() const noexcept { return static_cast<std::uint64_t>(to_ms(probed_at_)); }
  /// The candidate that was chosen as the next leader, or 0 if no candidate is chosen yet. Until then, the actors keep running.
  replica_id successor() const noexcept { return successor_; }
  /// Why the transfer failed, or nullopt if the successor is now the leader. Valid after step() has returned action::finish.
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
    const bool leads = raft.current_role == role::leader && raft.term == term_;
    if (has_asked_raft_) {
      if (raft.leader == successor_) return action::finish;
      if (!leads && raft.leader != 0)
        return fail(rejection::conflict("Another node was elected during the leadership transfer; try again."));
      if (now - since_ < (leads ? transfer_timeout_ : election_time_max)) return action::wait;
      return fail(rejection::outcome_unknown("The chosen node did not take over the leadership in time"));
    }
    if (!leads) return fail(rejection::stopped("This node is no longer the leader; try again."));
    if (successor_ == 0) return step_probing(now);
    if (!has(candidates_, successor_)) return fail(not_current());
    if (has_actors)
      return now - since_ < actors_time_max
                 ? action::wait
                 : fail(rejection::overloaded(
                       "Leadership was not transferred, because the leader's actors did not stop in time; try again."));
    has_asked_raft_ = true;
    since_ = now;
    return action::ask_raft;
  }

 private:
  static rejection not_current() {
    return rejection::conflict(
        "Leadership was not transferred, because the chosen node does not answer, is behind, or cannot reach a majority.");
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
  instant since_, probed_at_;  // when the current phase began, and when the latest probe was sent
  replica_id successor_ = 0;
  bool has_asked_raft_ = false;
  std::optional<rejection> failure_;
};

}  // namespace crema::cluster
