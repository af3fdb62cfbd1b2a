// What crosses microservices, and what differs for them (docs/explanation/microservices.md).
#include "actors/messaging/timer_gate.hpp"
#include "actors/supervision/services.hpp"
#include "tests/actors/stepped_shards.hpp"
#include "tests/support/theater.hpp"

namespace crema::theater::microservices_test {

using namespace std::chrono_literals;
using actors::timer_gate;

namespace {

struct split_theater : testing::stepped_shards {
  split_theater() : stepped_shards(declare(), {}, {1, true}) {}

  std::uint64_t reserve_for(const std::string& name) {
    const auto sent = shard_of("reservation").send("reservation", {}, compose<reserve>(guest{name}));
    wait(1s);
    REQUIRE(sent->ok());
    return sent->answer->resource.id;
  }
  void pay_bill(std::uint64_t id) { REQUIRE_FALSE(shard_of("bill").ask("bill", id, pay{}).rejected); }
  // Nothing that the bills' shard sends arrives, or only its answers to inquiries.
  void cut_off_bills(bool answers = false) {
    intercepts = [answers, bills = shard_of("bill").shared().settings.place.shard](const testing::shard_message& b) {
      return b.from() == bills && !(answers && b.is_about<actors::outbox_inquiry>());
    };
  }
  stage stage_of(std::uint64_t id) { return rows<reservation>("reservation").at(id).status; }
};

}  // namespace

TEST_CASE("microservices: given a message that was stored in time, and a receiver that starts after the due time, then the timer waits") {
  split_theater n;
  const auto paid = n.reserve_for("ann"), unpaid = n.reserve_for("bob");
  n.cut_off_bills();
  n.pay_bill(paid);
  n.crash(hold_time);
  n.wait(timer_gate::sender_timeout - 1s);
  CHECK((n.stage_of(paid) == stage::open && n.stage_of(unpaid) == stage::open));
  n.intercepts = nullptr;
  n.wait(1s);
  CHECK((n.stage_of(paid) == stage::paid && n.stage_of(unpaid) == stage::expired));
  n.check_at_rest();
}

TEST_CASE("microservices: given a sender that answers, then a timer waits for its message for any time") {
  split_theater n;
  const auto paid = n.reserve_for("ann");
  n.cut_off_bills(true);
  n.pay_bill(paid);
  n.wait(hold_time, 1min);
  n.wait(3 * timer_gate::sender_timeout);
  CHECK(n.stage_of(paid) == stage::open);
  n.intercepts = nullptr;
  n.wait(1s);
  CHECK(n.stage_of(paid) == stage::paid);
}

TEST_CASE("microservices: given a silent sender, then timers wait for it once, and again after its return") {
  split_theater n;
  const auto first = n.reserve_for("ann");
  n.wait(1min, 1min);
  const auto second = n.reserve_for("bob");
  n.wait(1min, 1min);
  const auto third = n.reserve_for("cy");
  n.cut_off_bills();
  n.pay_bill(first);
  n.wait(hold_time - 2min - 3s, 1s);  // until the first is due
  n.wait(timer_gate::sender_timeout - 500ms);
  CHECK(n.stage_of(first) == stage::open);
  n.wait(1s);
  CHECK(n.stage_of(first) == stage::expired);
  n.wait(52s);
  CHECK(n.stage_of(second) == stage::expired);

  n.cut_off_bills(true);
  n.pay_bill(third);
  n.wait(2min);
  CHECK(n.stage_of(third) == stage::open);
}

TEST_CASE("microservices: a timer asks only the shards that can send to its context") {
  split_theater n;
  const auto senders = [&](const char* context) {
    auto& shared = n.shard_of(context).shared();
    return shared.locations.senders_to(shared.system.context_named(context));
  };
  CHECK(senders("reservation") == std::vector{n.shard_of("bill").shared().settings.place.shard});
  CHECK(senders("tariff").empty());
}

TEST_CASE("microservices: an idempotency key belongs to one of them") {
  const bool is_split = GENERATE(false, true);
  testing::stepped_shards n(declare(), {}, {1, is_split});
  const auto first = n.shard_of("tariff").send("tariff", {}, set_tariff{}, idempotency_key{{1}, 1});
  n.wait(1s);
  REQUIRE(first->ok());
  CHECK(n.shard_of("card").ask("card", {}, compose<stamp>(guest{"ann"}), idempotency_key{{1}, 2}).rejected.has_value() == !is_split);
}

TEST_CASE("microservices: after a crash, a context whose asks leave its shard skips ids") {
  split_theater n;
  CHECK(n.reserve_for("ann") == 1);
  n.crash();
  n.run_until_idle();
  CHECK(n.reserve_for("ann") == 2 + 256);
}

TEST_CASE("erasure: in every layout, a participant loses what an ask has brought, and its key is replaced everywhere") {
  testing::stepped_shards n(declare(), {}, GENERATE(testing::layouts()));
  for (const auto* const name : {"ann", "bob", "ann"}) {
    n.shard_of("reservation").send("reservation", {}, compose<reserve>(guest{name}));
    n.wait(1s);
  }
  const auto first_bill = "bill/" + std::to_string(n.rows<bill>("bill").begin()->first);
  n[0].node().run(operations::forget{{GENERATE(false, true) ? "guest=ann" : first_bill}, false}, [](const auto&) {});
  n.wait(20s);
  REQUIRE(n[0].node().show(operations::list_erasures{})["erasures"][0]["state"] == "complete");
  std::set<std::string> names;
  for (const auto& [id, c] : n.rows<card>("card")) names.insert(c.guest.substr(0, 10));
  for (const auto& [id, r] : n.rows<reservation>("reservation")) names.insert(r.guest.substr(0, 10));
  CHECK(names == std::set<std::string>{"bob", "forgotten-"});
  n.verify();
}

}  // namespace crema::theater::microservices_test
