// Each check can fail: given a synthetic final state that breaks its rule, it reports a violation.
#include "testkit/sim/checks.hpp"

#include <catch2/catch.hpp>

#include "behaviors/cafeteria/cafeteria.hpp"
#include "behaviors/cafeteria/order.hpp"
#include "behaviors/cafeteria/payment.hpp"
#include "storage/kv/memory/memory_store.hpp"
#include "tests/http/fake_facade.hpp"

namespace crema::sim::checks_test {

using namespace crema::cafeteria;
using storage::journal_record;

namespace {

enum : std::uint16_t { in_order, in_payment };

/// A short journal: an order, and its message to the payment.
struct made_up {
  system_declaration system = cafeteria::cafeteria();
  system_settings settings;
  std::unique_ptr<storage::store> store = storage::make_memory_store();
  std::unique_ptr<shard_facade> facade;
  std::vector<journal_record> journal;
  std::vector<request_record> requests;
  std::vector<testing::recording_sink::letter> letters;

  journal_record& add(storage::address who, std::size_t request) {
    auto& r = journal.emplace_back();
    r.sequence = journal.size();
    r.subject = std::move(who);
    request_record by;
    by.number = request;
    r.trace = by.trace();
    return r;
  }
  storage::stored_message& sends(journal_record& r, storage::address to) const {
    auto& m = r.messages.emplace_back();
    m.ref = {{to.context, 0}, {r.sequence, static_cast<std::uint32_t>(r.messages.size())}};
    m.from = r.subject;
    m.to = std::move(to);
    m.payload = value::of(cancel_payment{1});
    return m;
  }
  request_record& ordered_by(std::size_t number) {
    auto& a = requests.emplace_back();
    a.number = number;
    a.verb = http::method::post;
    a.path = "/orders";
    a.sent = 1;
    a.keyed = true;
    a.granted = grant{201,
                      "/orders/1",
                      1,
                      {{"phoneNumber", "010"},
                       {"productName", "tea"},
                       {"qty", 1},
                       {"amt", 5},
                       {"createTime", "1970-01-01T00:00:00.000+0000"},
                       {"status", "Ordered"}}};
    return a;
  }
  journal_record& order_record(std::size_t request, std::uint64_t id = 1) {
    auto& r = add({in_order, id, {}}, request);
    r.version = 1;
    r.events.push_back(value::of(ordered{"010", "tea", 1, 5, {}, {}}));
    r.idempotency = idempotency_key{};
    return r;
  }
  template <class Check>
  std::vector<std::string> violations_of(Check check) {
    facade = std::make_unique<fake::facade>();
    const final_state end{system, settings, *facade, *store, journal, requests, letters};
    violations found;
    check(end, found);
    return found.all();
  }
};

bool says(const std::vector<std::string>& found, const std::string& text) {
  return std::any_of(found.begin(), found.end(), [&](const auto& f) { return f.find(text) != std::string::npos; });
}

}  // namespace

TEST_CASE("checks: an acknowledged order passes if it is in the journal, and is detected if it is missing or differs") {
  made_up m;
  m.ordered_by(1);
  CHECK(says(m.violations_of(check_acknowledged), "which is not in the journal"));
  m.order_record(1);
  CHECK(m.violations_of(check_acknowledged).empty());
  m.requests[0].granted->body["amt"] = 6;
  CHECK(says(m.violations_of(check_acknowledged), "but version 1 of order/1 is"));
}

TEST_CASE("checks: a read that missed an order is found, unless the field that it searched for has changed") {
  made_up m;
  m.order_record(1);
  const auto position = [](std::string_view name) {
    return static_cast<std::size_t>(type_of<order>().find(name) - type_of<order>().fields.data());
  };
  const finder_declaration by_phone{"findByPhoneNumber", {position("phoneNumber")}}, by_status{"findByStatus", {position("status")}};
  auto& canceled = m.add({in_order, 1, {}}, 2);
  canceled.events.push_back(
      value::of(compose<order_canceled>(*m.journal[0].events[0].as<ordered>(), status{order_status::order_canceled}, cancel_attempt{1})));
  auto& read = m.requests.emplace_back();
  read.missed = missed_row{"/orders/1"};
  CHECK(says(m.violations_of(check_reads), "does not find /orders/1"));
  read.missed->finder = &by_phone;
  CHECK(says(m.violations_of(check_reads), "does not find /orders/1"));
  read.missed->finder = &by_status;
  CHECK(m.violations_of(check_reads).empty());
}

TEST_CASE("checks: an order that was rejected with the outcome not-done and is in the journal is found") {
  made_up m;
  auto& a = m.ordered_by(1);
  a.granted.reset();
  a.rejected = 1;
  CHECK(m.violations_of(check_rejections).empty());
  m.order_record(1);
  CHECK(says(m.violations_of(check_rejections), "was rejected with the outcome not-done"));
  a.sent = 2;  // one attempt got no response
  CHECK(m.violations_of(check_rejections).empty());
}

TEST_CASE("checks: an effect that has lost its request's principal is found") {
  made_up m;
  m.ordered_by(1);
  for (int i = 0; i < 2; ++i) m.order_record(1);
  m.journal.front().principal = principal(principal_kind::user, "kim");
  CHECK(says(m.violations_of(check_principals), "came from user kim"));
  m.journal.back().principal = m.journal.front().principal;
  CHECK(m.violations_of(check_principals).empty());
}

TEST_CASE("checks: a key that two records use, one that none uses, and a request that made two orders are found") {
  made_up m;
  m.ordered_by(1);
  CHECK(says(m.violations_of(check_effects_once), "but no record has its idempotency key"));
  m.order_record(1);
  CHECK(m.violations_of(check_effects_once).empty());
  m.order_record(1, 2);
  const auto found = m.violations_of(check_effects_once);
  CHECK(says(found, "was used for 2 records"));
  CHECK(says(found, "was sent once, but created 2"));
}

TEST_CASE("checks: a request that gets an answer needs a record with its key only if its participants have steps") {
  made_up m;
  m.ordered_by(1).granted = grant{200, {}, {}, {{"total", 3}}};
  CHECK(m.violations_of(check_effects_once).empty());
  m.add({in_order, 1, {}}, 1).participant_steps = {{0, 2}};
  CHECK(says(m.violations_of(check_effects_once), "without storing its idempotency key"));
  m.journal.back().idempotency = idempotency_key{};
  CHECK(m.violations_of(check_effects_once).empty());
}

TEST_CASE("checks: a message that is completed twice, never, or without being sent is detected") {
  made_up m;
  const auto ref = m.sends(m.order_record(1), {in_payment, 1, {}}).ref;
  CHECK(says(m.violations_of(check_messages_once), "was consumed 0 times"));
  m.add({in_payment, 1, {}}, 1).consumed = {ref};
  CHECK(m.violations_of(check_messages_once).empty());
  m.add({in_payment, 1, {}}, 1).consumed = {ref};
  CHECK(says(m.violations_of(check_messages_once), "was consumed 2 times"));
  m.add({in_payment, 1, {}}, 1).consumed = {{{in_payment, 0}, {99, 1}}};
  CHECK(says(m.violations_of(check_messages_once), "which was never sent"));
}

TEST_CASE("checks: messages of one sender that are consumed out of order are detected") {
  made_up m;
  const auto first = m.sends(m.order_record(1), {in_payment, 1, {}}).ref;
  const auto second = m.sends(m.order_record(2), {in_payment, 1, {}}).ref;
  m.add({in_payment, 1, {}}, 1).consumed = {first};
  m.add({in_payment, 1, {}}, 1).consumed = {second};
  CHECK(m.violations_of(check_order).empty());
  std::swap(m.journal[2].consumed, m.journal[3].consumed);
  CHECK(says(m.violations_of(check_order), "was consumed after a later message from the same sender"));
}

TEST_CASE("checks: a notification that was not delivered, differs, or is in no record is found") {
  made_up m;
  {
    const auto tx = m.store->write();
    tx->put(storage::table::meta, "timeline", "00c0ffee");
    tx->commit();
  }
  auto& sent = m.sends(m.order_record(1), {in_payment, 1, {}});
  sent.payload = value::of(notification{"010", "Your Order is Ordered"});
  CHECK(says(m.violations_of(check_delivered_notifications), "was not delivered"));
  m.letters = {{"cafeteria-00c0ffee-1-1", "010", "Your Order is Ordered", {}}};
  CHECK(m.violations_of(check_delivered_notifications).empty());
  m.letters[0].text = "something else";
  CHECK(says(m.violations_of(check_delivered_notifications), "was delivered as"));
  m.letters = {{"cafeteria-00c0ffee-1-1", "010", "Your Order is Ordered", {}},
               {"cafeteria-00c0ffee-9-1", "010", "What a crash has lost", {}}};
  CHECK(says(m.violations_of(check_delivered_notifications), "is not in the journal"));
}

TEST_CASE("checks: an abandoned message is detected") {
  made_up m;
  storage::dead_letter letter;
  letter.message.payload = value::of(cancel_payment{1});
  letter.error = "why";
  m.add({in_payment, 1, {}}, 1).dead_lettered = letter;
  CHECK(says(m.violations_of(check_no_dead_letters), "makes a dead letter of cancel_payment: why"));
}

TEST_CASE("checks: a request that was answered twice, not at all, or after its node was dead is found") {
  const auto violations_of = [](int answers, bool cut, bool granted_after_cut) {
    auto x = std::make_shared<exchange>();
    x->answers = answers;
    x->cut = cut;
    x->granted_after_cut = granted_after_cut;
    violations found;
    check_exchanges({x}, found);
    return found.all();
  };
  CHECK(violations_of(1, false, false).empty());
  CHECK(violations_of(0, true, false).empty());
  CHECK(says(violations_of(0, false, false), "answered 0 times"));
  CHECK(says(violations_of(2, false, false), "answered 2 times"));
  CHECK(says(violations_of(2, true, false), "answered 2 times"));
  CHECK(says(violations_of(1, true, true), "acknowledged after its node had died"));
}

TEST_CASE("checks: an order without its payment is found, and a node that does not show it") {
  made_up m;
  m.order_record(1);
  CHECK(says(m.violations_of(check_invariants), "the invariant 'payments' is violated: order/1 has 1 orders and 0 payments"));
  CHECK(says(m.violations_of(check_reported_invariants),
             "the invariant 'payments' has the sums 1 and 0 in the journal, but the node reports 0 and 0"));
}

}  // namespace crema::sim::checks_test
