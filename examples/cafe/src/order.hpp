// A customer's order. It is Ordered only once it is paid. Until then the customer may cancel it. Afterwards only staff return money,
// because the shop may have served the order, whatever the barista's board shows.
//
// If staff take cash or a card while they place the order, it is paid at once. Otherwise it is AwaitingPayment, at the counter or at the
// provider.
// placing.hpp has the rules for a new order, and counter.hpp the staff's commands.
//
// Pure; called by the order's entity, one message at a time.
#pragma once

#include <crema/decider.hpp>
#include <crema/guests.hpp>
#include <crema/payments/fields.hpp>
#include "basket.hpp"
#include "receipt.hpp"

namespace cafe {

enum class order_status : std::uint8_t { ordered, order_canceled, awaiting_payment, expired, payment_failed };
constexpr auto texts(order_status) { return one_of("Ordered", "OrderCanceled", "AwaitingPayment", "Expired", "PaymentFailed"); }

struct payment_url {
  std::optional<std::string> payment_url{};
  static field_list fields() {
    return {field<&payment_url::payment_url>("paymentUrl")
                .length(0, 4096)
                .omitted_if_null()
                .described_as("The provider's page, while the order waits for its payment.")};
  }
};

enum class refund_state : std::uint8_t { pending, refunded, failed };
constexpr auto texts(refund_state) { return one_of("Pending", "Refunded", "Failed"); }

struct refund {
  std::optional<refund_state> refund{};
  std::optional<money> refund_amt{};
  static field_list fields() {
    return {field<&refund::refund>("refund").omitted_if_null().described_as("The status of refunds due from the provider."),
            field<&refund::refund_amt>("refundAmt").omitted_if_null().described_as("The sum of the refunds that have this status.")};
  }
};

struct refunded {
  std::optional<money> refunded{};
  static field_list fields() {
    return {field<&refunded::refunded>("refunded").omitted_if_null().described_as("The part of amt returned by refunds or a void.")};
  }
};

struct returned {
  line_list returned{};
  static field_list fields() {
    return {field<&returned::returned>("returned")
                .items(0, lines_max)
                .described_as("The returned items, as lines with negative quantities and amounts.")};
  }
};

struct was_unpaid {
  bool was_unpaid = false;
  static field_list fields() { return {field<&was_unpaid::was_unpaid>("wasUnpaid").hide()}; }
};

/// For each line, its share of all adjustments so far (adjustment.hpp). The list is empty before the first adjustment.
struct adjusted {
  std::vector<std::int64_t> adjusted{};
  static field_list fields() { return {field<&adjusted::adjusted>("adjusted").items(0, lines_max).hide()}; }
};

struct till_progress {
  std::uint32_t receipts_due = 0;  ///< receipts requested from the till
  static field_list fields() { return {field<&till_progress::receipts_due>("receiptsDue").hide()}; }
};

// events

using order_summary = facts<phone_number, product_name, qty, amt, create_time, status<order_status>>;
using order_details = facts<ticket, tender, or_default<paid_in_mode>, or_default<payments::failure>, refunded, guest_digest>;
using order_facts = facts<order_summary, order_details>;

/// Set if staff voided an unpaid order, which has no receipt to name its day.
struct voided_on {
  std::optional<calendar_date> voided_on{};
  static field_list fields() { return {field<&voided_on::voided_on>("voidedOn").hide()}; }
};

struct sold_out_product {
  std::optional<std::string> sold_out_product{};
  static field_list fields() {
    return {field<&sold_out_product::sold_out_product>("soldOutProduct")
                .omitted_if_null()
                .described_as("Set if the order was canceled because this product was sold out when the online payment arrived.")};
  }
};

/// The facts of a void or a refund, in which money goes back to the customer.
using return_facts = facts<order_facts, returned, reason>;

struct payment_requested : event<"PaymentRequested", order_facts, hidden<contact>> {};
struct payment_page_ready : event<"PaymentPageReady", order_summary, hidden<payment_url>> {};
/// The order is still unpaid. It waits for another attempt, or for payment at the counter if its checkout has failed.
struct online_payment_failed : event<"OnlinePaymentFailed", order_facts, hidden<payment_url>> {};
struct unpaid_order_amended : event<"UnpaidOrderAmended", order_facts> {};
/// The order ended while it waited for its payment, so it has no receipt and no drink.
struct order_closed : event<"OrderClosed", order_facts, or_default<reason>, or_default<voided_on>, or_default<sold_out_product>> {};
struct ordered : event<"Ordered", order_facts, hidden<contact>, was_unpaid> {};
struct receipt_attached
    : event<"ReceiptAttached", order_summary, dining, note, pickup, shop_name, guest_digest, hidden<contact>, issued_receipt> {};
struct order_voided : event<"OrderVoided", return_facts> {};
struct order_refunded : event<"OrderRefunded", return_facts> {};
struct refund_changed : event<"RefundChanged", order_summary, refund> {};

struct order : state<"order", order_facts, hidden<contact>, payment_url, refund, receipts, adjusted, till_progress> {};

void evolve(order&, const ordered&);
void evolve(order&, const order_closed&);
void evolve(order&, const receipt_attached&);
void evolve(order&, const order_voided&);
void evolve(order&, const order_refunded&);

/// Whether the order is still waiting for its payment page or for a receipt.
bool is_pending(const order&);

struct cancel_order : command<"cancel_order"> {};
// Commands from the checkout.
struct show_payment_page : command<"show_payment_page", payments::page_url> {};
struct cancel_unpaid_order : command<"cancel_unpaid_order"> {};
struct confirm_order : command<"confirm_order"> {};
struct close_order : command<"close_order", status<payments::checkout_status>, or_default<payments::failure>> {};
struct note_decline : command<"note_decline", payments::failure> {};
/// The order was fully refunded, by a manager or at the provider.
struct cancel_refunded_order : command<"cancel_refunded_order"> {};
struct note_refund : command<"note_refund", payments::refund_balance> {};
// From the till.
struct attach_receipt : command<"attach_receipt", issued_receipt> {};

result<outcome> decide(const order&, const cancel_order&, const given&);           // AwaitingPayment → order_closed
result<outcome> decide(const order&, const show_payment_page&, const given&);      // AwaitingPayment → payment_page_ready
result<outcome> decide(const order&, const confirm_order&, const given&);          // AwaitingPayment → ordered; sold out → order_closed
result<outcome> decide(const order&, const close_order&, const given&);            // AwaitingPayment → order_closed
result<outcome> decide(const order&, const cancel_unpaid_order&, const given&);    // AwaitingPayment → order_closed
result<outcome> decide(const order&, const note_decline&, const given&);           // AwaitingPayment → online_payment_failed
result<outcome> decide(const order&, const note_refund&, const given&);            // → refund_changed
result<outcome> decide(const order&, const cancel_refunded_order&, const given&);  // Ordered → order_voided, order_refunded
result<outcome> decide(const order&, const attach_receipt&, const given&);         // → receipt_attached

// Helpers for the order's rules.

inline constexpr char unpaid_timer[] = "unpaid";
/// Adds a timer that expires the order unless it is paid at the counter in time.
outcome with_unpaid_timer(outcome, const given&);

/// The facts of a return of the lines `taken_back`. In the order `after`, those lines are already marked as refunded.
return_facts return_of(const order& after, const line_list& taken_back, const reason&);
return_facts return_of_rest(order, const reason&);

outcome cancel_unpaid(const order&, const reason& = {}, const voided_on& = {});
std::optional<rejection> check_cash(const tender&, const money& due, const wording&);

}  // namespace cafe
