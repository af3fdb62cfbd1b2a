#include "tests/sim/liveness.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <fstream>
#include <nlohmann/json.hpp>

#include "config/text_formats.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/marker_file.hpp"
#include "storage/node_store.hpp"
#include "testkit/sim/cluster/simulated_cluster.hpp"
#include "tests/sim/workloads.hpp"

namespace crema::sim {

namespace {

using namespace std::chrono_literals;

struct cluster_shape {
  std::size_t nodes = 0;
  shard_id shards = 0;
  std::uint32_t replicas = 0;
};
// The numbers of shapes and of faults are coprime, so every combination occurs.
constexpr std::array<cluster_shape, 4> cluster_shapes{{{5, 5, 3}, {3, 3, 0}, {4, 1, 0}, {5, 2, 0}}};

// The last fault is about balance, which needs more shards than nodes.
cluster_shape shape_of(std::uint64_t seed) {
  return seed % liveness_troubles == liveness_troubles - 1 ? cluster_shape{3, 9, 0} : cluster_shapes[seed % cluster_shapes.size()];
}

simulated_cluster::plan cafeteria_on(const cluster_shape& shape, std::uint64_t seed) {
  simulated_cluster::plan p{
      std::make_shared<const system_declaration>(workload_of("cafeteria").declare()), {}, seed, shape.nodes, shape.shards, shape.replicas};
  for (const auto& setting : p.system->settings) p.actors.system[setting.name] = setting.default_value;
  p.actors.partitions = 1;
  p.before_start = [](const auto&, cluster::node_dependencies& parts) {
    parts.store.log.flush_bytes = parts.store.log.log.segment_bytes = 1U << 18U;
    parts.store.log.memory_bytes_max = 1U << 22U;
    parts.store.log.log.kept_bytes = 1U << 26U;  // as on a real node, the log covers a short absence
  };
  return p;
}

class liveness_check {
 public:
  liveness_check(std::uint64_t seed, liveness_run& out)
      : seed_(seed),
        random_(seed),
        shape_(shape_of(seed)),
        out_(out),
        cluster_(cafeteria_on(shape_, random_.below(simulated_cluster::never)), out.found) {}

  void run() {
    static constexpr std::array<void (liveness_check::*)(), liveness_troubles> troubles{
        &liveness_check::cut_at_random,     &liveness_check::cut_one_connection,   &liveness_check::slow_connections_down,
        &liveness_check::kill_a_leader,     &liveness_check::kill_a_majority,      &liveness_check::deafen_a_leader,
        &liveness_check::hand_leads_over,   &liveness_check::restart_a_leader,     &liveness_check::drain_and_stop,
        &liveness_check::back_up,           &liveness_check::pause_a_leader,       &liveness_check::hang_a_disk,
        &liveness_check::slow_a_disk_down,  &liveness_check::outlast_an_election,  &liveness_check::damage_a_leader,
        &liveness_check::set_a_clock_ahead, &liveness_check::expire_a_certificate, &liveness_check::start_a_duplicate,
        &liveness_check::make_all_degraded, &liveness_check::choose_a_leader,      &liveness_check::lose_a_node_for_long};
    tell(std::to_string(shape_.nodes) + " nodes, " + std::to_string(shape_.shards) +
         " shards, replicas=" + std::to_string(shape_.replicas));
    cluster_.calm();
    run_until_quiescent();
    meet_customers();
    live(1s + moment * random_.below(200));
    (this->*troubles[seed_ % troubles.size()])();
    end_requests();
    cluster_.peer_connections().repair();
    for (auto& m : machines_) {
      m.starts_at = 0;
      if (m.is_up()) m.life->resume();
    }
    run_until_quiescent();
    cluster_.compare_replicas();
  }

 private:
  using machine = simulated_cluster::machine;
  struct customer {
    std::string phone;
    std::uint64_t order = 0;  // the first
  };
  struct order {
    exchange_ptr x;
    std::string where;
    bool is_required = false;
  };
  enum class demand : std::uint8_t { none, any_answer, success };

  // Faults

  void kill_a_leader() {
    endure_loss_of_a_leader([this](machine& m) { kill(m); });
  }
  void kill_a_majority() {
    auto voters = voters_[some_shard()];
    for (auto left = (voters.size() + 1) / 2; left > 0; --left) {
      const auto victim = voters[random_.below(voters.size())];
      kill(machines_[victim]);
      std::erase(voters, victim);
    }
    endure();
    auto& survivor = some_machine();
    kill(survivor);
    survivor.starts_at = 0;
    live(moment);
    tell("it starts again");
    endure();
  }
  void cut_one_connection() {
    const auto a = some_leader().index, b = (a + 1 + random_.below(shape_.nodes - 1)) % shape_.nodes;
    cut(a, b);
    cut(b, a);
    endure();
    const auto link = "between " + name_of_node(std::min(a, b)) + " and " + name_of_node(std::max(a, b));
    for (auto& m : machines_)
      out_.found.expect(reports(m, link), "the status of ", name_of_node(m.index), " does not name the link ", link);
    kill(machines_[b]);
    tell("it starts with an empty disk");
    std::filesystem::remove_all(cluster_.directory_of(machines_[b]));
    machines_[b].starts_at = 0;
    await("its readiness", [&] { return machines_[b].is_up() && machines_[b].member->facade().ready(); });
    endure();
  }
  void deafen_a_leader() {
    endure_loss_of_a_leader([this](machine& deaf) {
      for (const auto& m : machines_) cut(m.index, deaf.index);
    });
  }
  void cut_at_random() {
    for (auto left = 1 + random_.below(shape_.nodes * (shape_.nodes - 1) / 2); left > 0; --left) {
      const auto from = random_.below(shape_.nodes), to = (from + 1 + random_.below(shape_.nodes - 1)) % shape_.nodes;
      cut(from, to);
      if (random_.one_in(2)) cut(to, from);
    }
    endure();
  }
  void pause_a_leader() {
    endure_loss_of_a_leader([this](machine& m) {
      tell(name_of_node(m.index) + " is paused");
      m.life->pause(1h);
    });
  }
  // Gradually, so that the node stays leader. No connection is down, so its requests are as slow as the connections.
  void slow_connections_down() {
    const auto leader = slow_leader_.emplace(some_leader().index);
    tell("half of the nodes answer " + name_of_node(leader) + " late");
    for (auto delay = 100ms; delay <= 1s; delay += 100ms, live(200ms))
      for (std::size_t i = 1; i <= shape_.nodes / 2; ++i) cluster_.peer_connections().delay((leader + i) % shape_.nodes, leader, delay);
    endure();
  }
  void hand_leads_over() {
    tell("leads are handed over");
    demand_ = demand::success;
    for (int left = 5; left > 0; --left, live(1s)) {
      const auto shard = some_shard();
      await("a leader", [&] { return cluster_.leader(shard) != nullptr; });
      auto& leader = *cluster_.leader(shard);
      leader.member->host(shard).step_down();
      for (int moments = 0; moments < 4; ++moments, live(moment)) place_order(leader, shard, true);
    }
  }
  void restart_a_leader() {
    auto& m = some_leader();
    demand_ = demand::success;
    stop(m);
    m.starts_at = 0;
    await("its readiness", [&] { return m.is_up() && m.member->facade().ready(); });
    out_of_service_.clear();
    live(4s);
  }
  // Down to three nodes, or to two of three.
  void drain_and_stop() {
    cluster_.peer_connections().file_time = 3s;
    demand_ = demand::success;
    for (auto index = shape_.nodes == 3 ? std::size_t{2} : 3; index < shape_.nodes; ++index) {
      const auto name = name_of_node(index);
      tell(name + " is drained");
      out_of_service_.insert(index);
      for (shard_id shard = 0; shard < shape_.shards; ++shard) change(shard, name, node_change::drain);
      await("the word that it can be stopped", [&] {
        const auto status = machines_.front().member->facade().cluster_status();
        return status.at("nodes").at(index).value(nlohmann::json::json_pointer("/stop/state"), "") == "safe";
      });
      stop(machines_[index]);
    }
    live(3s);
  }
  void back_up() {
    auto& m = some_machine();
    tell(name_of_node(m.index) + " makes a backup");
    demand_ = demand::success;
    if (const auto rejected = operate([&](auto done) { m.member->facade().backup({backups_.path / "daily"}, done); }))
      out_.found.add("a backup is rejected: ", rejected->detail);
    live(1s);
  }
  void hang_a_disk() { endure_disk_fault({{"kind", "hung-disk"}}, "a replica has been blocked"); }
  void slow_a_disk_down() { endure_disk_fault({{"kind", "slow-disk"}, {"delayMaxMs", 350}}, "its disk is slow", true); }
  void outlast_an_election() { endure_disk_fault({{"kind", "slow-disk"}, {"delayMaxMs", 1500}}, "its disk is slow"); }
  void damage_a_leader() {
    auto &damaged = machines_[voters_[0][0]], &replaced = machines_[voters_[0][1]];
    end_requests();
    stop(damaged);
    tell("its orders are damaged, and another node is replaced");
    flip_bits_in(first_replica_of(damaged) / storage::data_file_name, "coffee");
    kill(replaced);
    std::filesystem::remove_all(cluster_.directory_of(replaced));
    damaged.starts_at = replaced.starts_at = 0;
    await_rebuild_of(damaged);
    endure();
    fail_on_damage(*cluster_.leader(0));
    damage_each_replica_elsewhere();
    damage_all_replicas_alike();
  }
  void damage_each_replica_elsewhere() {
    std::map<std::size_t, std::string> products;
    for (const auto voter : voters_[0]) order_product(products[voter] = static_cast<char>('p' + voter) + std::string("-special"));
    tell("each replica has another damaged order");
    // Only rows and records have a text after its length. The index has all these products in one block, which no replica could repair.
    restart_first_shard([&](machine& m) {
      const auto& product = products.at(m.index);
      flip_bits_in(first_replica_of(m) / storage::data_file_name, static_cast<char>(product.size()) + product);
    });
    const auto has_damage = [&](auto voter) { return !storage::find_damage(machines_[voter].member->host(0).state(), {}).empty(); };
    out_.found.expect(std::ranges::any_of(voters_[0], has_damage), "no replica was damaged");
    await("intact replicas", [&] {
      return std::ranges::all_of(voters_[0], [&](auto voter) {
        return machines_[voter].is_up() && storage::find_damage(machines_[voter].member->host(0).state(), {}).empty();
      });
    });
    run_until_quiescent();
    for (const auto voter : voters_[0]) std::filesystem::remove_all(first_replica_of(machines_[voter]) / "differing");
    endure();
  }
  void damage_all_replicas_alike() {
    order_product("lost-special");
    endure();  // no leader can start if the journal's last block is damaged
    tell("all replicas have the same damaged order");
    restart_first_shard([&](machine& m) { flip_bits_in(first_replica_of(m) / storage::data_file_name, "lost-special"); });
    live(20s);
    auto& behind = machines_[voters_[0].front()];
    for (const auto* const text : {"which has the same damage", "crema recover"}) expect_report(text);
    for (const auto voter : voters_[0]) expect_report(name_of_node(voter) + " is degraded");
    expect_report(behind.name + " is degraded: a replica needs a snapshot");
    out_.found.expect(!behind.member->facade().ready(), behind.name, " is ready");
    await("a leader", [&] { return cluster_.leader(0) != nullptr; });
    const auto offered = first_replica_of(*cluster_.leader(0)) / "offered";
    std::filesystem::remove_all(offered);
    for (const auto voter : voters_[0])
      if (auto& m = machines_[voter]; m.member->facade().ready()) read_order(m, 0);
    live(12s);
    out_.found.expect(!std::filesystem::exists(offered), "the leader goes on copying");
    restart_first_shard([&](machine& m) {
      flip_bits_in(first_replica_of(m) / storage::data_file_name, "most-special");  // undoes the damage
      storage::damaged_marker.remove(first_replica_of(m));
    });
  }
  void order_product(const std::string& product) {
    end_requests();
    const auto x = send_order(some_machine(), customers_.at(0).phone, product);
    await("the order", [&] { return x->answer.has_value(); });
    run_until_quiescent();
  }
  // The first voter misses entries, and then needs a snapshot.
  void restart_first_shard(const std::function<void(machine&)>& while_stopped) {
    for (const auto voter : voters_[0]) {
      stop(machines_[voter]);
      if (voter == voters_[0].front()) live(10s);
    }
    for (const auto voter : voters_[0]) {
      while_stopped(machines_[voter]);
      machines_[voter].starts_at = 0;
    }
    out_of_service_.clear();
    await("their start", [&] { return std::ranges::all_of(machines_, &machine::is_up); });
  }
  void fail_on_damage(machine& m) {
    tell("the actors of " + m.name + " fail on damage");
    const auto starts = cluster_.counted().starts;
    run_until_quiescent();
    m.commits->fail_nth(1, storage::storage_errc::corrupt);
    m.member->host(0).mark_damaged();
    place_order(m, 0, false);
    await_rebuild_of(m);
    out_.found.expect(cluster_.counted().starts == starts, "a node has stopped");
  }
  void set_a_clock_ahead() {
    auto& m = some_leader();
    tell("the clock of " + m.name + " is 30 days ahead");
    m.clock().jump(30 * 24h);
    live(1500ms);
    degraded_ = &m;
    endure_degradation_of(m, "its clock is about 30 days ahead");
    if (shape_.nodes == 3) {
      drain_all_but(m, false);
      force_election_of(m);
    }
    degraded_ = nullptr;
    m.clock().reset_wall_clock();
  }
  void expire_a_certificate() {
    auto& m = some_leader();
    inject(m, {{"kind", "expired-certificate"}});
    endure_undisturbed(1s, m.name + ": A certificate");
  }
  void start_a_duplicate() {
    const auto& first = some_leader();
    auto& second = cluster_.add_machine(first.name);
    const bool is_clone = seed_ % 2 == 0;
    tell("a second " + second.name + (is_clone ? " starts on a copy of its disk" : " starts"));
    if (is_clone)
      std::filesystem::copy(cluster_.directory_of(first), cluster_.directory_of(second), std::filesystem::copy_options::recursive);
    live(moment);
    second.starts_at = simulated_cluster::never;
    endure_undisturbed(7s, "A second node with the name " + second.name);
    out_.found.expect(second.failure.find("the same name") != std::string::npos, "the duplicate does not stop");
    cluster_.kill(second);
    machines_.pop_back();
  }
  void make_all_degraded() {
    tell("no node is healthy: all clocks differ");
    for (auto& m : machines_) m.clock().jump(10s * static_cast<int>(m.index));
    live(2s);
    for (auto& m : machines_) expect_report(m.name + " is degraded");
    kill(some_leader());
    endure();
    for (auto& m : machines_) m.clock().reset_wall_clock();
  }
  void choose_a_leader() {
    auto& chosen = machines_[voters_[0].back()];
    tell(chosen.name + " is chosen to lead");
    demand_ = demand::success;
    change(0, chosen.name, node_change::lead);
    live(5s);
    out_.found.expect(cluster_.leader(0) == &chosen, "the choice does not last");
    change(0, chosen.name, node_change::add);
  }
  void lose_a_node_for_long() {
    kill(machines_[2]);
    end_requests();
    for (shard_id shard = 2; shard < shape_.shards; shard += 3)
      for (const auto what : {node_change::lead, node_change::add}) change(shard, "n1", what);
    await("6 shards at n1", [&] { return shards_led_by(machines_[0]) == 6; });
    await("balance", [&] { return shards_led_by(machines_[0]) == 5 && shards_led_by(machines_[1]) == 4; });
    endure();
  }

  // Of three nodes: the leader is lost while only `m` has all its entries.
  void force_election_of(machine& m) {
    auto& leader = *cluster_.leader(0);
    cluster_.peer_connections().cut(leader.index, 3 - leader.index - m.index);
    place_order(leader, 0, false);
    live(200ms);
    kill(leader);
    await("a leader", [&] { return cluster_.leader(0) != nullptr; });
  }
  // The only node that is not drained takes over if it is merely slow, but not if it would give wrong answers.
  void drain_all_but(machine& m, bool takes_over) {
    const auto change_others = [&](node_change what) {
      for (const auto& other : machines_)
        if (&other != &m) change(0, other.name, what);
    };
    change_others(node_change::drain);
    if (takes_over)
      await("its leadership", [&] { return cluster_.leader(0) == &m; });
    else
      live(5s);
    change_others(node_change::add);
  }
  std::filesystem::path first_replica_of(const machine& m) const { return cluster_.directory_of(m) / storage::name_of_shard(0); }
  void await_rebuild_of(const machine& m) {
    const auto set_aside = first_replica_of(m) / "differing";
    await("a rebuild", [&] { return std::filesystem::exists(set_aside); });
    std::filesystem::remove_all(set_aside);
    out_of_service_.clear();
    run_until_quiescent();
  }
  void inject(machine& m, nlohmann::json fault) {
    tell(m.name + " has the fault " + fault.dump());
    fault.update({{"target", "node"}, {"durationMs", 600'000}});
    if (const auto added = m.member->facade().faults_of_nodes()->add(fault); !added) throw std::runtime_error(added.why().detail);
  }
  static void flip_bits_in(const std::filesystem::path& file, std::string_view text) {
    std::ifstream in(file, std::ios::binary);
    const std::string bytes{std::istreambuf_iterator<char>(in), {}};
    for (auto at = bytes.find(text); at != std::string::npos; at = bytes.find(text, at + 1)) testing::faulty_disk::flip_bit(file, at, 0);
  }
  void change(shard_id shard, const std::string& node, node_change what) {
    await("the operator's change", [&] {
      auto* const leader = cluster_.leader(shard);
      return leader != nullptr && !operate([&](auto done) { leader->member->host(shard).change_node(node, what, done); });
    });
  }
  void kill(machine& m) {
    tell(name_of_node(m.index) + " is killed");
    cluster_.kill(m);
    m.starts_at = simulated_cluster::never;
  }
  // Finishes the requests in flight first, like the HTTP server.
  void stop(machine& m) {
    tell(name_of_node(m.index) + " is stopped");
    out_of_service_.insert(m.index);
    await("its answers",
          [&] { return std::ranges::none_of(orders_, [&](const order& o) { return o.where.ends_with(name_of_node(m.index)); }); });
    live(200ms);
    m.starts_at = simulated_cluster::never;
    simulated_cluster::stop(m);
    await("its end", [&] { return !m.is_up(); });
  }
  void cut(std::size_t from, std::size_t to) {
    if (from == to) return;
    tell(name_of_node(from) + "->" + name_of_node(to) + " is cut");
    cluster_.peer_connections().cut(from, to);
  }
  std::optional<rejection> operate(const std::function<void(cluster::read_handler)>& start) {
    const auto answer = std::make_shared<std::optional<std::optional<rejection>>>();
    start([answer](std::optional<rejection> why) { answer->emplace(std::move(why)); });
    await("an answer to the operator", [&] { return answer->has_value(); });
    return **answer;
  }

  // Invariants

  void endure() {
    is_planned_ = false;
    demand_ = demand::any_answer;
    live(recovery_max);
    demand_ = demand::success;
    const auto leads = cluster_.counted().leads;
    const auto imbalance_before = imbalance();
    live(5s);
    end_requests();
    const auto begun = cluster_.counted().leads - leads;
    out_.found.expect(std::cmp_less_equal(begun, imbalance_before - imbalance()), "leads do not come to rest: ", begun, " more began");
    for (auto& m : machines_)
      if (m.runs()) check_status(m);
  }
  void endure_loss_of_a_leader(const std::function<void(machine&)>& fire_fault) {
    auto& victim = some_leader();
    const auto lost = shards_led_by(victim);
    const auto before = cluster_.counted().leads;
    fire_fault(victim);
    endure();
    const auto begun = cluster_.counted().leads - before;
    out_.found.expect(std::cmp_equal(begun, lost), begun, " leads began where ", lost, " were lost");
  }
  void endure_disk_fault(const nlohmann::json& fault, const std::string& reason, bool can_lead = false) {
    auto& m = some_leader();
    m.life->allow_loops_to_block();
    inject(m, fault);
    for (auto left = 10s / 100ms; left > 0 && !reports(m, " is degraded") && shards_led_by(m) > 0; --left, live(100ms))
      place_order(m, some_shard(), false);
    endure_degradation_of(m, reason);
    if (can_lead && shape_.nodes == 3) drain_all_but(m, true);
    m.member->facade().faults_of_nodes()->remove({});
  }
  void endure_degradation_of(machine& m, const std::string& reason) {
    const auto starts = cluster_.counted().starts;
    out_of_service_.insert(m.index);
    endure();
    out_of_service_.clear();
    if (!m.is_up() || cluster_.counted().starts != starts) throw std::runtime_error("a node has stopped");
    out_.found.expect(!m.member->facade().ready(), m.name, " is ready");
    for (shard_id shard = 0; shard < shape_.shards; ++shard)
      out_.found.expect(m.member->host(shard).view().raft.current_role != cluster::role::leader, m.name, " says that it leads shard ",
                        shard);
    expect_report(m.name + " is degraded: " + reason);
  }
  void endure_undisturbed(std::chrono::milliseconds time, const std::string& warning) {
    const auto leads = cluster_.counted().leads;
    demand_ = demand::success;
    live(time);
    out_.found.expect(cluster_.counted().leads == leads, "leadership has moved");
    expect_report(warning);
  }
  void expect_report(const std::string& text) {
    for (auto& m : machines_) out_.found.expect(!m.runs() || reports(m, text), "the status of ", m.name, " does not say '", text, "'");
  }
  static std::ptrdiff_t shards_led_by(const machine& m) {
    return std::ranges::count_if(m.shard_slots, &simulated_cluster::shard_actors::runs);
  }
  // The pairs of shards with the same leader. Each move for the sake of balance lowers it.
  std::ptrdiff_t imbalance() const {
    std::ptrdiff_t pairs = 0;
    for (const auto& m : machines_) pairs += shards_led_by(m) * (shards_led_by(m) - 1) / 2;
    return pairs;
  }
  void check_status(machine& m) {
    const auto name = name_of_node(m.index);
    out_.found.expect(!reports(m, "different data"), name, " says that nodes have different data");
    const auto problems = m.member->facade().cluster_status().at("problems");
    for (shard_id shard = 0; shard < shape_.shards; ++shard) {
      if (2 * std::ranges::count_if(voters_[shard], [&](auto n) { return machines_[n].runs(); }) > std::ssize(voters_[shard])) continue;
      const auto expected = shape_.shards > 1 ? "Shard " + std::to_string(shard) + " has no leader" : "There is no leader";
      return out_.found.expect(!problems.empty() && problems.front().get<std::string>().starts_with(expected), "the status of ", name,
                               " does not begin with '", expected, "'");
    }
  }
  static bool reports(machine& m, const std::string& text) {
    return m.member->facade().cluster_status().at("problems").dump().find(text) != std::string::npos;
  }

  // Whether a majority of the shard's replicas can reach each other and this node.
  bool must_serve(const machine& facade, shard_id shard) {
    if (demand_ != demand::success || is_planned_) return demand_ == demand::success;
    if (slow_leader_ && (facade.index == slow_leader_ || machines_[*slow_leader_].shard_slots[shard].runs)) return false;
    const auto& voters = voters_[shard];
    for (unsigned chosen = 1; chosen < 1U << voters.size(); ++chosen) {
      std::vector group{facade.index};
      for (std::size_t i = 0; i < voters.size(); ++i)
        if ((chosen >> i & 1U) != 0) group.push_back(voters[i]);
      const auto reaches_all = [&](auto a) {
        return machines_[a].runs() && std::ranges::all_of(group, [&](auto b) { return cluster_.peer_connections().is_sound(a, b); });
      };
      if (2 * std::popcount(chosen) > std::ssize(voters) && std::ranges::all_of(group, reaches_all)) return true;
    }
    return false;
  }

  // Customers

  // One for each shard.
  void meet_customers() {
    for (int n = 0; customers_.size() < shape_.shards; ++n) {
      const auto phone = "010" + std::to_string(10'000'000 + n);
      const auto x = send_order(some_machine(), phone);
      await("the first orders", [&] { return x->answer.has_value(); });
      if (x->answer->status != 201) throw std::runtime_error("a sound cluster rejects an order: " + x->answer->body);
      const auto id = id_at_end(nlohmann::json::parse(x->answer->body).at("_links").at("self").at("href").get<std::string>());
      customers_.try_emplace(static_cast<shard_id>(id % shape_.shards), customer{phone, id});
      orders_collection_ = {false, x->plan->command.context};
    }
    for (shard_id shard = 0; shard < shape_.shards; ++shard) {
      const auto view = machines_.front().member->host(shard).view();
      for (const auto& m : machines_)
        if (view.is_voter(name_of_node(m.index))) voters_[shard].push_back(m.index);
    }
    demand_ = demand::any_answer;
  }
  static exchange_ptr send_order(machine& facade, const std::string& phone, const std::string& product = "coffee") {
    const auto body = R"({"productName":")" + product + R"(","qty":1,"amt":10,"phoneNumber":")" + phone + "\"}";
    return facade.http->send("POST /orders HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\nContent-Length: " +
                             std::to_string(body.size()) + "\r\n\r\n" + body);
  }
  static std::string place(const machine& facade, shard_id shard) {
    return "of shard " + std::to_string(shard) + " at " + name_of_node(facade.index);
  }
  void place_order(machine& facade, shard_id shard, bool is_required) {
    orders_.push_back({send_order(facade, customers_.at(shard).phone), place(facade, shard), is_required});
    ++out_.requests;
    out_.required += is_required ? 1 : 0;
  }
  void visit() {
    auto& facade = some_machine();
    if (out_of_service_.contains(facade.index)) return;
    const auto shard = some_shard();
    const bool is_required = must_serve(facade, shard);
    if (is_required || random_.one_in(3)) place_order(facade, shard, is_required);
    if (!is_required) return;
    out_.found.expect(facade.member->facade().ready(), name_of_node(facade.index), " is not ready, though it can serve shard ", shard);
    read_order(facade, shard);
  }
  void read_order(machine& facade, shard_id shard) {
    ++open_reads_;
    facade.member->facade().fetch(
        orders_collection_, customers_.at(shard).order, [this, where = place(facade, shard)](const auto& row, shard_mask) {
          --open_reads_;
          out_.found.expect(row && *row, "a read ", where, " fails: ", row ? "the order is gone" : row.why().detail);
        });
  }
  bool is_over(const order& o) {
    if (!o.x->answer) return o.x->cut;
    if (o.x->answer->status == 201)
      ++out_.granted;
    else if (o.is_required)
      out_.found.add("an order ", o.where, " fails: ", nlohmann::json::parse(o.x->answer->body).value("detail", ""));
    return true;
  }
  void end_requests() {
    demand_ = demand::none;
    await("the last answers", [&] { return open_reads_ == 0 && std::ranges::none_of(orders_, &order::is_required); });
  }

  void live(std::chrono::milliseconds time) {
    constexpr std::uint64_t visit_one_in = 10, commit_one_in = 100;
    for (auto left = time / moment; left > 0; --left) {
      if (demand_ != demand::none && random_.one_in(visit_one_in)) visit();
      while (cluster_.take_step(random_, commit_one_in)) {}
      cluster_.run_briefly();
      if (degraded_ != nullptr && shards_led_by(*degraded_) > 0) throw std::runtime_error(degraded_->name + " runs actors");
      std::erase_if(orders_, [this](const order& o) { return is_over(o); });
    }
  }
  void await(const std::string& what, const std::function<bool()>& is_there) {
    for (auto left = 1min / (5 * moment); !is_there(); live(5 * moment))
      if (--left == 0) throw std::runtime_error("a minute has passed without " + what + ". " + cluster_.why_not_converged());
  }
  void run_until_quiescent() {
    const auto is_ready = [this](const machine& m) { return out_of_service_.contains(m.index) || m.member->facade().ready(); };
    await("rest", [&] { return !cluster_.has_work() && cluster_.why_not_converged().empty() && std::ranges::all_of(machines_, is_ready); });
  }

  void tell(const std::string& what) { out_.workload.append(out_.workload.empty() ? "" : "; ").append(what); }
  shard_id some_shard() { return static_cast<shard_id>(random_.below(shape_.shards)); }
  machine& some_leader() {
    if (auto* const leader = cluster_.leader(some_shard())) return *leader;
    throw std::runtime_error("a sound cluster has lost a leader");
  }
  machine& some_machine() {
    for (std::size_t i = 0, first = random_.below(shape_.nodes); i < shape_.nodes; ++i)
      if (auto& m = machines_[(first + i) % shape_.nodes]; m.runs()) return m;
    throw std::runtime_error("no node runs");
  }

  const std::uint64_t seed_;
  testing::rng random_;
  const cluster_shape shape_;
  liveness_run& out_;
  const tests::temporary_directory backups_{testing::scratch_root()};
  std::map<shard_id, customer> customers_;
  std::map<shard_id, std::vector<std::size_t>> voters_;  // before the fault
  collection_ref orders_collection_;
  std::vector<order> orders_;  // awaiting a response
  std::uint64_t open_reads_ = 0;
  std::set<std::size_t> out_of_service_;
  std::optional<std::size_t> slow_leader_;
  const machine* degraded_ = nullptr;  // it must not run actors, even for a moment
  demand demand_ = demand::none;
  bool is_planned_ = true;  // only planned changes so far, so every node must serve every shard
  simulated_cluster cluster_;
  std::deque<machine>& machines_ = cluster_.machines();
};

}  // namespace

liveness_run run_liveness(std::uint64_t seed) {
  liveness_run out;
  try {
    liveness_check(seed, out).run();
  } catch (const std::runtime_error& e) { out.found.add(e.what()); }
  return out;
}

}  // namespace crema::sim
