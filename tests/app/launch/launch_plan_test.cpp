#include "app/launch/launch_plan.hpp"

#include <catch2/catch.hpp>

#include "behaviors/cafeteria/cafeteria.hpp"

namespace crema::launch::launch_plan_test {

using Catch::Contains;
using words = std::vector<std::string>;

constexpr std::uint32_t services = 0;

// As the command line gives them: without the checks of combinations.
launch_plan plan_of(std::uint32_t nodes, std::vector<config::flag> flags = {}, words invocation = {"crema", "launch"}) {
  const auto declared = config::runtime_settings();
  config::registry r;
  for (const auto& d : declared.all()) r.add(d.name, d, d.meaning, d.default_value);
  r.add("module.listen", config::text("HOST:PORT"), "A module's listener.", std::string());
  for (auto& flag : flags)
    if (flag.origin.empty()) flag.origin = "--set";
  return make_plan(
      cafeteria::cafeteria(),
      {.system = "cafeteria", .settings = config::load(r, {{}, {}, flags}), .nodes = nodes, .invocation = std::move(invocation)});
}

words each(const launch_plan& plan, const std::string& setting) {
  words all;
  for (const auto& node : plan.nodes) all.push_back(node.settings.contains(setting) ? node.settings.at(setting) : "unset");
  return all;
}

TEST_CASE("launch plan: microservices follow the gateway in the order of their declaration, and keep the default shards") {
  const auto plan = plan_of(services);
  CHECK(each(plan, "cluster.node") == words{"gateway", "order", "payment", "drink", "sale", "customercenter"});
  CHECK(each(plan, "cluster.shards") == words(6, "unset"));
  CHECK(plan.nodes[3].url == "http://127.0.0.1:8083");
  CHECK(plan.nodes[3].settings.at("data.directory") == "data/cafeteria/services/drink");

  const auto grouped = plan_of(services, {{"cluster.microservices", "sale+payment,order+customercenter"}});
  CHECK(each(grouped, "cluster.node") == words{"gateway", "order", "drink", "sale"});
  CHECK(each(grouped, "cluster.contexts") == words{"none", "order,customercenter", "drink", "sale,payment"});
  CHECK_THROWS_WITH(plan_of(services, {{"cluster.microservices", "order+tea"}}), Contains("cluster.microservices: there is no context"));
}

TEST_CASE("launch plan: a cluster has a shard for each node and three replicas, unless the user chooses") {
  CHECK(each(plan_of(3), "cluster.shards") == words(3, "3"));
  CHECK(each(plan_of(3), "cluster.replicas") == words(3, "unset"));
  CHECK(each(plan_of(5), "cluster.replicas") == words(5, "3"));
  CHECK(each(plan_of(5, {{"cluster.replicas", "5"}}), "cluster.replicas") == words(5, "unset"));
  const auto unsharded = plan_of(5, {{"cluster.shards", "1"}});
  CHECK(each(unsharded, "cluster.shards") == words(5, "1"));
  CHECK(each(unsharded, "cluster.replicas") == words(5, "unset"));
}

TEST_CASE("launch plan: each system and layout has its own directory, unless --data names one") {
  CHECK(plan_of(3).directory == "data/cafeteria/cluster-3");
  CHECK(plan_of(5, {{"data.directory", "/var/lib/crema"}}).directory == "/var/lib/crema/cafeteria/cluster-5");
  CHECK(plan_of(services, {{"data.directory", "./data/cafeteria/"}}).directory == "data/cafeteria/services");
  CHECK(plan_of(services, {{"data.directory", "./split", "--data"}}).nodes[1].directory == "split/order");
}

TEST_CASE("launch plan: each listener has consecutive ports from its configured one on") {
  const auto plan = plan_of(2, {{"http.listen", "0.0.0.0:9090"}, {"cluster.listen", "[::1]:9100"}, {"module.listen", "localhost:9092"}});
  CHECK(plan.nodes[1].addresses == words{"0.0.0.0:9091", "[::1]:9101", "localhost:9093"});
  CHECK(plan.nodes[1].url == "http://127.0.0.1:9091");
  CHECK(each(plan, "cluster.join") == words{"[::1]:9100,[::1]:9101", "[::1]:9100,[::1]:9101"});
  CHECK(each(plan_of(1), "cluster.join") == words{"127.0.0.1:7000"});
  CHECK_THROWS_WITH(plan_of(3, {{"module.listen", "127.0.0.1:8082"}}), Contains("another listener already uses 127.0.0.1:8082"));
  for (const auto* const address : {"127.0.0.1:0", "127.0.0.1:65534"})
    CHECK_THROWS_WITH(plan_of(3, {{"http.listen", address}}), Contains("http.listen is") && Contains("choose another port"));
}

TEST_CASE("launch plan: development certificates are used only if the user has none") {
  CHECK(plan_of(2).nodes[1].settings.at("cluster.keyFile") == "data/cafeteria/cluster-2/certificates/n2-key.pem");
  CHECK(each(plan_of(2, {{"cluster.certificateFile", "own.pem"}}), "cluster.certificateFile") == words(2, "unset"));
  CHECK(plan_of(2, {{"cluster.tls", "false"}}).certificates.empty());
}

TEST_CASE("launch plan: the start command repeats the command line, unless that may have a secret") {
  const auto command = [](std::vector<config::flag> flags, words invocation) {
    return each(plan_of(1, std::move(flags), std::move(invocation)), "cluster.startCommand").front();
  };
  CHECK(command({}, {"build/x", "launch", "--only", "n1", "--data", "Ann's $data"}) ==
        "build/x launch --data 'Ann'\\''s $data' --only {node}");
  CHECK(command({}, {"x", "launch", "--only=n1"}) == "x launch --only {node}");
  CHECK(command({{"http.managementToken", "t"}}, {"x", "launch", "--set", "http.managementToken=t"}).empty());
  CHECK(command({}, {"x", "launch", "--set", "a.url=https://host/hooks/word"}).empty());
  CHECK(command({{"cluster.startCommand", "own {node}"}}, {"x", "launch"}) == "unset");
}

constexpr auto any_ports = [](const planned_node&) { return true; };

TEST_CASE(
    "launch plan: an added node is like the first of its microservice, with its own name, data, certificate and the next free ports") {
  const auto plan = plan_of(services, {{"module.listen", "127.0.0.1:8086"}});
  const auto node = plan_added_node(plan, {"payment", 2}, [](const planned_node& n) { return n.port_offset != 12; });
  CHECK(node.url == "http://127.0.0.1:8093");  // up to 8091, the module has the ports
  auto expected = plan.nodes[2].settings;
  expected["cluster.node"] = "payment-2";
  expected["data.directory"] = "data/cafeteria/services/payment-2";
  expected["cluster.certificateFile"] = "data/cafeteria/services/certificates/payment-2.pem";
  expected["cluster.keyFile"] = "data/cafeteria/services/certificates/payment-2-key.pem";
  expected["http.listen"] = "127.0.0.1:8093";
  expected["cluster.listen"] = "127.0.0.1:7013";
  expected["module.listen"] = "127.0.0.1:8099";
  CHECK(node.settings == expected);
}

TEST_CASE("launch plan: a later launch has the added nodes at the same addresses, and rejects a file that it cannot use") {
  auto plan = plan_of(services), later = plan;
  plan.nodes.push_back(plan_added_node(plan, {"payment", 2, 9}, any_ports));
  plan.nodes.push_back(plan_added_node(plan, {"gateway", 2}, any_ports));
  CHECK(encode_added_nodes(plan) == "payment 2 9\ngateway 2 6\n");
  plan_added_nodes(later, encode_added_nodes(plan), "f");
  CHECK(each(later, "cluster.listen") == each(plan, "cluster.listen"));
  CHECK_THROWS_WITH(plan_added_nodes(later, "tea 2 7\n", "f"), Contains("f has the line 'tea 2 7', but there is no microservice 'tea'"));
  CHECK_THROWS_WITH(plan_added_nodes(later, "payment two\n", "f"), Contains("each line must have"));
  CHECK_THROWS_WITH(plan_added_nodes(later, "payment 2 9\n", "f"), Contains("there is a node 'payment-2' already"));
}

TEST_CASE("launch plan: added nodes have limits") {
  auto plan = plan_of(services);
  CHECK(plan_added_node(plan, {"sale", 9}, any_ports).name == "sale-9");
  CHECK_THROWS_WITH(plan_added_node(plan, {"sale", 10}, any_ports), Contains("1 to 9 nodes"));
  CHECK_THROWS_WITH(plan_added_node(plan_of(services, {{"http.listen", "127.0.0.1:65530"}}), {"sale", 2}, any_ports),
                    Contains("no port is left"));
  plan.nodes.resize(launch_plan::nodes_max - 1);
  plan.nodes.push_back(plan_added_node(plan, {"sale", 2}, any_ports));
  CHECK_THROWS_WITH(plan_added_node(plan, {"sale", 3}, any_ports), Contains("at most 64 nodes"));
}

TEST_CASE("launch plan: --only chooses one node, or lists them") {
  CHECK(select_nodes(plan_of(3), "").size() == 3);
  CHECK(select_nodes(plan_of(3), "n2").at(0).url == "http://127.0.0.1:8081");
  CHECK_THROWS_WITH(select_nodes(plan_of(3), "n4"), "--only needs one of the 3 nodes: n1 n2 n3");
}

}  // namespace crema::launch::launch_plan_test
