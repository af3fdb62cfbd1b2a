// The declaration: which contexts there are, what they accept over HTTP, and how they react to each other. Start at declare().
#include "system.hpp"

#include <string>
#include <utility>

#include <crema/devices.hpp>
#include <crema/payments.hpp>
#include <crema/system_builder.hpp>
#include "counter.hpp"
#include "customercenter.hpp"
#include "guest_quota.hpp"
#include "menu.hpp"
#include "messages.hpp"
#include "picture.hpp"
#include "placing.hpp"
#include "report.hpp"

namespace cafe {

namespace {

constexpr auto of_order = number_as<order_id>;
constexpr auto the_till = [](const auto&) { return till_number; };

// Customers without a phone number live with the till, so that their orders need one shard only.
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
      .handles<attach_receipt, complete_cancel, revert_cancel>()
      .handles<show_payment_page, confirm_order, close_order, note_refund, cancel_refunded_order>()
      .records<payment_requested, payment_page_ready, unpaid_order_amended, order_closed, ordered, receipt_attached>()
      .records<order_canceled, order_cancel_reverted, cancel_completed, order_voided, order_refunded, refund_changed, repaid_by_provider>()
      .asks<payments::open_checkout, take_quota, confirm_unmade, confirm_made>()
      .lives_with<place_order>(home_of_customer{})
      .pending_while(is_pending)
      .on_create<place_order>()
      .on_status<cancel_order>("OrderCanceled")
      .on_action<pay_order>("pay", waits_at_counter)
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

// A drink goes on the board once the sale's receipt has assigned its pickup number. It decides whether a customer's cancel is in time.
void declare_drinks(system_builder& s) {
  s.context<drink>("drink", "drink", "drinks")
      .handles<make_drink, receipt_drink, finish_drink, put_back_drink, hand_over_drink>()
      .handles<cancel_drink, void_drink, confirm_unmade, confirm_made>()
      .records<drink_ordered, receipted, made, put_back, handed_over, drink_canceled, cancel_failed, drink_voided>()
      .on_status<receipt_drink>("Receipted")
      .on_status<finish_drink>("Made")
      .on_status<put_back_drink>("PaymentApproved")
      .on_status<hand_over_drink>("HandedOver")
      .finder("findByOrderId", &drink::order_id)
      .finder_among("findByStatus", &drink::status, {"PaymentApproved", "Receipted", "Made"})
      .permits_own("customer", &drink::phone_number, {"read"})
      .permits("barista", {"read", "Receipted", "Made", "PaymentApproved", "HandedOver"});

  const auto of_receipt = [](const auto& e) { return compose<make_drink>(e, order_id{e.issued.order_id}, lines{e.issued.lines}); };
  s.whenever<receipt_attached>().when([](const auto& e) { return e.issued.kind == receipt_kind::sale; }).tell<make_drink>(of_receipt);
  s.whenever<order_canceled>().tell<cancel_drink>(of_order);
  s.whenever<drink_canceled>().tell<complete_cancel>();
  s.whenever<cancel_failed>().tell<revert_cancel>();
  s.whenever<order_voided>().tell<void_drink>();

  s.book("drinks", "Each valid order has a drink.")
      .left("orders", adds<ordered, order_cancel_reverted>, subtracts<order_canceled, order_voided>)
      .right("drinks", adds<drink_ordered>, subtracts<drink_canceled>(&was_known::was_known), subtracts<drink_voided>);
}

// The till lists an order while it is unpaid, and from its sale's receipt until it is made.
void declare_till(system_builder& s) {
  s.context<till>("till", "till", "tills")
      .handles<prepare_till, issue_receipt, list_unpaid_order, unlist_open_order, close_day>()
      .records<day_opened, receipt_issued, unpaid_order_listed, open_order_unlisted, day_closed>()
      .on_action<close_day>("close");

  s.whenever<shop_set_up>().tell<prepare_till>().at(the_till);
  s.whenever<payment_requested>().tell<list_unpaid_order>(of_order).at(the_till);
  s.whenever<unpaid_order_amended>().tell<unlist_open_order>(of_order).at(the_till).tell<list_unpaid_order>(of_order).at(the_till);
  s.whenever<ordered>().when(&was_unpaid::was_unpaid).tell<unlist_open_order>(of_order).at(the_till);
  s.whenever<order_closed>().tell<unlist_open_order>(of_order).at(the_till);
  s.whenever<made>().tell<unlist_open_order>().at(the_till);
  s.whenever<drink_voided>().unless(&was_made::was_made).tell<unlist_open_order>().at(the_till);
}

// Each movement of money gets a receipt. Messages are sent in the order of their policies, so this must follow declare_till().
void declare_receipts(system_builder& s) {
  const auto of_sale = [](const ordered& e, const event_meta& m) {
    return compose<issue_receipt>(e, order_id{m.number()}, reason{}, order_count{1});
  };
  const auto of_return = [](const return_facts& e, const event_meta& m) {
    return compose<issue_receipt>(e, order_id{m.number()}, lines{e.returned}, order_count{has_units_left(e.lines) ? 0 : -1});
  };
  s.whenever<ordered>().tell<issue_receipt>(of_sale).at(the_till);
  s.whenever<cancel_completed>().tell<issue_receipt>(of_return).at(the_till).tell<unlist_open_order>(of_order).at(the_till);
  s.whenever<order_voided>().tell<issue_receipt>(of_return).at(the_till);
  s.whenever<order_refunded>().tell<issue_receipt>(of_return).at(the_till);
  s.whenever<receipt_issued>().tell<attach_receipt>().at([](const auto& e) { return e.issued.order_id; });

  s.book("receipts", "The payment and the refunds of an order match its receipts.")
      .left("paid", adds<ordered>([](const auto& e) { return e.amt.amount; }),
            adds<cancel_completed, order_voided, order_refunded>([](const returned& e) { return total_of(e.returned).amount; }))
      .right("receipts", adds<receipt_attached>([](const auto& e) { return e.issued.amt.amount; }));
}

// The refund of a cancel comes last in its saga, so a cancel that fails refunds nothing.
void declare_online_payments(system_builder& s) {
  payments::declare(s, "/ui/order?number={number}");

  s.whenever<payments::checkout_opened>().tell<show_payment_page>();
  s.whenever<payments::checkout_paid>().tell<confirm_order>();
  s.whenever<payments::checkout_closed>().tell<close_order>();

  const auto is_online = [](const tender& e) { return e.method == payment_method::provider; };
  s.whenever<order_closed>().when([](const auto& e) { return e.status == order_status::order_canceled; }).tell<payments::cancel_checkout>();
  s.whenever<cancel_completed>().when(is_online).tell<payments::cancel_checkout>();
  s.whenever<order_voided>().when(is_online).tell<payments::cancel_checkout>();
  s.whenever<order_refunded>().when(is_online).tell<payments::refund_checkout_up_to>(
      [](const auto& e) { return compose<payments::refund_checkout_up_to>(payments::refund_due{e.refunded->amount}); });

  s.whenever<payments::checkout_refunded>().tell<cancel_refunded_order>();
  s.whenever<payments::refund_requested>().tell<note_refund>();
  s.whenever<payments::refund_unsettled>().tell<note_refund>();
  s.whenever<payments::refund_succeeded>().tell<note_refund>();
  s.whenever<payments::refund_waived>().tell<note_refund>();  // paid at the counter
  s.whenever<payments::refund_failed>().tell<note_refund>();

  const auto paid_online = [is_online](const order_facts& e) { return is_online(e) ? e.amt.amount : 0; };
  const auto charged = [](const payments::price& e) { return e.price.amount; };
  s.book("money", "Every amount that the provider collected belongs to a valid order, or is due for a refund.")
      .left("paid", adds<ordered>(paid_online), subtracts<cancel_completed, order_voided>(paid_online))
      .right("kept", adds<payments::checkout_paid>(charged), subtracts<payments::payment_revoked>(charged));
}

void declare_guest_quota(system_builder& s) {
  s.setting({"guests.unpaidMax", std::int64_t{200}, "Maximum number of unpaid orders of all guests. 0 disables guest orders.", 0,
             quota_places_max});
  s.setting(
      {"guests.unpaidPerAddressMax", std::int64_t{20}, "Maximum number of unpaid guest orders per network address.", 1, quota_places_max});

  s.context<guest_quota>("guestQuota", "guestQuota", "guestQuotas")
      .handles<take_quota, release_quota, release_quota_later>()
      .records<quota_taken, quota_released>()
      .keyed_by<take_quota, release_quota, release_quota_later>([](const auto&) { return "guests"; })
      .lives_with<take_quota, release_quota, release_quota_later>(the_till);

  const auto is_by_guest = [](const guest_digest& e) { return e.guest_digest.has_value(); };
  s.whenever<ordered>().when(is_by_guest).tell<release_quota>(of_order);
  s.whenever<order_closed>().when(is_by_guest).tell<release_quota_later>(of_order);
}

void declare_customer_center(system_builder& s) {
  s.context("customercenter");

  s.view<mypage>("customercenter", "mypage", "mypages")
      .per_aggregate()
      .projects<payment_requested, payment_page_ready, unpaid_order_amended, order_closed, ordered, receipt_attached>()
      .projects<order_canceled, order_cancel_reverted, cancel_completed, order_voided, order_refunded, refund_changed>()
      .projects<receipted, made, put_back, handed_over>()
      .plain_finder("findByPhoneNumber", &mypage::phone_number)
      .permits_own("customer", &mypage::phone_number, {"read"})
      .permits_own(anonymous_role, &mypage::guest_digest, {"read"});

  s.view<pickup_row>("customercenter", "pickup", "pickups")
      .per_aggregate()
      .projects<drink_ordered, receipted, made, put_back, handed_over, drink_canceled, drink_voided>()
      .permits("barista", {"read"})
      .permits("display", {"read"});

  s.whenever<receipt_attached>().notify("customercenter", receipt_message);
  s.whenever<made>().notify("customercenter", ready_message);
}

void declare_reports(system_builder& s) {
  s.context("report");

  s.view<receipt_row>("report", "receipt", "receipts")
      .append_only()
      .projects<receipt_issued>()
      .finder("findByYyyymm", &receipt::yyyymm)
      .finder("findByDay", &receipt::day)
      .finder("findByDayAndPickupNumber", &receipt::day, &receipt::pickup_number)
      .finder("findByOrderId", &receipt::order_id)
      .finder("findByAmount", inside(&receipt::amt, &money::amount))
      .index(&receipt::day)
      .permits("barista", {"read"});

  s.view<closed_day>("report", "closedDay", "closedDays")
      .append_only()
      .projects<day_closed>()
      .finder("findByYyyymm", &closed_day::yyyymm)
      .finder("findByDay", &closed_day::day);

  s.view<daily_sale>("report", "dailySale", "dailySales")
      .of_one_aggregate(till_number)
      .projects<receipt_issued>()
      .finder(std::string(daily_sale_finder), &daily_sale::day, &daily_sale::product_name)
      .index(&daily_sale::day)
      .sum_all("sum")
      .sum_all("sumByDay", &daily_sale::day)
      .sum_all("sumByProduct", &daily_sale::product_name)
      .sum_all("sumByDayAndProduct", &daily_sale::day, &daily_sale::product_name);
}

}  // namespace

system_declaration declare() {
  system_builder s("cafe");
  declare_shop(s);
  declare_menu(s);
  declare_orders(s);
  declare_drinks(s);
  declare_till(s);
  declare_receipts(s);
  declare_online_payments(s);
  declare_guest_quota(s);
  declare_customer_center(s);
  declare_reports(s);
  devices::declare(s, {"barista", "display", "manager"});
  return std::move(s).build();
}

}  // namespace cafe
