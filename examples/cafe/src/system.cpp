// The declaration: which contexts there are, what they accept over HTTP, and how they react to each other. Start at declare().
#include "system.hpp"

#include <string>
#include <utility>

#include <crema/devices.hpp>
#include <crema/payments.hpp>
#include <crema/system_builder.hpp>
#include "adjustment.hpp"
#include "counter.hpp"
#include "customercenter.hpp"
#include "guest_quota.hpp"
#include "menu.hpp"
#include "messages.hpp"
#include "picture.hpp"
#include "placing.hpp"
#include "report.hpp"
#include "reversal.hpp"

namespace cafe {

namespace {

constexpr auto of_order = id_as<order_id>;
constexpr auto its_order = [](const issued_receipt& e) { return e.issued.order_id; };
constexpr auto the_till = [](const auto&) { return till_number; };

// Chooses the shard of an order. Orders without a phone number go to the till's shard, so that they involve only one shard.
struct home_of_customer {
  std::uint64_t operator()(const phone_number& c) const { return c.phone_number.empty() ? till_number : placement_hash(c.phone_number); }
  std::uint64_t operator()(const place_order& c) const { return (*this)(phone_number{c.phone.value_or("")}); }
};

void declare_shop(system_builder& s) {
  s.context<shop>("shop", "shop", "shops")
      .handles<set_up_shop>()
      .records<shop_set_up>()
      .keyed_by<set_up_shop>([](const auto&) { return "shop"; })
      .on_create<set_up_shop>()
      .is_reference_data()
      .sets_time_zone(&shop::time_zone)
      .permits("customer", {"read"})
      .permits(anonymous_role, {"read"})
      .permits("barista", {"read"})
      .permits("display", {"read"});
}

void declare_menu(system_builder& s) {
  s.setting({"menu.productsMax", std::int64_t{500}, "Maximum number of products on the menu. All are kept in memory.", 1, 1000});

  s.context<product>("menu", "product", "products")
      .handles<add_product, change_product, set_availability, remove_product>()
      .records<product_added, product_changed, product_removed>()
      .on_create<add_product>()
      .on_patch<change_product>()
      .on_remove<remove_product>()
      .on_action<set_availability>("availability")
      .is_reference_data()
      .permits("customer", {"read"})
      .permits(anonymous_role, {"read"})
      .permits("barista", {"read", "availability"});

  s.context<picture>("picture", "picture", "pictures")
      .handles<add_picture, remove_picture>()
      .records<picture_added, picture_removed>()
      .on_create<add_picture>()
      .on_remove<remove_picture>()
      .permits("customer", {"read"})
      .permits(anonymous_role, {"read"})
      .permits("barista", {"read"});
}

void declare_orders(system_builder& s) {
  s.context<order>("order", "order", "orders")
      .handles<place_order, cancel_order, pay_order, amend_order, void_order, refund_order>()
      .handles<show_payment_page, confirm_order, note_decline, close_order, note_refund, cancel_refunded_order, adjust_order>()
      .handles<attach_receipt, confirm_adjustment, cancel_unpaid_order>()
      .records<payment_requested, payment_page_ready, online_payment_failed, unpaid_order_amended, order_closed>()
      .records<ordered, receipt_attached, order_voided, order_refunded, refund_changed, order_adjusted, adjustment_confirmed>()
      .asks<payments::open_checkout, take_quota, confirm_unmade, confirm_made, tell_whether_made>()
      .colocated_with<place_order>(home_of_customer{})
      .pending_while(is_pending)
      .keeps_timers_after_erasure()
      .on_create<place_order>()
      .on_status<cancel_order>("OrderCanceled")
      .on_action<pay_order>("pay", can_be_paid)
      .on_action<amend_order>("amend", waits_at_counter)
      .on_action<void_order>("void", can_be_voided)
      .on_action<refund_order>("refund", can_be_refunded)
      .finder("findByPhoneNumber", &order::phone_number)
      .finder_among("findByStatus", &order::status, {"AwaitingPayment", "PaymentFailed", "Expired", "OrderCanceled"})
      .finder_among("findByRefund", &order::refund, {"Pending", "Failed"})
      .index(&order::create_time)
      .index(&order::day)
      .permits_own("customer", &order::phone_number, {"read", "create", "OrderCanceled"})
      .permits_own(anonymous_role, &order::guest_digest, {"read", "create", "OrderCanceled"})
      .permits("barista", {"read", "create", "pay", "amend", "void"});
}

// A drink goes on the board once the sale's receipt has assigned its pickup number.
void declare_drinks(system_builder& s) {
  s.context<drink>("drink", "drink", "drinks")
      .handles<make_drink, receipt_drink, finish_drink, put_back_drink, reopen_drink, hand_over_drink>()
      .handles<void_drink, refund_drink, confirm_unmade, confirm_made, tell_whether_made>()
      .records<drink_ordered, receipted, made, put_back, reopened, handed_over, drink_voided, drink_refunded>()
      .on_status<receipt_drink>("Receipted")
      .on_status<finish_drink>("Made")
      .on_status<put_back_drink>("PaymentApproved")
      .on_status<hand_over_drink>("HandedOver")
      .on_action<reopen_drink>("reopen", can_be_reopened)
      .finder("findByOrderId", &drink::order_id)
      .finder_among("findByStatus", &drink::status, {"PaymentApproved", "Receipted", "Made"})
      .permits_own("customer", &drink::phone_number, {"read"})
      .permits("barista", {"read", "Receipted", "Made", "PaymentApproved", "HandedOver", "reopen"});

  const auto of_receipt = [](const auto& e) {
    return compose<make_drink>(e, order_id{e.issued.order_id}, lines{e.issued.lines}, tender{e.issued.method},
                               paid_in_mode{e.issued.payment_mode});
  };
  const auto is_sale = [](const receipt_attached& e) { return e.issued.kind == receipt_kind::sale; };
  const auto was_voided_first = [is_sale](const receipt_attached& e) { return is_sale(e) && e.status == order_status::order_canceled; };
  s.whenever<receipt_attached>().when(is_sale).tell<make_drink>(of_receipt);
  s.whenever<receipt_attached>().when(was_voided_first).tell<void_drink>();
  s.whenever<order_voided>().tell<void_drink>();
  s.whenever<order_refunded>().tell<refund_drink>();

  s.invariant("drinks", "Each valid order has a drink.")
      .left("orders", adds<ordered>, subtracts<order_voided>)
      .right("drinks", adds<drink_ordered>, subtracts<drink_voided>);
}

// The till lists an order while it is unpaid, and from its sale's receipt until it is made.
void declare_till(system_builder& s) {
  s.context<till>("till", "till", "tills")
      .handles<prepare_till, issue_receipt, issue_adjustment, list_unpaid_order, list_unmade_order, unlist_open_order, count_drawer,
               close_day, correct_day>()
      .records<day_opened, float_changed, receipt_issued, unpaid_order_listed, unmade_order_listed, open_order_unlisted, drawer_counted,
               day_closed, non_sale_entered>()
      .on_action<count_drawer>("count")
      .on_action<close_day>("close")
      .on_action<correct_day>("correct-day");

  s.whenever<shop_set_up>().tell<prepare_till>().at(the_till);
  s.whenever<payment_requested>().tell<list_unpaid_order>(of_order).at(the_till);
  s.whenever<unpaid_order_amended>().tell<unlist_open_order>(of_order).at(the_till).tell<list_unpaid_order>(of_order).at(the_till);
  s.whenever<ordered>().when(&was_unpaid::was_unpaid).tell<unlist_open_order>(of_order).at(the_till);
  s.whenever<order_closed>().tell<unlist_open_order>(of_order).at(the_till);
  s.whenever<made>().tell<unlist_open_order>().at(the_till);
  s.whenever<reopened>().tell<list_unmade_order>().at(the_till);
  s.whenever<drink_voided>().unless(&was_made::was_made).tell<unlist_open_order>().at(the_till);
  const auto ends_unmade = [](const drink_refunded& e) { return e.status == drink_status::drink_canceled && !e.was_made; };
  s.whenever<drink_refunded>().when(ends_unmade).tell<unlist_open_order>().at(the_till);
}

// Each movement of money gets a receipt. Messages are sent in the order of their policies, so this must follow declare_till().
void declare_receipts(system_builder& s) {
  const auto of_sale = [](const ordered& e, const event_meta& m) {
    return compose<issue_receipt>(e, order_id{m.id}, reason{}, order_count{1});
  };
  const auto of_return = [](const return_facts& e, const event_meta& m) {
    return compose<issue_receipt>(e, order_id{m.id}, lines{e.returned}, order_count{has_units_left(e.lines) ? 0 : -1});
  };
  const auto of_void = [of_return](const order_voided& e, const event_meta& m) {
    return compose<issue_receipt>(of_return(e, m), is_void{true});
  };
  s.whenever<ordered>().tell<issue_receipt>(of_sale).at(the_till);
  s.whenever<order_voided>().tell<issue_receipt>(of_void).at(the_till);
  s.whenever<order_refunded>().tell<issue_receipt>(of_return).at(the_till);
  s.whenever<receipt_issued>().unless([](const auto& e) { return e.issued.is_adjustment; }).tell<attach_receipt>().at(its_order);

  s.invariant("receipts", "The payment and the refunds of an order match its receipts.")
      .left("paid", adds<ordered>([](const auto& e) { return e.amt.amount; }),
            adds<order_voided, order_refunded>([](const returned& e) { return total_of(e.returned).amount; }))
      .right("receipts", adds<receipt_attached>([](const auto& e) { return e.issued.amt.amount; }));
}

void declare_online_payments(system_builder& s) {
  payments::declare(s, "/ui/order?id={id}");

  s.whenever<payments::checkout_opened>().tell<show_payment_page>();
  s.whenever<payments::checkout_paid>().tell<confirm_order>();
  s.whenever<payments::payment_declined>().tell<note_decline>();
  s.whenever<payments::checkout_closed>().tell<close_order>();

  const auto is_online = [](const tender& e) { return e.method == payment_method::provider; };
  s.whenever<order_closed>().when([](const auto& e) { return e.status == order_status::order_canceled; }).tell<payments::cancel_checkout>();
  s.whenever<ordered>().when([](const auto& e) { return e.was_unpaid && e.is_taken_by_staff(); }).tell<payments::cancel_checkout>();
  s.whenever<order_voided>().when(is_online).tell<payments::cancel_checkout>();
  s.whenever<order_refunded>().when(is_online).tell<payments::refund_checkout_up_to>([](const auto& e) {
    return compose<payments::refund_checkout_up_to>(payments::refund_due{e.refunded->amount},
                                                    payments::tax_free_due{tax_free_part(e.lines, &line::refunded_qty)});
  });

  s.whenever<payments::checkout_refunded>().tell<cancel_refunded_order>();
  s.whenever<payments::refund_balance_changed>().tell<note_refund>();
}

// The payments module compares its takings with the provider's records. The invariant here compares those takings with the till's receipts.
void declare_adjustments(system_builder& s) {
  s.whenever<payments::takings_adjusted>().when(payments::has_order).tell<adjust_order>();
  s.whenever<payments::takings_adjusted>()
      .unless(payments::has_order)
      .tell_each<issue_adjustment>([](const auto& e) { return receipts_for(adjustment_facts::of(e), {}, {}); })
      .at(the_till);
  s.whenever<order_adjusted>()
      .tell_each<issue_adjustment>([](const order_adjusted& e, const event_meta& m) { return receipts_for(e, {m.id}, {e.weights}); })
      .at(the_till);
  s.whenever<receipt_issued>()
      .when([](const auto& e) { return e.issued.is_adjustment && e.issued.order_id != 0; })
      .tell<confirm_adjustment>()
      .at(its_order);

  const auto online = [](const issued_receipt& e) { return e.issued.method == payment_method::provider ? e.issued.amt.amount : 0; };
  s.invariant("money", "The online receipts of an order equal the takings of its payment.")
      .left("receipts", adds<receipt_attached, adjustment_confirmed>(online), adds<order_adjusted>(loss_in))
      .right("takings", adds<payments::checkout_paid>([](const auto& e) { return e.price.amount; }),
             adds<payments::balance_changed>([](const auto& e) { return payments::has_order(e) ? e.takings : 0; }));
}

void declare_guest_quota(system_builder& s) {
  s.setting({"guests.unpaidMax", std::int64_t{400}, "Maximum number of unpaid orders of all guests. 0 disables guest orders.", 0,
             quota_places_max});
  s.setting(
      {"guests.unpaidPerAddressMax", std::int64_t{40}, "Maximum number of unpaid guest orders per network address.", 1, quota_places_max});

  s.context<guest_quota>("guestQuota", "guestQuota", "guestQuotas")
      .handles<take_quota, release_quota, release_quota_later>()
      .records<quota_taken, quota_released, quota_yielded>()
      .keyed_by<take_quota, release_quota, release_quota_later>([](const auto&) { return "guests"; })
      .colocated_with<take_quota, release_quota, release_quota_later>(the_till);

  const auto is_by_guest = [](const guest_digest& e) { return e.guest_digest.has_value(); };
  s.whenever<ordered>().when(is_by_guest).tell<release_quota>(of_order);
  s.whenever<order_closed>().when(is_by_guest).tell<release_quota_later>(of_order);
  s.whenever<quota_yielded>().tell<cancel_unpaid_order>().at([](const quota_yielded& e) { return e.order_id; });
}

void declare_customer_center(system_builder& s) {
  s.context("customercenter");

  s.view<mypage>("customercenter", "mypage", "mypages")
      .per_aggregate()
      .projects<payment_requested, payment_page_ready, online_payment_failed, unpaid_order_amended, order_closed, ordered,
                receipt_attached>()
      .projects<order_voided, order_refunded, refund_changed>()
      .projects<drink_ordered, receipted, made, put_back, reopened, handed_over, drink_refunded>()
      .plain_finder("findByPhoneNumber", &mypage::phone_number)
      .permits_own("customer", &mypage::phone_number, {"read"})
      .permits_own(anonymous_role, &mypage::guest_digest, {"read"});

  s.view<pickup_row>("customercenter", "pickup", "pickups")
      .per_aggregate()
      .projects<drink_ordered, receipted, made, put_back, reopened, handed_over, drink_voided, drink_refunded>()
      .permits("barista", {"read"})
      .permits("display", {"read"});

  s.whenever<receipt_attached>().notify("customercenter", receipt_message);
  s.whenever<made>().notify("customercenter", ready_message);
}

template <class Row>
void declare_receipt_list(system_builder& s, std::string name, std::string collection) {
  s.view<Row>("report", std::move(name), std::move(collection))
      .append_only()
      .template projects<receipt_issued>()
      .finder("findByYyyymm", &receipt::yyyymm)
      .finder("findByDay", &receipt::day)
      .finder("findByDayAndPickupNumber", &receipt::day, &receipt::pickup_number)
      .finder("findByOrderId", &receipt::order_id)
      .finder("findByAmount", inside(&receipt::amt, &money::amount))
      .index(&receipt::day)
      .permits("barista", {"read"});
}

void declare_reports(system_builder& s) {
  s.context("report");

  declare_receipt_list<receipt_row>(s, "receipt", "receipts");
  declare_receipt_list<test_receipt_row>(s, "testReceipt", "testReceipts");

  s.view<non_sale_row>("report", "nonSale", "nonSales").append_only().projects<non_sale_entered>().index(&non_sale::day);

  s.view<drawer_count>("report", "drawerCount", "drawerCounts").append_only().projects<drawer_counted>().index(&drawer_count::day);

  s.view<reversal>("report", "reversal", "reversals")
      .append_only()
      .projects<receipt_issued, order_closed>()
      .finder("findByDay", &reversal::day);

  s.view<cash_float_row>("report", "cashFloat", "cashFloats").selects_from("shop").projects<shop_set_up>();

  s.view<closed_day>("report", "closedDay", "closedDays")
      .append_only()
      .projects<day_closed>()
      .finder("findByYyyymm", &closed_day::yyyymm)
      .finder("findByDay", &closed_day::day);

  s.view<daily_sale>("report", "dailySale", "dailySales")
      .of_one_aggregate(till_number)
      .projects<receipt_issued>()
      .finder(std::string(daily_sale_finder), &daily_sale::day, &daily_sale::product_name, &daily_sale::tax_rate, &daily_sale::method)
      .index(&daily_sale::day)
      .sum_all("sum")
      .sum_all("sumByDay", &daily_sale::day)
      .sum_all("sumByProduct", &daily_sale::product_name)
      .sum_all("sumByTaxRateAndPaymentMethod", &daily_sale::tax_rate, &daily_sale::method)
      .sum_all("sumByDayAndProduct", &daily_sale::day, &daily_sale::product_name);
}

}  // namespace

system_declaration declare() {
  system_builder s("cafe");
  s.staff_roles({"barista", "display"});
  declare_shop(s);
  declare_menu(s);
  declare_orders(s);
  declare_drinks(s);
  declare_till(s);
  declare_receipts(s);
  declare_online_payments(s);
  declare_adjustments(s);
  declare_guest_quota(s);
  declare_customer_center(s);
  declare_reports(s);
  devices::declare(s, {"barista", "display", "manager"});
  return std::move(s).build();
}

}  // namespace cafe
