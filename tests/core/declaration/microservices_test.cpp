#include "core/declaration/microservices.hpp"

#include <catch2/catch.hpp>

#include "behaviors/cafeteria/cafeteria.hpp"

namespace crema::microservices_test {

namespace {

system_declaration split(const std::vector<std::string>& groups) {
  auto system = cafeteria::cafeteria();
  split_into_microservices(system, groups);
  return system;
}

}  // namespace

TEST_CASE("microservices: the first context names a group, and the order of the others does not matter") {
  CHECK(split_text(split({})) == "customercenter,drink,order,payment,sale");
  CHECK(split_text(split({"sale+payment+order"})) == "customercenter,drink,sale+order+payment");
  CHECK(split_text(split({"sale+order+payment", "drink"})) == "customercenter,drink,sale+order+payment");
  CHECK(microservice_with(split({"sale+order"}), {"order", "sale"}) == 3);
}

TEST_CASE("microservices: each has its own shards after the coordination shard") {
  const auto system = split({});
  REQUIRE(total_shards(system, 12) == 61);
  CHECK(shards_per_microservice(system, 61) == 12);
  CHECK(describe_shard(system, {0, 61}) == "the coordination shard");
  CHECK(describe_shard(system, {12, 61}) == "shard 12 of the microservice 'customercenter'");
  CHECK(describe_shard(system, {13, 61}) == "shard 13 of the microservice 'drink'");
  CHECK(describe_shard(system, {5, 6}) == "the microservice 'sale'");
}

}  // namespace crema::microservices_test
