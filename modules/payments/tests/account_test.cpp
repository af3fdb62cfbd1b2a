#include "modules/payments/account.hpp"

#include <catch2/catch.hpp>

#include "modules/payments/tests/harness.hpp"

namespace crema::payments::test {
namespace {

struct a_check : running<account> {
  a_check() {
    tell(compose<note_rejected_checkout>(reason{"No tax code."}));
    tell(check_account{});
  }
  std::string hear_session(bool is_open, payment_mode stated = payment_mode::test) {
    return tell(compose<note_check_session>(s, checked_session{"cs_1", stated, is_open}));
  }
};

TEST_CASE("payment check: it creates and expires a session, and then waits for the webhook") {
  a_check c;
  CHECK(c.hear_session(true) == "PaymentCheckProgressed close_check_session");
  c.hear_session(false);
  CHECK(c.s.check == check_result::pending);
  CHECK(c.s.rejected_checkouts.count == 0);
  SECTION("it arrives") {
    c.tell(compose<note_check_webhook>(c.s));
    CHECK(c.s.check == check_result::passed);
    CHECK(c.s.public_address.result == check_result::unverified);
    CHECK(c.tell(end_check{}).empty());
  }
  SECTION("it cannot be read") {
    c.tell(compose<note_unreadable_webhook>(reason{"thin"}));
    c.tell(end_check{});
    CHECK(c.s.check == check_result::failed);
    CHECK(c.s.webhook.detail == "thin");
  }
}

TEST_CASE("payment check: without a session it fails, and says nothing about the webhook") {
  a_check c;
  SECTION("rejected") { c.tell(compose<note_check_rejected>(c.s, reason{"HTTP 401"})); }
  SECTION("no answer") { c.tell(end_check{}); }
  CHECK(c.s.check == check_result::failed);
  CHECK(c.s.webhook.result == check_result::unverified);
  CHECK(c.s.rejected_checkouts.count == 1);
}

TEST_CASE("payment check: a session of the other mode fails it") {
  a_check c;
  c.hear_session(true, payment_mode::live);
  CHECK(c.s.key_mode.result == check_result::failed);
}

TEST_CASE("payment check: only its own reference counts, and only once") {
  a_check c;
  const reference earlier{c.s.reference};
  c.tell(check_account{});
  CHECK(c.tell(compose<note_check_webhook>(earlier)).empty());
  CHECK(c.tell(compose<note_check_rejected>(earlier, reason{})).empty());
  CHECK(c.tell(compose<note_check_visit>(earlier)) == "rejected");
  CHECK(c.tell(compose<note_check_visit>(c.s)) == "PaymentCheckProgressed");
  CHECK(c.tell(compose<note_check_visit>(c.s)).empty());
}

}  // namespace
}  // namespace crema::payments::test
