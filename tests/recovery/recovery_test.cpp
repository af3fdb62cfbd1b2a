// A shard that has gone back in time is noticed, and is recovered while the others run (docs/how-to/recover-a-shard.md).
#include <nlohmann/json.hpp>

#include "actors/supervision/services.hpp"
#include "behaviors/cafeteria/cafeteria.hpp"
#include "behaviors/cafeteria/order.hpp"
#include "behaviors/rewards/mission.hpp"
#include "behaviors/rewards/reward.hpp"
#include "behaviors/rewards/rewards.hpp"
#include "behaviors/rewards/wallet.hpp"
#include "recovery/protocol/lost_record_search.hpp"
#include "recovery/protocol/shard_recovery.hpp"
#include "tests/actors/club.hpp"
#include "tests/actors/disk_image.hpp"
#include "tests/actors/health.hpp"
#include "tests/actors/stepped_shards.hpp"
#include "tests/support/theater.hpp"

namespace crema::recovery_test {

using namespace std::chrono_literals;

namespace {

bool drops_all(const testing::shard_message& /*b*/) { return true; }

struct split_cafeteria : testing::stepped_shards {
  explicit split_cafeteria(std::uint64_t seed = 0) : stepped_shards(cafeteria::cafeteria(), seeded(seed), {1, true}) { place(); }

  static actors::runtime_settings seeded(std::uint64_t seed) {
    actors::runtime_settings settings;
    settings.seed = seed;
    return settings;
  }
  int failed_shards() {
    int failed = 0;
    for (shard_id shard = 0; shard < size(); ++shard) failed += (*this)[shard].failed_with.empty() ? 0 : 1;
    return failed;
  }

  auto send_order(std::int64_t amount = 10) {
    return shard_of("order").send("order", {}, cafeteria::place_order{phone, "coffee", 1, amount});
  }
  std::uint64_t place() {
    const auto placed = send_order();
    wait(1s);
    INFO((placed->answer && placed->answer->rejected ? placed->answer->rejected->detail : ""));
    REQUIRE(placed->ok());
    return placed->answer->resource.id;
  }
  std::size_t count(std::string_view context) {
    auto& n = shard_of(context);
    return n.node().list({false, n.system().context_named(context).index}, {.limit = 1000})->rows.size();
  }
  std::set<std::string> open_items(std::string_view context) {
    std::set<std::string> ids;
    for (const auto report = shard_of(context).node().show(operations::list_losses{}); const auto& item : report.at("open"))
      ids.insert(item.at("id").get<std::string>());
    return ids;
  }

  std::string phone = "01012345679";
};

}  // namespace

TEST_CASE("recovery: given a reverted shard, then it stops before any partner takes its word, and does not start again") {
  split_cafeteria c;
  auto& orders = c.shard_of("order");
  const auto earlier = image_of(orders);
  c.place();
  put_back(orders, earlier);
  c.intercepts = drops_all;
  orders.start();
  if (GENERATE(false, true)) orders.skip_to(1000);  // it is then ahead of all that the others know
  c.wait(100ms);
  REQUIRE(orders.failed_with.empty());

  c.intercepts = [](const testing::shard_message& b) { return b.is_about<recovery::shard_greeting>(); };
  const auto placed = c.send_order(5);
  c.wait(500ms);
  c.intercepts = nullptr;
  c.wait(2s);
  CHECK_FALSE(placed->ok());
  CHECK(c.count("payment") == 2);
  CHECK_THAT(orders.failed_with, Catch::Contains("'order' has gone back in time") && Catch::Contains("crema recover"));
  orders.stop();
  CHECK_THROWS_WITH(orders.start(), Catch::Contains("has gone back in time"));
}

TEST_CASE("recovery: given a reverted shard whose commits have concerned no other shard, then it is noticed all the same") {
  testing::stepped_shards c(cafeteria::cafeteria(), {}, {2, false});
  c.wait(3s);
  const auto earlier = image_of(c[1]);
  c.intercepts = [](const testing::shard_message& m) { return !m.is_about<recovery::shard_greeting>(); };
  c[1].skip_to(1000);
  c.run_until_idle();
  c.wait(actors::partner_shards::witness_delay + 100ms);
  put_back(c[1], earlier);
  c[1].start();
  c.wait(1s);
  CHECK_THAT(c[1].failed_with, Catch::Contains("has gone back in time"));
}

TEST_CASE("recovery: given a node that has just started, then its shard waits for the partners that run, and only briefly for others") {
  split_cafeteria c;
  auto& orders = c.shard_of("order");
  const auto settings = orders.shared().settings;
  const auto runs = [&] { return orders.shared().contexts[orders.system().context_named("order").index].running.load(); };
  telemetry::metrics metrics;
  telemetry::trace_ring traces(orders.trace_settings);
  actors::shard_environment parts;
  parts.system = &orders.system();
  parts.time = &orders.clock();
  parts.metrics = &metrics;
  parts.traces = &traces;
  parts.requests = orders.requests();
  parts.recovery = &recovery::shard_recovery_protocol();
  parts.shard_map = orders.shard_map;
  int confirmations = 0;
  parts.on_confirmed = [&] { ++confirmations; };
  const auto [is_silent, has_leader] = GENERATE(table<bool, bool>({{false, true}, {true, true}, {true, false}}));
  const auto partner = c.shard_of("payment").shared().settings.place.shard;
  if (is_silent) c.intercepts = [partner](const testing::shard_message& m) { return m.from() == partner; };
  orders.stop();
  orders.start_on(orders.disk(), parts, settings);
  if (!has_leader) parts.requests->route(partner).set_leader({});
  c.wait((has_leader ? actors::partner_shards::answer_wait_max : actors::partner_shards::leader_wait_max) - 10ms, 10ms);
  CHECK(runs() == !is_silent);
  CHECK(confirmations == (is_silent ? 0 : 1));
  c.wait(10ms, 10ms);
  CHECK(runs());
  CHECK(confirmations == 1);
  orders.stop();
}

TEST_CASE("recovery: given a restore, when one shard starts empty, then it stops, and a recovery uses none of its ids again") {
  split_cafeteria c;
  c.shard_of("order").shared().contexts[c[0].system().context_named("order").index].note_allocated(50'000);
  const auto last = c.place();
  c.intercepts = drops_all;  // so the others know only what the restore has told them
  c.restore(c.size());
  auto& orders = c.shard_of("order");
  put_back(orders, {});
  c.intercepts = nullptr;
  orders.start();
  c.wait(2s);
  CHECK_THAT(orders.failed_with, Catch::Contains("is not current"));
  CHECK(c.failed_shards() == 1);
  recover(orders);
  c.wait(2s);
  CHECK(storage::read_generation(*orders.disk()->read()) == storage::read_generation(*c[0].disk()->read()));
  c.phone = "01099999999";  // the first customer's sale is fenced
  CHECK(c.place() > last);
}

TEST_CASE("recovery: given data of another timeline, then only their shard stops, and it serves again with its own data") {
  split_cafeteria c;
  const auto [is_first, is_recovered] = GENERATE(table<bool, bool>({{false, false}, {false, true}, {true, true}}));
  const auto shard = is_first ? 0 : c.shard_of("order").shared().settings.place.shard;
  auto foreign = image_of(c[shard]);
  if (GENERATE(true, false)) {
    c.restore(c.size());
    c.wait(1s);
  } else {
    split_cafeteria other_system(7);
    foreign = image_of(other_system[shard]);
  }
  c.place();
  const auto own = image_of(c[shard]);
  put_back(c[shard], foreign);
  is_recovered ? recover(c[shard]) : c[shard].start();
  c.wait(2s);
  CHECK_THAT(c[shard].failed_with, Catch::Contains("is not current") && Catch::Contains("of another timeline"));
  CHECK(c.failed_shards() == 1);

  put_back(c[shard], own);
  c[shard].start();
  c.wait(2s);
  c.place();
  CHECK(c.count("payment") == 3);
  CHECK(c.failed_shards() == 0);
}

TEST_CASE("recovery: given a shard that has run many times unseen by its partners, then they take it as it is") {
  split_cafeteria c;
  auto& orders = c.shard_of("order");
  c.intercepts = drops_all;
  for (std::uint64_t run = 1; run <= 10; ++run) {
    orders.crash();
    orders.skip_to(1000 * run);
    c.wait(100ms);
  }
  c.intercepts = nullptr;
  c.wait(2s);
  c.place();
  CHECK(orders.failed_with.empty());
}

TEST_CASE("recovery: given a parent's shard that has lost records, then the ids of their children are not used again") {
  testing::stepped_shards c(club::declaration(), {}, {1, true});
  auto& members = c.shard_of("member");
  c.wait(1s);
  members.ask("member", {}, club::join{"Ann", 1});
  members.ask("member", {}, club::join{"Bob", 1});
  const auto earlier = image_of(members);
  const auto lost = members.ask("member", 1, club::check_in{}).children.at(0);
  c.wait(1s);
  put_back(members, earlier);
  recover(members);
  c.wait(3s);
  CHECK(members.ask("member", 2, club::check_in{}).children.at(0).id > lost.id);  // Ann is fenced
}

TEST_CASE("recovery: given lost orders, then their ids are not used again, and their payments are open items") {
  split_cafeteria c;
  auto& orders = c.shard_of("order");
  const auto earlier = image_of(orders);
  c.place();
  orders.shared().contexts[orders.system().context_named("order").index].note_allocated(50'000);  // as rejected requests do
  const auto last = c.place();
  put_back(orders, earlier);

  c.intercepts = [drinks = c.shard_of("drink").shared().settings.place.shard](const testing::shard_message& b) {
    return b.from() == drinks;
  };
  recover(orders);
  c.wait(3s);
  const auto early = c.send_order();
  c.run_until_idle();
  CHECK_THAT(early->answer.value().rejected.value().detail, Catch::Contains("waits for the microservice 'drink'"));
  CHECK(testing::health_of(orders).at("recovery").at("waitsFor") == nlohmann::json::array({"the microservice 'drink'"}));

  c.intercepts = nullptr;
  c.wait(2s);
  c.phone = "01099999999";  // the first customer's sale is fenced
  CHECK(c.place() > last);
  CHECK(c.count("order") == 2);
  CHECK(c.count("payment") == 4);
  CHECK(c.open_items("order") == std::set<std::string>{"order/2", "order/" + std::to_string(last)});
}

TEST_CASE("recovery: given lost messages of two shards, of which one has caused the other, then they arrive again in that order") {
  testing::stepped_shards c(rewards::rewards(), {}, {1, true});
  c.wait(1s);
  auto& lost = c.shard_of("reward");
  const auto earlier = image_of(lost);
  c.shard_of("mission").ask("mission", {}, rewards::achieve_mission{});
  c.wait(1s);
  const auto exchanged = c.shard_of("wallet").send("wallet", 1, rewards::exchange_wallet{});
  c.wait(1s);
  REQUIRE(exchanged->ok());
  const auto status = [&] { return c.rows<rewards::reward>("reward").at(1).status; };
  const auto before = status();

  put_back(lost, earlier);
  c.intercepts = [slow = c.shard_of("mission").shared().settings.place.shard](const testing::shard_message& m) {
    return m.from() == slow && m.is_about<recovery::recovery_inquiry>();
  };
  recover(lost);
  c.wait(1s);
  c.intercepts = nullptr;
  c.wait(3s);
  CHECK(status() == before);
}

TEST_CASE("recovery: given a crash at any of its steps, then each lost message arrives once") {
  bool is_interrupted = true;
  for (int steps = 0; is_interrupted; steps += 3) {
    CAPTURE(steps);
    split_cafeteria c;
    auto& drinks = c.shard_of("drink");
    const auto earlier = image_of(drinks);
    c.place();
    c.place();
    put_back(drinks, earlier);
    recover(drinks);
    for (int done = 0; done < steps; ++done)
      if (!c.step()) c.wait(50ms, 50ms);
    is_interrupted = drinks.shared().partners->is_recovering();
    c.crash();
    c.wait(2s);
    c.place();
    CHECK(c.count("drink") == 4);
    CHECK(c.open_items("drink").empty());
    c.check_at_rest();
  }
}

TEST_CASE("recovery: given a partner that goes back to any moment of a transaction, then its step is recorded, or is an open item") {
  for (std::size_t commits = 0; commits < 3; ++commits) {
    CAPTURE(commits);
    split_cafeteria c;
    auto& paying = c.shard_of("payment");
    std::vector images{image_of(paying)};
    const auto placed = c.send_order();
    for (auto end = paying.shared().journal.durable(); c.step();)
      if (std::exchange(end, paying.shared().journal.durable()) != paying.shared().journal.durable()) images.push_back(image_of(paying));
    c.wait(1s);
    REQUIRE(placed->ok());
    put_back(paying, images.at(commits));  // nothing, its intent, and its step
    recover(paying);
    c.wait(2s);
    CHECK(c.count("payment") == (commits == 0 ? 1U : 2U));
    CHECK(c.open_items("payment").size() == (commits == 0 ? 1U : 0U));
    CHECK(c.count("drink") == 2);
    CHECK(paying.rows_in(storage::table::outbox) == 0);
  }
}

TEST_CASE("recovery: a lost notification is sent again only while it is recent") {
  const auto margin = GENERATE(-10s, 10s);
  split_cafeteria c;
  auto& center = c.shard_of("customercenter");
  const auto earlier = image_of(center);
  c.place();
  c.wait(recovery::repeated_notification_age_max + margin, 10s);
  const auto before = center.sink->delivered;
  put_back(center, earlier);
  recover(center);
  c.wait(2s);
  CHECK(center.sink->delivered.size() == before.size() + (margin < 0s ? 1 : 0));
}

TEST_CASE("recovery: given a reverted shard that has sent messages under used ids before it was noticed, then they arrive") {
  using namespace theater;
  testing::stepped_shards n(declare(), {}, {1, true});
  auto& bills = n.shard_of("bill");
  for (const auto* const name : {"ann", "bob"}) n.shard_of("reservation").send("reservation", {}, compose<reserve>(guest{name}));
  n.wait(1s);
  const auto earlier = image_of(bills);
  REQUIRE_FALSE(bills.ask("bill", 1, pay{}).rejected);
  n.wait(1s);
  put_back(bills, earlier);
  n.intercepts = drops_all;
  bills.start();
  n.run_until_idle();
  REQUIRE_FALSE(bills.ask("bill", 2, pay{}).rejected);
  n.intercepts = nullptr;
  n.wait(2s);
  REQUIRE_FALSE(bills.failed_with.empty());
  CHECK(n.rows<reservation>("reservation").at(2).status == stage::open);
  recover(bills);
  n.wait(2s);
  CHECK(n.rows<reservation>("reservation").at(2).status == stage::paid);
}

}  // namespace crema::recovery_test
