// One node of a simulated cluster: its replica, its door, and the actors while it leads. What cluster/host/shard_host does with threads and
// links happens here step by step.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "actors/stored_queries.hpp"
#include "cluster/door/clustered_door.hpp"
#include "cluster/host/linearizable_reads.hpp"
#include "cluster/host/shared_state.hpp"
#include "cluster/replica.hpp"
#include "storage/faulty/faulty_store.hpp"
#include "testkit/sim/sites/errand.hpp"
#include "testkit/sim/sites/node_steps.hpp"
#include "testkit/sim/sites/site.hpp"
#include "testkit/simulated_network.hpp"

namespace crema::sim {

/// "n1" is replica 1.
std::string name_of_node(cluster::replica_id id);

class cluster_node final : public storage::commit_order, public cluster::door_host {
 public:
  struct surroundings {
    const site_plan& plan;
    std::filesystem::path directory;
    std::size_t nodes = 0;
    std::shared_ptr<testing::recording_sink> sink;  ///< of them all
    std::function<void(testing::simulated_network::delivery)> send;
    std::function<std::uint64_t()> random;
  };
  cluster_node(cluster::replica_id id, surroundings around);
  ~cluster_node() override;
  cluster_node(const cluster_node&) = delete;
  cluster_node& operator=(const cluster_node&) = delete;

  /// The first node begins the cluster, the others wait to be let in. Throws storage_error, also start().
  void make();
  void start();
  /// Nothing that it still does reaches the disk.
  void die();
  bool is_up() const noexcept { return replica_ != nullptr; }

  /// The next four throw storage_error: then it has to die.
  void pass_time(std::chrono::milliseconds d);
  void tick();
  void receive(const testing::simulated_network::delivery& d);
  /// One of its actors, or its journal, or whoever follows the lead does something. False: none has anything to do.
  bool take_step(testing::chance& schedule, std::uint64_t commit_one_in);

  transport& door() noexcept { return *transport_; }
  cluster::replica& replica() noexcept { return *replica_; }
  testing::virtual_node& actors() noexcept { return actors_; }
  /// Its actors run, and it leads with them.
  bool acts() const { return acts_ && leads_as_before(); }
  bool works() { return errand_ != nullptr || (has_actors() && has_work(actors_)); }
  void hold_disk(std::chrono::milliseconds d) { disk_ready_at_ms_ = now_ms() + d.count(); }
  storage::fault_plan& commits() noexcept { return *commits_; }

  // commit_order
  void commit(std::string_view changes) override;

  // door_host: it always has a replica, and nobody operates it
  std::vector<std::string> reachable() const override;
  bool takes_requests() const override { return true; }
  void await_linearizable(cluster::read_handler go) override;
  std::int64_t lag_ms() noexcept override { return 0; }
  std::unique_ptr<subscription> subscribe(std::function<void()>) override { return nullptr; }
  std::string history() const override;
  std::uint64_t told_next_sequence() const noexcept override { return 0; }
  nlohmann::json status() const override { return nlohmann::json::object(); }
  void change_node(const std::string&, node_change, std::function<void(std::optional<rejection>)> done) override { done(std::nullopt); }

 private:
  enum channel : std::uint8_t { of_replicas, of_desks, of_requests };

  cluster::replica_parts replica_parts_of();
  cluster::door_parts door_parts_of();
  std::int64_t now_ms() { return actors_.clock().steady_ms(); }
  std::chrono::steady_clock::time_point now() { return std::chrono::steady_clock::time_point(std::chrono::milliseconds(now_ms())); }
  void send(const std::string& node, channel c, std::string message);
  void advance();
  void let_others_in();

  bool has_actors() const noexcept { return !begins_ && actors_.up(); }
  bool leads() const;
  bool leads_as_before() const;
  bool follow_lead();
  void tell_desk();
  void begin_to_act();
  void end_acting();
  void run(std::function<void()> work);
  void go_on();
  void wait_for_decision();
  void confirm_lead();

  const cluster::replica_id id_;
  const surroundings around_;
  const std::shared_ptr<storage::fault_plan> commits_;
  testing::virtual_node actors_;
  cluster::shared_state state_;
  const actors::stored_queries queries_;
  std::unique_ptr<cluster::replica> replica_;  // null: the process is down
  std::unique_ptr<cluster::clustered_door> door_;
  std::unique_ptr<transport> transport_;
  cluster::linearizable_reads reads_;
  cluster::leadership told_;  // to the desk

  std::uint64_t acting_term_ = 0;  // of the actors that run, or begin to; 0: none do
  bool begins_ = false;            // they are being started
  bool acts_ = false;
  std::int64_t notices_at_ms_ = 0;  // that it leads no longer, or leads anew; 0: it does as before
  std::int64_t disk_ready_at_ms_ = 0;
  // The journal's work, or the actors' start: whatever waits for a majority.
  std::unique_ptr<errand> errand_;
  std::uint64_t question_ = 0;    // that it waits for, by number
  std::optional<bool> decision_;  // the answer
  bool dies_ = false;
};

}  // namespace crema::sim
