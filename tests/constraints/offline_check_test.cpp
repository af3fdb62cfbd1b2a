// What `crema verify` and `crema check-upgrade` report about constraints.
#include <crema/testing/test_node.hpp>
#include "core/declaration/microservices.hpp"
#include "storage/maintenance/upgrade_report.hpp"
#include "storage/maintenance/verify_constraints.hpp"
#include "tests/actors/disk_image.hpp"
#include "tests/constraints/shop.hpp"

namespace crema::mail_order {

using Catch::Contains;
using sentences = std::vector<std::string>;

TEST_CASE("check-upgrade: it lists the rows that would violate a new constraint, and verify lists them after the upgrade") {
  const auto in = GENERATE(testing::layouts());
  shop n(unconstrained, in);
  const auto tea = n.add_product("tea"), gone = n.add_product("gone", true);
  n.add_order(tea, "tea");
  const auto ann = n.add_customer("ann@x");
  n.add_customer("bob@x");
  auto next = declare();
  if (in.is_split) split_into_microservices(next, {});
  CHECK(storage::check_upgrade(storage::data_source(n.disks()), next, quiet).passed());

  n.add_customer("eve@x");
  const auto twin = n.add_customer("ANN@x"), by_id = n.add_order(gone), by_key = n.add_order(tea, "never");
  const sentences expected{
      "A constraint is violated by " + name_of("customer", std::min(ann, twin)) + ", " + name_of("customer", std::max(ann, twin)) +
          ": another customer has the same 'email'.",
      "A constraint is violated by " + name_of("order", by_key) + ": 'gift' refers to an aggregate that does not exist.",
      "A constraint is violated by " + name_of("order", by_id) + ": 'lines.productId' refers to an aggregate that does not exist."};
  const auto report = storage::check_upgrade(storage::data_source(n.disks()), next, quiet);
  CHECK(report.constraints.violations == expected);
  CHECK(report.constraints.notes.empty());
  CHECK_THAT(storage::to_text(report), Contains("PROBLEM: " + expected[0]) && Contains("failed: "));

  n.upgrade();
  const auto verified = n.size() == 1 ? storage::verify(*n[0].disk(), next, quiet)
                                      : storage::verify_across_shards(storage::data_source(n.disks()), next, quiet);
  CHECK(verified.faults == expected);
  CHECK(verified.violated_constraints == 3);
}

namespace trimming {

struct customer : state<"customer", email, remark, sponsor> {};
void evolve(customer& s, const email_changed& e) { s.email = e.new_email.substr(0, 3); }
result<outcome> decide(const customer&, const sign_up& c, const given&) { return record_event<signed_up>(c); }
result<outcome> decide(const customer&, const change_email& c, const given&) { return record_event<email_changed>(c); }

}  // namespace trimming

TEST_CASE("check-upgrade: it checks the states that a new version of the context would rebuild, not the stored states") {
  shop n(edition{}, {1});
  n.change(n.add_customer("a@x"), "ann@x");
  n.change(n.add_customer("b@x"), "anna@x");
  system_builder next("mail");
  next.context<trimming::customer>("customer", "customer", "customers")
      .handles<sign_up, change_email>()
      .records<signed_up, email_changed>()
      .version(2)
      .unique(&trimming::customer::email);
  const auto system = std::move(next).build();
  CHECK(storage::verify_constraints(n.disks(), system, quiet).violations ==
        sentences{"A constraint is violated by customer/1, customer/2: another customer has the same 'email'."});
}

TEST_CASE("verify: given only one microservice's shards, then it says which references it cannot check") {
  shop n(edition{}, {1, true});
  n.add_order(n.add_product("tea"));
  auto disks = n.disks();
  std::ranges::replace_if(
      disks, [&](const storage::store* s) { return s != n.shard_of("order").disk().get(); }, nullptr);
  const auto report = storage::verify_constraints(disks, n[0].system(), quiet);
  CHECK(report.violations.empty());
  CHECK(report.notes ==
        sentences{"the references from /orders to /products were not checked, because shards of their targets are on other nodes"});
}

TEST_CASE("verify: given a copy of one shard that is older than the others, then it reports no violation that never existed") {
  shop n(edition{}, {2});
  const auto ann = n.add_customer("ann@x");
  auto& hers = n.owning_shard("customer", ann);
  const auto earlier = testing::image_of(hers);
  n.change(ann, "anna@x");
  REQUIRE(&n.owning_shard("customer", n.add_customer("ann@x")) != &hers);
  for (const auto* const code : {"a", "b", "c", "d"}) n.add_order(n.add_product(code));
  testing::put_back(hers, earlier);
  const auto report = storage::verify_constraints(n.disks(), n[0].system(), quiet);
  CHECK(report.violations.empty());
  CHECK_THAT(report.notes.at(0), Contains("1 row of /customers were not checked"));
}

namespace handover {

// A newcomer takes over an address from a customer in another shard, in one transaction.
struct giver {
  std::int64_t giver_id = 0;
  static field_list fields() { return {field<&giver::giver_id>("giverId")}; }
};
struct take_over : command<"take_over", email, giver> {};
struct customer : state<"customer", email, remark, sponsor> {};
void evolve(customer& s, const email_changed& e) { s.email = e.new_email; }
result<outcome> decide(const customer&, const sign_up& c, const given&) { return record_event<signed_up>(c); }
result<outcome> decide(const customer&, const change_email& c, const given&) { return record_event<email_changed>(c); }
result<outcome> decide(const customer&, const take_over& c, const given& g) {
  if (g.replies.empty()) return ask<change_email>(new_email{"former@x"}).at(c.giver_id);
  return record_event<email_changed>(new_email{c.email});
}

system_declaration declare() {
  system_builder s("mail");
  s.context<customer>("customer", "customer", "customers")
      .handles<sign_up, change_email, take_over>()
      .records<signed_up, email_changed>()
      .asks<change_email>()
      .on_create<sign_up>()
      .unique(&customer::email);
  return std::move(s).build();
}

}  // namespace handover

TEST_CASE("verify: at no moment of a transaction across shards does it report a duplicate, although the stored rows have one") {
  shop n(handover::declare(), {2});
  const auto ann = n.add_customer("ann@x"), heir = n.add_customer("heir@x");
  const auto sent = n.owning_shard("customer", heir)
                        .send("customer", heir, compose<handover::take_over>(email{"ann@x"}, handover::giver{std::int64_t(ann)}));
  bool had_duplicate = false;
  while (n.step()) {
    const auto rows = n.disks();
    const auto email_of = [&](std::uint64_t id) {
      const auto& c = n[0].system().contexts[0];
      return storage::read_row(*n.owning_shard("customer", id).disk()->read(), *c.state, c.resource->id, id)
          ->row.as<handover::customer>()
          ->email;
    };
    had_duplicate = had_duplicate || email_of(ann) == email_of(heir);
    REQUIRE(storage::verify_constraints(rows, n[0].system(), quiet).violations.empty());
  }
  CHECK(sent->ok());
  CHECK(had_duplicate);
}

TEST_CASE("test kit: verify() fails while a row violates a constraint") {
  testing::test_node node(declare(unconstrained), {.shards = GENERATE(shard_id{1}, shard_id{3})});
  const auto ann = compose<sign_up>(email{"ann@x"}, remark{}, sponsor{});
  node.create(ann);
  const auto twin = node.create(ann);
  node.restart_with(declare());
  CHECK_THROWS_WITH(node.verify(), Contains("another customer has the same 'email'"));
  node.send(twin, compose<change_email>(new_email{"twin@x"}));
  node.verify();
}

}  // namespace crema::mail_order
