// A node's part in a shard: its replica on a thread of its own, and the shard's actors while it leads. Start here.
//
//   links ──▶ replica ──▶ links           one thread: a tick every 50 ms, an advance after whatever comes
//               │ leads, and has all that was acknowledged before
//               ▼
//   actors start on its state ──▶ the desk is told ──▶ … the lead is lost ──▶ the desk is told ──▶ the actors end
//
// Reads and commands do not pass that thread: those that bring them send them on, and the links' thread takes the answers (ADR 81).
//
// A term is a fence: actors belong to one, and commit through commit(), which refuses once it is over. Another thread starts and ends them,
// as that may take a while, and Raft must not wait.
//
// Where no node has a cluster, one of them begins it (membership.hpp). A node that is no member announces itself until the leader has made
// it one: first a learner, then, once it has caught up, a voter. One that was removed while it was away does not know. It hears of no
// leader, announces itself, too, and is told to come back as a new replica.
//
// A leader notes its declaration in the data before its actors start. So a node with another declaration than the stored one hands the
// lead on, as long as a voter with the stored one is up. A node that cannot read the stored declaration stops (ADR 93).
//
// With fewer replicas than nodes, a node may never be let in, or its replica may move away. Then its own is empty, it goes on announcing
// itself, and the leader tells it the news of the shard.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "base/process/gate.hpp"
#include "base/telemetry/metrics.hpp"
#include "cluster/door/clustered_door.hpp"
#include "cluster/door/command_desk.hpp"
#include "cluster/door/node_faults.hpp"
#include "cluster/door/node_requests.hpp"
#include "cluster/door/shard_reader.hpp"
#include "cluster/host/cluster_status.hpp"
#include "cluster/host/host_messages.hpp"
#include "cluster/host/leader_lease.hpp"
#include "cluster/host/leader_pacing.hpp"
#include "cluster/host/linearizable_reads.hpp"
#include "cluster/host/membership.hpp"
#include "cluster/host/shared_state.hpp"
#include "cluster/host/state_comparison.hpp"
#include "cluster/links/links.hpp"
#include "cluster/replica.hpp"
#include "core/codec.hpp"

namespace crema::cluster {

/// Longer than anything: a node that has begun anew cannot tell how old its data are. JSON's numbers have it exactly.
inline constexpr std::int64_t unknown_lag_ms = (std::int64_t{1} << 53U) - 1;

/// A shard's actors, while this node leads it.
struct running_actors {
  std::shared_ptr<shard_door> door;
  std::function<void()> stop;  ///< afterwards the door refuses
};

struct host_parts {
  link_settings links;
  /// Instead of links of its own. Called once.
  std::function<std::unique_ptr<link_port>(link_events events)> connect;
  link_owner owner;
  std::vector<std::string> join;              ///< addresses of the cluster's nodes; what founding needs, where there is nothing yet
  std::chrono::milliseconds remove_after{0};  ///< another node, once it is silent for so long; 0: never
  replica_placement placement;
  replica_parts replica;          ///< without its id, order and events
  std::uint64_t seed = 0;         ///< random
  std::string version;            ///< of this program
  std::uint64_t declaration = 0;  ///< storage::declaration_digest() of its system
  /// Throws storage_error if this node's declaration would misread the state. Then the node does not go on.
  std::function<void(const storage::snapshot&)> check_declaration = {};
  /// From another shard's leader, or to it: cluster/door/forwarded.hpp. Throws decode_error.
  std::function<void(const std::string& node, std::string_view message)> on_shard_message = {};
  /// `on_failure`: they ended by themselves, also as this node's lead did. From any thread; not while they start.
  std::function<running_actors(storage::store&, std::function<void(const std::string& why)> on_failure)> start_actors;
  /// Once, from any thread: this node cannot go on.
  std::function<void(const std::string& why)> on_failure;
};

class shard_host final : public storage::commit_order, public door_host {
 public:
  /// Opens the replica, or makes it. Throws storage_error, std::invalid_argument, std::runtime_error.
  explicit shard_host(host_parts parts);
  ~shard_host() override;
  shard_host(const shard_host&) = delete;
  shard_host& operator=(const shard_host&) = delete;

  /// What other nodes send comes to these. `reader`: null where nobody asks this node for its data.
  void start(std::shared_ptr<command_desk> desk, std::shared_ptr<node_requests> requests, std::shared_ptr<node_faults> faults,
             telemetry::metrics& metrics, std::shared_ptr<shard_reader> reader = nullptr);
  /// Ends the actors, and hands the lead to another node.
  void stop();

  /// This node's copy of the shard's state.
  storage::store& state() noexcept { return state_; }
  /// False: the state here is not to be read, as the shard's replicas are on other nodes, or this one is being copied anew.
  bool has_replica() const noexcept { return has_replica_; }
  /// False: it is lost.
  bool send(const std::string& node, host_channel channel, std::string message) { return links_->send(node, channel, std::move(message)); }
  /// All of the cluster.
  std::vector<std::string> nodes() const;
  /// The node that ought to lead; empty: no node is known.
  std::string preferred_leader() const;
  /// Hands the lead to any node that can take it.
  void step_down();
  void strike_link(const std::string& to, const link_fault& fault) { links_->strike(to, fault); }
  /// Throws std::invalid_argument, and the old ones stay.
  void reload_certificates() { links_->reload_certificates(); }

  // door_host
  std::vector<std::string> reachable() const override;
  bool takes_requests() const override;
  /// Without a replica: once the news are as new as that.
  void await_linearizable(read_handler go) override;
  /// Perhaps unknown_lag_ms.
  std::int64_t lag_ms() noexcept override;
  std::unique_ptr<subscription> subscribe(std::function<void()> wake) override { return listeners_.add(std::move(wake)); }
  std::string history() const override;
  std::uint64_t told_next_sequence() const noexcept override { return told_next_sequence_; }
  nlohmann::json status() const override;
  void change_node(const std::string& name, node_change what, membership::answer done) override;

  /// The journal's, while this node leads. Throws storage::superseded once it does not, or leads anew.
  void commit(std::string_view changes) override;
  /// Returns once a majority says that this node still led when it was called. Throws as commit() does.
  void confirm_lead();

 private:
  static constexpr std::chrono::seconds hand_over_max{10};  // for the actors' end, and the next leader's beginning

  struct lead_state {
    std::uint64_t term = 0;
    std::string node;   // the leader; empty: none is known
    bool here = false;  // this one does, and is ready
    friend bool operator==(const lead_state&, const lead_state&) = default;
  };

  /// To the replica's thread. What is not urgent may wait for its next tick.
  void post(std::function<void()> work, bool is_urgent = true);
  /// As await_linearizable(), whatever the lease says. Answered on the replica's thread.
  void ask_majority(read_handler go);
  /// From any thread but the replica's.
  void advance_reads();
  void show_metrics();
  bool is_voter(const std::string& node) const;
  bool take_at_once(const std::string& node, std::uint32_t channel, const std::string& message);
  bool take_read_at_once(const std::string& node, std::string_view message);

  // The replica's thread; what sees to members is in shard_members.cpp
  void run();
  void open();
  void tick();
  void look_around();
  void give_up_lead(bool drained);
  bool ask_who_leads(std::uint64_t question);
  void on_read(const std::string& node, std::string_view message);
  void transfer_to(replica_id next);
  void seek_cluster();
  void begin_cluster();
  void begin_replica(const members& who, std::string_view first_changes = {});
  bool joins_only_itself() const;
  void refuse_second_cluster(const node_rows& nodes) const;
  void look_at_first_voters();
  void announce();
  void consider(const announcement& a);
  void report();
  void compare_states();
  void renew(const renewal& r);
  void begin_hand_over(replica_id to, membership::answer done);
  void look_at_hand_over();
  void on_message(const std::string& node, std::uint32_t channel, const std::string& message);
  void on_raft(const std::string& node, const std::string& message, bool with_state);
  void on_report(const std::string& node, const node_report& r);
  void on_founding(const founding_message& m);
  void on_state(const std::filesystem::path& file);
  void send_raft(const outgoing& o);
  void send_notices();
  void learn(const std::string& name, const node_row& row);
  void look_at_nodes();
  std::string leader_name() const;

  // For nodes of two versions: also in shard_members.cpp
  void check_declaration();
  bool defers_to_stored_declaration();
  std::optional<std::uint64_t> declaration_of(const std::string& node) const;
  std::optional<replica_id> next_leader() const;

  // For nodes without a replica: also in shard_members.cpp
  shard_news own_news() const;
  void tell_news();
  void tell_news_to(const std::string& node);
  void on_news(shard_news news);
  void look_at_replica();
  void lose_replica();
  void note_no_replica();
  std::uint64_t cluster_id() const noexcept { return replica_->cluster() != 0 ? replica_->cluster() : noted_cluster_; }
  bool has_fresh_news() const;

  // The actors' thread
  void follow_lead();

  host_parts parts_;
  node_row own_;
  std::shared_ptr<command_desk> desk_;
  std::shared_ptr<node_requests> requests_;
  std::shared_ptr<node_faults> faults_;
  std::unique_ptr<replica> replica_;
  std::shared_ptr<shard_reader> reader_;
  shared_state state_;
  state_listeners listeners_;
  std::unique_ptr<link_port> links_;
  telemetry::metrics* metrics_ = nullptr;
  int metrics_refresh_ = 0;

  std::mutex mutex_;  // the next three
  std::condition_variable changed_;
  std::deque<std::function<void()>> work_;
  bool is_urgent_ = false, stopping_ = false;

  process::gate gate_;  // for other threads that work here
  std::atomic<bool> has_started_{false};

  shared_reads reads_;
  std::uint64_t last_question_ = 0;  // to the leader itself; under the lock of reads_

  // Of the replica's thread
  std::optional<founding> founding_;     // until it knows of a cluster
  std::set<std::string> own_addresses_;  // at which this node has reached itself
  std::string turned_away_;              // the last node that could not join
  bool has_formed_ = false;              // as this node's own state says
  std::uint64_t formed_in_term_ = 0;     // in which this node proposed that the first voters are complete
  std::map<replica_id, std::string> names_;
  std::map<std::string, std::string> addresses_;  // by name
  membership members_;
  self_report self_;
  hashed_piece hashed_;  // the latest
  leader_lease lease_;
  std::uint64_t piece_asked_ = 0;  // the highest number that this replica gave a piece as leader
  std::chrono::steady_clock::time_point compares_at_;
  struct hand_over {
    replica_id to = 0;
    std::chrono::steady_clock::time_point until;
    membership::answer done;
  };
  std::optional<hand_over> hand_over_;                  // under way: no actors run here
  std::chrono::steady_clock::time_point gives_up_at_;   // not again before
  std::uint64_t ticks_ = 0, raft_messages_ = 0;         // so far
  std::optional<std::uint64_t> checked_declaration_;    // the stored one that this node's was last checked against
  std::uint64_t deferring_term_ = 0;                    // the last one in which this node was elected …
  std::chrono::steady_clock::time_point defers_until_;  // … and how long it leaves the lead to a node of the stored declaration
  bool is_leaving_ = false;
  leader_pacing pacing_;
  std::optional<shard_news> news_;  // the latest; none while this node has a replica
  std::chrono::steady_clock::time_point news_came_at_;
  std::uint64_t applied_before_renewal_ = 0;
  std::uint64_t noted_cluster_ = 0;  // on the disk, as one whose replicas are elsewhere; 0: there is no such note

  struct told {
    node_report of;
    std::chrono::steady_clock::time_point at;
  };
  mutable std::mutex shown_mutex_;  // what status() shows. The links' thread takes it, so they are not called under it
  cluster_view shown_;              // without links and reports
  std::map<std::string, told> reports_;
  std::string told_history_;
  mutable bool has_done_its_part_ = false;  // once, since it started

  std::mutex lead_mutex_;  // the next four
  std::condition_variable lead_changed_;
  lead_state lead_;
  std::string actors_failure_;
  bool ending_ = false;

  std::atomic<bool> state_age_wanted_{false};
  std::atomic<std::uint64_t> readable_up_to_{0};  // no reader of a leader's state has seen an entry behind it
  std::atomic<bool> has_replica_{true};
  std::atomic<bool> is_forming_{true};  // the cluster's first nodes do not all vote yet, or this node cannot tell
  std::atomic<std::uint64_t> told_next_sequence_{1};
  std::atomic<std::int64_t> lease_until_ms_{0};  // after boot, of lease_
  std::atomic<bool> lease_wanted_{false};
  std::atomic<bool> has_actors_{false};        // from before they start until they have ended
  std::atomic<std::uint64_t> acting_term_{0};  // of the actors that run, or that ran last
  std::thread replica_thread_, lead_thread_;
};

}  // namespace crema::cluster
