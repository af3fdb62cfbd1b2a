#include "cluster/transport/peer_transport.hpp"

#include <catch2/catch.hpp>
#include <fstream>
#include <memory>

#include "tests/cluster/transport/connected_node.hpp"

namespace crema::cluster::shared_transport_test {

namespace {

/// Records what one shard of a node receives.
struct heard_here {
  std::mutex mutex;
  std::vector<arrived_message> messages;
  std::vector<std::string> files;

  transport_events events() {
    return {[this](const std::string& node, std::uint32_t channel, std::string text) {
              const std::lock_guard lock(mutex);
              messages.push_back({node, channel, std::move(text)});
            },
            [](const std::string&) {},
            [this](const std::string&, const std::filesystem::path& file) {
              const std::lock_guard lock(mutex);
              files.push_back(file.filename());
            }};
  }
  template <class What>
  bool has(What heard_here::*list, std::size_t count) {
    return eventually([&] {
      const std::lock_guard lock(mutex);
      return (this->*list).size() == count;
    });
  }
};

struct node_of_two {
  scratch_directory directory;
  heard_here heard[2];
  std::shared_ptr<shared_transport> all;
  std::unique_ptr<peer_transport> ports[2];

  explicit node_of_two(const std::string& name)
      : all(std::make_shared<shared_transport>(
            std::bind_front(open_transport, in_plain_text(), local_peer{"ours", "cafeteria", name, directory.path / "arriving"}), 2)),
        ports{all->open(0, heard[0].events()), all->open(1, heard[1].events())} {}
  bool reaches(const std::string& node) const {
    return eventually([&] {
      const auto peer_connections = ports[0]->state();
      return std::any_of(peer_connections.begin(), peer_connections.end(), [&](const auto& l) { return l.node == node && l.up; });
    });
  }
};

}  // namespace

TEST_CASE("shared transport: each shard receives only its own messages and files") {
  node_of_two n1("n1"), n2("n2");
  for (auto& port : n1.ports) port->set_peer("n2", n2.ports[0]->address());
  REQUIRE(n1.reaches("n2"));
  REQUIRE(n1.ports[0]->send("n2", 3, "to the first"));
  REQUIRE(n1.ports[1]->send("n2", 3, "to the second"));
  for (const std::size_t shard : {0U, 1U}) {
    REQUIRE(n2.heard[shard].has(&heard_here::messages, 1));
    CHECK(n2.heard[shard].messages.front() == arrived_message{"n1", 3, shard == 0 ? "to the first" : "to the second"});
  }
  const auto file = n1.directory.path / "copy";
  std::ofstream(file) << "some state";
  n1.ports[1]->send_file("n2", file, "state", [](const std::string&) {});
  REQUIRE(n2.heard[1].has(&heard_here::files, 1));
  CHECK(n2.heard[0].files.empty());
}

TEST_CASE("shared transport: a connection stays open while any shard needs it, and announces one cluster") {
  node_of_two n1("n1"), n2("n2");
  for (auto& port : n1.ports) port->set_peer("n2", n2.ports[0]->address());
  n2.ports[1]->set_cluster(7);  // only the first shard's counts
  n2.ports[0]->set_cluster(8);
  REQUIRE(n1.reaches("n2"));
  n1.ports[0]->remove_peer("n2");
  CHECK(n1.ports[0]->state().size() == 1);
  CHECK(n1.ports[1]->state().front().cluster_id == 0);
  n1.ports[1]->remove_peer("n2");
  CHECK(n1.ports[0]->state().empty());
}

TEST_CASE("shared transport: a removed shard receives nothing, and the others continue") {
  node_of_two n1("n1"), n2("n2");
  n1.ports[0]->set_peer("n2", n2.ports[0]->address());
  REQUIRE(n1.reaches("n2"));
  n2.ports[0].reset();
  REQUIRE(n1.ports[0]->send("n2", 0, "to nobody"));
  REQUIRE(n1.ports[1]->send("n2", 0, "to somebody"));
  CHECK(n2.heard[1].has(&heard_here::messages, 1));
  CHECK(n2.heard[0].messages.empty());
}

}  // namespace crema::cluster::shared_transport_test
