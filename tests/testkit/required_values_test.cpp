// A rule that requires a reply or a row which is missing fails only its own command.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include <crema/system_builder.hpp>
#include <crema/testing/test_node.hpp>

namespace crema::required_values_test {

using namespace crema::testing;

struct offer {
  std::string sku;
  std::int64_t price = 0;
  static field_list fields() { return {field<&offer::sku>("sku"), field<&offer::price>("price")}; }
};
struct article : state<"article", offer> {};
struct list_article : command<"list_article", offer> {};
struct article_listed : event<"ArticleListed", offer> {};
result<outcome> decide(const article&, const list_article& c, const given&) { return record_event<article_listed>(c); }

struct wish {
  std::string from;  ///< where the rule gets the price: "id", "key" or "reply". With any other value, the rule forgets to ask
  std::string sku;
  std::int64_t id = 0;
  static field_list fields() { return {field<&wish::from>("from"), field<&wish::sku>("sku"), field<&wish::id>("sourceId")}; }
};

struct supplier : state<"supplier", offer> {};
struct add_supplier : command<"add_supplier", offer> {};
struct ask_price : command<"ask_price", wish> {};
struct supplier_added : event<"SupplierAdded", offer> {};
result<outcome> decide(const supplier&, const add_supplier& c, const given&) { return record_event<supplier_added>(c); }
result<outcome> decide(const supplier& s, const ask_price&, const given&) { return nothing().answering<supplier_added>(s); }

struct quote : state<"quote", offer> {};
struct request_quote : command<"request_quote", wish> {};
struct quoted : event<"Quoted", offer> {};
result<outcome> decide(const quote&, const request_quote& c, const given& g) {
  if (c.from == "id") return record_event<quoted>(g.require<article>(c.id));
  if (c.from == "key") return record_event<quoted>(g.require<article>(c.sku));
  if (c.from == "reply" && g.replies.empty()) return ask<ask_price>(c).at(c.id);
  return record_event<quoted>(g.require_reply<supplier_added>());
}

system_declaration declare() {
  system_builder s("quotes");
  s.context<article>("article", "article", "articles")
      .handles<list_article>()
      .records<article_listed>()
      .keyed_by<list_article>(&offer::sku)
      .is_reference_data();
  s.context<supplier>("supplier", "supplier", "suppliers")
      .handles<add_supplier, ask_price>()
      .records<supplier_added>()
      .on_create<add_supplier>();
  s.context<quote>("quote", "quote", "quotes").handles<request_quote>().records<quoted>().asks<ask_price>().on_create<request_quote>();
  return std::move(s).build();
}

TEST_CASE("required values: a missing reply or row gets 500 and records nothing, and the node continues to serve") {
  using nlohmann::json;
  test_node node(declare(), {.shards = GENERATE(shard_id{1}, shard_id{3})});
  const auto article_id = node.create(compose<list_article>(offer{"tea", 30}));
  const auto supplier_id = node.create(compose<add_supplier>(offer{"tea", 30}));
  const std::vector<std::pair<json, json>> missing_and_present{
      {{{"from", "id"}, {"sourceId", 999}}, {{"from", "id"}, {"sourceId", article_id}}},
      {{{"from", "key"}, {"sku", "gin"}}, {{"from", "key"}, {"sku", "tea"}}},
      {{{"from", "nowhere"}}, {{"from", "reply"}, {"sourceId", supplier_id}}}};
  for (const auto& [missing, present] : missing_and_present) {
    CAPTURE(missing.dump());
    CHECK(node.request("POST", "/quotes", missing.dump()).status == 500);
    const auto served = node.request("POST", "/quotes", present.dump());
    REQUIRE(served.status == 201);
    CHECK(json::parse(served.body).at("price") == 30);
  }
  CHECK(json::parse(node.request("GET", "/quotes").body).at("_embedded").at("quotes").size() == missing_and_present.size());
}

TEST_CASE("required values: the error names the type that is missing") {
  CHECK_THROWS_AS(given{}.require_reply<supplier_added>(), std::logic_error);
  CHECK_THROWS_WITH(given{}.require_reply<supplier_added>(), Catch::Contains("SupplierAdded"));
}

}  // namespace crema::required_values_test
