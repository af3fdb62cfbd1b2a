// The declaration of the cafeteria: its contexts, policies, notifications, views and invariants. It corresponds to an event storming board.
#include "cafeteria.hpp"

#include <utility>

#include <crema/kakaotalk.hpp>
#include <crema/system_builder.hpp>
#include "customercenter.hpp"
#include "drink.hpp"
#include "order.hpp"
#include "payment.hpp"
#include "sale.hpp"

namespace crema::cafeteria {

namespace {

// Returns a function that builds a notification about an order. It also works for the events of a drink, because a drink has the same id as
// its order.
auto status_message(const char* new_status, const char* text) {
  return [=](const auto& e, const event_meta& m) {
    return notification{.to = e.phone_number, .text = text, .about = "order", .about_id = m.id, .status = new_status, .language = "en"};
  };
}

}  // namespace

void declare(system_builder& s) {
  s.staff_roles({"barista"});
  s.spring_compatible();

  s.context<order>("order", "order", "orders")
      .handles<place_order, cancel_order, revert_cancel>()
      .records<ordered, order_canceled, order_cancel_reverted>()
      .asks<approve_payment>()
      .placed_by<place_order>(&place_order::phone_number)
      .on_create<place_order>()
      .on_status<cancel_order>("OrderCanceled")
      .finder("findByPhoneNumber", &order::phone_number)
      .index(&order::create_time)
      .index(&order::amt)
      .index(&order::product_name, &order::amt)
      .permits_own("customer", &order::phone_number, {"read", "create", "OrderCanceled"})
      .permits("barista", {"read"});

  s.context<payment>("payment", "payment", "payments")
      .handles<approve_payment, cancel_payment>()
      .records<payment_approved, payment_canceled>()
      .asks<count_sale>()
      .finder("findByOrderId", &payment::order_id)
      .permits_own("customer", &payment::phone_number, {"read"});

  s.context<drink>("drink", "drink", "drinks")
      .handles<make_drink, receipt_drink, finish_drink, cancel_drink>()
      .records<drink_ordered, receipted, made, drink_canceled, cancel_failed>()
      .on_status<receipt_drink>("Receipted")
      .on_status<finish_drink>("Made")
      .finder("findByOrderId", &drink::order_id)
      .finder_among("findByStatus", &drink::status, {"PaymentApproved", "Receipted"})
      .permits_own("customer", &drink::phone_number, {"read"})
      .permits("barista", {"read", "Receipted", "Made"});

  s.context<sale>("sale", "sale", "sales")
      .handles<count_sale, uncount_sale>()
      .records<sale_counted, sale_uncounted>()
      .overlaps<count_sale, uncount_sale>()
      .keyed_by<count_sale, uncount_sale>([](const auto& c) { return sale_key(c.phone_number, c.yyyymm); })
      .placed_by<count_sale, uncount_sale>(&phone_number::phone_number)
      .finder("findByPhoneNumberAndYyyymm", &sale::phone_number, &sale::yyyymm)
      .permits_own("customer", &sale::phone_number, {"read"});

  s.context("customercenter");

  // Policies. A paid order goes to the barista.
  s.whenever<payment_approved>().tell<make_drink>();

  // The saga that cancels an order. The drink decides whether it is too late; if it is, the order's cancellation is reverted.
  s.whenever<order_canceled>().tell<cancel_drink>(id_as<order_id>);
  s.whenever<drink_canceled>().tell<cancel_payment>();
  s.whenever<payment_canceled>().tell<uncount_sale>();
  s.whenever<cancel_failed>().tell<revert_cancel>();

  // Notifications.
  s.whenever<ordered>().notify("customercenter", status_message("Ordered", "Your Order is Ordered"));
  s.whenever<receipted>().notify("customercenter", status_message("Receipted", "Your Order is Receipted"));
  s.whenever<made>().notify("customercenter", status_message("Made", "Your Order is Made\nCome and Take it, Please!"));
  s.whenever<order_canceled>().notify("customercenter", status_message("OrderCanceled", "Your Order is OrderCanceled"));
  s.whenever<cancel_failed>().notify("customercenter",
                                     status_message("CancelFailed", "Your Order is already started. You cannot cancel!!"));
  kakaotalk::declare(s);

  // Views.
  s.view<mypage>("customercenter", "mypage", "mypages")
      .per_aggregate()
      .projects<ordered, order_canceled, order_cancel_reverted, receipted, made>()
      .plain_finder("findByPhoneNumber", &mypage::phone_number)
      .permits_own("customer", &mypage::phone_number, {"read"});

  s.view<orderinfo>("customercenter", "orderinfo", "orderinfos")
      .selects_from("drink")
      .projects<drink_ordered, receipted, made, drink_canceled>()
      .finder("findByOrderId", &orderinfo::order_id)
      .permits_own("customer", &orderinfo::phone_number, {"read"})
      .permits("barista", {"read"});

  s.view<sale_page>("customercenter", "salePage", "salePages")
      .placed_by(&sale_page::phone_number)
      .projects<sale_counted, sale_uncounted>()
      .finder("findByPhoneNumber", &sale_page::phone_number)
      .finder("findByPhoneNumberAndYyyymm", &sale_page::phone_number, &sale_page::yyyymm)
      .permits_own("customer", &sale_page::phone_number, {"read"});

  // Invariants. Each is checked separately for each order.
  s.invariant("payments", "Each valid order has a payment.")
      .left("orders", adds<ordered, order_cancel_reverted>, subtracts<order_canceled>)
      .right("payments", adds<payment_approved>, subtracts<payment_canceled>);

  s.invariant("amounts", "The amount paid equals the order total.")
      .sums(&amt::amt)
      .left("ordered", adds<ordered, order_cancel_reverted>, subtracts<order_canceled>)
      .right("paid", adds<payment_approved>, subtracts<payment_canceled>);

  s.invariant("sales", "Every payment is counted as a sale.")
      .sums(&amt::amt)
      .left("paid", adds<payment_approved>, subtracts<payment_canceled>)
      .right("sales", matched_by(&order_id::order_id), adds<sale_counted>, subtracts<sale_uncounted>);

  s.invariant("drinks", "Each valid order has a drink.")
      .left("orders", adds<ordered, order_cancel_reverted>, subtracts<order_canceled>)
      .right("drinks", adds<drink_ordered>, subtracts<drink_canceled>(&was_known::was_known));
}

system_declaration cafeteria() {
  system_builder s("cafeteria");
  declare(s);
  return std::move(s).build();
}

}  // namespace crema::cafeteria
