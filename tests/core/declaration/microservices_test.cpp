#include "core/declaration/microservices.hpp"

#include <catch2/catch.hpp>

#include "behaviors/cafeteria/cafeteria.hpp"

namespace crema::microservices_test {

namespace {

system_declaration split(const std::vector<std::string>& groups, shard_id reserved = 0, const std::vector<std::string>& added = {}) {
  auto system = cafeteria::cafeteria();
  split_into_microservices(system, {groups, reserved, added});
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
  CHECK(describe_single_shard(system, {12, 61}) == "shard 12 of the microservice 'customercenter'");
  CHECK(describe_single_shard(system, {13, 61}) == "shard 13 of the microservice 'drink'");
  CHECK(describe_shard(system, {13, 61}) == "the microservice 'drink'");
  CHECK(describe_unavailable(system, shard_mask(0b111'000'0), 16) == "The microservice 'drink' is unavailable.");
  CHECK(describe_unavailable(system, shard_mask(0b111'100'0), 16) ==
        "The microservice 'customercenter' and the microservice 'drink' are unavailable.");
  CHECK(describe_single_shard(system, {5, 6}) == "the microservice 'sale'");
}

TEST_CASE("microservices: an added one takes the first reserved shards, whatever its name") {
  const auto system = split({}, 2, {"drink"});
  CHECK(split_text(system) == "customercenter,order,payment,sale,drink");
  REQUIRE(total_shards(system, 3) == 19);
  CHECK(describe_single_shard(system, {4, 19}) == "shard 4 of the microservice 'order'");
  CHECK(describe_single_shard(system, {13, 19}) == "shard 13 of the microservice 'drink'");
  CHECK(describe_shard(system, {16, 19}) == "a reserved shard range");
  CHECK((!is_shared_shard(system, {15, 19}) && is_shared_shard(system, {16, 19})));
  CHECK_THROWS_WITH(split({"drink+sale"}, 1, {"drink"}), Catch::Contains("'drink' is named twice"));

  const auto again = split_with(microservice_groups(system), untaken_microservices(system));
  CHECK((again.reserved == 2 && again.added == std::vector<std::string>{"drink"}));
  CHECK(declared_microservices(system, {"drink", "tea", "sale"}) == std::vector<std::string>{"drink"});
}

}  // namespace crema::microservices_test
