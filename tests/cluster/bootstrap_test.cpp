// Which node bootstraps a cluster when all nodes start with empty directories.
#include "cluster/host/bootstrap/bootstrap.hpp"

#include <catch2/catch.hpp>
#include <optional>

#include "testkit/rng.hpp"
#include "testkit/seeds.hpp"

namespace crema::cluster::bootstrap_test {

using std::chrono::milliseconds;

namespace {

/// Nodes whose addresses are their names. Each sends its bootstrap status every 100 ms to the peers that it knows and can reach.
struct nodes_without_cluster {
  struct node {
    std::vector<std::string> join;
    std::optional<bootstrap> seeks;  // empty: it is down, or in a cluster
    bool in_cluster = false;
  };

  void start(const std::string& name) {
    auto& n = all.at(name);
    if (!n.in_cluster) n.seeks.emplace(name, n.join);
  }
  void start_all() {
    for (const auto& [name, n] : all) start(name);
  }
  template <class Reaches>
  void pass(milliseconds d, Reaches reaches) {
    for (const auto end = now + d; now < end; now += milliseconds(100))
      for (auto& [name, n] : all) step(name, n, reaches);
  }
  void pass(milliseconds d) {
    pass(d, [](const std::string&, const std::string&) { return true; });
  }

  std::map<std::string, node> all;
  std::vector<std::string> founders;
  bootstrap::time now{};

 private:
  static void enter(node& n) {
    n.seeks.reset();
    n.in_cluster = true;
  }
  template <class Reaches>
  void step(const std::string& name, node& n, Reaches reaches) {
    if (!n.seeks) return;
    const auto status = n.seeks->status(now);
    for (auto& [other, o] : all) {
      if (other == name || !reaches(name, other)) continue;
      if (o.in_cluster || o.seeks) n.seeks->set_node_at(other, other);
      if (o.in_cluster) {  // a node that learns of a cluster joins it
        enter(n);
        return;
      }
      if (o.seeks) o.seeks->observe(name, status, now);
    }
    if (!n.seeks->is_bootstrap_node(now)) return;
    founders.push_back(name);
    enter(n);
  }
};

nodes_without_cluster three() {
  return {{{"n1", {{"n2", "n3"}, {}, false}}, {"n2", {{"n1", "n3"}, {}, false}}, {"n3", {{"n1", "n2"}, {}, false}}}, {}, {}};
}

}  // namespace

TEST_CASE("bootstrap: given all nodes are running and empty, then the first by name promptly initializes the cluster") {
  auto n = three();
  n.start_all();
  n.pass(milliseconds(500));
  CHECK(n.founders == std::vector<std::string>{"n1"});
  n.pass(milliseconds(10'000));
  CHECK(n.founders.size() == 1);
}

TEST_CASE("bootstrap: given a missing node, then no node initializes the cluster, and the missing node is reported") {
  auto n = three();
  n.start("n1");
  n.start("n2");
  n.pass(milliseconds(10'000));
  CHECK(n.founders.empty());
  CHECK(n.all["n1"].seeks->missing_addresses(n.now) == std::vector<std::string>{"n3"});
  n.start("n3");
  n.pass(milliseconds(500));
  CHECK(n.founders.size() == 1);
}

TEST_CASE("bootstrap: a node that lost its disk never initializes another cluster") {
  auto n = three();
  n.start_all();
  n.pass(milliseconds(500));
  n.all["n1"].in_cluster = false;
  n.start("n1");
  n.pass(milliseconds(10'000), [](const std::string&, const std::string&) { return false; });  // cut off, too
  CHECK(n.founders.size() == 1);
}

TEST_CASE("bootstrap: a single node that lists itself initializes the cluster immediately") {
  nodes_without_cluster n{{{"n1", {{"n1"}, {}, false}}}, {}, {}};
  n.start("n1");
  n.all["n1"].seeks->set_node_at("n1", "n1");
  n.pass(milliseconds(100));
  CHECK(n.founders.size() == 1);
}

TEST_CASE("bootstrap: given any starts, stops and cut connections, then at most one node initializes a cluster") {
  const auto [first, last] = testing::seeds(2000);
  std::size_t begun = 0;
  for (auto seed = first; seed <= last; ++seed) {
    CAPTURE(seed);
    testing::rng random(seed);
    auto n = three();
    const auto reaches = [&](const std::string&, const std::string&) { return !random.one_in(3); };
    for (int i = 0; i < 60; ++i) {
      auto& [name, any] = *std::next(n.all.begin(), static_cast<std::ptrdiff_t>(random.below(3)));
      if (any.seeks && random.one_in(4))
        any.seeks.reset();
      else if (!any.seeks)
        n.start(name);
      n.pass(milliseconds(100 * random.below(5)), reaches);
    }
    n.start_all();
    n.pass(milliseconds(5000));
    REQUIRE(n.founders.size() <= 1);
    begun += n.founders.size();
  }
  if (first != last) CHECK(begun == last - first + 1);
}

}  // namespace crema::cluster::bootstrap_test
