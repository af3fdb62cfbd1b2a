// An erasure rewrites rows without locks, and must keep the constraints true by itself.
#include "core/operations/operations.hpp"
#include "tests/actors/disk_image.hpp"
#include "tests/constraints/shop.hpp"

namespace crema::mail_order {

using Catch::Contains;

namespace {

void forget(shop& n, const std::string& subject) {
  auto& first = n.shard_of("customer");
  const auto completed = [&] {
    const auto all = first.node().show(operations::list_erasures{})["erasures"];
    return std::count_if(all.begin(), all.end(), [](const nlohmann::json& e) { return e.at("state") == "complete"; });
  };
  const auto before = completed();
  first.node().run(operations::forget{{subject}, false}, [](const auto&) {});
  for (int i = 0; i < 1000 && completed() == before; ++i) n.wait(20ms, 20ms);
  REQUIRE(completed() == before + 1);
}

}  // namespace

TEST_CASE("erasure: erased people are no duplicates of each other, and their addresses are free again") {
  shop n(edition{}, GENERATE(testing::layouts()));
  const auto ingeborg = n.add_customer("Ingeborg@x", "likes tea"), other = n.add_customer("first@x");
  n.change(other, "Wilhelmina@x");  // the address arrives in a field with another name
  n.add_customer("");
  forget(n, name_of("customer", ingeborg));
  forget(n, name_of("customer", other));
  n.verify();
  CHECK(n.is_checked());
  const auto rows = n.rows<customer>("customer");
  CHECK_THAT(rows.at(ingeborg).email, Catch::StartsWith("forgotten-"));
  CHECK_THAT(rows.at(other).email, Catch::StartsWith("forgotten-"));
  CHECK(rows.at(ingeborg).remark.empty());
  for (shard_id s = 0; s < n.size(); ++s)
    for (const auto& [where, bytes] : testing::image_of(n[s]))
      REQUIRE_THAT(where.second + bytes, !Contains("ngeborg") && !Contains("ilhelmina"));

  const auto again = n.add_customer("ingeborg@x");
  CHECK(n.try_sign_up("INGEBORG@x").rejected.value().kind == rejection_kind::conflict);
  forget(n, name_of("customer", again));
  n.check_at_rest();
}

namespace initials {

struct initial {
  std::string initial;
  static field_list fields() { return {field<&initial::initial>("initial")}; }
};
struct customer : state<"customer", initial> {};
void evolve(customer& s, const signed_up& e) { s.initial = e.email.substr(0, 1); }
result<outcome> decide(const customer&, const sign_up& c, const given&) { return record_event<signed_up>(c); }

}  // namespace initials

TEST_CASE("erasure: if evolve derives a duplicate from the erased values, then health reports the rows") {
  system_builder s("mail");
  s.context<initials::customer>("customer", "customer", "customers")
      .handles<sign_up>()
      .records<signed_up>()
      .on_create<sign_up>()
      .unique(&initials::customer::initial);
  shop n(std::move(s).build(), {1});
  n.add_customer("ann@x");
  n.add_customer("bob@x");
  forget(n, "customer/1");
  forget(n, "customer/2");
  n.finish_check();
  CHECK(n.violators() == std::set<std::string>{"customer/1", "customer/2"});
}

namespace accounts {

struct holder {
  std::string holder;
  static field_list fields() { return {field<&holder::holder>("holder")}; }
};
struct account : state<"account", email, sku> {};
struct open_account : command<"open_account", email, sku> {};
struct account_opened : event<"AccountOpened", email, sku> {};
result<outcome> decide(const account&, const open_account& c, const given&) { return record_event<account_opened>(c); }
struct card : state<"card", holder, remark> {};
struct issue : command<"issue", holder, remark> {};
struct issued : event<"Issued", holder, remark> {};
result<outcome> decide(const card&, const issue& c, const given&) { return record_event<issued>(c); }

void build(auto key_of, auto reference) {
  system_builder s("bank");
  s.context<account>("account", "account", "accounts").handles<open_account>().records<account_opened>().keyed_by<open_account>(key_of);
  s.context<card>("card", "card", "cards").handles<issue>().records<issued>().on_create<issue>().references(reference, "account");
  std::move(s).build();
}

}  // namespace accounts

TEST_CASE("erasure: a reference by key is a mistake if an erasure would replace the key or the reference") {
  const auto by_email = [](const accounts::open_account& c) { return c.sku + "|" + c.email; };
  const auto by_code = [](const accounts::open_account& c) { return c.sku; };
  CHECK_THROWS_WITH(accounts::build(by_email, &accounts::card::holder), Contains("by a key that is personal data"));
  CHECK_THROWS_WITH(accounts::build(by_code, &accounts::card::remark), Contains("refer to it by its id"));
  CHECK_NOTHROW(accounts::build(by_code, &accounts::card::holder));
}

}  // namespace crema::mail_order
