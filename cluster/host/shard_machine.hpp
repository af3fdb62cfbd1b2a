// The state machine that makes all of a node's decisions about one shard. It takes inputs and the time, and acts through its ports. It has
// no thread, lock, clock or socket; shard_host runs it.
//
// If no node has a cluster, one of them bootstraps it (membership.hpp). A non-member announces itself until the leader adds it: first as a
// learner, then as a voter once it has caught up. A node that was removed while offline hears from no leader, so it also announces itself,
// and is told to rejoin as a new replica.
//
// A leader that stops without a successor tells the nodes that have no replica. For them, the shard is then restarting rather than down,
// until it has a leader again or the time limit has passed (ADR 156).
//
// A leader stores its declaration before its actors start. So a node whose declaration differs from the stored one transfers leadership, as
// long as a voter with the stored one is up. A node that cannot read the stored declaration stops (ADR 93).
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "cluster/fitness/fitness_monitor.hpp"
#include "cluster/host/cluster_status.hpp"
#include "cluster/host/invariants.hpp"
#include "cluster/host/leader_lease.hpp"
#include "cluster/host/leader_pacing.hpp"
#include "cluster/host/leader_transfer.hpp"
#include "cluster/host/peer_table.hpp"
#include "cluster/host/replica_slot.hpp"

namespace crema::cluster {

/// Where commands are to go, and whether the actors are to run here.
struct leadership_state {
  std::uint64_t term = 0;
  std::string node;              ///< the leader; empty: none is known
  bool is_here = false;          ///< this one leads, and is ready
  bool is_transferring = false;  ///< this one can still commit, so its actors may finish what they have
  friend bool operator==(const leadership_state&, const leadership_state&) = default;
};

/// The status that the machine publishes after a step.
struct shard_status {
  cluster_view view;  ///< without peer connections
  leadership_state lead;
  std::uint64_t leadership_version = 0;  ///< counts the changes of `lead`
  std::string reported_history;          ///< by the leader, to a node without a replica
  bool takes_requests = false;           ///< as of facade_host
  bool is_down = false;                  ///< as of other_nodes
  bool is_restarting = false;            ///< its leader has stopped on purpose, and requests wait for the next one
  bool has_cluster = false;              ///< the shard has been bootstrapped
  std::uint64_t revision = 0;            ///< grows when more changes than update() always copies

  /// Most steps only advance the log.
  void update(const shard_status& next) {
    if (revision != next.revision || leadership_version != next.leadership_version) *this = next;
    view.agreement = next.view.agreement;
    view.applied = next.view.applied;
    view.who = next.view.who;
    view.replicas = next.view.replicas;
    takes_requests = next.takes_requests;
    has_cluster = next.has_cluster;
  }
};

namespace input {
struct message {
  std::string node;
  std::uint32_t channel = 0;
  std::string bytes;
};
struct peer_disconnected {
  std::string node;
};
struct send_failed {
  replica_id to = 0;
};
struct snapshot_arrived {
  std::filesystem::path file;
};
struct snapshot_sent {
  replica_id to = 0;
  std::string offer;  ///< the message that follows it; empty: it did not arrive
};
struct repair_sent {
  repair_offer offer;
  bool has_arrived = false;
};
struct proposal {
  std::string changes;
  std::uint64_t term = 0;
  std::function<void(proposal_result)> done;
};
/// Does this node still lead in the term? Nothing: no majority has answered.
struct leadership_check {
  std::uint64_t term = 0;
  std::function<void(std::optional<bool>)> done;
};
struct quorum_reply {
  read_handler go;
  std::optional<rejection> why;
};
struct change {
  std::string node;
  node_change what = node_change::lead;
  membership::answer done;
};
struct step_down {};
struct actors_ended {
  std::uint64_t leadership_version = 0;
};
struct actors_failed {
  std::uint64_t leadership_version = 0;
  std::string why;
};
/// The node stops. `done`: its actors have ended, and another node leads if any can.
struct leave {
  std::function<void()> done;
};
using any = std::variant<message, peer_disconnected, send_failed, snapshot_arrived, snapshot_sent, repair_sent, proposal, leadership_check,
                         quorum_reply, change, step_down, actors_ended, actors_failed, leave>;
}  // namespace input

class shard_machine {
 public:
  static constexpr std::chrono::milliseconds tick_interval{50};

  struct ports {
    routed_transport& peer_connections;
    read_access& readers;
    fitness_monitor& fitness;
    storage::commit_order& commits;        ///< of the actors: they come back as proposals
    std::function<void(input::any)> post;  ///< for a later step; called on any thread
    storage::waker wake;                   ///< for a step without an input
    std::function<void(const shard_status&)> publish;
    std::function<void(const input::message&)> to_facade;  ///< what is not for the machine. Throws decode_error
    std::function<void()> tick_facade;
    std::function<void(const std::string& node)> on_loss;  ///< messages to this node may be lost
    std::function<resource_usage()> usage;
  };

  /// Opens the replica, or makes it. Throws storage_error, std::invalid_argument.
  shard_machine(host_settings settings, ports p);
  shard_machine(const shard_machine&) = delete;
  shard_machine& operator=(const shard_machine&) = delete;

  const host_settings& settings() const noexcept { return settings_; }
  /// Call once the peer transport is open. Throws as the constructor does.
  void start(instant now);
  /// `now` was read after the inputs came. Returns when the next step is due. After an exception, the node must stop.
  instant step(std::vector<input::any> inputs, instant now);
  /// While this holds, no step is due: a replica whose disk hangs must fall silent. `wake` follows. Throws as step() does.
  bool awaits_disk() { return replica_->awaits_disk(); }

 private:
  struct hand_over {
    leader_transfer transfer;
    membership::answer done;
    bool stores_choice = false;  // of an operator, once the successor has accepted
  };

  struct announced_stop {
    std::uint64_t term = 0;
    instant awaited_until;
  };
  struct unconfirmed_notices {
    std::set<std::string> nodes;
    instant given_up_at, resent_at;
  };

  // Raft and reads: shard_machine.cpp
  replica_dependencies wire_replica();
  void take(input::message& m);
  void take(input::peer_disconnected& l);
  void take(input::send_failed& f);
  void take(input::snapshot_arrived& s);
  void take(input::snapshot_sent& s);
  void take(input::proposal& p);
  void take(input::leadership_check& q);
  static void take(input::quorum_reply& a) { a.go(a.why); }
  void tick();
  /// Whether a multiple of this many ticks has come with the present tick. All shards of a node do their periodic work together.
  bool is_due(std::int64_t period) const noexcept { return tick_ / period != previous_tick_ / period; }
  void publish();
  void on_raft(const std::string& node, std::string_view message, bool with_state);
  void send_raft(const outgoing& o);
  void send_notices();
  void on_read(const std::string& node, std::uint64_t question);
  bool discover_leader(std::uint64_t question);
  /// Calls `go` in a later step, once a majority has confirmed the leader.
  void ask_majority(read_handler go);
  bool send(const std::string& node, host_channel channel, std::string message) {
    return ports_.peer_connections.send(node, channel, std::move(message));
  }
  node_row own_row() const {
    const auto& placement = settings_.placement;
    const bool claims = placement.is_spare && !placement.microservice.empty() && placement.microservice == settings_.microservice;
    return {replica_->id(), peers_.own_address(), settings_.microservice, claims};
  }
  /// Empty: none is known, or it is this one.
  std::string leader_name() const;

  // Bootstrap, members, shard metadata and digests: shard_machine_members.cpp
  void take(input::change& c);
  void discover_cluster();
  void on_bootstrap(const bootstrap_message& m);
  void await_first_voters();
  void check_for_total_loss();
  void refuse_second_cluster() const;
  void refuse_duplicate_name() const;
  void refuse_other_claim() const;
  bool awaits_handover() const;
  bool is_leaving_cluster() const;
  bool has_left_cluster() const;
  bool only_needs_metadata() const;
  void announce();
  void consider(const announcement& a);
  void report();
  void on_report(const std::string& node, node_report r);
  void update_routes();
  void update_availability();
  bool is_down() const;
  void update_nodes();
  bool takes_requests();
  void compare_states();
  void renew(const replica_reset& r);
  bool is_watching() const;
  void broadcast_metadata();
  void send_metadata_to(const std::string& node);
  void on_metadata(shard_metadata leader_metadata);
  void check_declaration();

  // Leadership: shard_machine_lead.cpp
  void take(input::step_down& s);
  void take(input::actors_ended& e);
  void take(input::actors_failed& f) {
    actors_failure_ = std::move(f);
    actors_failed_at_ = rebalances_leadership_at_ = now_;
  }
  void take(input::leave& l);
  void check_actors();
  void update_leadership();
  void advance_leaving();
  bool announce_stop();
  void on_stop_notice(const std::string& node, stop_notice n);
  void rebalance_leadership();
  void yield_to_placed_node();
  void yield_to_added_microservice();
  std::string preferred_leader() const;
  bool can_take_over(const std::string& node) const;
  void yield_to_relay_of(const std::string& node);
  bool reaches_as_many(const std::string& node) const;
  bool defers_to_stored_declaration();
  result<replica_id> candidate(const std::string& node) const;
  std::vector<replica_id> candidates() const;
  void begin_transfer(
      std::vector<replica_id> candidates, membership::answer done = [](const std::optional<rejection>&) {});
  void advance_transfer();
  void answer_probe();
  bool reaches_majority() const;
  /// It is ready to lead, and has chosen no successor.
  bool keeps_leadership() const {
    return replica_->is_ready_to_lead() && !on_left_ && !(hand_over_ && hand_over_->transfer.successor() != 0);
  }

  // Quiescence: shard_machine_quiescence.cpp
  bool is_idle() const;
  std::optional<instant> heartbeat_of(replica_id id) const;
  bool skip_ticks(std::uint32_t ticks);
  bool may_sleep() const;

  // Fitness: shard_machine_fitness.cpp
  void apply_fitness();
  bool withholds_actors();
  void send_repairs();
  void take(input::repair_sent& s);
  void repair();
  bool asks_for_repair() const;
  bool is_fitter(const std::string& node, const std::string& than) const;
  /// Nothing: it has not reported.
  std::optional<defect> defect_of(const std::string& node) const;
  bool must_give_way(const std::string& node, const std::string& to) const;
  bool has_fitter_voter() const;
  std::vector<replica_id> fitter_candidates() const;

  const host_settings settings_;
  const ports ports_;
  replica_slot replica_;
  peer_table peers_;
  membership members_;
  state_comparison comparison_;
  leader_lease lease_;
  leader_pacing pacing_{settings_.shards_led};
  invariants invariants_;
  shard_status status_;

  instant now_, started_at_, leader_changed_at_;
  std::int64_t tick_ = 0, previous_tick_ = 0;  // the times of the last two, in tick_interval
  std::uint64_t raft_messages_ = 0;            // so far
  bool is_quiescent_ = false;                  // heartbeats of nodes have stood in for the last tick
  bool is_asleep_ = false;                     // the last step has left out the ticks until the next of them
  bool needs_another_step_ = false;            // at once

  std::optional<shard_metadata> broadcast_;  // the last that all nodes were sent
  instant broadcast_at_;
  std::map<std::string, instant> watched_until_;  // by the nodes that want metadata after each commit
  instant announced_watching_at_ = instant::min();

  std::optional<bootstrap> bootstrap_;                // until it knows of a cluster
  std::uint64_t cluster_heard_of_ = 0;                // its id, while this node has not joined it
  std::map<std::string, instant> empty_nodes_;        // that may have a replica: when each last said that it has no data
  std::optional<instant> seems_lost_since_;           // the whole shard
  bool begins_empty_ = settings_.begins_empty;        // until any replica turns out to have data
  bool is_forming_ = true;                            // the cluster's first nodes do not all vote yet, or this node cannot tell
  bool has_formed_ = false;                           // as this node's own state says
  std::uint64_t formed_in_term_ = 0;                  // in which this node proposed that the first voters are complete
  bool has_been_ready_ = false;                       // once, since it started
  std::string last_refused_node_;                     // the last node that could not join
  std::optional<std::uint64_t> checked_declaration_;  // the stored one that this node's was last checked against

  struct repair_progress {
    std::uint64_t least = 0;  // the damaged replica retains its log from here
    instant retries_at = {};
  };
  std::map<replica_id, repair_progress> repairs_;  // of other replicas, while this one leads
  std::optional<repair_offer> repair_offer_;       // for this replica, until it has reached the index and mended the copy
  std::uint64_t unrepaired_in_term_ = 0;           // the copy of this term's leader could not be mended

  bool has_actors_ = false;  // from the step that asks for them until they have ended
  std::optional<input::actors_failed> actors_failure_;
  std::optional<instant> withholds_since_;  // its actors could have started
  std::optional<hand_over> hand_over_;
  std::optional<transfer_probe> probe_;  // the leader's probe, until this replica reaches its index
  instant acts_since_, actors_failed_at_, stopping_since_;
  bool has_announced_departure_ = false;
  instant rebalances_leadership_at_;  // not before
  std::uint64_t deferring_term_ = 0;  // the last one in which this node was elected …
  instant defers_until_;              // … and how long it leaves leadership to a node of the stored declaration
  std::function<void()> on_left_;     // set: the node stops
  bool has_retried_leaving_ = false;
  std::optional<unconfirmed_notices> stop_notices_;  // of this node's stop
  std::optional<announced_stop> leaders_stop_;       // the latest that another node has announced
};

}  // namespace crema::cluster
