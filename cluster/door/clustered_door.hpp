// The front door of a system that many nodes run: any of them answers, whichever leads.
//
// Queries are answered here, from this node's copy of the state, once that has everything that was acknowledged before
// (await_linearizable). A node without a copy asks the leader.
//
// Commands go to the leader: to the node that runs in this process, or over a link to the door of another one. Where nobody leads, or the
// leader is lost, they wait here for the next one, up to their deadline. A command that leaves this process has a key, its caller's or one
// of its own: so it is carried out once, however often it is sent.
//
// Thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/runtime/clock.hpp"
#include "actors/stored_queries.hpp"
#include "cluster/door/command_desk.hpp"
#include "cluster/door/node_faults.hpp"
#include "cluster/door/node_requests.hpp"
#include "cluster/door/shard_reader.hpp"
#include "core/ports/front_door.hpp"
#include "core/ports/service_transport.hpp"

namespace crema::cluster {

/// The node's part in the shard, as its door needs it: shard_host.
class door_host {
 public:
  virtual ~door_host() = default;

  /// Other nodes.
  virtual std::vector<std::string> reachable() const = 0;
  /// It has a copy or needs none, and is not drained.
  virtual bool takes_requests() const = 0;
  /// Also while that hands over, or starts its actors.
  virtual bool knows_leader() const = 0;
  /// Calls `go` once the state here has everything that was acknowledged before this call; or says why it cannot. Perhaps at once.
  virtual void await_linearizable(std::function<void(std::optional<rejection>)> go) = 0;
  /// For how long the state here may lack what others were told, at the most.
  virtual std::int64_t lag_ms() noexcept = 0;
  /// `wake` is called whenever the state has come further.
  virtual std::unique_ptr<subscription> subscribe(std::function<void()> wake) = 0;
  /// The id of the data's history; empty: the first leader has not made it yet.
  virtual std::string history() const = 0;
  /// Of the journal, as the leader has told a node without a replica.
  virtual std::uint64_t told_next_sequence() const noexcept = 0;
  /// The cluster as this node knows it: docs/cluster.md.
  virtual nlohmann::json status() const = 0;
  /// Where this node leads.
  virtual void change_node(const std::string& name, node_change what, std::function<void(std::optional<rejection>)> done) = 0;
};

/// What a door is made of; all of it outlives the door.
struct door_parts {
  const system_declaration& system;
  const actors::stored_queries& queries;
  const actors::clock& time;
  door_host& host;
  std::string node;           ///< this one's name
  std::uint64_t seed = 0;     ///< random: of the keys that the door gives to commands
  command_desk::sender send;  ///< to the desk of another node. What is lost is sent again
  std::function<bool(const std::string& node, std::string message)> send_request;  ///< as node_requests has it
  node_faults::parts faults;
  std::function<void(const backup_request& wanted, std::function<void(std::optional<rejection>)> done)> backup;  ///< of the state here
  std::function<std::string()> metrics;
  std::function<nlohmann::json(std::string_view trace_id)> traces;  ///< what this node has of them
  shard_reader* reader = nullptr;                                   ///< on which `queries` are; null: this node always has a replica
  const service_transport* transport = nullptr;                     ///< for health, with the next; null: it tells nothing of services
  const system_settings* settings = nullptr;
};

class clustered_door final : public shard_door {
 public:
  explicit clustered_door(door_parts parts);

  /// Told of leaders, of messages from other doors, and of time.
  const std::shared_ptr<command_desk>& desk() const noexcept { return desk_; }
  const std::shared_ptr<node_requests>& requests() const noexcept { return requests_; }
  const std::shared_ptr<node_faults>& faults_between_nodes() const noexcept { return faults_; }

  const system_declaration& system() const noexcept override { return parts_.system; }
  void ask(command_request request, answer_handler on_answer) override { desk_->ask(std::move(request), std::move(on_answer)); }
  bool may_lag() const noexcept override { return true; }
  other_nodes* others() const noexcept override { return requests_.get(); }
  node_fault_port* faults_of_nodes() const noexcept override { return faults_.get(); }
  void await_linearizable(std::function<void(std::optional<rejection>)> go) override { parts_.host.await_linearizable(std::move(go)); }
  std::int64_t lag_ms() const noexcept override { return parts_.host.lag_ms(); }
  std::optional<stored_row> get(collection_ref from, std::uint64_t id) const override {
    return is_elsewhere() ? parts_.reader->get(from, id) : parts_.queries.get(from, id);
  }
  bool queries_wait(std::optional<std::uint64_t> /*id*/) const noexcept override { return is_elsewhere(); }
  void fetch(collection_ref from, std::uint64_t id, row_handler done) override { parts_.reader->fetch(from, id, std::move(done)); }
  result<page> list(collection_ref from, const page_request& request) const override {
    return is_elsewhere() ? parts_.reader->ask_for({from, request}) : parts_.queries.list(from, request);
  }
  result<page> find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                    const page_request& request) const override {
    return is_elsewhere() ? parts_.reader->ask_for({from, request, &finder, arguments})
                          : parts_.queries.find(from, finder, arguments, request);
  }
  event_page events(const event_query& query) const override;
  std::string_view history() const noexcept override;
  std::uint64_t next_offset() const override;
  std::unique_ptr<subscription> subscribe(std::function<void()> wake) override { return parts_.host.subscribe(std::move(wake)); }
  bool ready() const noexcept override;
  bool live() const noexcept override;
  nlohmann::json health() const override;
  nlohmann::json cluster_status() const override { return parts_.host.status(); }
  /// Of what only the leader's actors know, elsewhere: query_refused, which says where to ask.
  nlohmann::json inspect(std::string_view report) const override { return leader_here()->inspect(report); }
  void change_node(const std::string& name, node_change what, std::function<void(std::optional<rejection>)> done) override;
  std::string metrics() const override { return parts_.metrics(); }
  nlohmann::json traces(std::string_view trace_id) const override { return parts_.traces(trace_id); }
  nlohmann::json causal_tree(std::uint16_t context, std::uint64_t id) const override { return leader_here()->causal_tree(context, id); }
  nlohmann::json holds(std::optional<std::uint16_t> context) const override { return leader_here()->holds(context); }
  nlohmann::json outbox(std::optional<std::uint16_t> context) const override { return leader_here()->outbox(context); }
  nlohmann::json calls(std::optional<std::uint16_t> service) const override { return leader_here()->calls(service); }
  void switch_context(std::string_view name, bool running, std::function<void(std::optional<rejection>)> done) override;
  void resolve_dead_letter(std::uint64_t id, bool replay, std::function<void(std::optional<rejection>)> done) override;
  void retry_calls(std::optional<std::uint16_t> service, std::function<void(std::optional<rejection>)> done) override;
  void retry_call(call_id id, std::function<void(std::optional<rejection>)> done) override;
  void resolve_call(call_id id, std::optional<http_response> response, std::function<void(std::optional<rejection>)> done) override;
  void resume_calls(std::optional<std::uint16_t> service, std::function<void(std::optional<rejection>)> done) override;
  result<nlohmann::json> add_fault(const nlohmann::json& fields) override;
  std::size_t remove_faults(std::optional<std::uint64_t> id) override { return leader_here()->remove_faults(id); }
  void backup(const backup_request& wanted, std::function<void(std::optional<rejection>)> done) override {
    parts_.backup(wanted, std::move(done));
  }

 private:
  bool is_elsewhere() const noexcept { return parts_.reader != nullptr && !parts_.reader->is_here(); }
  std::shared_ptr<shard_door> leader_here() const;
  rejection ask_elsewhere() const;

  const door_parts parts_;
  const std::shared_ptr<command_desk> desk_;
  const std::shared_ptr<node_requests> requests_;
  const std::shared_ptr<node_faults> faults_;
  mutable std::mutex history_mutex_;
  mutable std::string history_;  // once it is known, it stays so
};

}  // namespace crema::cluster
