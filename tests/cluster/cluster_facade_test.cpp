#include "cluster/facade/cluster_facade.hpp"

#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "storage/kv/memory/memory_store.hpp"
#include "tests/support/hand_clock.hpp"

namespace crema::cluster::cluster_facade_test {

namespace {

struct fake_host final : facade_host {
  std::vector<std::string> reachable() const override { return {}; }
  bool is_only_node() const override { return false; }
  bool takes_requests() const override { return true; }
  bool knows_leader() const override { return true; }
  void await_linearizable(std::function<void(std::optional<rejection>)>) override {}
  std::int64_t lag_ms() noexcept override { return 0; }
  std::unique_ptr<subscription> subscribe(std::function<void()>) override { return nullptr; }
  void record_poll() noexcept override {}
  std::string timeline() const override { return stored ? *stored : throw storage::storage_error(storage::storage_errc::io, "unreadable"); }
  std::uint64_t timeline_revision() const noexcept override { return revision; }
  std::uint64_t reported_next_sequence() const noexcept override { return 0; }
  nlohmann::json status() const override { return {}; }
  std::vector<condition> conditions(const system_declaration&) const override { return {}; }
  void change_node(const std::string&, node_change, std::function<void(std::optional<rejection>)>) override {}

  std::optional<std::string> stored;  // nullopt: the store has failed
  std::uint64_t revision = 0;
};

}  // namespace

TEST_CASE("a node whose store cannot be read tells the timeline that it knew, and reads it again later") {
  const system_declaration system{};
  const auto store = storage::make_memory_store();
  const actors::stored_queries queries(system, *store, {});
  const hand_clock time;
  fake_host host;
  actors::request_layer layer({"n1", 1, time});
  const cluster_facade facade({.system = system, .queries = queries, .time = time, .host = host, .requests = layer, .faults = {time}});
  CHECK(facade.timeline().empty());

  host.stored = "first";
  CHECK(facade.timeline() == "first");

  host.stored.reset();
  ++host.revision;
  CHECK(facade.timeline() == "first");

  host.stored = "second";
  CHECK(facade.timeline() == "second");
}

}  // namespace crema::cluster::cluster_facade_test
