// Idle shards and their members, in virtual time.
#include <catch2/catch.hpp>

#include <crema/system_builder.hpp>
#include "testkit/sim/cluster/simulated_cluster.hpp"

namespace crema::sim::quiescence_test {

using namespace std::chrono_literals;

namespace {

struct amount {
  std::int64_t units = 0;
  static field_list fields() { return {field<&amount::units>("units")}; }
};
struct order : state<"order", amount> {};
struct place : command<"place", amount> {};
struct placed : event<"Placed", amount> {};

result<outcome> decide(const order&, const place& c, const given&) { return record_event(compose<placed>(c)); }

std::shared_ptr<const system_declaration> declare() {
  system_builder s("shop");
  s.context<order>("order", "order", "orders").handles<place>().records<placed>().on_create<place>();
  return std::make_shared<const system_declaration>(std::move(s).build());
}

/// One shard with three voters, and no requests.
struct idle_cluster {
  explicit idle_cluster(std::size_t machines = 3)
      : nodes({.system = declare(), .actors = {}, .seed = 1, .nodes = machines, .replicas = machines > 3 ? 3U : 0U}, found) {
    nodes.calm();
    REQUIRE(converges());
  }
  ~idle_cluster() { CHECK(found.all() == std::vector<std::string>{}); }

  void live(std::chrono::milliseconds time) {
    for (; time > 0ms; time -= moment, nodes.run_briefly())
      while (nodes.take_step(schedule, 1)) {}
  }
  bool converges() {
    for (int left = 200; left > 0; --left) {
      live(100ms);
      if (nodes.why_not_converged().empty()) return true;
    }
    return false;
  }

  violations found;
  testing::rng schedule{1};
  simulated_cluster nodes;
};

}  // namespace

TEST_CASE("quiescence: given a follower that was removed while it was frozen, when it thaws in an idle shard, then it rejoins") {
  // Whether a heartbeat reaches it before it gives up its leader depends on the moment.
  const auto thaws_after = GENERATE(0ms, 60ms, 120ms, 180ms);
  CAPTURE(thaws_after.count());
  idle_cluster c;
  c.live(3s);
  auto& leader = c.nodes.leader(0)->member->host(0);
  auto& frozen = c.nodes.machines()[(c.nodes.leader(0)->index + 1) % 3];
  const auto term = leader.view().raft.term;
  frozen.life->pause(1h);
  c.live(6s);
  bool is_removed = false;
  leader.change_node(frozen.name, node_change::remove, [&](const std::optional<rejection>& why) { is_removed = !why; });
  c.live(3s + thaws_after);
  REQUIRE(is_removed);
  REQUIRE(leader.view().configuration.voters.size() == 2);
  REQUIRE(leader.view().raft.term == term);  // a new term would tell it that something has changed

  frozen.life->resume();
  CHECK(c.converges());
  CHECK(leader.view().is_voter(frozen.name));
}

TEST_CASE("quiescence: a shard stays awake while a node of its placement has no vote, although all its members are idle") {
  idle_cluster c(4);
  auto& spare = c.nodes.machines().back();
  spare.life->pause(1h);
  const auto is_quiescent = [&] {
    c.live(5s);
    const auto before = c.nodes.peer_connections().writes();
    c.live(10s);
    constexpr std::uint64_t with_raft_heartbeats = 2 * 2 * 100;  // two followers answer ten heartbeats a second
    return c.nodes.peer_connections().writes() - before < with_raft_heartbeats;
  };
  REQUIRE(is_quiescent());

  const auto& follower = c.nodes.machines()[(c.nodes.leader(0)->index + 1) % 3];
  auto& leader = c.nodes.leader(0)->member->host(0);
  leader.change_node(follower.name, node_change::drain, [](const std::optional<rejection>& why) { CHECK_FALSE(why); });
  CHECK_FALSE(is_quiescent());

  spare.life->resume();
  REQUIRE(c.converges());
  CHECK(leader.view().is_voter(spare.name));
}

}  // namespace crema::sim::quiescence_test
