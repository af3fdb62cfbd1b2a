// The invoice for one period of a subscription: its fields, events, state and commands.
#pragma once

#include "subscription.hpp"

namespace domain {

struct subscription_id {
  std::int64_t subscription_id = 0;
  static field_list fields() { return {field<&subscription_id::subscription_id>("subscriptionId")}; }
};
/// Identifies an invoice at the gateway. An invoice that is issued again after a restore may get another id, but gets the same token.
struct reference {
  std::int64_t invoice_id = 0;
  std::string token;
  static field_list fields() {
    return {field<&reference::invoice_id>("invoice").mandatory(), field<&reference::token>("token").mandatory()};
  }
};
struct declines {
  std::int64_t declines = 0;
  static field_list fields() { return {field<&declines::declines>("declines")}; }
};
struct is_final {
  bool is_final = false;
  static field_list fields() {
    return {field<&is_final::is_final>("final").described_as("A decline is not retried, as the subscription is canceled.")};
  }
};
using invoice_details = facts<subscription_id, customer, price, period>;

enum class invoice_status { charging, past_due, uncollectible, paid, disputed };
constexpr auto texts(invoice_status) { return one_of("Charging", "PastDue", "Uncollectible", "Paid", "Disputed"); }

struct invoice_issued : event<"InvoiceIssued", invoice_details, hidden<reference>> {};
struct charge_declined : event<"ChargeDeclined", declines, status<invoice_status>> {};
struct charge_retried : event<"ChargeRetried", status<invoice_status>> {};
struct retries_stopped : event<"RetriesStopped", is_final, status<invoice_status>> {};
struct invoice_written_off : event<"InvoiceWrittenOff", subscription_id, declines, status<invoice_status>> {};
struct invoice_paid : event<"InvoicePaid", subscription_id, price, period, status<invoice_status>> {};
struct invoice_disputed : event<"InvoiceDisputed", price, period, status<invoice_status>> {};

struct invoice : state<"invoice", invoice_details, hidden<reference>, declines, is_final, status<invoice_status>> {
  bool is_unpaid() const { return status == invoice_status::past_due || status == invoice_status::uncollectible; }
};

struct issue_invoice : command<"issue_invoice", invoice_details, billing_key> {};
struct retry_charge : command<"retry_charge"> {};
struct stop_retries : command<"stop_retries", subscription_id> {};
struct note_charge : command<"note_charge"> {};
struct note_decline : command<"note_decline"> {};
struct note_no_answer : command<"note_no_answer"> {};
struct inquire : command<"inquire"> {};
struct note_dispute : command<"note_dispute", reference> {};

struct charge : call<"charge", reference, customer, price> {};
struct inquiry : call<"inquiry", reference> {};

result<outcome> decide(const invoice&, const issue_invoice&, const given&);
result<outcome> decide(const invoice&, const retry_charge&, const given&);
result<outcome> decide(const invoice&, const stop_retries&, const given&);
result<outcome> decide(const invoice&, const note_charge&, const given&);
result<outcome> decide(const invoice&, const note_decline&, const given&);
result<outcome> decide(const invoice&, const note_no_answer&, const given&);
result<outcome> decide(const invoice&, const inquire&, const given&);
result<outcome> decide(const invoice&, const note_dispute&, const given&);

}  // namespace domain
