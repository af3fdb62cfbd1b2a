// Constraints must treat the lines of an import as if they ran in the order of the file, also if their shards work at the same time.
#include <crema/testing/test_node.hpp>
#include "core/encoding/json.hpp"
#include "core/import/import_line.hpp"
#include "core/import/line_order.hpp"
#include "tests/constraints/shop.hpp"

namespace crema::mail_order {

using Catch::Contains;
using nlohmann::json;

namespace {

struct import_customer : command<"import_customer", email, remark, sponsor> {};
result<outcome> decide(const customer&, const import_customer& c, const given& g) {
  if (g.exists) return rejection::already("customer", "imported");
  return record_event<signed_up>(c, email{c.remark.empty() ? c.email : c.remark});  // an address that the line does not show as one
}

system_declaration importable() {
  system_builder s("mail");
  s.context<customer>("customer", "customer", "customers")
      .handles<sign_up, import_customer, change_email>()
      .records<signed_up, email_changed>()
      .on_create<sign_up>()
      .on_action<change_email>("changeEmail")
      .for_import_only<import_customer>()
      .unique_ignoring_case(&customer::email)
      .references(&customer::sponsor_id, "customer");
  return std::move(s).build();
}

std::string address(int number) { return "c" + std::to_string(number) + "@x"; }
std::string line(const std::string& command, json id, json fields) {
  return dump_json({{"command", command}, {"id", std::move(id)}, {"fields", std::move(fields)}}) + "\n";
}
std::string customer_line(int id, const std::string& text, json sponsor_id = {}) {
  return line("import_customer", id, {{"email", text}, {"sponsorId", std::move(sponsor_id)}});
}
std::string change_line(int id, const std::string& text) { return line("change_email", id, {{"newEmail", text}}); }

json import(testing::test_node& node, const std::string& lines) {
  const auto response = node.request({"POST", "/actuator/imports/a/lines", {{"Content-Type", "application/octet-stream"}}, lines});
  REQUIRE(response.status == 200);
  return json_or_throw(response.body);
}
json complete(int lines) { return {{"imported", lines}, {"skipped", 0}}; }
auto shard_counts() { return Catch::Generators::values<shard_id>({1, 3}); }

}  // namespace

TEST_CASE("import: products and then the orders that refer to them are imported, and a dangling order is reported as its line") {
  testing::test_node node(declare(), {.shards = GENERATE(shard_counts())});
  std::string lines;
  for (int i = 0; i < 20; ++i) lines += line("offer", {}, {{"sku", address(i)}});
  for (int i = 0; i < 30; ++i) lines += line("place", {}, {{"gift", address(i == 25 ? 99 : i % 20)}});
  const auto stopped = import(node, lines).at("stopped");
  CHECK(stopped.at("line") == 46);
  CHECK(stopped.at("retryable") == false);
  CHECK_THAT(stopped.at("detail").get<std::string>(), Contains("'gift' refers to a missing product"));
  CHECK(node.rows<order>().size() >= 25);
  node.verify();
}

TEST_CASE("import: each line may take the address that the line before it has given up") {
  testing::test_node node(importable(), {.shards = GENERATE(shard_counts())});
  std::string lines;
  for (int id = 1; id <= 30; ++id) lines += customer_line(id, address(id));
  for (int id = 30; id >= 1; --id) lines += change_line(id, address(id + 1));
  for (int id = 1; id <= 10; ++id) lines += change_line(id, "shared@x") + change_line(id, address(100 + id));
  CHECK(import(node, lines) == complete(80));
  CHECK(node.row<customer>(30).email == address(31));
  node.verify();
}

TEST_CASE("import: of two lines with the same address, the later line is reported, whichever shard is faster") {
  const auto [first, second] = GENERATE(std::pair(1, 2), std::pair(2, 1), std::pair(3, 1), std::pair(2, 3));
  testing::test_node node(importable(), {.shards = GENERATE(shard_counts())});
  const auto stopped =
      import(node, customer_line(first, "ann@x") + customer_line(9, "bob@x") + customer_line(second, "ANN@x")).at("stopped");
  CHECK(stopped.at("line") == 3);
  CHECK(node.row<customer>(std::uint64_t(first)).email == "ann@x");
}

TEST_CASE("import: a line may refer to an earlier line of the same command, but not to a later line") {
  testing::test_node node(importable(), {.shards = GENERATE(shard_counts())});
  auto lines = customer_line(40, address(40));
  for (int id = 39; id > 10; --id) lines += customer_line(id, address(id), id + 1);
  lines += customer_line(1, address(1), 2) + customer_line(2, address(2));
  const auto outcome = import(node, lines);
  CHECK(outcome.at("imported") == 30);
  CHECK(outcome.at("stopped").at("line") == 31);
  node.verify();
}

TEST_CASE("import: a line may not take an address that only a later line gives up") {
  const auto [first, second] = GENERATE(std::pair(1, 2), std::pair(2, 1));
  testing::test_node node(importable(), {.shards = GENERATE(shard_counts())});
  const auto lines =
      customer_line(1, address(1)) + customer_line(2, address(2)) + change_line(first, address(second)) + change_line(second, "z@x");
  CHECK(import(node, lines).at("stopped").at("line") == 3);
  CHECK(node.row<customer>(std::uint64_t(second)).email == address(second));
}

TEST_CASE("import: lines are independent if they only create aggregates with different unique values") {
  const auto system = importable();
  const auto may_follow = [&](const std::string& text) {
    independent_lines earlier(system);
    REQUIRE(earlier.add(*read_import_line(system, customer_line(1, "a@x"))));
    return earlier.add(*read_import_line(system, text));
  };
  CHECK(may_follow(customer_line(2, "b@x")));
  CHECK_FALSE(may_follow(customer_line(1, "b@x")));
  CHECK_FALSE(may_follow(customer_line(2, "A@x")));
  CHECK_FALSE(may_follow(line("import_customer", 2, {{"email", "b@x"}, {"remark", "a@x"}})));
  CHECK_FALSE(may_follow(customer_line(2, "b@x", 1)));
  CHECK_FALSE(may_follow(change_line(2, "b@x")));
}

}  // namespace crema::mail_order
