// The aggregate behind `payments check`. It records whether the merchant's account at the provider works: the result of the last check, and
// the problems that have occurred since a check passed. A system has only one such aggregate, and a new check replaces a check that is
// still running.
//
// Pure; called by its entity, one message at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <crema/decider.hpp>
#include "modules/payments/calls.hpp"

namespace crema::payments {

/// The prefix of the reference (our id for a session at the provider) that `payments check` uses. The reference of a real checkout begins
/// with the checkout's id instead, so the two cannot be confused.
inline constexpr char check_prefix[] = "check-";

/// The result of a check, or of one of its parts. Unverified means that there is no evidence of either success or failure.
enum class check_result : std::uint8_t { unverified, pending, passed, failed };
constexpr auto texts(check_result) { return one_of("Unverified", "Pending", "Passed", "Failed"); }

struct finding {
  check_result result{};
  std::string detail{};
  static field_list fields() { return {field<&finding::result>("result"), field<&finding::detail>("detail").length(0, reason_length_max)}; }
};

struct findings {
  check_result check{};
  finding session{}, key_mode{}, public_address{}, webhook{};
  static field_list fields() {
    return {field<&findings::check>("check").described_as("The result of the last check. It is Passed if no part of the check has failed."),
            field<&findings::session>("session"), field<&findings::key_mode>("keyMode"), field<&findings::public_address>("publicAddress"),
            field<&findings::webhook>("webhook")};
  }
};

struct check_start {
  std::optional<timestamp> checked_at{};
  std::string probe_url{};
  static field_list fields() {
    return {field<&check_start::checked_at>("checkedAt"),
            field<&check_start::probe_url>("probeUrl")
                .length(0, 4096)
                .described_as("Open this URL to verify that payment.publicUrl leads to this system.")};
  }
};

struct repeated_problem {
  std::int64_t count = 0;
  std::optional<timestamp> last_at{};
  std::string last_reason{};
  static field_list fields() {
    return {field<&repeated_problem::count>("count"), field<&repeated_problem::last_at>("lastAt"),
            field<&repeated_problem::last_reason>("lastReason").length(0, reason_length_max)};
  }
};

struct account_problems {
  repeated_problem rejected_checkouts{}, unreadable_webhooks{};
  static field_list fields() {
    return {field<&account_problems::rejected_checkouts>("rejectedCheckouts"),
            field<&account_problems::unreadable_webhooks>("unreadableWebhooks")};
  }
};

struct check_began : event<"PaymentCheckBegan", provider, mode, reference, check_start, findings> {};
struct check_progressed : event<"PaymentCheckProgressed", findings> {};
// The fields are hidden, because a customer can read the trace of the order that caused this event.
struct account_problem_noted : event<"PaymentProblemNoted", hidden<account_problems>> {};

struct account : state<"paymentAccount", provider, mode, reference, check_start, findings, account_problems> {};

void evolve(account&, const check_progressed&);

/// Creates a payment session for the check, with the same request as for a customer's order.
struct create_check_session : call<"create_check_session", session_request> {};
struct close_check_session : call<"close_check_session", subject> {};

struct sample_price {
  std::optional<money> wanted{};
  static field_list fields() {
    return {field<&sample_price::wanted>("price").described_as(
        "The price of the session that the check creates. Default: 10 USD at Stripe, 1,000 KRW at Toss Payments.")};
  }
};

struct checked_session {
  std::string id{};
  std::optional<payment_mode> stated_mode{};
  bool must_be_closed = false;
  static field_list fields() {
    return {field<&checked_session::id>("sessionId"), field<&checked_session::stated_mode>("mode"),
            field<&checked_session::must_be_closed>("mustBeClosed")};
  }
};

struct check_account : command<"check_payment_account", sample_price> {};
struct note_check_session : command<"note_check_session", reference, checked_session> {};
struct note_check_rejected : command<"note_check_rejected", reference, reason> {};
struct note_check_webhook : command<"note_check_webhook", reference> {};
struct note_check_visit : command<"note_check_visit", reference> {};
struct end_check : command<"end_payment_check"> {};
struct note_rejected_checkout : command<"note_rejected_checkout", reason> {};
struct note_unreadable_webhook : command<"note_unreadable_webhook", reason> {};

result<outcome> decide(const account&, const check_account&, const given&);
result<outcome> decide(const account&, const note_check_session&, const given&);
result<outcome> decide(const account&, const note_check_rejected&, const given&);
result<outcome> decide(const account&, const note_check_webhook&, const given&);
result<outcome> decide(const account&, const note_check_visit&, const given&);
result<outcome> decide(const account&, const end_check&, const given&);
result<outcome> decide(const account&, const note_rejected_checkout&, const given&);
result<outcome> decide(const account&, const note_unreadable_webhook&, const given&);

}  // namespace crema::payments
