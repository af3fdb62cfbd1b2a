#include "cafeteria.hpp"

#include <string>
#include <utility>

#include <crema/devices.hpp>
#include <crema/kakaotalk.hpp>
#include <crema/payments.hpp>
#include <crema/system_builder.hpp>
#include "counter.hpp"
#include "customercenter.hpp"
#include "drink.hpp"
#include "guest_quota.hpp"
#include "menu.hpp"
#include "messages.hpp"
#include "order.hpp"
#include "payment.hpp"
#include "picture.hpp"
#include "placing.hpp"
#include "report.hpp"
#include "sale.hpp"
#include "shop.hpp"
#include "till.hpp"

namespace crema::cafeteria {

namespace {

constexpr auto has_lines = [](const lines& e) { return e.lines.has_value(); };
constexpr auto is_by_guest = [](const guest_digest& e) { return e.guest_digest.has_value(); };
constexpr auto the_till = [](const auto&) { return till_number; };

// Customers without a phone number live with the till, so that their orders need one shard only.
struct home_of_customer {
  std::uint64_t operator()(const phone_number& c) const { return c.phone_number.empty() ? till_number : placement_hash(c.phone_number); }
  std::uint64_t operator()(const place_basket& c) const { return (*this)(phone_number{c.phone.value_or("")}); }
};

auto sale_receipt(order_count count) {
  return [=](const auto& e, const event_meta& m) { return compose<issue_receipt>(e, order_id{m.number()}, count, reason{}); };
}

constexpr auto refund_receipt = [](const auto& e, const event_meta& m) {
  return compose<issue_receipt>(e, order_id{m.number()}, lines{e.returned}, order_count{has_units_left(e) ? 0 : -1});
};

auto refund_is(refund_state now) {
  return [=](const auto&) { return note_refund{now}; };
}

}  // namespace

system_declaration cafeteria() {
  system_builder s("cafeteria");
  s.setting({"menu.productsMax", std::int64_t{500}, "Maximum number of products on the menu. All are kept in memory.", 1, 1000});
  s.setting({"guests.unpaidMax", std::int64_t{200}, "Maximum number of unpaid orders of all guests. 0 disables guest orders.", 0,
             quota_places_max});
  s.setting(
      {"guests.unpaidPerAddressMax", std::int64_t{20}, "Maximum number of unpaid guest orders per network address.", 1, quota_places_max});

  s.context<order>("order", "order", "orders")
      .handles<place_order, cancel_order, revert_cancel, show_payment_page, confirm_order, close_order, note_refund,
               cancel_refunded_order>()
      .handles<place_basket, pay_order, amend_order, void_order, refund_order, note_partial_refund, attach_receipt, complete_cancel>()
      .records<ordered, order_canceled, order_cancel_reverted, payment_requested, payment_page_ready, order_closed, refund_changed>()
      .records<receipt_attached, unpaid_order_amended, order_amended, order_refunded, cancel_completed, repaid_by_provider>()
      .on_create<place_order>()
      .on_create<place_basket>("lines")
      .lives_with<place_order, place_basket>(home_of_customer{})
      .asks<approve_payment, payments::open_checkout, take_quota, lock_drink, confirm_made>()
      .pending_while(is_pending)
      .on_status<cancel_order>("OrderCanceled")
      .on_action<pay_order>("pay", can_be_paid)
      .on_action<amend_order>("amend", can_be_amended)
      .on_action<void_order>("void", can_be_voided)
      .on_action<refund_order>("refund", can_be_refunded)
      .finder("findByPhoneNumber", &order::phone_number)
      .finder_among("findByStatus", &order::status, {"AwaitingPayment"})
      .index(&order::create_time)
      .index(&order::amt)
      .index(&order::product_name, &order::amt)
      .permits_own("customer", &order::phone_number, {"read", "create", "OrderCanceled"})
      .permits_own(anonymous_role, &order::guest_digest, {"read", "create", "OrderCanceled"})
      .permits("barista", {"read", "create", "pay", "amend", "void"});

  s.context<payment>("payment", "payment", "payments")
      .handles<approve_payment, void_payment, cancel_payment, adjust_payment>()
      .records<payment_approved, payment_canceled, payment_adjusted>()
      .asks<count_sale>()
      .finder("findByOrderId", &payment::order_id)
      .permits_own("customer", &payment::phone_number, {"read"});

  s.context<drink>("drink", "drink", "drinks")
      .handles<make_drink, receipt_drink, finish_drink, cancel_drink, put_back_drink, hand_over_drink>()
      .handles<lock_drink, unlock_drink, amend_drink, confirm_made>()
      .records<drink_ordered, receipted, made, drink_canceled, cancel_failed, put_back, handed_over>()
      .records<drink_locked, drink_unlocked, drink_amended>()
      .on_status<receipt_drink>("Receipted")
      .on_status<finish_drink>("Made")
      .on_status<put_back_drink>("PaymentApproved")
      .on_status<hand_over_drink>("HandedOver")
      .finder("findByOrderId", &drink::order_id)
      .finder_among("findByStatus", &drink::status, {"PaymentApproved", "Receipted", "Made"})
      .permits_own("customer", &drink::phone_number, {"read"})
      .permits("barista", {"read", "Receipted", "Made", "PaymentApproved", "HandedOver"});

  s.context<sale>("sale", "sale", "sales")
      .handles<count_sale, uncount_sale>()
      .records<sale_counted, sale_uncounted>()
      .keyed_by<count_sale, uncount_sale>([](const auto& c) { return sale_key(c.phone_number, c.yyyymm); })
      .lives_with<count_sale, uncount_sale>(home_of_customer{})
      .finder("findByPhoneNumberAndYyyymm", &sale::phone_number, &sale::yyyymm)
      .permits_own("customer", &sale::phone_number, {"read"});

  s.context("customercenter");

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

  s.context<shop>("shop", "shop", "shops")
      .handles<set_up_shop>()
      .records<shop_set_up>()
      .keyed_by<set_up_shop>([](const auto&) { return "shop"; })
      .on_create<set_up_shop>()
      .is_reference_data()
      .sets_locale(&shop::currency, &shop::time_zone)
      .permits("customer", {"read"})
      .permits(anonymous_role, {"read"})
      .permits("barista", {"read"})
      .permits("display", {"read"});

  s.context("report");

  s.context<picture>("picture", "picture", "pictures")
      .handles<add_picture, remove_picture>()
      .records<picture_added, picture_removed>()
      .on_create<add_picture>()
      .on_remove<remove_picture>()
      .permits("customer", {"read"})
      .permits(anonymous_role, {"read"})
      .permits("barista", {"read"});

  s.context<till>("till", "till", "tills")
      .handles<prepare_till, issue_receipt, list_unpaid_order, unlist_open_order, close_day>()
      .records<day_opened, receipt_issued, unpaid_order_listed, open_order_unlisted, day_closed>()
      .on_action<close_day>("close");

  s.context<guest_quota>("guestQuota", "guestQuota", "guestQuotas")
      .handles<take_quota, release_quota, release_quota_later>()
      .records<quota_taken, quota_released>()
      .keyed_by<take_quota, release_quota, release_quota_later>([](const auto&) { return "guests"; })
      .lives_with<take_quota, release_quota, release_quota_later>(the_till);

  payments::declare(s, "/ui/order?number={number}");

  // Policies.
  s.whenever<payment_approved>().unless(&has_receipt::has_receipt).tell<make_drink>();

  s.whenever<order_canceled>().tell<cancel_drink>(number_as<order_id>);
  s.whenever<drink_canceled>().tell<cancel_payment>();
  s.whenever<cancel_failed>().tell<revert_cancel>();
  s.whenever<payment_canceled>().tell<uncount_sale>();

  // With a payment provider. The refund of a cancel comes last in its saga, so a cancel that fails refunds nothing.
  s.whenever<payments::checkout_opened>().tell<show_payment_page>();
  s.whenever<payments::checkout_paid>().tell<confirm_order>();
  s.whenever<payments::checkout_closed>().tell<close_order>();
  s.whenever<order_closed>().when([](const auto& e) { return e.status == order_status::order_canceled; }).tell<payments::cancel_checkout>();
  s.whenever<payment_canceled>().when([](const auto& e) { return e.has_checkout && !e.voided; }).tell<payments::cancel_checkout>();
  s.whenever<payments::refund_requested>().tell<note_refund>(refund_is(refund_state::pending));
  s.whenever<payments::checkout_refunded>().tell<cancel_refunded_order>().tell<note_refund>(refund_is(refund_state::refunded));
  s.whenever<payments::checkout_partly_refunded>().tell<note_partial_refund>();
  s.whenever<payments::refund_waived>().tell<note_refund>(refund_is(refund_state::refunded));  // paid at the counter
  s.whenever<payments::refund_failed>().tell<note_refund>(refund_is(refund_state::failed));

  // An order with lines. The till lists it while it is unpaid or unmade, and a guest's unpaid order has a place in the quota.
  constexpr auto of_order = number_as<order_id>;
  s.whenever<shop_set_up>().when([](const auto& e) { return e.name.has_value(); }).tell<prepare_till>().at(the_till);
  s.whenever<payment_requested>().when(has_lines).tell<list_unpaid_order>(of_order).at(the_till);
  s.whenever<unpaid_order_amended>().tell<unlist_open_order>(of_order).at(the_till).tell<list_unpaid_order>(of_order).at(the_till);
  s.whenever<ordered>().when(&was_unpaid::was_unpaid).tell<unlist_open_order>(of_order).at(the_till);
  s.whenever<order_closed>().when(has_lines).tell<unlist_open_order>(of_order).at(the_till);
  s.whenever<made>().when(has_lines).tell<unlist_open_order>().at(the_till);
  s.whenever<ordered>().when(is_by_guest).tell<release_quota>(of_order);
  s.whenever<order_closed>().when(is_by_guest).tell<release_quota_later>(of_order);

  // Each movement of money gets a receipt. The first receipt assigns the pickup number, and only then does the drink go on the board.
  s.whenever<ordered>().when(has_lines).tell<issue_receipt>(sale_receipt({1})).at(the_till);
  s.whenever<receipt_issued>().tell<attach_receipt>().at([](const auto& e) { return e.issued.order_id; });
  s.whenever<receipt_attached>().when([](const auto& e) { return e.order_count > 0; }).tell<make_drink>(of_order);
  s.whenever<order_amended>().tell<issue_receipt>(refund_receipt).at(the_till).tell<issue_receipt>(sale_receipt({0})).at(the_till);
  s.whenever<order_refunded>().tell<issue_receipt>(refund_receipt).at(the_till);
  s.whenever<drink_canceled>().when(has_lines).tell<complete_cancel>();
  s.whenever<cancel_completed>().tell<issue_receipt>(refund_receipt).at(the_till).tell<unlist_open_order>(of_order).at(the_till);

  // A difference is settled by the original payment method, and counted in the month of the original sale.
  s.whenever<order_amended>().tell<adjust_payment>().tell<amend_drink>();
  s.whenever<order_refunded>().tell<adjust_payment>();
  s.whenever<payment_adjusted>().when([](const auto& e) { return e.difference > 0; }).tell<count_sale>([](const auto& e) {
    return compose<count_sale>(e, amt{e.difference});
  });
  s.whenever<payment_adjusted>().when([](const auto& e) { return e.difference < 0; }).tell<uncount_sale>([](const auto& e) {
    return compose<uncount_sale>(e, amt{-e.difference}, voided{false});
  });
  s.whenever<payment_adjusted>().when(&has_checkout::has_checkout).tell<payments::refund_checkout_up_to>([](const auto& e) {
    return compose<payments::refund_checkout_up_to>(payments::refund_due{-*e.adjustment});
  });

  // Consistency checks, per order.
  s.book("payments", "Each valid order has a payment.")
      .left("orders", adds<ordered, order_cancel_reverted>, subtracts<order_canceled>)
      .right("payments", adds<payment_approved>, subtracts<payment_canceled>);

  s.book("amounts", "The amount paid equals the order total.")
      .sums(&amt::amt)
      .left("ordered", adds<ordered, order_cancel_reverted>, subtracts<order_canceled>,
            adds<order_amended, order_refunded>(&difference::difference))
      .right("paid", adds<payment_approved>, subtracts<payment_canceled>, adds<payment_adjusted>(&difference::difference));

  s.book("sales", "Every payment is counted as a sale.")
      .sums(&amt::amt)
      .left("paid", adds<payment_approved>, subtracts<payment_canceled>, adds<payment_adjusted>(&difference::difference))
      .right("sales", numbered_by(&order_id::order_id), adds<sale_counted>, subtracts<sale_uncounted>);

  s.book("drinks", "Each valid order has a drink.")
      .left("orders", adds<ordered, order_cancel_reverted>, subtracts<order_canceled>)
      .right("drinks", adds<drink_ordered>, subtracts<drink_canceled>(&was_known::was_known));

  const auto at_provider = [](const auto& e) { return e.has_checkout ? e.amt - e.adjustment.value_or(0) : 0; };
  const auto charged = [](const auto& e) { return e.price.amount; };
  s.book("money", "Every amount that the provider collected belongs to a valid order, or is due for a refund.")
      .left("paid", adds<payment_approved>(at_provider), subtracts<payment_canceled>(at_provider))
      .right("kept", adds<payments::checkout_paid>(charged), subtracts<payments::payment_revoked>(charged));

  const auto at_till = [](const auto& e) { return e.has_receipt ? e.amt : 0; };
  s.book("receipts", "The payments and refunds of an order with lines match its receipts.")
      .left("paid", adds<payment_approved>(at_till), subtracts<payment_canceled>(at_till), adds<payment_adjusted>(&difference::difference))
      .right("receipts", adds<receipt_attached>([](const auto& e) { return e.issued.amt; }));

  declare_messages(s);

  // Views.
  s.view<mypage>("customercenter", "mypage", "mypages")
      .projects<ordered, order_canceled, order_cancel_reverted, receipted, made, put_back, handed_over>()
      .projects<payment_requested, payment_page_ready, order_closed, refund_changed>()
      .projects<receipt_attached, unpaid_order_amended, order_amended, order_refunded, cancel_completed>()
      .plain_finder("findByPhoneNumber", &mypage::phone_number)
      .permits_own("customer", &mypage::phone_number, {"read"})
      .permits_own(anonymous_role, &mypage::guest_digest, {"read"});

  s.view<orderinfo>("customercenter", "orderinfo", "orderinfos")
      .selects_from("drink")
      .projects<drink_ordered, receipted, made, drink_canceled, put_back, handed_over, drink_amended>()
      .finder("findByOrderId", &orderinfo::order_id)
      .permits_own("customer", &orderinfo::phone_number, {"read"})
      .permits("barista", {"read"});

  s.view<sale_page>("customercenter", "salePage", "salePages")
      .projects<sale_counted, sale_uncounted>()
      .finder("findByPhoneNumber", &sale_page::phone_number)
      .finder(std::string(ledger_finder), &sale_page::phone_number, &sale_page::yyyymm)
      .permits_own("customer", &sale_page::phone_number, {"read"});

  s.view<pickup_row>("customercenter", "pickup", "pickups")
      .projects<drink_ordered, receipted, made, drink_canceled, put_back, handed_over>()
      .permits("barista", {"read"})
      .permits("display", {"read"});

  s.view<receipt_row>("report", "receipt", "receipts")
      .projects<receipt_issued>()
      .finder("findByYyyymm", &receipt::yyyymm)
      .finder("findByDay", &receipt::day)
      .finder("findByDayAndPickupNumber", &receipt::day, &receipt::pickup_number)
      .finder("findByOrderId", &receipt::order_id)
      .index(&receipt::day)
      .index(&receipt::amt)
      .permits("barista", {"read"});

  s.view<closed_day>("report", "closedDay", "closedDays")
      .projects<day_closed>()
      .finder("findByYyyymm", &closed_day::yyyymm)
      .finder("findByDay", &closed_day::day);

  s.view<daily_sale>("report", "dailySale", "dailySales")
      .projects<payment_approved, payment_canceled, receipt_issued>()
      .finder("findByYyyymm", &daily_sale::yyyymm)
      .finder("findByDay", &daily_sale::day)
      .finder(std::string(daily_sale_finder), &daily_sale::day, &daily_sale::product_name)
      .sum("sumOfMonth", "findByYyyymm")
      .sum("sumOfMonthByDay", "findByYyyymm", &daily_sale::day)
      .sum("sumOfMonthByProduct", "findByYyyymm", &daily_sale::product_name)
      .sum("sumOfMonthByDayAndProduct", "findByYyyymm", &daily_sale::day, &daily_sale::product_name)
      .sum("sumOfDayByProduct", "findByDay", &daily_sale::product_name)
      .index(&daily_sale::day)
      .sum_all("sum")
      .sum_all("sumByDay", &daily_sale::day)
      .sum_all("sumByProduct", &daily_sale::product_name)
      .sum_all("sumByDayAndProduct", &daily_sale::day, &daily_sale::product_name);

  kakaotalk::declare(s);
  devices::declare(s, {"barista", "display", "manager"});

  return std::move(s).build();
}

}  // namespace crema::cafeteria
