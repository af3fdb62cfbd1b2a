// Nodes of one cluster in this process, with real connections and disks, and without actors.
#include "cluster/host/shard_host.hpp"

#include <algorithm>
#include <atomic>
#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>
#include <functional>
#include <future>
#include <iterator>
#include <map>
#include <memory>
#include <mutex>
#include <nlohmann/json.hpp>
#include <optional>
#include <semaphore>
#include <set>
#include <string>
#include <vector>

#include "cluster/node/node.hpp"
#include "cluster/node/node_storage.hpp"
#include "cluster/node/system_environment.hpp"
#include "core/encoding/codec.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/faulty/faulty_store.hpp"
#include "storage/write_set.hpp"
#include "testkit/disk/temporary_directory.hpp"
#include "testkit/rng.hpp"
#include "tests/cluster/small_store.hpp"
#include "tests/cluster/transport/connected_node.hpp"
#include "tests/http/fake_facade.hpp"
#include "tests/support/hand_clock.hpp"

namespace crema::cluster::shard_host_test {

using storage::table;
using testing::small_store;

namespace {

const system_declaration no_system{};

std::string incompressible(std::size_t bytes) {
  static testing::rng random(1);
  std::string text(bytes, 0);
  for (auto& c : text) c = static_cast<char>(random.below(256));
  return text;
}

/// As another node's request layer sends it.
template <class Request>
std::string envelope_of(const Request& r) {
  return actors::request_envelope{.header = {.kind = Request::kind, .number = 1}, .payload = r.encode()}.encode();
}

struct hosted_node {
  hosted_node(const std::string& name, const std::string& address, const std::vector<std::string>& join, std::uint64_t seed,
              const std::filesystem::path& directory, const running_actors& actors, std::uint32_t election_ticks, std::uint32_t replicas,
              const std::function<host_dependencies(host_dependencies)>& adjust = std::identity())
      : layer({name, 1, real_time, seed}), host(adjust(parts(name, address, join, seed, directory, actors, election_ticks, replicas))) {
    const auto forwarder = std::make_shared<command_forwarder>(no_system, real_time, layer, 0);
    const auto requests = std::make_shared<node_requests>(node_requests::parts{layer, 0, [] { return std::string(); }});
    host.start({forwarder, requests, std::make_shared<node_faults>(node_faults::parts{time, name, false}, layer, 0)}, metrics);
  }
  host_dependencies parts(const std::string& name, const std::string& address, const std::vector<std::string>& join, std::uint64_t seed,
                          const std::filesystem::path& directory, const running_actors& actors, std::uint32_t election_ticks,
                          std::uint32_t replicas) {
    host_dependencies p;
    auto peer_connections = in_plain_text();
    p.listen = peer_connections.listen = address;
    p.requests = &layer;
    p.env = make_system_environment();
    const local_peer self{"ours", "cafeteria", name, directory / "arriving"};
    p.connect = [peer_connections, self](transport_events events, auto&&... rest) {
      // Each snapshot is reported twice, as when those of two leaders arrive under one name before the host has taken the first.
      events.file = [report = events.file](const std::string& node, const std::filesystem::path& file) {
        report(node, file);
        report(node, file);
      };
      return open_transport(peer_connections, self, std::move(events), rest...);
    };
    node_settings named;
    p.node = named.node = name;
    p.node_health = std::make_shared<node_health_monitor>(named, p.env, time, metrics);
    p.join = join;
    p.seed = seed;
    p.placement.replicas = replicas;
    p.version = "1";
    p.replica.directory = directory;
    p.replica.storage = storage::log_options_of(small_store());
    p.replica.open_state = [this](const std::filesystem::path& at) {
      return storage::make_faulty_store(storage::open_state_store(at, small_store()), disk);
    };
    p.replica.repair_copy = replica_dependencies_of(directory, small_store()).repair_copy;
    p.replica.storage.log.segment_bytes = 1U << 16U;
    p.replica.storage.log.kept_bytes = 0;
    p.replica.storage.node_log = std::make_shared<storage::shared_log>(storage::log_directory_of(directory), p.replica.storage.log, seed,
                                                                       std::bind_front(&environment::make_loop, p.env, loop_kind::log));
    p.replica.storage.flush_bytes = 1U << 16U;
    p.replica.consensus.recent_bytes_max = 1U << 16U;
    p.replica.consensus.election_ticks = election_ticks;
    if (replicas == 0) p.remove_after = std::chrono::seconds(1);
    p.start_actors = [actors](storage::store&, const auto&) { return actors; };
    p.on_failure = [](const std::string& why) { FAIL(why); };
    return p;
  }

  const std::shared_ptr<storage::fault_plan> disk = std::make_shared<storage::fault_plan>();
  hand_clock time;
  const actors::system_clock real_time{};
  actors::request_layer layer;
  telemetry::metrics metrics;
  shard_host host;
};

class three_nodes {
 public:
  /// `actors`: the leader's actors.
  explicit three_nodes(running_actors actors = {}, std::uint32_t election_ticks = 10, std::uint32_t replicas = 0)
      : actors_(std::move(actors)), election_ticks_(election_ticks), replicas_(replicas) {
    for (const std::string name : {"n1", "n2", "n3"}) join_.push_back(addresses_[name] = raw_listener().address);
    for (const auto& [name, address] : addresses_) start(name);
    await_members();
    REQUIRE(eventually([this] { return at(leader()).takes_requests(); }));
  }

  void start(const std::string& name) {
    const auto& address = addresses_.try_emplace(name, raw_listener().address).first->second;
    nodes_[name] =
        std::make_unique<hosted_node>(name, address, join_, seed_ += 1000, directory_of(name), actors_, election_ticks_, replicas_);
  }
  void stop(const std::string& name) { nodes_.erase(name); }
  /// Restarts all nodes at other addresses.
  void move() {
    nodes_.clear();
    join_.clear();
    for (auto& [name, address] : addresses_) join_.push_back(address = raw_listener().address);
    for (const auto& [name, address] : addresses_) start(name);
    await_members();
  }
  std::filesystem::path directory_of(const std::string& name) const { return directory_.path / name; }
  shard_host& at(const std::string& name) { return nodes_.at(name)->host; }

  /// Waits until every node sees one leader, and all other nodes as voters.
  void await_members() {
    const bool together = eventually([this] {
      return std::all_of(nodes_.begin(), nodes_.end(), [this](const auto& n) {
        std::multiset<std::string> roles;
        const auto shown = n.second->host.status();
        for (const auto& row : shown.at("nodes")) roles.insert(row.at("role").template get<std::string>());
        return roles.size() == nodes_.size() && roles.count("leader") == 1 && roles.count("follower") == roles.size() - 1;
      });
    });
    if (!together) FAIL(nodes_.begin()->second->host.status().dump(1));
  }
  /// Returns the leader. During an election, waits for the next leader.
  std::string leader() {
    std::string name;
    REQUIRE(eventually([&] {
      name = nodes_.begin()->second->host.status().at("leader");
      return nodes_.count(name) == 1;
    }));
    return name;
  }
  std::string follower() { return leader() == "n1" ? "n2" : "n1"; }
  bool leads(const std::string& name) {
    return eventually([&] { return leader() == name; });
  }

  void set_space_available(const std::string& name, bool yes) { nodes_.at(name)->disk->set_space_available(yes); }

  /// Blocks or unblocks all of this node's connections, in both directions.
  void cut_off(const std::string& name, bool cut) {
    for (const auto& [other, node] : nodes_) {
      if (other == name) continue;
      node->host.inject_connection_fault(name, {cut});
      at(name).inject_connection_fault(other, {cut});
    }
  }
  /// Returns the leader's error, or an empty string on success. Like the facade, retries if the node is not yet or no longer the leader.
  std::string change(const std::string& name, node_change what) {
    std::optional<rejection> rejected;
    REQUIRE(eventually([&] {
      std::promise<std::optional<rejection>> said;
      at(leader()).change_node(name, what, [&](const std::optional<rejection>& why) { said.set_value(why); });
      rejected = said.get_future().get();
      return !rejected || rejected->kind != rejection_kind::stopped;
    }));
    return rejected ? rejected->detail : "";
  }
  void put(const std::string& key, const std::string& value) { put_at({}, key, value); }
  void put_at(const std::string& node, const std::string& key, const std::string& value) {
    std::string changes;
    storage::append_change(changes, {table::state, key, value});
    REQUIRE(eventually([&] {
      try {
        at(node.empty() ? leader() : node).commits().commit(changes);
        return true;
      } catch (const storage::storage_error&) { return false; }  // leadership has just moved
    }));
  }
  /// Writes to the data of a stopped node.
  void put_at_rest(const std::string& name, const std::string& key, const std::string& value) const {
    const auto state = storage::open_state_store(directory_of(name), small_store());
    const auto tx = state->write();
    tx->put(table::state, key, value);
    tx->commit();
  }
  std::string get(const std::string& name, const std::string& key) {
    return std::string(at(name).state().read()->get(table::state, key).value_or("nothing"));
  }

 private:
  const tests::temporary_directory directory_;
  const running_actors actors_;
  const std::uint32_t election_ticks_, replicas_;
  std::map<std::string, std::string> addresses_;
  std::vector<std::string> join_;  // addresses of the initial nodes
  std::uint64_t seed_ = 0;
  std::map<std::string, std::unique_ptr<hosted_node>> nodes_;
};

/// Hooks for a host's calls to its transport. Called on the host's threads.
struct link_calls {
  std::function<void(std::uint32_t channel, const std::string& message)> send = [](std::uint32_t, const std::string&) {};
  std::function<bool()> reaches_n2 = [] { return false; };
};

/// The transport of n1, which delivers nothing.
class scripted_transport final : public peer_transport {
 public:
  explicit scripted_transport(link_calls calls) : calls_(std::move(calls)) {}

  std::string address() const override { return "here"; }
  void set_cluster(std::uint64_t) override {}
  void set_peer(const std::string&, const std::string&) override {}
  void remove_peer(const std::string&) override {}
  void fire_fault(const std::string&, const connection_fault&) override {}
  bool send(const std::string&, std::uint32_t channel, std::string message) override {
    calls_.send(channel, message);
    return true;
  }
  void send_file(const std::string&, const std::filesystem::path&, const std::string&, std::function<void(const std::string&)>) override {}
  void reload_certificates() override {}
  std::vector<peer_status> state() const override {
    std::vector<peer_status> all{{.node = "here", .address = "here", .reported_name = "n1"}};
    if (calls_.reaches_n2()) all.push_back({.node = "n2", .address = "there", .up = true, .reported_name = "n2"});
    return all;
  }
  rejections rejected() const override { return {}; }

 private:
  const link_calls calls_;
};

/// n1 leads a cluster of one. Each entry is flushed while it is applied, so its disk can stop the replica's thread in the middle of that.
struct lone_leader {
  /// `may_grow`: the node started without cluster.join.
  explicit lone_leader(const link_calls& calls, bool may_grow = true)
      : node("n1", "here", {"here"}, 1000, directory.path / "n1", {}, 10, 0, [&](host_dependencies p) {
          p.connect = [this, calls](transport_events told) {
            events = std::move(told);
            return std::make_unique<scripted_transport>(calls);
          };
          if (may_grow) {
            p.join.clear();
            p.replica.consensus.id = p.replica.storage.new_log_id = 1;
            make_replica(p.replica, {{1}});
          }
          p.remove_after = {};
          p.replica.storage.flush_in_background = false;
          p.replica.storage.flush_bytes = 0;
          return p;
        }) {
    REQUIRE(eventually([this] { return node.host.takes_requests(); }));
  }
  void commit(const std::string& changes) {
    REQUIRE(eventually([&] {
      try {
        node.host.commits().commit(changes);
        return true;
      } catch (const storage::storage_error&) { return false; }  // its leadership is just beginning
    }));
  }

  const tests::temporary_directory directory;
  transport_events events;
  hosted_node node;
};

std::string stopped_follower_that_has(three_nodes& t, const std::string& key, const std::string& value) {
  t.put(key, value);
  auto name = t.follower();
  REQUIRE(eventually([&] { return t.get(name, key) == value; }));
  t.stop(name);
  return name;
}

}  // namespace

TEST_CASE("leadership moves to the node that an operator chooses, and away from a drained node") {
  three_nodes t;
  const auto first = t.leader(), second = t.follower();
  CHECK(t.change(second, node_change::lead).empty());
  CHECK(t.leads(second));
  t.put("a", "1");

  CHECK(t.change(second, node_change::drain).empty());
  CHECK(eventually([&] { return !t.at(second).takes_requests() && t.leader() != second; }));
  CHECK(t.change(second, node_change::lead).find("is drained") != std::string::npos);
  CHECK(t.change(second, node_change::add).empty());
  CHECK(eventually([&] { return t.at(second).takes_requests(); }));
  CHECK(t.change("n9", node_change::drain).find("no node 'n9'") != std::string::npos);
  CHECK(t.change(t.leader(), node_change::remove).find("Stop it first") != std::string::npos);
}

TEST_CASE("a new cluster takes requests only when all its first nodes vote") {
  const tests::temporary_directory directory;
  const std::vector<std::string> join{raw_listener().address, raw_listener().address, raw_listener().address};
  std::promise<std::size_t> voters;  // when the first actors start
  const auto count_voters = [&](host_dependencies p) {
    p.start_actors = [&, once = std::make_shared<std::once_flag>()](storage::store& state, const auto&) {
      const auto row = decode<replica_row>(state.read()->get(table::applied, "replica").value());
      std::call_once(*once, [&] { voters.set_value(row.configuration.voters.size()); });
      return running_actors{};
    };
    return p;
  };
  const hosted_node n1("n1", join[0], join, 1000, directory.path / "n1", {}, 40, 0, count_voters);
  const hosted_node n2("n2", join[1], join, 2000, directory.path / "n2", {}, 40, 0);
  const hosted_node n3("n3", join[2], join, 3000, directory.path / "n3", {}, 40, 0);
  REQUIRE(eventually([&] { return n1.host.takes_requests(); }));
  CHECK(voters.get_future().get() == 3);
}

TEST_CASE("one of several shards is read only once its leader is confirmed, and its followers learn that without a read") {
  const tests::temporary_directory directory;
  const std::vector<std::string> join{raw_listener().address, raw_listener().address};
  const auto has_partners = [](host_dependencies p) {
    p.is_one_of_several = true;
    p.remove_after = {};
    return p;
  };
  hosted_node n1("n1", join[0], join, 1000, directory.path / "n1", {}, 40, 0, has_partners);
  hosted_node n2("n2", join[1], join, 2000, directory.path / "n2", {}, 40, 0, has_partners);
  REQUIRE(eventually([&] { return n1.host.leads() && n2.host.takes_requests(); }));
  const auto read = [](shard_host& at) {
    const auto may_read = std::make_shared<std::promise<bool>>();
    at.await_linearizable([may_read](const std::optional<rejection>& why) { may_read->set_value(!why); });
    return may_read->get_future();
  };
  auto at_leader = read(n1.host), at_follower = read(n2.host);
  CHECK_FALSE(at_leader.get());
  CHECK_FALSE(at_follower.get());
  CHECK_FALSE(n2.host.is_confirmed());

  at_leader = read(n1.host);
  n1.host.confirm();
  CHECK(at_leader.get());
  CHECK(eventually([&] { return n2.host.is_confirmed(); }));
}

TEST_CASE("a node whose cluster.join names only itself lets no other node in") {
  lone_leader one({}, false);
  const node_row foreign_node{77, "there"};
  one.events.message("n2", membership_channel, encode(announcement{"n2", foreign_node, 0}));
  one.commit(put_drained("nobody", false));  // ordered after any proposal from the announcement
  CHECK(read_nodes(*one.node.host.state().read()).size() == 1);
}

TEST_CASE("a member of a cluster does not start with a cluster.join that names only itself") {
  three_nodes t;
  const auto name = stopped_follower_that_has(t, "a", "1");
  const auto address = raw_listener().address;
  CHECK_THROWS_WITH(hosted_node(name, address, {address}, 1, t.directory_of(name), {}, 10, 0), Catch::Contains("a second cluster"));
}

TEST_CASE("a node whose disk has no room gives up the lead, and gets it back only once there is room") {
  three_nodes t;
  t.put("a", "1");
  const auto full = t.leader();
  t.set_space_available(full, false);
  REQUIRE(eventually([&] { return t.leader() != full; }));
  t.put("a", "2");
  CHECK(eventually([&] { return t.get(full, "a") == "2"; }));  // it follows
  REQUIRE(eventually([&] { return t.change(full, node_change::lead).find("is full") != std::string::npos; }));

  // The other of the two remaining nodes is the leader.
  const auto second = t.leader();
  const std::string third = full != "n1" && second != "n1" ? "n1" : full != "n2" && second != "n2" ? "n2" : "n3";
  t.stop(second);
  CHECK(eventually([&] { return t.at(third).status().at("leader") == third; }));
  t.put_at(third, "a", "3");

  t.set_space_available(full, true);
  t.start(second);
  t.await_members();
  CHECK(eventually([&] { return t.change(full, node_change::lead).empty(); }));
  CHECK(t.leads(full));
}

TEST_CASE("if all disks are full, the leader stays, so that the data can be read") {
  three_nodes t;
  const auto leader = t.leader();
  for (const auto* name : {"n1", "n2", "n3"}) t.set_space_available(name, false);
  t.stop(leader);
  const std::string left = leader == "n1" ? "n2" : "n1";
  REQUIRE(eventually([&] { return t.at(left).status().at("leader") != "" && t.at(left).status().at("leader") != leader; }));
  std::promise<bool> current;
  t.at(left).await_linearizable([&](const std::optional<rejection>& why) { current.set_value(!why); });
  CHECK(current.get_future().get());
}

TEST_CASE("a node that has begun anew does not know how old its data are before it has heard of the leader") {
  three_nodes t;
  const auto first = t.follower();
  t.at(first).await_linearizable([](const std::optional<rejection>&) {});
  CHECK(eventually([&] { return t.at(first).lag_ms() < 60'000; }));
  for (const auto* name : {"n1", "n2", "n3"}) t.stop(name);
  t.start(first);
  CHECK(t.at(first).lag_ms() == unknown_lag_ms);
  t.start(first == "n1" ? "n2" : "n1");
  CHECK(eventually([&] { return t.at(first).lag_ms() < 60'000; }));
}

TEST_CASE("a temporarily isolated leader stays leader if no other node was elected") {
  three_nodes t({}, 120);  // its absence goes undetected for six seconds
  const auto leader = t.leader();
  t.put("a", "1");
  t.cut_off(leader, true);
  auto confirmed = std::async(std::launch::async, [&] {
    const auto woken = std::make_shared<std::counting_semaphore<>>(0);
    while (!t.at(leader).commits().confirm_leadership([woken] { woken->release(); })) woken->acquire();
  });
  std::promise<bool> rejected;
  t.at(leader).await_linearizable([&](const std::optional<rejection>& why) { rejected.set_value(why.has_value()); });
  CHECK(rejected.get_future().get());
  t.cut_off(leader, false);
  CHECK_NOTHROW(confirmed.get());
}

TEST_CASE("nodes that have all moved to new addresses find each other") {
  three_nodes t;
  t.put("a", "1");
  for (int n = 0; n < 3; ++n) {
    t.move();
    CHECK(t.get(t.leader(), "a") == "1");
  }
}

TEST_CASE("a node that joined later is removed after a long silence, and an initial node is not") {
  three_nodes t;
  t.start("n4");
  t.start("n5");
  CHECK_FALSE(t.at("n4").takes_requests());  // it has no data yet
  t.await_members();
  CHECK(eventually([&] { return t.at("n4").takes_requests(); }));
  const std::string leader = t.leader(), founder = leader == "n3" ? "n2" : "n3";
  t.stop(founder);
  t.stop("n4");
  CHECK(eventually([&] { return t.at(leader).published().nodes() == std::vector<std::string>{"n1", "n2", "n3", "n5"}; }));
}

TEST_CASE("the status names the nodes that came back with empty disks, and does not count them as voters") {
  three_nodes t;
  for (const auto* name : {"n2", "n3"}) t.stop(name);
  for (const auto* name : {"n2", "n3"}) {
    std::filesystem::remove_all(t.directory_of(name));
    t.start(name);
  }
  CHECK(eventually([&] {
    const std::vector<std::string> problems = t.at("n1").status().at("problems");
    return problems.size() >= 3 && problems[0].starts_with("There is no leader: n1 reaches 1 of the 3 voters.") &&
           problems[1] == "n2 has lost its data, so it cannot vote." && problems[2].starts_with("n3 has lost its data");
  }));
}

TEST_CASE("a silent node is removed although leadership keeps moving") {
  three_nodes t;
  t.start("n4");
  t.await_members();
  t.stop("n4");
  auto moves_at = std::chrono::steady_clock::now();
  CHECK(eventually([&] {
    if (const auto now = std::chrono::steady_clock::now(); now >= moves_at) {
      moves_at = now + std::chrono::milliseconds(700);  // sooner than remove_after
      t.change(t.follower(), node_change::lead);
    }
    return t.at("n3").published().nodes() == std::vector<std::string>{"n1", "n2", "n3"};
  }));
}

TEST_CASE("a replica leaves a drained node only once another one votes in its place") {
  three_nodes t({}, 10, 3);
  t.put("a", "1");
  const auto role_of = [&](const std::string& name) -> std::string {
    const auto shown = t.at(t.leader()).status();
    for (const auto& row : shown.at("nodes"))
      if (row.at("node") == name) return row.at("role");
    return "unknown";
  };
  const auto has_read = [&](const std::string& name) {
    std::promise<bool> current;
    t.at(name).await_linearizable([&](const std::optional<rejection>& why) { current.set_value(!why); });
    return current.get_future().get();
  };
  t.start("n4");
  REQUIRE(eventually([&] { return role_of("n4") == "none" && t.at("n4").takes_requests(); }));
  CHECK(eventually([&] { return has_read("n4"); }));
  CHECK_FALSE(t.at("n4").has_replica());
  t.stop("n4");

  REQUIRE(eventually([&] { return t.change("n3", node_change::drain).empty(); }));
  // A node that joins even later is known only after the leader has checked its replicas again.
  t.start("n5");
  REQUIRE(eventually([&] { return role_of("n5") == "none"; }));
  t.start("n6");
  REQUIRE(eventually([&] { return role_of("n6") == "none"; }));
  CHECK(role_of("n3") != "none");

  t.start("n4");
  CHECK(eventually([&] { return t.at("n4").has_replica() && !t.at("n3").has_replica() && t.get("n3", "a") == "nothing"; }));
  CHECK(t.get("n4", "a") == "1");
  CHECK(eventually([&] { return has_read("n3") && !std::filesystem::exists(t.directory_of("n3") / "moved"); }));
}

TEST_CASE("the leader of the only shard hands over and gives up its replica when a new node takes its place") {
  three_nodes t({}, 10, 3);
  REQUIRE(eventually([&] { return t.change("n3", node_change::lead).empty(); }));
  t.start("n0");
  CHECK(eventually([&] { return t.at("n0").has_replica() && !t.at("n3").has_replica(); }));
}

TEST_CASE("a node whose data diverge gets a copy from the other nodes") {
  three_nodes t;
  const auto odd = stopped_follower_that_has(t, "a", "right");
  t.put_at_rest(odd, "a", "wrong");
  t.start(odd);
  REQUIRE(t.get(odd, "a") == "wrong");
  CHECK(eventually([&] { return t.get(odd, "a") == "right"; }));
  t.await_members();
  CHECK(std::filesystem::exists(t.directory_of(odd) / "differing" / storage::data_file_name));
}

TEST_CASE("a damaged replica stays so after a restart, and is repaired while the majority needs its vote") {
  three_nodes t;
  t.stop("n3");
  t.stop("n1");
  const auto mark = t.directory_of("n2") / "damaged", set_aside = t.directory_of("n2") / "differing";
  t.at("n2").mark_damaged();
  REQUIRE(eventually([&] { return std::filesystem::exists(mark); }));
  const auto id = t.at("n2").view().nodes.at("n2").replica;
  t.stop("n2");
  t.start("n2");
  t.start("n1");
  CHECK(eventually([&] { return std::filesystem::exists(set_aside) && !std::filesystem::exists(mark) && t.at("n2").has_replica(); }));
  t.put("a", "b");
  CHECK(eventually([&] { return t.get("n2", "a") == "b"; }));
  CHECK(has(t.at("n1").view().configuration.voters, id));
}

// A read that was released just before accesses the state without waiting again.
TEST_CASE("a node that is copied anew does not offer its empty state to readers") {
  three_nodes t;
  const auto odd = stopped_follower_that_has(t, "a", "right");
  t.put_at_rest(odd, "a", "wrong");
  t.start(odd);
  std::set<std::string> offered;
  CHECK(eventually([&] {
    if (!t.at(odd).has_replica()) return false;
    const auto now = t.at(odd).state().read();  // as shard_reader does
    if (t.at(odd).has_replica()) offered.emplace(now->get(table::state, "a").value_or("nothing"));
    return offered.contains("right");
  }));
  CHECK_FALSE(offered.contains("nothing"));
}

TEST_CASE("a node with unreadable data keeps running, and gets a copy from the other nodes") {
  three_nodes t;
  const auto odd = stopped_follower_that_has(t, "a", "right");
  const std::string value(100, 'v');
  t.put_at_rest(odd, "b", value);
  {
    std::fstream file(t.directory_of(odd) / storage::data_file_name, std::ios::in | std::ios::out | std::ios::binary);
    const std::string bytes{std::istreambuf_iterator<char>(file), {}};
    const auto at = bytes.find(value);
    REQUIRE(at != std::string::npos);
    file.seekp(static_cast<std::streamoff>(at));
    file.put('x');
  }
  t.start(odd);
  REQUIRE_THROWS_AS(t.get(odd, "b"), storage::storage_error);
  const auto rows_of = [&t](const std::string& name) { return t.at(name).state().read()->count(table::state); };
  CHECK(eventually([&] { return rows_of(odd) == rows_of(odd == "n1" ? "n2" : "n1"); }));
  CHECK(t.get(odd, "b") == "nothing");
  t.await_members();
}

TEST_CASE("a node that was removed while it was stopped joins again as a new replica, once a majority says so") {
  three_nodes t({}, 30);
  t.put("a", "before");
  const auto gone = t.follower(), leader = t.leader();
  const std::string other = gone == "n2" || leader == "n2" ? "n3" : "n2";
  const auto replica_of_gone = [&] { return read_nodes(*t.at(leader).state().read()).at(gone).replica; };
  const auto old = replica_of_gone();
  REQUIRE(eventually([&] { return t.get(gone, "a") == "before"; }));
  t.stop(gone);
  REQUIRE(eventually([&] { return t.change(gone, node_change::remove).empty(); }));
  t.put("a", "after");

  t.stop(other);
  t.start(gone);  // the leader does not know yet that it has lost its majority
  REQUIRE(eventually([&] { return t.at(leader).reachable() == std::vector{gone}; }));
  REQUIRE(eventually([&] { return t.at(leader).status().at("leader") == ""; }));
  const auto kept = t.directory_of(gone) / "removed" / storage::data_file_name;
  CHECK_FALSE(std::filesystem::exists(kept));
  CHECK(t.get(gone, "a") == "before");

  t.start(other);
  t.await_members();
  CHECK(replica_of_gone() != old);
  CHECK(eventually([&] { return t.get(gone, "a") == "after"; }));
  CHECK(std::filesystem::exists(kept));
}

TEST_CASE("a former leader that is far behind installs a new state only after its actors have stopped") {
  std::promise<void> ended;
  const auto may_end = ended.get_future().share();
  three_nodes t({std::make_shared<fake::facade>(), [may_end] { may_end.wait(); }});
  t.put("a", "old");
  const auto behind = t.leader();
  t.cut_off(behind, true);
  const auto other = behind == "n1" ? "n2" : "n1";
  const auto leads_elsewhere = [&] {
    const std::string now = t.at(other).status().at("leader");
    return !now.empty() && now != behind;
  };
  REQUIRE(eventually(leads_elsewhere));
  const std::string next = t.at(other).status().at("leader");
  for (int i = 0; i < 100; ++i) t.put_at(next, "b" + std::to_string(i), incompressible(10'000));
  t.put_at(next, "a", "new");

  t.cut_off(behind, false);
  const auto arrived = t.directory_of(behind) / "incoming" / storage::data_file_name;
  std::set<std::filesystem::file_time_type> states;  // received copies; a rejected copy is followed by another
  CHECK(eventually([&] {
    std::error_code none;
    if (const auto written = std::filesystem::last_write_time(arrived, none); !none) states.insert(written);
    return states.size() > 1 || t.get(behind, "a") != "old";
  }));
  CHECK(t.get(behind, "a") == "old");
  ended.set_value();
  CHECK(eventually([&] { return t.get(behind, "a") == "new"; }));
}

TEST_CASE("a leader that is asked for a read index while it applies an entry tells that entry, as its own readers see it already") {
  std::optional<std::uint64_t> sent, told;  // by the replica's thread
  lone_leader n1({.send = [&sent](std::uint32_t channel, const std::string& message) {
    if (channel == request_channel) sent = read_index_response::decode(actors::request_envelope::decode(message).payload).index;
  }});
  auto& host = n1.node.host;
  // Any voter may send the request, and n1 is the only voter. Without a lease, the response is delayed.
  const auto ask_during_flush = [&] {
    sent.reset();
    n1.events.message("n1", request_channel, envelope_of(read_index_request{1}));
    if (!told) told = sent;
    return storage::commit_fault{};
  };
  std::string changes;
  storage::append_change(changes, {table::state, "a", "1"});
  n1.commit(changes);

  std::uint64_t applied_before = 0;
  REQUIRE(eventually([&] {  // retry if the lease expired before the flush
    std::promise<void> has_lease;
    host.await_linearizable([&](const std::optional<rejection>&) { has_lease.set_value(); });
    has_lease.get_future().wait();
    applied_before = storage::read_state_position(*host.state().read()).value().index;
    n1.node.disk->set_commit_hook(ask_during_flush);
    n1.commit(changes);
    n1.node.disk->set_commit_hook({});
    return told.has_value();
  }));
  CHECK(*told > applied_before);
}

TEST_CASE("a restart is awaited until the new leader can be reached, and a later crash is not") {
  const tests::temporary_directory directory;
  std::atomic<bool> is_connected = true;
  transport_events events;
  hosted_node gateway("n1", "here", {"here", "there"}, 1000, directory.path / "n1", {}, 10, 1, [&](host_dependencies p) {
    p.connect = [&](transport_events told) {
      events = std::move(told);
      return std::make_unique<scripted_transport>(link_calls{.reaches_n2 = [&] { return is_connected.load(); }});
    };
    p.placement.microservice = "sale";
    p.restart_time_limit = std::chrono::hours(1);
    return p;
  });
  auto& host = gateway.host;
  shard_metadata leader{
      .cluster = 1, .term = 1, .leader = 2, .configuration = {{2}}, .nodes = {{"n2", {2, "there", "sale"}}}, .replicas = 1};
  const auto hear_of_leader = [&] {  // returns once that has had its effect
    ++leader.applied;
    events.message("n2", metadata_channel, encode(leader));
    REQUIRE(eventually([&] { return host.applied() == leader.applied; }));
  };
  const auto disconnect = [&] {
    is_connected = false;
    events.unreachable("n2");
  };
  hear_of_leader();
  events.message("n2", request_channel, envelope_of(shutdown_notice{leader.term}));
  disconnect();
  REQUIRE(eventually([&] { return host.is_restarting(); }));

  ++leader.term;
  hear_of_leader();  // n2 has connected to n1, but not n1 to n2
  CHECK(host.is_restarting());

  is_connected = true;
  hear_of_leader();
  CHECK_FALSE(host.is_restarting());
  CHECK_FALSE(host.is_down());

  disconnect();
  CHECK(eventually([&] { return host.is_down(); }));
}

}  // namespace crema::cluster::shard_host_test
