#include "tests/sim/liveness.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <nlohmann/json.hpp>

#include "config/text_formats.hpp"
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

simulated_cluster::plan cafeteria_on(const cluster_shape& shape, std::uint64_t seed) {
  simulated_cluster::plan p{
      std::make_shared<const system_declaration>(workload_of("cafeteria").declare()), {}, seed, shape.nodes, shape.shards, shape.replicas};
  for (const auto& setting : p.system->settings) p.actors.system[setting.name] = setting.default_value;
  p.actors.partitions = 1;
  p.actors.local_time_in = [](timestamp t, const std::string& zone) { return config::local_time_in(zone)(t); };
  p.before_start = [](const auto&, cluster::member_dependencies& parts) {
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
        shape_(cluster_shapes[seed % cluster_shapes.size()]),
        out_(out),
        cluster_(cafeteria_on(shape_, random_.below(simulated_cluster::never)), out.found) {}

  void run() {
    static constexpr std::array<void (liveness_check::*)(), liveness_troubles> troubles{
        &liveness_check::cut_at_random,   &liveness_check::cut_one_connection, &liveness_check::slow_connections_down,
        &liveness_check::kill_a_leader,   &liveness_check::kill_a_majority,    &liveness_check::deafen_a_leader,
        &liveness_check::hand_leads_over, &liveness_check::restart_a_leader,   &liveness_check::drain_and_stop,
        &liveness_check::back_up,         &liveness_check::pause_a_leader};
    tell(std::to_string(shape_.nodes) + " nodes, " + std::to_string(shape_.shards) +
         " shards, replicas=" + std::to_string(shape_.replicas));
    cluster_.calm();
    come_to_rest();
    meet_customers();
    live(1s + moment * random_.below(200));
    (this->*troubles[seed_ % troubles.size()])();
    end_requests();
    cluster_.peer_connections().repair();
    for (auto& m : machines_) {
      m.starts_at = 0;
      if (m.is_up()) m.life->resume();
    }
    come_to_rest();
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
      const auto from = random_.below(shape_.nodes), to = random_.below(shape_.nodes);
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
      for (shard_id shard = 0; shard < shape_.shards; ++shard)
        await("the drain", [&] {
          auto* const leader = cluster_.leader(shard);
          return leader != nullptr && !operate([&](auto done) { leader->member->host(shard).change_node(name, node_change::drain, done); });
        });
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
    tell(name_of_node(m.index) + " makes a backup, and updates it");
    demand_ = demand::success;
    for (const bool incremental : {false, true, true}) {
      const auto refused = operate([&](auto done) { m.member->facade().backup({backups_.path / "daily", incremental}, done); });
      if (refused) return out_.found.add(incremental ? "an incremental" : "a", " backup is refused: ", refused->detail);
      live(1s);
    }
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
    live(5s);
    end_requests();
    out_.found.expect(cluster_.counted().leads == leads, "leads do not come to rest: ", cluster_.counted().leads - leads, " more began");
    for (auto& m : machines_)
      if (m.runs()) check_status(m);
  }
  void endure_loss_of_a_leader(const std::function<void(machine&)>& fire_fault) {
    auto& victim = some_leader();
    const auto lost = std::ranges::count_if(victim.seats, &simulated_cluster::seat::runs);
    const auto before = cluster_.counted().leads;
    fire_fault(victim);
    endure();
    const auto begun = cluster_.counted().leads - before;
    out_.found.expect(std::cmp_equal(begun, lost), begun, " leads began where ", lost, " were lost");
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
    if (slow_leader_ && (facade.index == slow_leader_ || machines_[*slow_leader_].seats[shard].runs)) return false;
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
      if (x->answer->status != 201) throw std::runtime_error("a sound cluster refuses an order: " + x->answer->body);
      const auto id = number_at_end(nlohmann::json::parse(x->answer->body).at("_links").at("self").at("href").get<std::string>());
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
  static exchange_ptr send_order(machine& facade, const std::string& phone) {
    const auto body = R"({"productName":"coffee","qty":1,"amt":10,"phoneNumber":")" + phone + "\"}";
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
    ++open_reads_;
    facade.member->facade().fetch(orders_collection_, customers_.at(shard).order, [this, where = place(facade, shard)](const auto& row) {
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
      std::erase_if(orders_, [this](const order& o) { return is_over(o); });
    }
  }
  void await(const std::string& what, const std::function<bool()>& is_there) {
    for (auto left = 1min / (5 * moment); !is_there(); live(5 * moment))
      if (--left == 0) throw std::runtime_error("a minute has passed without " + what + ". " + cluster_.why_not_converged());
  }
  void come_to_rest() {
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
