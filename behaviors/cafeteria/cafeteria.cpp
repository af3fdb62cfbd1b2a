#include "cafeteria.hpp"

#include <string>
#include <utility>

#include <crema/devices.hpp>
#include <crema/kakaotalk.hpp>
#include <crema/payments.hpp>
#include <crema/system_builder.hpp>
#include "customercenter.hpp"
#include "drink.hpp"
#include "menu.hpp"
#include "order.hpp"
#include "payment.hpp"
#include "report.hpp"
#include "sale.hpp"
#include "shop.hpp"

namespace crema::cafeteria {

namespace {

// An order and its drink have one number.
auto say(std::string order_status, std::string english, std::string korean) {
  return [=](const auto& e, const event_meta& m) {
    const auto& text = e.language == spoken::ko ? korean : english;
    return notification{e.phone_number, text, "order", m.number(), order_status, std::string(literal_of(e.language)), e.email};
  };
}

template <class Member>
auto has(Member member, auto wanted) {
  return [=](const auto& e) { return e.*member == wanted; };
}

auto refund_is(refund_state now) {
  return [=](const auto&) { return note_refund{now}; };
}

}  // namespace

system_declaration cafeteria() {
  system_builder s("cafeteria");
  s.setting({"menu.productsMax", std::int64_t{500}, "Products that the menu may have. All of them are kept in memory.", 1, 1000});

  s.context<order>("order", "order", "orders")
      .handles<place_order, cancel_order, revert_cancel, show_payment_page, confirm_order, close_order, note_refund,
               cancel_refunded_order>()
      .records<ordered, order_canceled, order_cancel_reverted, payment_requested, payment_page_ready, order_closed, refund_changed>()
      .on_create<place_order>()
      .placed_by<place_order>(&place_order::phone_number)
      .asks<approve_payment, payments::open_checkout>()
      .pending_while(lacks_payment_page)
      .on_status<cancel_order>("OrderCanceled")
      .finder("findByPhoneNumber", &order::phone_number)
      .lets_own("customer", &order::phone_number, {"read", "create", "OrderCanceled"})
      .lets("barista", {"read"});

  s.context<payment>("payment", "payment", "payments")
      .handles<approve_payment, void_payment, cancel_payment>()
      .records<payment_approved, payment_canceled>()
      .asks<count_sale>()
      .finder("findByOrderId", &payment::order_id)
      .lets_own("customer", &payment::phone_number, {"read"});

  s.context<drink>("drink", "drink", "drinks")
      .handles<make_drink, receipt_drink, finish_drink, cancel_drink, put_back_drink, hand_over_drink>()
      .records<drink_ordered, receipted, made, drink_canceled, cancel_failed, put_back, handed_over>()
      .on_status<receipt_drink>("Receipted")
      .on_status<finish_drink>("Made")
      .on_status<put_back_drink>("PaymentApproved")
      .on_status<hand_over_drink>("HandedOver")
      .finder("findByOrderId", &drink::order_id)
      .finder_among("findByStatus", &drink::status, {"PaymentApproved", "Receipted", "Made"})
      .lets_own("customer", &drink::phone_number, {"read"})
      .lets("barista", {"read", "Receipted", "Made", "PaymentApproved", "HandedOver"});

  s.context<sale>("sale", "sale", "sales")
      .handles<count_sale, uncount_sale>()
      .records<sale_counted, sale_uncounted>()
      .keyed_by<count_sale, uncount_sale>([](const auto& c) { return sale_key(c.phone_number, c.yyyymm); })
      .placed_by<count_sale, uncount_sale>(&phone_number::phone_number)
      .finder("findByPhoneNumberAndYyyymm", &sale::phone_number, &sale::yyyymm)
      .lets_own("customer", &sale::phone_number, {"read"});

  s.context("customercenter");

  s.context<product>("menu", "product", "products")
      .handles<add_product, change_product, remove_product>()
      .records<product_added, product_changed, product_removed>()
      .on_create<add_product>()
      .on_patch<change_product>()
      .on_remove<remove_product>()
      .is_reference_data()
      .lets("customer", {"read"})
      .lets("barista", {"read"});

  s.context<shop>("shop", "shop", "shops")
      .handles<set_up_shop>()
      .records<shop_set_up>()
      .keyed_by<set_up_shop>([](const auto&) { return "shop"; })
      .on_create<set_up_shop>()
      .is_reference_data()
      .lets("customer", {"read"})
      .lets("barista", {"read"});

  s.context("report");

  payments::declare(s, "/ui/my-orders");

  // Who tells whom.
  s.whenever<payment_approved>().tell<make_drink>();

  s.whenever<order_canceled>().tell<cancel_drink>(number_as<order_id>);
  s.whenever<drink_canceled>().tell<cancel_payment>();
  s.whenever<cancel_failed>().tell<revert_cancel>();
  s.whenever<payment_canceled>().tell<uncount_sale>();

  // With a payment provider. The refund of a cancel comes last in its saga, so a cancel that fails refunds nothing.
  s.whenever<payments::checkout_opened>().tell<show_payment_page>();
  s.whenever<payments::checkout_paid>().tell<confirm_order>();
  s.whenever<payments::checkout_closed>().tell<close_order>();
  s.whenever<order_closed>().when(has(&order_closed::status, order_status::order_canceled)).tell<payments::cancel_checkout>();
  s.whenever<payment_canceled>().when([](const auto& e) { return e.has_checkout && !e.voided; }).tell<payments::cancel_checkout>();
  s.whenever<payments::refund_requested>().tell<note_refund>(refund_is(refund_state::pending));
  s.whenever<payments::checkout_refunded>().tell<cancel_refunded_order>().tell<note_refund>(refund_is(refund_state::refunded));
  s.whenever<payments::refund_waived>().tell<note_refund>(refund_is(refund_state::refunded));  // paid at the counter
  s.whenever<payments::refund_failed>().tell<note_refund>(refund_is(refund_state::failed));

  // What must agree, order by order.
  s.book("payments", "Each order that stands has its payment.")
      .left("orders", adds<ordered, order_cancel_reverted>, takes<order_canceled>)
      .right("payments", adds<payment_approved>, takes<payment_canceled>);

  s.book("amounts", "What is paid is what the order costs.")
      .sums(&amt::amt)
      .left("ordered", adds<ordered, order_cancel_reverted>, takes<order_canceled>)
      .right("paid", adds<payment_approved>, takes<payment_canceled>);

  s.book("sales", "What is paid is counted as a sale.")
      .sums(&amt::amt)
      .left("paid", adds<payment_approved>, takes<payment_canceled>)
      .right("sales", numbered_by(&order_id::order_id), adds<sale_counted>, takes<sale_uncounted>);

  s.book("drinks", "Each order that stands has its drink.")
      .left("orders", adds<ordered, order_cancel_reverted>, takes<order_canceled>)
      .right("drinks", adds<drink_ordered>, takes<drink_canceled>(&was_known::was_known));

  const auto at_provider = [](const auto& e) { return e.has_checkout ? e.amt : 0; };
  const auto charged = [](const auto& e) { return e.price.amount; };
  s.book("money", "What the provider took belongs to an order that stands, or is to be given back.")
      .left("paid", adds<payment_approved>(at_provider), takes<payment_canceled>(at_provider))
      .right("kept", adds<payments::checkout_paid>(charged), takes<payments::payment_revoked>(charged));

  // What the customer is told.
  const auto* const center = "customercenter";
  s.whenever<ordered>().notify(center, say("Ordered", "Your Order is Ordered", "주문이 접수되었습니다"));
  s.whenever<receipted>().notify(center, say("Receipted", "Your Order is Receipted", "음료를 만들고 있습니다"));
  s.whenever<made>().notify(center, say("Made", "Your Order is Made\nCome and Take it, Please!", "음료가 준비되었습니다\n찾아가 주세요!"));
  s.whenever<put_back>().notify(
      center, say("Ordered", "Your Order is Ordered again\nIt was not started yet", "주문이 다시 대기 중입니다\n아직 만들기 전입니다"));
  s.whenever<handed_over>().notify(center, say("HandedOver", "Your Order is HandedOver\nEnjoy it!", "음료를 전달했습니다\n맛있게 드세요!"));
  const auto say_canceled = say("OrderCanceled", "Your Order is OrderCanceled", "주문이 취소되었습니다");
  s.whenever<order_canceled>().notify(center, say_canceled);
  s.whenever<cancel_failed>().notify(
      center, say("CancelFailed", "Your Order is already started. You cannot cancel!!", "이미 만들기 시작해서 취소할 수 없습니다"));
  s.whenever<order_closed>().when(has(&order_closed::status, order_status::order_canceled)).notify(center, say_canceled);
  s.whenever<order_closed>()
      .when(has(&order_closed::status, order_status::expired))
      .notify(center, say("Expired", "Your Order was not paid in time", "결제 시간이 지나 주문이 만료되었습니다"));
  s.whenever<order_closed>()
      .when(has(&order_closed::status, order_status::payment_failed))
      .notify(center, say("PaymentFailed", "Your payment failed\nPlease order again", "결제에 실패했습니다\n다시 주문해 주세요"));
  s.whenever<refund_changed>()
      .when(has(&refund_changed::refund, refund_state::refunded))
      .notify(center, say("Refunded", "Your payment is refunded", "환불이 완료되었습니다"));
  s.whenever<refund_changed>()
      .when(has(&refund_changed::refund, refund_state::failed))
      .notify(center, say("RefundFailed", "Your refund failed\nPlease ask at the counter", "환불에 실패했습니다\n매장에 문의해 주세요"));

  // What people look at.
  s.view<mypage>("customercenter", "mypage", "mypages")
      .takes<ordered, order_canceled, order_cancel_reverted, receipted, made, put_back, handed_over>()
      .takes<payment_requested, payment_page_ready, order_closed, refund_changed>()
      .plain_finder("findByPhoneNumber", &mypage::phone_number)
      .lets_own("customer", &mypage::phone_number, {"read"});

  s.view<orderinfo>("customercenter", "orderinfo", "orderinfos")
      .takes<drink_ordered, receipted, made, drink_canceled, put_back, handed_over>()
      .finder("findByOrderId", &orderinfo::order_id)
      .lets_own("customer", &orderinfo::phone_number, {"read"})
      .lets("barista", {"read"});

  s.view<sale_page>("customercenter", "salePage", "salePages")
      .takes<sale_counted, sale_uncounted>()
      .finder("findByPhoneNumber", &sale_page::phone_number)
      .finder(std::string(ledger_finder), &sale_page::phone_number, &sale_page::yyyymm)
      .lets_own("customer", &sale_page::phone_number, {"read"});

  s.view<daily_sale>("report", "dailySale", "dailySales")
      .takes<payment_approved, payment_canceled>()
      .finder("findByYyyymm", &daily_sale::yyyymm)
      .finder("findByDay", &daily_sale::day)
      .finder(std::string(daily_sale_finder), &daily_sale::day, &daily_sale::product_name)
      .sum("sumOfMonth", "findByYyyymm")
      .sum("sumOfMonthByDay", "findByYyyymm", &daily_sale::day)
      .sum("sumOfMonthByProduct", "findByYyyymm", &daily_sale::product_name)
      .sum("sumOfMonthByDayAndProduct", "findByYyyymm", &daily_sale::day, &daily_sale::product_name)
      .sum("sumOfDayByProduct", "findByDay", &daily_sale::product_name);

  kakaotalk::declare(s);
  devices::declare(s, {"barista", "display", "manager"});

  return std::move(s).build();
}

}  // namespace crema::cafeteria
