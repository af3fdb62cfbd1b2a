// tell_all: each aggregate that a finder finds gets the command, in all shards, a page at a time.
#include <crema/system_builder.hpp>

#include "actors/supervision/services.hpp"
#include "storage/tables/build_state.hpp"
#include "tests/actors/health.hpp"
#include "tests/actors/stepped_shards.hpp"

namespace crema::fan_out_test {

using namespace crema::testing;
using namespace std::chrono_literals;

struct shelf {
  std::string colour;
  std::int64_t size = 0;
  static field_list fields() { return {field<&shelf::colour>("colour"), field<&shelf::size>("size")}; }
};
struct visits {
  std::int64_t told = 0;
  static field_list fields() { return {field<&visits::told>("told")}; }
};
struct box : state<"box", shelf, visits> {};
struct box_made : event<"BoxMade", shelf> {};
struct box_counted : event<"BoxCounted", visits> {};
struct make_box : command<"make_box", shelf> {};
struct count_box : command<"count_box", shelf> {};
result<outcome> decide(const box&, const make_box& c, const given&) { return record_event<box_made>(c); }
result<outcome> decide(const box& s, const count_box&, const given&) { return record_event<box_counted>(visits{s.told + 1}); }

struct inventory : state<"inventory"> {};
struct inventory_begun : event<"InventoryBegun", shelf> {};
void evolve(inventory&, const inventory_begun&) {}
struct begin_inventory : command<"begin_inventory", shelf> {};
result<outcome> decide(const inventory&, const begin_inventory& c, const given&) { return record_event<inventory_begun>(c); }

using policy = std::function<void(policy_builder<inventory_begun>)>;
void red_ones(policy_builder<inventory_begun> p) { p.tell_all<count_box>("findByColour", "red"); }

system_declaration warehouse(const policy& declare = red_ones, bool is_keyed = false, bool has_finders = true) {
  system_builder s("warehouse");
  auto boxes = s.context<box>("box", "box", "boxes").handles<make_box, count_box>().records<box_made, box_counted>();
  if (has_finders) boxes.finder("findByColour", &box::colour).finder_up_to("findUpTo", &box::size);
  if (is_keyed) boxes.keyed_by<make_box>([](const make_box& c) { return std::to_string(c.size); });
  s.context<inventory>("inventory", "inventory", "inventories").handles<begin_inventory>().records<inventory_begun>();
  declare(s.whenever<inventory_begun>());
  return std::move(s).build();
}

actors::runtime_settings small_pages() {
  actors::runtime_settings s;
  s.fan_out_page_size = 2;
  return s;
}

// Boxes of the sizes 12 down to 1; each fourth is blue.
struct stock : stepped_shards {
  explicit stock(layout in, system_declaration system = warehouse()) : stepped_shards(std::move(system), small_pages(), in) {
    for (shard_id size = 12; size > 0; --size)
      REQUIRE_FALSE(shard_of("box", size).ask("box", {}, compose<make_box>(shelf{size % 4 == 0 ? "blue" : "red", size})).rejected);
  }
  // Runs only until the fan-out's start is durable.
  void begin(std::int64_t size = 0) {
    const auto sent = shard_of("inventory").send("inventory", {}, compose<begin_inventory>(shelf{"any", size}));
    while (!sent->done()) REQUIRE(step());
  }
  // How many commands each box received, by size.
  std::string told() {
    wait(600ms, 20ms);
    check_at_rest();
    std::string all(12, '?');
    for (const auto& [id, b] : rows<box>("box")) all.at(static_cast<std::size_t>(b.size - 1)) = static_cast<char>('0' + b.told);
    return all;
  }
};

TEST_CASE("fan-out: each aggregate that the finder returns gets the command once, in every shard") {
  stock n(GENERATE(layouts()));
  n.begin();
  CHECK(n.told() == "111011101110");
  n.begin();
  n.begin();
  CHECK(n.told() == "333033303330");
}

TEST_CASE("fan-out: given a former fan-out sender that registers late, then its successor still gets the fan-out") {
  stock n(1);
  auto& slot = n[0].shared().directory.fan_out_sender(0);
  const auto former = slot.get();
  caf::anon_send_exit(former, caf::exit_reason::kill);
  n.wait(600ms, 20ms);
  slot.set(former);
  n.begin();
  CHECK(n.told() == "111011101110");
}

TEST_CASE("fan-out: the finder may have an upper bound from the command, and the aggregates may have keys") {
  stock n(1, warehouse([](auto p) { p.template tell_all<count_box>("findUpTo", &count_box::size); }, true));
  n.begin(7);
  CHECK(n.told() == "111111100000");
}

TEST_CASE("fan-out: one command may be sent with several arguments and finders, even across a change of shards") {
  stock n(2, warehouse([](policy_builder<inventory_begun> p) {
            p.tell_all<count_box>("findByColour", "red").tell_all<count_box>("findByColour", "blue").tell_all<count_box>("findUpTo", 3);
          }));
  n.begin();
  if (GENERATE(false, true)) n.restore(3);
  CHECK(n.told() == "222111111111");
}

TEST_CASE("fan-out: a crash or a restore at any step neither skips nor repeats an aggregate, and a change of shards skips none") {
  const auto trouble = GENERATE(as<std::string>(), "crash", "restore", "other shards");
  for (int steps = 0, left = 1; left > 0; steps += 7) {
    CAPTURE(trouble, steps);
    stock n(2);
    n.begin();
    for (int i = 0; i < steps && left > 0; ++i)
      if (!n.step()) left = 0;
    if (trouble == "crash") n.crash();
    if (trouble == "restore") n.restore(2);
    if (trouble == "other shards")
      for (const shard_id shards : {3U, 2U}) n.restore(shards);
    auto told = n.told();
    if (trouble == "other shards") std::ranges::replace(told, '2', '1');
    CHECK(told == "111011101110");
  }
}

TEST_CASE("fan-out: the next page waits until the aggregates have handled half of the last") {
  stock n(1);
  for (std::uint16_t p = 0; p < 2; ++p) n[0].shared().directory.partition({0, p}).set({});  // their messages wait on disk
  n.begin();
  n.wait(200ms, 10ms);
  CHECK(n.rows_in(storage::table::outbox) == 3);  // a page, and the rest of the fan-out
  n.crash();
  CHECK(n.told() == "111011101110");
}

TEST_CASE("fan-out: a fan-out waits for a finder that is being built") {
  auto settings = small_pages();
  settings.build_step_size = 1;
  auto before = std::make_unique<stepped_node>(warehouse([](auto) {}, false, false), settings);
  before->run_until_idle();
  for (int size = 1; size <= 20; ++size) REQUIRE_FALSE(before->ask("box", {}, compose<make_box>(shelf{"red", size})).rejected);
  const auto disk = before->disk();
  before.reset();
  stepped_node n(warehouse(), settings, disk);
  while (!n.node().ready()) REQUIRE(n.step());
  REQUIRE_FALSE(storage::unfinished_builds(*disk->read()).empty());
  REQUIRE_FALSE(n.ask("inventory", {}, compose<begin_inventory>(shelf{"any"})).rejected);
  n.advance(2s);
  for (std::uint64_t id = 1; id <= 20; ++id) CHECK(n.row<box>("box", id)->told == 1);
}

TEST_CASE("fan-out: a fan-out whose arguments an upgrade has changed is a dead letter, whose replay begins anew") {
  auto before = std::make_unique<stepped_node>(warehouse(), small_pages());
  before->run_until_idle();
  REQUIRE_FALSE(before->ask("box", {}, compose<make_box>(shelf{"blue"})).rejected);
  const auto sent = before->send("inventory", {}, compose<begin_inventory>(shelf{"any"}));
  while (!sent->done()) REQUIRE(before->step());
  const auto disk = before->disk();
  before.reset();
  stepped_node n(warehouse([](policy_builder<inventory_begun> p) { p.tell_all<count_box>("findByColour", "blue"); }), small_pages(), disk);
  n.advance(1s);
  CHECK_THAT(overdue_jobs(n), Catch::Contains("fanOuts/box: The fan-out 'count_box' has ended early"));
  n.crash();
  n.advance(1s);
  CHECK(n.rows_in(storage::table::deadletters) == 1);
  CHECK(n.row<box>("box", 1)->told == 0);
  n.node().run(operations::change_backlog{{backlog::dead_letters, backlog_action::retry}}, [](const auto&) {});
  n.advance(1s);
  CHECK(n.rows_in(storage::table::deadletters) == 0);
  CHECK(n.row<box>("box", 1)->told == 1);
}

TEST_CASE("fan-out: a mistake in the declaration is named") {
  using builder = policy_builder<inventory_begun>;
  CHECK_THROWS_WITH(warehouse([](builder p) { p.tell_all<count_box>("findAll"); }), Catch::Contains("needs a finder 'findAll' of 'box'"));
  CHECK_THROWS_WITH(warehouse([](builder p) { p.tell_all<count_box>("findUpTo"); }), Catch::Contains("needs 1 arguments"));
  CHECK_THROWS_WITH(warehouse([](builder p) { p.tell_all<count_box>("findUpTo", "red"); }), Catch::Contains("not a value of 'size'"));
}

TEST_CASE("background jobs: a fan-out that makes no progress is overdue after ten minutes") {
  stock n(1);
  n[0].switch_context("box", false);
  n.begin();
  n.wait(9min, 1min);
  CHECK(overdue_jobs(n[0]).empty());
  n.wait(2min, 1min);
  CHECK(overdue_jobs(n[0]) == "fanOuts/box: The context 'box' is stopped.\n");
  n[0].switch_context("box", true);
  CHECK(n.told() == "111011101110");
  CHECK(overdue_jobs(n[0]).empty());
}

}  // namespace crema::fan_out_test
