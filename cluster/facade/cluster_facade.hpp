// The system facade of one shard: any node can serve any request.
//
// Queries read the local replica once it has applied all previously acknowledged changes (await_linearizable). A node without a replica
// asks the leader.
//
// Commands go to the leader, in this process or over a peer connection. While there is no leader, they wait until their deadline. A
// forwarded command always has an idempotency key, the caller's or a generated one, so it executes once however often it is sent.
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
#include "cluster/facade/node_faults.hpp"
#include "cluster/facade/node_requests.hpp"
#include "cluster/facade/shard_reader.hpp"
#include "core/base/process/mutex.hpp"
#include "core/ports/service_transport.hpp"
#include "core/ports/system_facade.hpp"
#include "core/queries/condition.hpp"

namespace crema::cluster {

/// The interface that the facade needs from shard_host.
class facade_host {
 public:
  virtual ~facade_host() = default;

  /// The other nodes that are reachable.
  virtual std::vector<std::string> reachable() const = 0;
  /// Whether the node has a replica or needs none, is not drained, and does not give way to a fitter node.
  virtual bool takes_requests() const = 0;
  /// Also true while the leader transfers leadership or starts its actors.
  virtual bool knows_leader() const = 0;
  /// Calls `go` once the local state has all changes acknowledged before this call, or with a rejection. May call it synchronously.
  virtual void await_linearizable(std::function<void(std::optional<rejection>)> go) = 0;
  /// An upper bound on the staleness of the local state.
  virtual std::int64_t lag_ms() noexcept = 0;
  /// `wake` is called whenever the state advances.
  virtual std::unique_ptr<subscription> subscribe(std::function<void()> wake) = 0;
  /// Events were read on a node without a replica. For a while, it learns of new ones as promptly as if it had a subscriber.
  virtual void note_poll() noexcept = 0;
  /// The id of the data's history; empty: the first leader has not made it yet. Throws storage_error.
  virtual std::string history() const = 0;
  /// Changes whenever history() may have changed. It costs less than that.
  virtual std::uint64_t history_revision() const noexcept = 0;
  /// The journal's next sequence, as the leader reported it to a node without a replica.
  virtual std::uint64_t reported_next_sequence() const noexcept = 0;
  /// The cluster as this node knows it: docs/cluster.md.
  virtual nlohmann::json status() const = 0;
  virtual std::vector<condition> conditions(const system_declaration& system) const = 0;
  /// Leader only.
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
  std::string node;  ///< this one's name
  node_faults::parts faults;
  std::function<void(const backup_request& wanted, std::function<void(std::optional<rejection>)> done)> backup;  ///< of the state here
  std::function<std::string()> metrics;
  std::function<nlohmann::json(std::string_view trace_id)> traces;  ///< what this node has of them
  shard_reader* reader = nullptr;                                   ///< on which `queries` are; null: this node always has a replica
  const service_transport* transport = nullptr;                     ///< for health, with the next; null: it tells nothing of services
  const system_settings* settings = nullptr;
  bool is_standalone = false;  ///< then clients and operators see no cluster, and reads need no confirmation
};

class cluster_facade final : public shard_facade {
 public:
  explicit cluster_facade(facade_dependencies parts);

  /// The command forwarder. It must be told when the actors start and end.
  const std::shared_ptr<command_forwarder>& forwarder() const noexcept { return forwarder_; }
  const std::shared_ptr<node_requests>& requests() const noexcept { return requests_; }
  const std::shared_ptr<node_faults>& faults_between_nodes() const noexcept { return faults_; }

  const system_declaration& system() const noexcept override { return parts_.system; }
  void ask(command_request request, response_handler on_answer) override { forwarder_->ask(std::move(request), std::move(on_answer)); }
  bool may_lag() const noexcept override { return !parts_.is_standalone; }
  other_nodes* others() const noexcept override { return parts_.is_standalone ? nullptr : requests_.get(); }
  node_fault_port* faults_of_nodes() const noexcept override { return parts_.is_standalone ? nullptr : faults_.get(); }
  void await_linearizable(std::function<void(std::optional<rejection>)> go) override { parts_.host.await_linearizable(std::move(go)); }
  std::int64_t lag_ms() const noexcept override { return parts_.host.lag_ms(); }
  std::optional<stored_row> get(collection_ref from, std::uint64_t id) const override {
    return is_remote() ? parts_.reader->get(from, id) : parts_.queries.get(from, id);
  }
  bool queries_wait(const query_scope& /*reads*/) const noexcept override { return is_remote(); }
  void fetch(collection_ref from, std::uint64_t id, row_handler done) override { parts_.reader->fetch(from, id, std::move(done)); }
  result<page> list(collection_ref from, const page_request& request) const override {
    return is_remote() ? parts_.reader->ask_for({from, request}) : parts_.queries.list(from, request);
  }
  result<page> find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                    const page_request& request) const override {
    return is_remote() ? parts_.reader->ask_for({from, request, &finder, arguments})
                       : parts_.queries.find(from, finder, arguments, request);
  }
  pending_page request_page(collection_ref from, const finder_declaration* finder, const std::vector<scalar>& arguments,
                            const page_request& request) const override {
    return is_remote() ? parts_.reader->request_page({from, request, finder, arguments})
                       : shard_facade::request_page(from, finder, arguments, request);
  }
  event_page events(const event_query& query) const override;
  std::string_view history() const noexcept override;
  std::uint64_t next_offset() const override;
  std::unique_ptr<subscription> subscribe(std::function<void()> wake) override { return parts_.host.subscribe(std::move(wake)); }
  bool ready() const noexcept override;
  bool live() const noexcept override;
  health_report health() const override;
  nlohmann::json cluster_status() const override { return parts_.is_standalone ? nlohmann::json() : parts_.host.status(); }
  /// For a report that needs the leader's actors, other nodes throw query_rejected, which names the node to ask.
  nlohmann::json inspect(std::string_view report) const override { return leader_here()->inspect(report); }
  void survey_actors(const actor_filter& filter, std::function<void(nlohmann::json)> done) override;
  void change_node(const std::string& name, node_change what, std::function<void(std::optional<rejection>)> done) override;
  std::string metrics() const override { return parts_.metrics(); }
  nlohmann::json traces(std::string_view trace_id) const override { return parts_.traces(trace_id); }
  std::unique_ptr<causal_tree_draft> causal_tree(std::uint16_t context, std::uint64_t id) const override {
    return leader_here()->causal_tree(context, id);
  }
  nlohmann::json holds(std::optional<std::uint16_t> context) const override { return leader_here()->holds(context); }
  nlohmann::json outbox(const backlog_filter& filter) const override { return leader_here()->outbox(filter); }
  nlohmann::json calls(const backlog_filter& filter) const override { return leader_here()->calls(filter); }
  nlohmann::json dead_letters(const backlog_filter& filter) const override { return leader_here()->dead_letters(filter); }
  void switch_context(std::string_view name, bool running, std::function<void(std::optional<rejection>)> done) override;
  void change_backlog(const backlog_change& change, std::function<void(backlog_outcome)> done) override {
    leader_here()->change_backlog(change, std::move(done));
  }
  void resolve_call(entry_id id, std::optional<http_response> response, std::function<void(std::optional<rejection>)> done) override;
  void resume_calls(std::optional<std::uint16_t> service, std::function<void(std::optional<rejection>)> done) override;
  void take_settlement_step(const nlohmann::json& step, settlement_handler done) override {
    leader_here()->take_settlement_step(step, std::move(done));
  }
  void probe_barrier(const barrier_probe& probe, std::function<void(result<barrier_report>)> done) override {
    leader_here()->probe_barrier(probe, std::move(done));
  }
  void forget(const std::vector<std::string>& subjects, bool is_dry_run, erasure_handler done) override;
  result<nlohmann::json> add_fault(const nlohmann::json& fields) override;
  std::size_t remove_faults(std::optional<std::uint64_t> id) override { return leader_here()->remove_faults(id); }
  void backup(const backup_request& wanted, std::function<void(std::optional<rejection>)> done) override {
    parts_.backup(wanted, std::move(done));
  }

 private:
  bool is_remote() const noexcept { return parts_.reader != nullptr && !parts_.reader->is_here(); }
  std::shared_ptr<shard_facade> leader_here() const;
  rejection ask_remote_shard() const;

  const facade_dependencies parts_;
  const std::shared_ptr<command_forwarder> forwarder_;
  const std::shared_ptr<node_requests> requests_;
  const std::shared_ptr<node_faults> faults_;
  mutable mutex history_mutex_;
  mutable std::set<std::string> histories_ GUARDED_BY(history_mutex_);  // all that it has had: callers keep views of them
  mutable std::string_view history_ GUARDED_BY(history_mutex_);
  mutable std::uint64_t history_revision_ GUARDED_BY(history_mutex_) = 0;
};

}  // namespace crema::cluster
