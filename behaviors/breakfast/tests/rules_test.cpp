// The breakfast's rules, one aggregate at a time, and its policies.
#include "behaviors/breakfast/breakfast.hpp"

#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/testing/given_when_then.hpp>
#include "behaviors/breakfast/catalog.hpp"
#include "behaviors/breakfast/customer.hpp"
#include "behaviors/breakfast/delivery.hpp"
#include "behaviors/breakfast/order.hpp"
#include "behaviors/breakfast/pay.hpp"
#include "behaviors/breakfast/views.hpp"
#include "core/encoding/json.hpp"
#include "tests/behaviors/records.hpp"

namespace crema::breakfast::rules_test {

using namespace crema::testing;
using nlohmann::json;

namespace {

using customers = aggregate_fixture<customer>;
using catalogs = aggregate_fixture<catalog>;
using orders = aggregate_fixture<order>;
using pays = aggregate_fixture<pay>;
using deliveries = aggregate_fixture<delivery>;

const customer_facts ann{"Ann", "010", "Main Street 1", 44};
const customer_joined has_joined{ann, {11}};
const customer_left may_have_executed{ann, {11}};

const catalog_registered was_registered{{"toast", 100, 2.5_dec, 100}};
const catalog_removed was_removed{{"toast", 100, 2.5_dec, 0}};
const stock_changed was_taken{{"toast", 80, 2.5_dec, -20, 11}};

const place_order twenty{20, 1, 2};
const auto was_ordered = compose<ordered>(twenty, reported_status{}, parcel{"toast", "Main Street 1"});
const order_canceled was_canceled{{20, 1, 2, cancellation_status::canceled}};

const approve_pay to_pay{20, 50_dec, 1};
const paid was_paid{{11, 20, 50_dec, pay_status::paid, 1}};
const canceled was_refunded{{11, 20, 50_dec, pay_status::canceled, 1}};

const delivery_ordered was_prepared{{11, delivery_status::ordered}};
const shipped was_shipped{{11, delivery_status::started}};
const delivered was_delivered{{11, delivery_status::completed}};
const delivery_canceled was_stopped{{11, delivery_status::canceled}};

deliveries at_the_door(bool auto_ship) { return deliveries{}.where("autoShip", auto_ship); }

}  // namespace

TEST_CASE("breakfast customer: given nothing, when joined, then the customer exists with all submitted fields") {
  const auto e = only<customer_joined>(customers{}.when(join{ann}));
  CHECK(same(e, has_joined));
  const auto after = customers::of(e);
  CHECK(after.exists());
  CHECK(same(after.state, customer{ann, left{false}, own_id{11}}));
}

TEST_CASE("breakfast customer: given a customer, when joined again, then it is rejected") {
  customers::of(has_joined).when(join{ann}).then_rejected(rejection_kind::conflict);
}

TEST_CASE("breakfast customer: given a customer, when replaced, then omitted fields are cleared") {
  const auto e = only<customer_changed>(customers::of(has_joined).when(replace_customer{name{"Bea"}, contact{.address = "Side Street 2"}}));
  CHECK(same(e, customer_changed{customer_facts{name{"Bea"}, contact{.address = "Side Street 2"}}, {11}}));
  CHECK(
      same(customers::of(has_joined, e).state, customer{customer_facts{name{"Bea"}, contact{.address = "Side Street 2"}}, {false}, {11}}));
}

TEST_CASE("breakfast customer: given a customer, when changed, then the details are replaced, and an omitted name stays") {
  const auto past = customers::of(has_joined);
  CHECK(same(only<customer_changed>(past.when(compose<change_customer>(new_name{"Bea"}, ann))),
             customer_changed{customer_facts{"Bea", "010", "Main Street 1", 44}, {11}}));
  CHECK(same(only<customer_changed>(past.when(compose<change_customer>(new_name{}, contact{.address = "here"}))),
             customer_changed{customer_facts{name{"Ann"}, contact{.address = "here"}}, {11}}));
  CHECK(same(past.followed_by(customer_changed{customer_facts{name{"Bea"}, contact{.age = 1}}, {11}}).state,
             customer{customer_facts{name{"Bea"}, contact{.age = 1}}, {false}, {11}}));
}

TEST_CASE("breakfast customer: given a customer, when leaving, then the customer is archived") {
  const auto e = only<customer_left>(customers::of(has_joined).when(leave{}));
  CHECK(same(e, may_have_executed));
  const auto after = customers::of(has_joined, e);
  CHECK_FALSE(after.exists());
  CHECK(archived(after.state));
  CHECK_FALSE(archived(customers::of(has_joined).state));
}

TEST_CASE("breakfast customer: given a customer, when checked, then it returns the customer and changes nothing") {
  CHECK(same(only_answer<customer_joined>(customers::of(has_joined).when(check_customer{})), has_joined));
}

TEST_CASE("breakfast customer: given a missing or former customer, then replacing, changing, checking and leaving fail") {
  for (const auto& past : {customers{}, customers::of(has_joined, may_have_executed)}) {
    past.when(replace_customer{ann}).then_rejected(rejection_kind::not_found);
    past.when(compose<change_customer>(new_name{"Bea"}, ann)).then_rejected(rejection_kind::not_found);
    past.when(leave{}).then_rejected(rejection_kind::not_found);
    past.when(check_customer{}).then_rejected(rejection_kind::invalid, "customerid");
  }
}

TEST_CASE("breakfast customer: a partial change and a replacement can set anything to null, except the name") {
  const auto& change = type_of<change_customer>();
  for (const auto& f : change.fields) {
    INFO(f.name);
    CHECK(read_record(change, json{{std::string(f.name), nullptr}}).ok() == (f.name != "name"));
  }
  const auto none = read_record(change, json::object());
  REQUIRE(none.ok());
  CHECK(same(as<change_customer>(*none), change_customer{}));
  const auto one = read_record(change, json{{"age", 45}});
  REQUIRE(one.ok());
  CHECK(same(as<change_customer>(*one), compose<change_customer>(new_name{}, contact{.age = 45})));

  const auto& replace = type_of<replace_customer>();
  const auto nulls = read_record(replace, json{{"name", "Bea"}, {"phone", nullptr}, {"address", nullptr}, {"age", nullptr}});
  REQUIRE(nulls.ok());
  CHECK(same(as<replace_customer>(*nulls), replace_customer{name{"Bea"}, contact{}}));
  CHECK(invalid(read_record(replace, json{{"name", nullptr}}), "name"));
  CHECK(invalid(read_record(replace, json::object()), "name"));
}

TEST_CASE("breakfast customer: limits hold for a partial change as for a whole customer") {
  for (const auto* type : {&type_of<join>(), &type_of<replace_customer>(), &type_of<change_customer>()}) {
    INFO(type->name);
    CHECK(invalid(read_record(*type, json{{"name", ""}}), "name"));
    CHECK(invalid(read_record(*type, json{{"name", " \t\u3000\u00A0"}}), "name"));
    CHECK(invalid(read_record(*type, json{{"name", " Ann "}, {"address", "  "}}), "address"));
    CHECK(invalid(read_record(*type, json{{"name", std::string(101, 'a')}}), "name"));
    CHECK(invalid(read_record(*type, json{{"name", "Ann"}, {"age", -1}}), "age"));
    CHECK(invalid(read_record(*type, json{{"name", "Ann"}, {"age", 151}}), "age"));
    CHECK(invalid(read_record(*type, json{{"name", "Ann"}, {"phone", std::string(33, '1')}}), "phone"));
    CHECK(invalid(read_record(*type, json{{"name", "Ann"}, {"address", std::string(256, 'a')}}), "address"));
    CHECK(read_record(*type, json{{"name", std::string(100, 'a')}, {"age", 150}, {"phone", std::string(32, '1')}}).ok());
  }
}

TEST_CASE("breakfast foodCatalog: given nothing, when registered, then it exists, and its initial stock counts as a change") {
  const auto e = only<catalog_registered>(catalogs{}.when(register_catalog{"toast", 100, 2.5_dec}));
  CHECK(same(e, was_registered));
  CHECK(same(catalogs::of(e).state, catalog{"toast", 100, 2.5_dec, false}));
  CHECK(catalogs::of(e).exists());
}

TEST_CASE("breakfast foodCatalog: given a catalogue, when registered again, then it is rejected") {
  catalogs::of(was_registered).when(register_catalog{"toast", 100, 2.5_dec}).then_rejected(rejection_kind::conflict);
}

TEST_CASE("breakfast foodCatalog: given a catalogue, when replaced, then all of it is new and the change of stock is the difference") {
  const auto e = only<catalog_changed>(catalogs::of(was_registered).when(replace_catalog{"bagel", 30, 3_dec}));
  CHECK(same(e, catalog_changed{{"bagel", 30, 3_dec, -70}}));
  CHECK(same(catalogs::of(was_registered, e).state, catalog{"bagel", 30, 3_dec, false}));
}

TEST_CASE("breakfast foodCatalog: given a catalogue, when changed, then only what was sent changes") {
  const auto past = catalogs::of(was_registered);
  CHECK(same(only<catalog_changed>(past.when(change_catalog{new_offer{.name = "bagel"}})), catalog_changed{{"bagel", 100, 2.5_dec, 0}}));
  CHECK(same(only<catalog_changed>(past.when(change_catalog{new_offer{.stock = 130}})), catalog_changed{{"toast", 130, 2.5_dec, 30}}));
  CHECK(same(only<catalog_changed>(past.when(change_catalog{new_offer{.stock = 0}})), catalog_changed{{"toast", 0, 2.5_dec, -100}}));
  CHECK(same(only<catalog_changed>(past.when(change_catalog{new_offer{.price = 0_dec}})), catalog_changed{{"toast", 100, 0_dec, 0}}));
  CHECK(same(only<catalog_changed>(past.when(change_catalog{})), catalog_changed{{"toast", 100, 2.5_dec, 0}}));
}

TEST_CASE("breakfast foodCatalog: given a catalogue, when removed, then it is archived") {
  const auto e = only<catalog_removed>(catalogs::of(was_registered).when(remove_catalog{}));
  CHECK(same(e, was_removed));
  const auto after = catalogs::of(was_registered, e);
  CHECK_FALSE(after.exists());
  CHECK(archived(after.state));
  CHECK_FALSE(archived(catalogs::of(was_registered).state));
}

TEST_CASE("breakfast foodCatalog: given enough stock, when stock is taken, then it decreases by that quantity, down to zero") {
  const auto past = catalogs::of(was_registered);
  const auto e = only<stock_changed>(past.when(take_stock{20, 11}));
  CHECK(same(e, was_taken));
  CHECK(past.followed_by(e).state.stock == 80);
  const auto last = only<stock_changed>(past.when(take_stock{100, 11}));
  CHECK(last.stock == 0);
  CHECK(past.followed_by(last).exists());
  past.followed_by(last).when(take_stock{1, 11}).then_rejected(rejection_kind::conflict);
}

TEST_CASE("breakfast foodCatalog: given too few are left, when stock is taken, then it is rejected with what is left") {
  const auto r = catalogs::of(was_registered).when(take_stock{101, 11});
  r.then_rejected(rejection_kind::conflict);
  CHECK(r.why().detail.find("100") != std::string::npos);
  CHECK(r.why().detail.find("toast") != std::string::npos);
}

TEST_CASE("breakfast foodCatalog: given stock was taken, when given back, then it is there again, whatever the manager set meanwhile") {
  const auto past = catalogs::of(was_registered, was_taken);
  const auto e = only<stock_changed>(past.when(give_back_stock{20, 11}));
  CHECK(same(e, stock_changed{{"toast", 100, 2.5_dec, 20, 11}}));
  const auto set = past.followed_by(only<catalog_changed>(past.when(change_catalog{new_offer{.name = "bagel", .stock = 5}})));
  CHECK(same(only<stock_changed>(set.when(give_back_stock{20, 11})), stock_changed{{"bagel", 25, 2.5_dec, 20, 11}}));
}

TEST_CASE("breakfast foodCatalog: given no catalogue or a removed one, then nothing can be changed, removed or taken") {
  for (const auto& past : {catalogs{}, catalogs::of(was_registered, was_removed)}) {
    past.when(replace_catalog{"bagel", 30, 3_dec}).then_rejected(rejection_kind::not_found);
    past.when(change_catalog{}).then_rejected(rejection_kind::not_found);
    past.when(remove_catalog{}).then_rejected(rejection_kind::not_found);
    past.when(take_stock{1, 11}).then_rejected(rejection_kind::invalid, "foodcaltalogid");
  }
}

TEST_CASE("breakfast foodCatalog: given it was removed meanwhile, when stock is given back, then that is noted and it stays removed") {
  catalogs{}.when(give_back_stock{20, 11}).then_nothing();
  const auto past = catalogs::of(was_registered, was_taken, catalog_removed{{"toast", 80, 2.5_dec, 0}});
  const auto e = only<stock_changed>(past.when(give_back_stock{20, 11}));
  CHECK(same(e, stock_changed{{"toast", 100, 2.5_dec, 20, 11}}));
  CHECK_FALSE(past.followed_by(e).exists());
}

TEST_CASE("breakfast foodCatalog: a partial change cannot set anything to null, and its limits hold") {
  const auto& change = type_of<change_catalog>();
  for (const auto& f : change.fields) {
    INFO(f.name);
    CHECK(invalid(read_record(change, json{{std::string(f.name), nullptr}}), f.name));
  }
  for (const auto* type : {&type_of<register_catalog>(), &type_of<replace_catalog>(), &change}) {
    INFO(type->name);
    const json whole{{"name", "toast"}, {"stock", 1}, {"price", 1}};
    const json wrongs{{"name", ""}, {"stock", -1}, {"price", -0.5}};
    CHECK(read_record(*type, whole).ok());
    for (const auto& [name, wrong] : wrongs.items()) {
      auto sent = whole;
      sent[name] = wrong;
      CHECK(invalid(read_record(*type, sent), name));
    }
  }
}

TEST_CASE("breakfast foodCatalog: a price is returned as a decimal") {
  CHECK(answered(catalog{"toast", 100, 1000_dec, false}) == R"("name":"toast","stock":100,"price":1000.0)");
}

TEST_CASE("breakfast order: given nothing, when placed, then customer, stock and payment are asked in this order, each by its id") {
  auto past = orders{};
  const auto first = only_ask(past.when(twenty));
  CHECK(first.command.as<check_customer>() != nullptr);
  CHECK(first.to == 2);

  past = past.with(has_joined);
  const auto second = only_ask(past.when(twenty));
  CHECK(as<take_stock>(second.command).qty == 20);
  CHECK(as<take_stock>(second.command).for_order == 11);
  CHECK(second.to == 1);

  past = past.with(was_taken);
  const auto third = only_ask(past.when(twenty));
  CHECK(same(as<approve_pay>(third.command), to_pay));
  CHECK_FALSE(third.to.has_value());

  const auto e = only<ordered>(past.with(was_paid).when(twenty));
  CHECK(same(e, was_ordered));
  CHECK(same(orders::of(e).state, compose<order>(was_ordered)));
}

TEST_CASE("breakfast order: the amount is the quantity times the price at which the stock was taken") {
  const auto past = orders{}.with(has_joined).with(stock_changed{{"toast", 0, 1000_dec, -3, 11}});
  CHECK(as<approve_pay>(only_ask(past.when(place_order{3, 1, 2})).command).amount == 3000_dec);
  const auto dimes = orders{}.with(has_joined).with(stock_changed{{"mint", 0, 0.1_dec, -3, 11}});
  CHECK(as<approve_pay>(only_ask(dimes.when(place_order{3, 1, 2})).command).amount == 0.3_dec);
}

TEST_CASE("breakfast order: given another price than the customer has seen, when placed, then it is rejected before the payment") {
  const auto past = orders{}.with(has_joined).with(was_taken);
  past.when(compose<place_order>(twenty, seen_price{2_dec})).then_rejected(rejection_kind::conflict, "unitPrice");
  CHECK(same(as<approve_pay>(only_ask(past.when(compose<place_order>(twenty, seen_price{2.5_dec}))).command), to_pay));
}

TEST_CASE("breakfast order: given an order, when placed again, then it is rejected") {
  orders::of(was_ordered).when(twenty).then_rejected(rejection_kind::conflict);
  orders::of(was_ordered, was_canceled).when(twenty).then_rejected(rejection_kind::conflict);
}

TEST_CASE("breakfast order: given an order, when canceled, then it asks its delivery") {
  for (const auto& past : {orders::of(was_ordered), orders::of(was_ordered, order_status_changed{{20, 1, 2, delivery_status::started}})}) {
    const auto a = only_ask(past.when(cancel_order{}));
    CHECK(a.command.as<cancel_delivery>() != nullptr);
    CHECK_FALSE(a.to.has_value());
    const auto e = only<order_canceled>(past.with(was_stopped).when(cancel_order{}));
    CHECK(same(e, was_canceled));
    CHECK(past.followed_by(e).exists());
    CHECK(past.followed_by(e).state.status == delivery_status::canceled);
  }
}

TEST_CASE("breakfast order: given a canceled order, when canceled again, then nothing changes and nobody is asked") {
  orders::of(was_ordered, was_canceled).when(cancel_order{}).then_nothing();
}

TEST_CASE("breakfast order: given nothing, when canceled, then there is no such order") {
  orders{}.when(cancel_order{}).then_rejected(rejection_kind::not_found);
}

TEST_CASE("breakfast order: given an order, when the delivery reports, then its status follows, the same report twice changes nothing") {
  auto past = orders::of(was_ordered);
  for (const auto status : {delivery_status::started, delivery_status::completed}) {
    const auto e = only<order_status_changed>(past.when(note_delivery{status}));
    CHECK(same(e, order_status_changed{{20, 1, 2, status}}));
    past.apply(e);
    CHECK(past.state.status == status);
    past.when(note_delivery{status}).then_nothing();
  }
}

TEST_CASE("breakfast order: given a canceled order or none, when the delivery reports late, then nothing changes") {
  orders::of(was_ordered, was_canceled).when(note_delivery{delivery_status::started}).then_nothing();
  orders{}.when(note_delivery{delivery_status::started}).then_nothing();
}

TEST_CASE("breakfast order: responses use the irregular field names, and requests may also use the regular ones") {
  CHECK(answered(orders::of(was_ordered).state) == R"("qty":20,"foodcaltalogid":1,"customerid":2,"status":null)");
  for (const auto& sent :
       {json{{"qty", 20}, {"foodcaltalogid", 1}, {"customerid", 2}}, json{{"qty", 20}, {"foodCatalogId", 1}, {"customerId", 2}}}) {
    const auto r = read_record(type_of<place_order>(), sent);
    REQUIRE(r.ok());
    CHECK(same(as<place_order>(*r), twenty));
  }
  const auto& type = type_of<place_order>();
  CHECK(invalid(read_record(type, json{{"qty", 20}, {"foodcaltalogid", 1}, {"foodCatalogId", 1}, {"customerid", 2}}), "foodcaltalogid"));
  CHECK(invalid(read_record(type, json{{"qty", 0}, {"foodcaltalogid", 1}, {"customerid", 2}}), "qty"));
  CHECK(invalid(read_record(type, json{{"foodcaltalogid", 1}, {"customerid", 2}}), "qty"));
  CHECK(invalid(read_record(type, json{{"qty", 20}, {"customerid", 2}}), "foodcaltalogid"));
  CHECK(invalid(read_record(type, json{{"qty", 20}, {"foodcaltalogid", 1}}), "customerid"));
}

TEST_CASE("breakfast pay: given nothing, when approval is requested, then it is Paid under the order's id") {
  const auto e = only<paid>(pays{}.when(to_pay));
  CHECK(same(e, was_paid));
  CHECK(same_facts(pays::of(e).state, was_paid));
  CHECK(answered(pays::of(e).state) == R"("orderid":11,"amout":20,"amount":50.0,"status":"Paid")");
}

TEST_CASE("breakfast pay: given Paid, when approved again, then nothing changes and the first approval is returned") {
  CHECK(same(only_answer<paid>(pays::of(was_paid).when(approve_pay{1, 1_dec, 1})), was_paid));
}

TEST_CASE("breakfast pay: given it was canceled, when approval is requested, then it is rejected") {
  pays::of(was_paid, was_refunded).when(to_pay).then_rejected(rejection_kind::conflict);
}

TEST_CASE("breakfast pay: given Paid, when canceled, then it is still there") {
  const auto past = pays::of(was_paid);
  const auto refunded = only<canceled>(past.when(cancel_pay{}));
  CHECK(same(refunded, was_refunded));
  CHECK(past.followed_by(refunded).exists());
  CHECK(answered(past.followed_by(refunded).state) == R"("orderid":11,"amout":20,"amount":50.0,"status":"Order Canceled-payment")");
}

TEST_CASE("breakfast pay: given no payment or one already reversed, when canceled, then nothing changes") {
  for (const auto& past : {pays{}, pays::of(was_paid, was_refunded)}) past.when(cancel_pay{}).then_nothing();
}

TEST_CASE("breakfast delivery: given nothing and autoShip off, when prepared, then it is Ordered and waits") {
  const auto e = only<delivery_ordered>(at_the_door(false).when(prepare_delivery{}));
  CHECK(same(e, was_prepared));
  CHECK(same(deliveries::of(e).state, delivery{{11, delivery_status::ordered}}));
}

TEST_CASE("breakfast delivery: given nothing and autoShip on, when prepared, then it is Ordered and starts by itself") {
  const auto r = at_the_door(true).when(prepare_delivery{});
  REQUIRE(r.ok());
  REQUIRE(r->events.size() == 2);
  CHECK(r->asks.empty());
  CHECK(same(as<delivery_ordered>(r->events[0]), was_prepared));
  CHECK(same(as<shipped>(r->events[1]), was_shipped));
  CHECK(deliveries::of(was_prepared, was_shipped).state.status == delivery_status::started);
}

TEST_CASE("breakfast delivery: given a delivery in any state, when prepared again, then nothing changes") {
  for (const auto& past : {deliveries::of(was_prepared), deliveries::of(was_prepared, was_shipped),
                           deliveries::of(was_prepared, was_shipped, was_delivered), deliveries::of(was_prepared, was_stopped)})
    for (const bool on : {false, true}) past.where("autoShip", on).when(prepare_delivery{}).then_nothing();
}

TEST_CASE("breakfast delivery: Ordered → Delivery Start → Delivery Completed, and the same status twice changes nothing") {
  auto past = deliveries::of(was_prepared);
  const auto first = only<shipped>(past.when(start_delivery{}));
  CHECK(same(first, was_shipped));
  past.apply(first);
  CHECK(past.state.status == delivery_status::started);
  past.when(start_delivery{}).then_nothing();
  const auto second = only<delivered>(past.when(complete_delivery{}));
  CHECK(same(second, was_delivered));
  past.apply(second);
  CHECK(past.state.status == delivery_status::completed);
  past.when(complete_delivery{}).then_nothing();
}

TEST_CASE("breakfast delivery: given it was sent by mistake, when put back, then it waits to be sent again") {
  auto past = deliveries::of(was_prepared, was_shipped);
  past.apply(only<delivery_put_back>(past.when(put_back_delivery{})));
  CHECK(past.state.status == delivery_status::ordered);
  past.when(put_back_delivery{}).then_nothing();
  CHECK(same(only<shipped>(past.when(start_delivery{})), was_shipped));
}

TEST_CASE("breakfast delivery: any other status change is rejected, naming the current and the requested status") {
  const auto rejected = [](const deliveries& past, const auto& command, std::string_view is, std::string_view to) {
    const auto r = past.when(command);
    r.then_rejected(rejection_kind::conflict);
    CHECK(r.why().detail.find("'" + std::string(is) + "'") != std::string::npos);
    CHECK(r.why().detail.find("'" + std::string(to) + "'") != std::string::npos);
  };
  rejected(deliveries::of(was_prepared), complete_delivery{}, "Ordered", "Delivery Completed");
  rejected(deliveries::of(was_prepared, was_shipped, was_delivered), start_delivery{}, "Delivery Completed", "Delivery Start");
  rejected(deliveries::of(was_prepared, was_shipped, was_delivered), put_back_delivery{}, "Delivery Completed", "Ordered");
  rejected(deliveries::of(was_prepared, was_stopped), put_back_delivery{}, "Cancelled-delivery", "Ordered");
  rejected(deliveries::of(was_prepared, was_stopped), start_delivery{}, "Cancelled-delivery", "Delivery Start");
  rejected(deliveries::of(was_prepared, was_stopped), complete_delivery{}, "Cancelled-delivery", "Delivery Completed");
}

TEST_CASE("breakfast delivery: given nothing, then there is no delivery to start or complete") {
  deliveries{}.when(start_delivery{}).then_rejected(rejection_kind::not_found);
  deliveries{}.when(complete_delivery{}).then_rejected(rejection_kind::not_found);
  deliveries{}.when(put_back_delivery{}).then_rejected(rejection_kind::not_found);
}

TEST_CASE(
    "breakfast delivery: given it has not arrived, when its order is canceled, then it is Cancelled-delivery, twice changes nothing") {
  for (const auto& past : {deliveries::of(was_prepared), deliveries::of(was_prepared, was_shipped)}) {
    const auto e = only<delivery_canceled>(past.when(cancel_delivery{}));
    CHECK(same(e, was_stopped));
    const auto after = past.followed_by(e);
    CHECK(after.exists());
    CHECK(after.state.status == delivery_status::canceled);
    CHECK(same(only_answer<delivery_canceled>(after.when(cancel_delivery{})), was_stopped));
  }
}

TEST_CASE("breakfast delivery: given it has arrived, when its order is canceled, then it is rejected") {
  deliveries::of(was_prepared, was_shipped, was_delivered).when(cancel_delivery{}).then_rejected(rejection_kind::conflict);
}

TEST_CASE("breakfast delivery: given the cancel comes before the order's message, then the delivery is ordered and canceled at once") {
  const auto r = deliveries{}.when(cancel_delivery{});
  REQUIRE(r.ok());
  REQUIRE(r->events.size() == 2);
  CHECK(same(as<delivery_ordered>(r->events[0]), was_prepared));
  CHECK(same(as<delivery_canceled>(r->events[1]), was_stopped));
  CHECK(same(as<delivery_canceled>(r->answer), was_stopped));
}

TEST_CASE("breakfast: an order prepares its delivery, whose steps are noted at the order") {
  const auto system = breakfast::breakfast();
  CHECK(policy_command_names(system, was_ordered) == std::vector<std::string>{"prepare_delivery"});
  for (const auto& t : policy_commands(system, was_ordered)) CHECK_FALSE(t.to.has_value());
  const auto start = policy_commands(system, was_shipped), end = policy_commands(system, was_delivered);
  REQUIRE(start.size() == 1);
  REQUIRE(end.size() == 1);
  CHECK(as<note_delivery>(start[0].command).status == delivery_status::started);
  CHECK(as<note_delivery>(end[0].command).status == delivery_status::completed);
  CHECK_FALSE(start[0].to.has_value());
}

TEST_CASE("breakfast: a canceled delivery takes the payment back, and that gives the stock back to its catalogue") {
  const auto system = breakfast::breakfast();
  CHECK(policy_command_names(system, was_stopped) == std::vector<std::string>{"cancel_pay"});
  const auto all = policy_commands(system, was_refunded);
  REQUIRE(all.size() == 1);
  CHECK(as<give_back_stock>(all[0].command).qty == 20);
  CHECK(as<give_back_stock>(all[0].command).for_order == 11);
  CHECK(all[0].to == 1);
}

TEST_CASE("breakfast: the remaining events send no commands") {
  const auto system = breakfast::breakfast();
  CHECK(policy_commands(system, was_canceled).empty());
  CHECK(policy_commands(system, order_status_changed{{20, 1, 2, delivery_status::started}}).empty());
  CHECK(policy_commands(system, was_paid).empty());
  CHECK(policy_commands(system, was_prepared).empty());
  CHECK(policy_commands(system, was_taken).empty());
  CHECK(policy_commands(system, may_have_executed).empty());
  CHECK(system.notifications.empty());
}

TEST_CASE("breakfast: deliveries start automatically by default, and every event has the attribute me") {
  const auto system = breakfast::breakfast();
  REQUIRE(system.settings.size() == 1);
  CHECK(defaults_of(system).at("autoShip") == setting_value(true));
  CHECK(system.event_attributes == std::vector<std::pair<std::string, bool>>{{"me", true}});
}

TEST_CASE("breakfast: only a customer and a catalogue can be archived") {
  for (const auto& c : breakfast::breakfast().contexts) {
    INFO(c.name);
    CHECK(static_cast<bool>(c.archived) == (c.name == "customer" || c.name == "foodCatalog"));
  }
}

TEST_CASE("breakfast myOrders: an order's row follows its delivery") {
  projection<my_order> page(breakfast::breakfast(), "myOrder");
  page.apply(was_ordered);
  CHECK(same(page.row(), my_order{11, 2, 1, 20, {}}));
  page.apply(was_prepared);
  CHECK(same(page.row(), my_order{11, 2, 1, 20, 11, delivery_status::ordered}));
  page.apply(was_shipped);
  CHECK(page.row().status == delivery_status::started);
  page.apply(was_delivered);
  CHECK(same(page.row(), my_order{11, 2, 1, 20, 11, delivery_status::completed}));
  CHECK(page.size() == 1);
}

TEST_CASE("breakfast myOrders: a canceled order's row stays, canceled, a delivery without an order makes none") {
  projection<my_order> page(breakfast::breakfast(), "myOrder");
  page.apply(was_ordered).apply(was_prepared).apply(was_stopped);
  CHECK(same(page.row(), my_order{11, 2, 1, 20, 11, delivery_status::canceled}));
  page.apply(was_prepared, 12).apply(was_shipped, 12).apply(was_delivered, 12).apply(was_stopped, 12);
  CHECK(page.size() == 1);
  CHECK(answered(page.row()) == R"("orderid":11,"customerid":2,"foodcatlogid":1,"qty":20,"deliveryid":11,"status":"Cancelled-delivery")");
}

TEST_CASE("breakfast foodCatalogViews: a catalogue's row follows its stock") {
  projection<catalog_view> page(breakfast::breakfast(), "foodCatalogView");
  page.apply(was_registered);
  CHECK(same(page.row(), catalog_view{11, "toast", 100, 2.5_dec}));
  page.apply(was_taken);
  CHECK(page.row().stock == 80);
  page.apply(catalog_changed{{"bagel", 100, 3_dec, 20}});
  CHECK(same(page.row(), catalog_view{11, "bagel", 100, 3_dec}));
  page.apply(stock_changed{{"bagel", 90, 3_dec, -10, 11}}).apply(stock_changed{{"bagel", 110, 3_dec, 20, 11}});
  CHECK(same(page.row(), catalog_view{11, "bagel", 110, 3_dec}));
  CHECK(page.size() == 1);
}

TEST_CASE("breakfast foodCatalogViews: a removed catalogue's row goes, and stock that comes late does not bring it back") {
  projection<catalog_view> page(breakfast::breakfast(), "foodCatalogView");
  page.apply(was_registered, 1).apply(was_registered, 2).apply(was_removed, 1);
  CHECK(page.size() == 1);
  page.apply(was_taken, 1);
  CHECK(page.size() == 1);
  CHECK(page.row(2).stock == 100);
}

}  // namespace crema::breakfast::rules_test
