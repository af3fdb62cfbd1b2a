// References and unique constraints as an HTTP client sees them: in `_links`, in problems, and in the OpenAPI document.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>
#include <set>

#include <crema/system_builder.hpp>
#include <crema/testing/test_node.hpp>

namespace crema::reference_links_test {

using namespace crema::testing;
using nlohmann::json;
using optional_id = std::optional<std::int64_t>;

struct contact {
  std::string email;
  bool has_left = false;
  static field_list fields() { return {field<&contact::email>("email"), field<&contact::has_left>("hasLeft")}; }
};
struct customer : state<"customer", contact> {};
struct join : command<"join", contact> {};
struct leave : command<"leave"> {};
struct customer_changed : event<"CustomerChanged", contact> {};
result<outcome> decide(const customer&, const join& c, const given&) { return record_event<customer_changed>(c); }
result<outcome> decide(const customer& s, const leave&, const given&) { return record_event<customer_changed>(contact{s.email, true}); }
bool archived(const customer& s) { return s.has_left; }

struct code {
  std::string code;
  static field_list fields() { return {field<&code::code>("code").mandatory().length(1, 40)}; }
};
struct product : state<"product", code> {};
struct add_product : command<"add_product", code> {};
struct product_added : event<"ProductAdded", code> {};
result<outcome> decide(const product&, const add_product& c, const given&) { return record_event<product_added>(c); }

struct line {
  std::optional<std::string> sku;
  static field_list fields() { return {field<&line::sku>("sku")}; }
};
struct parties {
  optional_id customer_id, payer_id, payer, order_id, refund;
  std::vector<std::int64_t> guest_ids;
  std::vector<line> lines;
  static field_list fields() {
    return {field<&parties::customer_id>("customerId"),
            field<&parties::payer_id>("payerId"),
            field<&parties::payer>("payer"),
            field<&parties::order_id>("orderId"),
            field<&parties::refund>("refund"),
            field<&parties::guest_ids>("guestIds").items(0, 5),
            field<&parties::lines>("lines").items(0, 5)};
  }
};
struct informer {
  optional_id informer_id;
  static field_list fields() { return {field<&informer::informer_id>("informerId")}; }
};
struct order : state<"order", parties, hidden<informer>> {};
struct place_order : command<"place_order", parties> {};
struct refund_order : command<"refund_order"> {};
struct ordered : event<"Ordered", parties, hidden<informer>> {};
result<outcome> decide(const order&, const place_order& c, const given&) { return record_event<ordered>(c, informer{c.customer_id}); }
result<outcome> decide(const order&, const refund_order&, const given&) { return nothing(); }

struct bill_id {
  std::int64_t bill_id = 0;
  static field_list fields() { return {field<&bill_id::bill_id>("billId")}; }
};
struct invoice : state<"invoice", bill_id> {};
struct issue_invoice : command<"issue_invoice", bill_id> {};
struct invoice_issued : event<"InvoiceIssued", bill_id> {};
result<outcome> decide(const invoice&, const issue_invoice& c, const given&) { return record_event<invoice_issued>(c); }

system_declaration declare() {
  system_builder s("shop");
  s.context<customer>("customer", "customer", "customers")
      .handles<join, leave>()
      .records<customer_changed>()
      .unique_ignoring_case(&contact::email)
      .on_create<join>()
      .on_remove<leave>();
  s.context<product>("product", "product", "products")
      .handles<add_product>()
      .records<product_added>()
      .keyed_by<add_product>(&code::code)
      .on_create<add_product>();
  s.context<order>("order", "order", "orders")
      .handles<place_order, refund_order>()
      .records<ordered>()
      .references(&parties::customer_id, "customer")
      .references(&parties::payer_id, "customer")
      .references(&parties::payer, "customer")
      .references(&parties::order_id, "order")
      .references(&parties::refund, "order")
      .references(&parties::guest_ids, "customer")
      .references(&line::sku, "product")
      .references(&informer::informer_id, "customer")
      .on_create<place_order>()
      .on_action<refund_order>("refund");
  s.context<invoice>("invoice", "invoice", "invoices")
      .handles<issue_invoice>()
      .records<invoice_issued>()
      .child_of<issue_invoice>("order", &bill_id::bill_id)
      .references(&bill_id::bill_id, "order");
  s.whenever<ordered>().tell<issue_invoice>(id_as<bill_id>);
  return std::move(s).build();
}

struct shop {
  json created(const char* collection, const json& body) {
    const auto response = node.request("POST", collection, body.dump());
    INFO(response.body);
    REQUIRE(response.status == 201);
    return json::parse(response.body);
  }
  json read(const std::string& path) {
    const auto response = node.request("GET", path);
    REQUIRE(response.status == 200);
    return json::parse(response.body);
  }
  static std::string path_of(const json& link) {
    const std::string url = link.at("href");
    return url.substr(url.find('/', url.find("//") + 2));
  }
  json follow(const json& link) { return read(path_of(link)); }

  test_node node{declare()};
};

std::set<std::string> names_in(const json& object) {
  std::set<std::string> names;
  for (const auto& member : object.items()) names.insert(member.key());
  return names;
}

TEST_CASE_METHOD(shop, "reference links: each link leads to the resource that its field names, and no name is used twice") {
  const auto ann = created("/customers", {{"email", "ann@x"}}), bob = created("/customers", {{"email", "bob@x"}});
  const auto first = created("/orders", json::object()), second = created("/orders", json::object());
  const auto placed = created("/orders", {{"customerId", ann["id"]},
                                          {"payerId", bob["id"]},
                                          {"payer", ann["id"]},
                                          {"orderId", first["id"]},
                                          {"refund", second["id"]},
                                          {"guestIds", {bob["id"], ann["id"], bob["id"]}}});
  const auto& links = placed.at("_links");
  CHECK(names_in(links) ==
        std::set<std::string>{"self", "order", "refund", "customer", "payerId", "payer", "orderId", "refundRef", "guests", "lines.sku"});
  CHECK(follow(links.at("customer")) == ann);
  CHECK(follow(links.at("payerId")) == bob);
  CHECK(follow(links.at("payer")) == ann);
  CHECK(follow(links.at("orderId")) == first);
  CHECK(follow(links.at("refundRef")) == second);
  CHECK(links.at("guests") == json::array({bob["_links"]["self"], ann["_links"]["self"], bob["_links"]["self"]}));
  CHECK(follow(links.at("order")) == placed);
  CHECK(path_of(links.at("refund")) == path_of(links.at("self")) + "/refund");
  CHECK(read("/orders").at("_embedded").at("orders").back() == placed);
}

TEST_CASE_METHOD(shop, "reference links: null has no link, and an empty list has an empty array") {
  const auto links = created("/orders", json::object()).at("_links");
  CHECK(names_in(links) == std::set<std::string>{"self", "order", "refund", "guests", "lines.sku"});
  CHECK(links.at("guests") == json::array());
}

TEST_CASE_METHOD(shop, "reference links: a key is escaped, so that its link can be followed") {
  const std::string key = GENERATE("A-17", "a/b?c#d", "50% \"off\"\\", "{녹차}+&");
  const auto added = created("/products", {{"code", key}});
  const auto links = created("/orders", {{"lines", {{{"sku", nullptr}}, {{"sku", key}}}}}).at("_links").at("lines.sku");
  REQUIRE(links.is_array());
  REQUIRE(links.size() == 1);
  CHECK(names_in(links.front()) == std::set<std::string>{"href"});
  CHECK(follow(links.front()) == added);
}

TEST_CASE_METHOD(shop, "reference links: a child has one link to its parent, even if the parent's id is a reference") {
  const auto placed = created("/orders", json::object());
  const auto body = node.request("GET", "/invoices/" + read("/invoices").at("_embedded").at("invoices").at(0).at("id").dump()).body;
  const auto links = json::parse(body).at("_links");
  CHECK(names_in(links) == std::set<std::string>{"self", "invoice", "order"});
  CHECK(body.find("\"order\"") == body.rfind("\"order\""));
  CHECK(follow(links.at("order")) == placed);
}

TEST_CASE_METHOD(shop, "reference links: the OpenAPI document lists each link, and no hidden field") {
  const auto document = read("/openapi.json");
  CHECK(document.dump().find("informer") == std::string::npos);
  const auto& fields = document.at("components").at("schemas").at("order").at("properties");
  const auto& links = fields.at("_links").at("properties");
  CHECK(names_in(links) ==
        std::set<std::string>{"self", "order", "refund", "customer", "payerId", "payer", "orderId", "refundRef", "guests", "lines.sku"});
  for (const auto& link : links.items())
    CHECK(link.value().at("type") == (link.key() == "guests" || link.key() == "lines.sku" ? "array" : "object"));
  CHECK(fields.at("customerId").at("x-crema-reference") == json{{"collection", "customers"}, {"by", "id"}, {"link", "customer"}});
  CHECK(fields.at("guestIds").at("description") == "Refers to /customers by id; see the link `guests`.");
  const auto& line = document.at(json::json_pointer(fields.at("lines").at("items").at("$ref").get<std::string>().substr(1)));
  CHECK(line.at("properties").at("sku").at("x-crema-reference").at("by") == "key");
  CHECK(names_in(read("/profile/orders").at("properties").at("_links").at("properties")) == names_in(links));
}

TEST_CASE_METHOD(shop, "reference links: the OpenAPI document describes the responses that constraints cause") {
  const auto paths = read("/openapi.json").at("paths");
  const auto check = [&](const http_response& got, const json& operation, int status, const char* sentence, const char* field) {
    CHECK(static_cast<int>(got.status) == status);
    CHECK(json::parse(got.body).value("field", "") == field);
    CHECK(operation.at("responses").contains(std::to_string(status)));
    CHECK_THAT(operation.at("description").get<std::string>(), Catch::Contains(std::to_string(status) + sentence));
  };
  const auto ann = created("/customers", {{"email", "ann@x"}});
  created("/orders", {{"customerId", ann["id"]}});
  check(node.request("POST", "/customers", R"({"email": "Ann@x"})"), paths.at("/customers").at("post"), 409,
        " if another customer has the same `email`, ignoring case.", "email");
  check(node.request("POST", "/orders", R"({"lines": [{}, {"sku": "gin"}]})"), paths.at("/orders").at("post"), 422,
        " if `customerId` or `payerId`", "lines[1].sku");
  check(node.request("DELETE", path_of(ann["_links"]["self"])), paths.at("/customers/{id}").at("delete"), 409,
        " if the command would remove the customer while a resource in /orders", "");
  CHECK_THAT(paths.at("/products").at("post").at("description").get<std::string>(), !Catch::Contains("409"));
}

}  // namespace crema::reference_links_test
