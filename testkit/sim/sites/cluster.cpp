#include <algorithm>
#include <utility>

#include "cluster/router/shard_router.hpp"
#include "storage/integrity/page_damage.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/faulty/faulty_store.hpp"
#include "testkit/sim/cluster/simulated_cluster.hpp"
#include "testkit/sim/node_steps.hpp"
#include "testkit/sim/sites/site.hpp"

namespace crema::sim {

namespace {

using std::chrono::milliseconds;

// Returns the microservice of each node: one node for each microservice, sometimes two more nodes for one microservice, and a gateway.
std::vector<std::string> microservices_of_nodes(const system_declaration& system, testing::rng random) {
  std::vector<std::string> all;
  for (const auto& contexts : system.microservices) all.push_back(system.contexts[contexts.front()].stored_name);
  if (all.empty()) return all;
  if (random.one_in(2)) all.insert(all.end(), 2, std::string(all[random.below(all.size())]));
  all.emplace_back();
  return all;
}

// One tick of the cluster counts as only one millisecond for the actors, so that many elections fit into a run.
class site_of_cluster final : public site {
 public:
  site_of_cluster(site_plan plan, std::size_t nodes, shard_id shards, testing::rng& schedule, violations& found)
      : plan_(std::move(plan)),
        shards_(shards),
        schedule_(schedule),
        random_(plan_.transport_seed),
        found_(found),
        system_(std::make_shared<const system_declaration>(plan_.declare())),
        microservices_(microservices_of_nodes(*system_, testing::rng(plan_.disk_seed))),
        cluster_({.system = system_,
                  .actors = plan_.actors,
                  .seed = plan_.disk_seed,
                  .nodes = microservices_.empty() ? nodes : microservices_.size(),
                  .shards = shards,
                  .balances_leaders = false,
                  .actors_moment = milliseconds(1),
                  .webhooks = plan_.webhooks,
                  .server = plan_.server,
                  .before_start = std::bind_front(&site_of_cluster::before_start, this),
                  .microservices = microservices_},
                 found) {
    for (auto& m : machines_) m.drifts_one_in = random_.one_in(2) ? 0 : 5 + random_.below(50);
  }

  // At first only a bare majority of the nodes restarts, and must elect a leader. With microservices, all nodes restart, since all are
  // needed.
  void restart() override {
    constexpr std::int64_t limit_ms = 20'000;
    for (auto& m : machines_) cluster_.kill(m);
    const auto first_away = random_.below(machines_.size());
    for (std::size_t i = 0; microservices_.empty() && i < (machines_.size() - 1) / 2; ++i)
      machines_[(first_away + i) % machines_.size()].starts_at = simulated_cluster::never;
    for (const auto end_ms = now_ms_ + limit_ms; running_shards().empty() && now_ms_ < end_ms;) take_step(milliseconds(1));
    found_.expect(!running_shards().empty(), "all nodes were killed and a majority has restarted, but no leader was elected");
    for (auto& m : machines_) m.starts_at = 0;
  }
  std::int64_t now_ms() override { return now_ms_; }
  void pass_time(milliseconds d) override {
    // Raft and the network run for at most this part of a pause; only the actors' clocks advance by the rest.
    constexpr milliseconds lived_max{20};
    now_ms_ += d.count();
    for (auto left = std::min(d, lived_max).count(); left > 0; --left) cluster_.run_briefly();
    if (d > lived_max) cluster_.skip(d - lived_max);
  }
  void take_step(milliseconds pause) override {
    if (!cluster_.take_step(schedule_, plan_.commit_one_in)) pass_time(pause);
  }

  std::vector<transport*> facades() override {
    std::vector<transport*> all;
    for (auto& m : machines_)
      if (m.runs()) all.emplace_back(m.http.get())->confirms_reads = plan_.broken != canary::read_without_asking;
    return all;
  }
  std::vector<testing::virtual_node*> running_shards() override {
    std::vector<testing::virtual_node*> leaders;
    for (shard_id shard = 0; shard < shards_; ++shard)
      if (leaders.emplace_back(cluster_.actors_of(shard)) == nullptr) return {};
    return leaders;
  }
  system_facade& facade() override {
    if (shards_ == 1) return cluster_.actors_of(0)->node();
    std::vector<shard_facade*> leaders;
    for (auto* const n : running_shards()) leaders.push_back(&n->node());
    return of_leaders_.emplace(cluster::shard_router::parts{leaders, plan_.actors.sort_rows_max});
  }

  bool fire_fault(const fault& f) override {
    using storage::failed_commit, storage::storage_errc, storage::write_operation;
    constexpr std::uint64_t soon = 100;  // a disk fault fires within this many file operations
    auto& m = machines_[f.pick % machines_.size()];
    if (!m.is_up()) return false;
    auto& disk = cluster_.disk();
    const auto more = f.pick / machines_.size();
    const auto other = more % machines_.size();
    const auto fail_commit = [&](failed_commit what) { m.commits->fail_nth(write_operation::commit, 1, storage_errc::io, what); };
    switch (f.kind) {
      case fault_kind::crash: cluster_.kill(m); return true;
      case fault_kind::commit_lost: fail_commit(failed_commit::lost); return true;
      case fault_kind::commit_kept: fail_commit(failed_commit::kept); return true;
      case fault_kind::disk_full: disk.fill_up(8 * more); return true;
      case fault_kind::disk_slow: m.commits_from = cluster_.now() + 1 + more % 400; return true;
      case fault_kind::clock_forward:
      case fault_kind::clock_back: jump_clock(m.clock(), f, plan_.clock_error_max); return true;
      case fault_kind::cut_power: disk.cut_power_at(disk.operations() + 1 + more % soon); return true;
      case fault_kind::fail_file: disk.fail_operation(disk.operations() + 1 + more % soon, more % 2 == 0 ? EIO : ENOSPC); return true;
      case fault_kind::cut_connection: cluster_.peer_connections().cut(m.index, other); return true;
      case fault_kind::cut_node: cluster_.peer_connections().isolate(m.index); return true;
      case fault_kind::pause_node: m.life->pause(moment * (1 + more % 1000)); return true;
      case fault_kind::hand_over:
        m.member->host(static_cast<shard_id>(more / machines_.size() % shards_))
            .change_node(name_of_node(other), node_change::lead, [](const auto&) {});
        return true;
      default: return false;
    }
  }
  void kill_microservice(shard_id index) override {
    // Stops message loss, because a lost query is retried by the actors' clock, which advances too slowly here.
    cluster_.calm();
    for (auto& m : machines_) {
      if (microservices_.at(m.index) != system_->contexts[system_->microservices.at(index).front()].stored_name) continue;
      cluster_.kill(m);
      m.starts_at = simulated_cluster::never;
    }
  }
  simulated_cluster* cluster() override { return &cluster_; }
  void heal() override {
    cluster_.peer_connections().repair();
    cluster_.disk().forget_faults();
    for (auto& m : machines_) {
      m.commits->clear();
      if (plan_.clock_error_max) m.clock().reset_wall_clock();
      m.has_started = true;
      if (m.starts_at == simulated_cluster::never) m.starts_at = 0;
    }
  }

  std::string does_not_start() const override {
    for (const auto& m : machines_)
      if (!m.has_started) return name_of_node(m.index) + ": " + m.failure;
    return {};
  }
  bool works() override { return cluster_.has_work() || !cluster_.why_not_converged().empty(); }
  std::string why_not_converged() override {
    if (cluster_.has_work()) return "an actor or a journal still has work";
    const auto lacks = cluster_.why_not_converged();
    return lacks.empty() ? sim::why_not_converged(running_shards()) : lacks;
  }
  void check(violations& /*found*/) override { cluster_.compare_replicas(); }
  std::uint64_t process_starts() const override { return cluster_.counted().starts; }
  void add_cross_shard_asks(std::map<std::string, std::uint64_t>& to) override {
    for (const auto& m : machines_)
      for (const auto& s : m.shard_slots) s.actors.add_cross_shard_asks(to);
  }

 private:
  void before_start(simulated_cluster::machine& m, cluster::node_dependencies& p) {
    p.shard.transport = plan_.transport_of(m.shard_slots.front().actors, 0);
    p.start_actors = [this, &m, start = p.start_actors](auto state, actors::shard_environment parts, const auto& settings) {
      if (const auto shard = settings.place.shard; shard > 0) parts.transport = plan_.transport_of(m.shard_slots[shard].actors, shard);
      return start(std::move(state), std::move(parts), settings);
    };
    if (plan_.broken == canary::answer_before_sync) cluster_.disk().ignore_syncs();
    const auto first_shard = p.directory / storage::name_of_shard(0);
    if (!std::filesystem::exists(first_shard / storage::data_file_name)) return;
    // LMDB trusts its pages, and reads past the end of the file if ignored syncs have lost some.
    if (plan_.broken == canary::answer_before_sync) storage::require_intact_pages(first_shard, "The simulated disk ignores syncs");
    if (plan_.broken == canary::vote_after_amnesia && random_.one_in(3))
      forget_all_but_id(cluster::replica_dependencies_of(first_shard, p.store));
  }
  static void forget_all_but_id(cluster::replica_dependencies p) {
    const std::string identity(p.open_state(p.directory)->read()->get(storage::table::applied, "replica.identity").value_or(""));
    if (identity.empty()) return;
    p.consensus.id = p.storage.new_log_id = cluster::decode<cluster::replica_identity>(identity).id;
    std::filesystem::remove_all(p.directory);
    cluster::make_replica(p, {});
  }

  const site_plan plan_;
  const shard_id shards_;
  testing::rng& schedule_;
  testing::rng random_;
  violations& found_;
  const std::shared_ptr<const system_declaration> system_;
  const std::vector<std::string> microservices_;  // by node
  simulated_cluster cluster_;
  std::deque<simulated_cluster::machine>& machines_ = cluster_.machines();
  std::optional<cluster::shard_router> of_leaders_;
  std::int64_t now_ms_ = 0;
};

}  // namespace

std::unique_ptr<site> make_cluster(const site_plan& plan, std::size_t nodes, shard_id shards, testing::rng& schedule, violations& found) {
  return std::make_unique<site_of_cluster>(plan, nodes, shards, schedule, found);
}

}  // namespace crema::sim
