// Whether the merchant's account at the provider works: the result of the last check, and the problems since a check passed.
// There is one; a new check replaces one that has not ended.
//
// Pure; called by its entity, one message at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <crema/decider.hpp>
#include "modules/payments/calls.hpp"

namespace crema::payments {

/// Of a check's reference, which therefore names no checkout.
inline constexpr char check_prefix[] = "check-";

/// Unverified: there is no evidence either way.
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
    return {field<&findings::check>("check").described_as("Passed: no part of the last check has failed."),
            field<&findings::session>("session"), field<&findings::key_mode>("keyMode"), field<&findings::public_address>("publicAddress"),
            field<&findings::webhook>("webhook")};
  }
};

struct check_start {
  std::optional<timestamp> checked_at{};
  std::string probe_url{};
  static field_list fields() {
    return {field<&check_start::checked_at>("checkedAt"),
            field<&check_start::probe_url>("probeUrl").length(0, 4096).described_as("Open it to verify the public address.")};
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
  repeated_problem refused_checkouts{}, unreadable_webhooks{};
  static field_list fields() {
    return {field<&account_problems::refused_checkouts>("refusedCheckouts"),
            field<&account_problems::unreadable_webhooks>("unreadableWebhooks")};
  }
};

struct check_began : event<"PaymentCheckBegan", provider, mode, reference, check_start, findings> {};
struct check_progressed : event<"PaymentCheckProgressed", findings> {};
// A customer can read the trace of the order that has caused it.
struct account_problem_noted : event<"PaymentProblemNoted", hidden<account_problems>> {};

struct account : state<"paymentAccount", provider, mode, reference, check_start, findings, account_problems> {};

void evolve(account&, const check_progressed&);

/// The same request as for a customer.
struct create_check_session : call<"create_check_session", session_request> {};
struct close_check_session : call<"close_check_session", subject> {};

struct sample_price {
  std::optional<money> wanted{};
  static field_list fields() {
    return {field<&sample_price::wanted>("price").described_as("Of the session. Default: 10 USD at Stripe, 1,000 KRW at Toss Payments.")};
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
struct note_check_refused : command<"note_check_refused", reference, reason> {};
struct note_check_webhook : command<"note_check_webhook", reference> {};
struct note_check_visit : command<"note_check_visit", reference> {};
struct end_check : command<"end_payment_check"> {};
struct note_refused_checkout : command<"note_refused_checkout", reason> {};
struct note_unreadable_webhook : command<"note_unreadable_webhook", reason> {};

result<outcome> decide(const account&, const check_account&, const given&);
result<outcome> decide(const account&, const note_check_session&, const given&);
result<outcome> decide(const account&, const note_check_refused&, const given&);
result<outcome> decide(const account&, const note_check_webhook&, const given&);
result<outcome> decide(const account&, const note_check_visit&, const given&);
result<outcome> decide(const account&, const end_check&, const given&);
result<outcome> decide(const account&, const note_refused_checkout&, const given&);
result<outcome> decide(const account&, const note_unreadable_webhook&, const given&);

}  // namespace crema::payments
