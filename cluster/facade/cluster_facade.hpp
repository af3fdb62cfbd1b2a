// The facade of one shard in a cluster, through which any node can serve any request for that shard. hosted_shard owns it. The HTTP
// server calls it, through shard_router if the system has several shards.
//
// A query reads the local replica, after the replica has applied all changes that were acknowledged before the query began
// (await_linearizable). A node that has no replica of the shard sends the query to the leader.
//
// A command goes to the leader, either in this process or over a peer connection. While there is no leader, the command waits until its
// deadline. A command that is forwarded to another node always has an idempotency key, either the caller's or a generated key. It is
// therefore executed only once, however often it is sent.
//
// Thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/execution/clock.hpp"
#include "actors/stored_queries.hpp"
#include "cluster/facade/command_forwarder.hpp"
#include "cluster/facade/import_requests.hpp"
#include "cluster/facade/node_faults.hpp"
#include "cluster/facade/node_requests.hpp"
#include "cluster/facade/shard_reader.hpp"
#include "cluster/facade/view_requests.hpp"
#include "core/base/process/mutex.hpp"
#include "core/ports/node_change.hpp"
#include "core/ports/service_transport.hpp"
#include "core/ports/system_facade.hpp"
#include "core/reports/condition.hpp"

namespace crema::cluster {

/// The interface that the facade needs from shard_host.
class facade_host {
 public:
  virtual ~facade_host() = default;

  /// Returns the names of the other nodes that this node can reach.
  virtual std::vector<std::string> reachable() const = 0;
  /// See other_nodes::is_only_node().
  virtual bool is_only_node() const = 0;
  /// Whether this node should receive client requests. It should not if it is drained, if it is still waiting for its replica, or if it is
  /// degraded and a healthier node is ready.
  virtual bool takes_requests() const = 0;
  /// Whether a leader of the shard is known, even if that leader accepts no commands at the moment because it is transferring its
  /// leadership or starting its actors.
  virtual bool knows_leader() const = 0;
  /// Calls `resume` once the local state includes all changes that were acknowledged before this call. If that cannot be confirmed,
  /// `resume` receives a rejection. `resume` may run before this function returns.
  virtual void await_linearizable(std::function<void(std::optional<rejection>)> resume) = 0;
  /// Returns an upper bound on how far the local state is behind the leader's state.
  virtual std::int64_t lag_ms() noexcept = 0;
  /// Calls `wake` whenever the shard's state advances, until the returned subscription is destroyed.
  virtual std::unique_ptr<subscription> subscribe(std::function<void()> wake) = 0;
  /// Records that a client has polled for events on a node without a replica. For a while afterwards, the node asks the leader to report
  /// each commit at once, so that the next poll sees new events promptly.
  virtual void record_poll() noexcept = 0;
  /// Returns the id of the shard's timeline (its history since the last restore), or an empty string if the first leader has not created
  /// the id yet. Throws storage_error.
  virtual std::string timeline() const = 0;
  /// Returns a number that changes whenever timeline() may have changed. It is cheaper than timeline(), so callers use it to validate a
  /// cached timeline.
  virtual std::uint64_t timeline_revision() const noexcept = 0;
  /// The journal's next sequence, as the leader reported it to a node without a replica.
  virtual std::uint64_t reported_next_sequence() const noexcept = 0;
  /// Returns the status of the cluster as this node knows it. docs/how-to/run-a-cluster.md describes the fields.
  virtual nlohmann::json status() const = 0;
  /// Returns the shard's current cluster problems, for the health report.
  virtual std::vector<condition> conditions(const system_declaration& system) const = 0;
  /// Changes the membership of the node `name`, for example by draining it. Call this only on the leader.
  virtual void change_node(const std::string& name, node_change what, std::function<void(std::optional<rejection>)> done) = 0;
};

/// The facade's dependencies, which must outlive it.
struct facade_dependencies {
  const system_declaration& system;
  const actors::stored_queries& queries;
  const actors::clock& time;
  facade_host& host;
  actors::request_layer& requests;
  shard_id shard = 0;
  std::string node;  ///< the name of this node
  node_faults::parts faults;
  /// Makes a backup of this shard's state.
  std::function<void(const backup_request& wanted, std::function<void(std::optional<rejection>)> done)> backup;
  std::function<std::string()> metrics;
  /// Returns the spans that this node has recorded for a trace.
  std::function<nlohmann::json(std::string_view trace_id)> traces;
  /// The store that `queries` reads. Null if this node always has a replica.
  shard_reader* reader = nullptr;
  /// `transport` and `settings` are used to report the health of external services. If `transport` is null, a follower's health report
  /// omits these services.
  const service_transport* transport = nullptr;
  const system_settings* settings = nullptr;
  /// Whether the node runs without a cluster. If so, reports show no cluster, and reads need no confirmation from a leader.
  bool is_standalone = false;
  shard_id shards = 1;                               ///< the number of shards of the system
  std::chrono::milliseconds query_time_limit{3000};  ///< how long a read waits for a view
};

class cluster_facade final : public shard_facade {
 public:
  explicit cluster_facade(facade_dependencies parts);

  /// Returns the command forwarder. The host must notify it when the shard's actors start and stop on this node.
  const std::shared_ptr<command_forwarder>& forwarder() const noexcept { return forwarder_; }
  const std::shared_ptr<node_requests>& requests() const noexcept { return requests_; }
  const std::shared_ptr<node_faults>& faults_between_nodes() const noexcept { return faults_; }
  const view_requests& views() const noexcept { return views_; }

  const system_declaration& system() const noexcept override { return parts_.system; }
  void ask(command_request request, response_handler on_answer) override { forwarder_->ask(std::move(request), std::move(on_answer)); }
  bool may_lag() const noexcept override { return !parts_.is_standalone; }
  other_nodes* others() const noexcept override { return parts_.is_standalone ? nullptr : requests_.get(); }
  node_fault_port* faults_of_nodes() const noexcept override { return parts_.is_standalone ? nullptr : faults_.get(); }
  void await_linearizable(std::function<void(std::optional<rejection>)> resume) override {
    parts_.host.await_linearizable(std::move(resume));
  }
  /// These two methods serve a system with one shard. With several shards, shard_router has its own.
  void await_view(const query_scope& reads, shard_mask missing, bool accepts_older_data,
                  std::function<void(result<shard_mask>)> go) override;
  void open_state(state_request wanted, state_handler done) override;
  std::int64_t lag_ms() const noexcept override { return parts_.host.lag_ms(); }
  std::optional<stored_row> get(collection_ref from, std::uint64_t id) const override {
    return is_remote() ? parts_.reader->get(from, id) : parts_.queries.get(from, id);
  }
  bool queries_wait(const query_scope& /*reads*/) const noexcept override { return is_remote(); }
  void fetch(collection_ref from, std::uint64_t id, row_handler done) override { parts_.reader->fetch(from, id, std::move(done)); }
  result<page> list(collection_ref from, const page_request& request) const override {
    return is_remote() ? parts_.reader->read_page({from, request}) : parts_.queries.list(from, request);
  }
  result<page> find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                    const page_request& request) const override {
    return is_remote() ? parts_.reader->read_page({from, request, &finder, arguments})
                       : parts_.queries.find(from, finder, arguments, request);
  }
  pending_page request_page(collection_ref from, const finder_declaration* finder, const std::vector<scalar>& arguments,
                            const page_request& request) const override {
    return is_remote() ? parts_.reader->request_page({from, request, finder, arguments})
                       : shard_facade::request_page(from, finder, arguments, request);
  }
  event_page events(const event_query& query) const override;
  std::string_view timeline() const noexcept override;
  std::uint64_t next_offset() const override;
  std::unique_ptr<subscription> subscribe(std::function<void()> wake) override { return parts_.host.subscribe(std::move(wake)); }
  bool ready() const noexcept override;
  bool live() const noexcept override;
  health_report health() const override;
  nlohmann::json cluster_status() const override { return parts_.is_standalone ? nlohmann::json() : parts_.host.status(); }
  void import_lines(line_run run, run_handler done) override { imports_.import_lines(std::move(run), std::move(done)); }
  void find_imported(line_range lines, checksums_handler done) override { imports_.find_imported(lines, std::move(done)); }
  void perform(operations::any_call call) override;
  std::string metrics() const override { return parts_.metrics(); }
  nlohmann::json traces(std::string_view trace_id) const override { return parts_.traces(trace_id); }
  void backup(const backup_request& wanted, std::function<void(std::optional<rejection>)> done) override {
    parts_.backup(wanted, std::move(done));
  }

 private:
  bool is_remote() const noexcept { return parts_.reader != nullptr && !parts_.reader->is_here(); }
  rejection not_leader_rejection() const;

  const facade_dependencies parts_;
  const std::shared_ptr<command_forwarder> forwarder_;
  const std::shared_ptr<node_requests> requests_;
  const std::shared_ptr<node_faults> faults_;
  const view_requests views_;
  const import_requests imports_;
  mutable mutex timeline_mutex_;
  // Every timeline id that this facade has seen. No id is ever removed, because callers keep string views of the ids.
  mutable std::set<std::string> timelines_ GUARDED_BY(timeline_mutex_);
  mutable std::string_view timeline_ GUARDED_BY(timeline_mutex_);
  mutable std::uint64_t timeline_revision_ GUARDED_BY(timeline_mutex_) = 0;
};

}  // namespace crema::cluster
