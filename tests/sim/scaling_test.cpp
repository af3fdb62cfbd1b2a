// A microservice is added to a running system, and one grows and shrinks (ADR 157). Messages are lost, and nodes are killed
// meanwhile.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>
#include <set>

#include <crema/system_builder.hpp>
#include "core/declaration/microservices.hpp"
#include "storage/tables/stored_schema.hpp"
#include "testkit/sim/cluster/simulated_cluster.hpp"

namespace crema::sim::scaling_test {

namespace {

struct amount {
  std::int64_t units = 0;
  static field_list fields() { return {field<&amount::units>("units")}; }
};

struct order : state<"order", amount> {};
struct place : command<"place", amount> {};
struct placed : event<"Placed", amount> {};
struct gift : state<"gift", amount> {};
struct give : command<"give", amount> {};
struct gave : event<"Gave", amount> {};
struct page : row<"page", amount> {};

result<outcome> decide(const order&, const place& c, const given&) { return record_event(compose<placed>(c)); }
result<outcome> decide(const gift&, const give& c, const given&) { return record_event(compose<gave>(c)); }

// The name of the new context sorts first, so it would displace the others if it were not added.
std::shared_ptr<const system_declaration> declare(bool has_gifts) {
  system_builder s("shop");
  if (has_gifts) s.context<gift>("gift", "gift", "gifts").handles<give>().records<gave>().on_create<give>();
  s.context<order>("order", "order", "orders").handles<place>().records<placed>().on_create<place>();
  s.context("office");
  s.view<page>("office", "page", "pages").on<placed>([](rows<page>& all, const placed& p, const event_meta& m) {
    all.put(m.id, compose<page>(p));
  });
  auto system = std::move(s).build();
  split_into_microservices(system, {{}, 1, declared_microservices(system, {"gift"})});
  return std::make_shared<const system_declaration>(std::move(system));
}

class shop {
 public:
  /// `added`: the microservice of the machines that add() starts.
  shop(std::uint64_t seed, const std::string& added) : random_(seed), cluster_(plan_of(seed, added), found_) { converge(); }
  /// Returns before the nodes have started. The shards of `order` form only after `delay`, as when they first look for a backup.
  shop(std::uint64_t seed, std::chrono::milliseconds delay)
      : random_(seed), forms_at_(static_cast<std::uint64_t>(delay / moment)), cluster_(plan_of(seed, {}), found_) {}
  ~shop() { CHECK(found_.all() == std::vector<std::string>{}); }

  simulated_cluster& cluster() { return cluster_; }
  shard_id shards() const { return total_shards(*with_gifts_, 2); }
  simulated_cluster::machine& add() {
    auto& m = cluster_.add_machine(name_of_node(cluster_.machines().size()));
    m.clock().advance(std::chrono::milliseconds(cluster_.machines().front().clock().wall().ms - m.clock().wall().ms));
    return m;
  }

  void live(std::uint64_t moments) {
    for (; moments > 0; --moments, cluster_.run_briefly()) {
      while (cluster_.take_step(random_, 8)) {}
      for (const auto& m : cluster_.machines()) REQUIRE(m.failure == "");
    }
  }
  void live_until(const std::function<bool()>& condition) {
    for (int left = 500; !condition() && left > 0; --left) live(20);
    INFO(cluster_.why_not_converged());
    REQUIRE(condition());
  }
  void converge() {
    live_until([this] { return cluster_.why_not_converged().empty(); });
  }
  void kill_one_soon() {
    live(random_.below(600));
    if (auto& m = cluster_.machines()[random_.below(cluster_.machines().size())]; m.is_up()) cluster_.kill(m);
  }

  /// Repeats the request until it succeeds.
  http::response ask(std::size_t machine, const std::string& line, const std::string& body = {}) {
    const auto bytes = line +
                       " HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\nIdempotency-Key: " + std::to_string(++requests_) +
                       "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
    exchange_ptr x;
    live_until([&] {
      if (!x || (x->answer && x->answer->status >= 400)) x = cluster_.machines()[machine].http->send(bytes);
      return x->answer && x->answer->status < 400;
    });
    return *x->answer;
  }
  /// Returns the id of the new aggregate.
  std::string create(std::size_t machine, const std::string& collection) {
    const auto body = ask(machine, "POST /" + collection, R"({"units":1})").body;
    const auto begin = body.find("/" + collection + "/") + collection.size() + 2;
    return body.substr(begin, body.find('"', begin) - begin);
  }

 private:
  simulated_cluster::plan plan_of(std::uint64_t seed, const std::string& added) {
    simulated_cluster::plan p{.system = declare(false), .actors = {}, .seed = seed, .nodes = 3};
    p.actors.partitions = 1;
    p.shards = total_shards(*p.system, 2);
    p.microservices = {"office", "order", "", added, added};
    p.before_start = [this](simulated_cluster::machine&, cluster::node_dependencies& parts) {
      parts.cluster.remove_after = std::chrono::hours(1);
      if (parts.cluster.microservice == "order")
        parts.first_state = [this](shard_id) { return cluster_.now() < forms_at_ ? std::nullopt : std::optional(std::filesystem::path()); };
      if (parts.cluster.microservice != "gift") return;
      parts.shard.system = with_gifts_.get();
      parts.declaration = storage::declaration_digest(*with_gifts_);
    };
    return p;
  }

  const std::shared_ptr<const system_declaration> with_gifts_ = declare(true);
  violations found_;
  testing::rng random_;
  std::uint64_t requests_ = 0;
  const std::uint64_t forms_at_ = 0;  // in ticks
  simulated_cluster cluster_;
};

constexpr std::size_t gateway = 2;

}  // namespace

TEST_CASE("scaling: when a new system starts, then no node is ready while it regards a microservice as down") {
  const auto seed = GENERATE(range<std::uint64_t>(1, 6));
  CAPTURE(seed);
  shop s(seed, std::chrono::milliseconds(2500 + 200 * seed));
  s.cluster().calm();
  const auto is_ready = [](const simulated_cluster::machine& m) { return m.is_up() && m.member && m.member->facade().ready(); };
  for (int left = 2000; !std::ranges::all_of(s.cluster().machines(), is_ready); --left) {
    REQUIRE(left > 0);
    s.live(1);
    for (const auto& m : s.cluster().machines())
      for (shard_id shard = 0; is_ready(m) && shard < s.shards(); ++shard) {
        CAPTURE(m.name, shard);
        REQUIRE_FALSE(m.member->host(shard).is_down());
      }
  }
}

TEST_CASE("scaling: an added microservice takes the reserved shards, and nodes that do not declare it go on") {
  const auto seed = GENERATE(range<std::uint64_t>(1, 7));
  CAPTURE(seed);
  shop s(seed, "gift");
  const auto before = s.create(gateway, "orders");
  const auto added = s.add().index;
  s.kill_one_soon();
  s.kill_one_soon();
  s.cluster().calm();
  s.converge();

  s.ask(added, "GET /gifts/" + s.create(added, "gifts"));
  s.ask(added, "GET /orders/" + before);
  s.ask(gateway, "GET /pages/" + s.create(gateway, "orders"));  // that view reads the new journals, too
}

TEST_CASE("scaling: a node that cluster.join does not list leaves when it stops, so that the first one is a majority again") {
  const auto seed = GENERATE(range<std::uint64_t>(1, 4));
  CAPTURE(seed);
  shop s(seed, "order");
  auto& added = s.add();
  s.kill_one_soon();
  s.cluster().calm();
  s.converge();
  const auto before = s.create(gateway, "orders");

  added.starts_at = simulated_cluster::never;
  simulated_cluster::stop(added);
  s.live_until([&] { return !added.is_up(); });
  s.ask(gateway, "GET /orders/" + before);
  s.create(gateway, "orders");

  added.starts_at = 0;
  s.converge();
}

TEST_CASE("scaling: given a microservice with two nodes, when the added node is killed, then orders go on") {
  const bool has_had_three = GENERATE(false, true);
  CAPTURE(has_had_three);
  shop s(1, "order");
  s.cluster().calm();
  s.create(gateway, "orders");
  s.add();
  s.converge();
  if (has_had_three) {
    auto& third = s.add();
    s.converge();
    third.starts_at = simulated_cluster::never;
    simulated_cluster::stop(third);
    const auto own = s.cluster().machines()[1].member->facade().system().find_context("order")->microservice.shards(s.shards());
    s.live_until([&] {
      for (auto shard = own.first; shard < own.end(); ++shard)
        if (const auto view = s.cluster().machines()[1].member->host(shard).view();
            view.configuration.voters.size() != 1 || !view.is_voter(view.node))
          return false;
      return true;
    });
  }
  auto& second = s.cluster().machines()[3];
  s.cluster().kill(second);
  second.starts_at = simulated_cluster::never;
  for (int i = 0; i < 4; ++i) s.create(gateway, "orders");
}

TEST_CASE("scaling: given a node that stops, when its messages are lost for a moment, then the cluster still forgets it") {
  constexpr std::size_t first = 1;  // node of the microservice
  const auto moments_until_loss = GENERATE(range<std::uint64_t>(1, 25));
  // After another node has left, the microservice keeps only one voter. The stopping node then loses its replica, and gets a new replica
  // id.
  const bool follows_another_stop = GENERATE(false, true);
  CAPTURE(moments_until_loss, follows_another_stop);
  shop s(1, "order");
  auto& other = s.add();
  auto& added = s.add();
  s.cluster().calm();
  s.converge();
  const auto roles_of_added = [&] {
    std::multiset<std::string> roles;
    for (const auto status = nlohmann::json::parse(s.ask(first, "GET /actuator/cluster").body); const auto& shard : status.at("shards"))
      for (const auto& node : shard.at("nodes"))
        if (node.at("node") == name_of_node(added.index)) roles.insert(node.at("role").get<std::string>());
    return roles;
  };
  const auto has_replica = [&] { return std::ranges::any_of(roles_of_added(), [](const auto& role) { return role != "none"; }); };
  REQUIRE(has_replica());
  if (follows_another_stop) {
    other.starts_at = simulated_cluster::never;
    simulated_cluster::stop(other);
    s.live_until([&] { return !other.is_up(); });
  }

  added.starts_at = simulated_cluster::never;
  simulated_cluster::stop(added);
  s.live(moments_until_loss);
  for (std::size_t to = 0; to < added.index; ++to) s.cluster().peer_connections().cut(added.index, to);
  s.live(30);
  s.cluster().peer_connections().repair();
  s.live_until([&] { return !added.is_up() && roles_of_added().empty(); });
}

}  // namespace crema::sim::scaling_test
