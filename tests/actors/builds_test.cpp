// Views and finders that are added, changed or removed when data exist. Each is built while the node serves requests, and a query is either
// rejected or correct.
#include <algorithm>
#include <caf/scheduler/test_coordinator.hpp>
#include <nlohmann/json.hpp>
#include <set>

#include "actors/supervision/services.hpp"
#include "recovery/restore/restore.hpp"
#include "storage/tables/build_state.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/projection_samples.hpp"
#include "tests/actors/at_rest_checks.hpp"
#include "tests/actors/health.hpp"
#include "tests/actors/test_system.hpp"
#include "tests/builds/box_office.hpp"

namespace crema::builds_test {

using namespace box_office;
using Catch::Contains;
using std::chrono::milliseconds;
using storage::table;
using testing::check_at_rest;
using testing::copy_of;
using testing::stepped_node;
using search = edition::search;
using disk_ptr = std::shared_ptr<storage::store>;
using id_list = std::vector<std::uint64_t>;

namespace {

constexpr std::uint64_t old_orders = 10;
constexpr std::uint32_t step_size = 2;
const storage::progress_handler quiet = [](const std::string&, std::uint64_t) {};

actors::runtime_settings small_steps(std::uint32_t size = step_size) {
  actors::runtime_settings s;
  s.partitions = 2;
  s.build_step_size = size;
  s.faults_enabled = true;
  return s;
}

class office : public stepped_node {
 public:
  /// Afterwards the node accepts commands. The first step of a build is queued, but not committed.
  explicit office(const edition& e, disk_ptr disk = nullptr, std::uint32_t size = step_size)
      : stepped_node(declaration(e), small_steps(size), std::move(disk)) {
    round();
    run_actors();
    REQUIRE(node().ready());
  }

  static place order_of(std::int64_t amount) { return compose<place>(buyer{"ann"}, price{amount}); }
  /// Runs the actors, then commits once. Returns false if there was nothing to commit.
  bool round() {
    run_actors();
    return commit();
  }
  /// The builder takes its snapshot while the other actors' changes are queued ahead of its step, but not committed.
  bool round_with_builder_last() {
    auto& jobs = coordinator().jobs;
    const auto is_other = [](caf::resumable* job) {
      return dynamic_cast<caf::scheduled_actor&>(*job).name() != std::string_view("crema.builder");
    };
    while (std::stable_partition(jobs.begin(), jobs.end(), is_other) != jobs.begin()) coordinator().run_once();
    return round();
  }
  void finish() {
    run_until_idle();
    advance(milliseconds(50));
  }
  std::vector<storage::build_state> builds() { return storage::unfinished_builds(*disk()->read()); }

  collection_ref collection(std::string_view name) const {
    for (const auto& v : system().views)
      if (v.resource.collection == name) return {true, v.index};
    return {false, system().context_named("order").index};
  }
  result<page> list(std::string_view name) { return node().list(collection(name), {.limit = 1000}); }
  result<page> find(std::string_view name, std::string_view finder, const scalar& argument) {
    const auto& all = resource_of(system(), collection(name)).finders;
    return node().find(collection(name), *std::ranges::find(all, finder, &finder_declaration::name), {argument}, {.limit = 1000});
  }
  /// Ann's running total; empty while the view is unavailable.
  std::optional<std::int64_t> revenue() {
    const auto found = find("sales", "findByBuyer", std::string_view("ann"));
    REQUIRE(list("sales").ok() == found.ok());
    if (!found) {
      REQUIRE(found.why().kind == rejection_kind::building);
      return std::nullopt;
    }
    REQUIRE_FALSE(found->rows.empty());
    const auto& last = found->rows.back().row;
    return std::get<std::int64_t>(last.type().find("total")->get(last.data()));
  }
  /// Checks that a finder is unavailable, or returns exactly the listed rows with this value. Returns true if it was available.
  bool check_finder(std::string_view name, std::string_view finder, std::string_view field, const scalar& wanted) {
    const auto found = find(name, finder, wanted);
    if (!found) {
      REQUIRE(found.why().kind == rejection_kind::building);
      return false;
    }
    id_list expected, ids;
    const auto all = list(name);
    for (const auto& r : all->rows)
      if (r.row.type().find(field)->get(r.row.data()) == wanted) expected.push_back(r.id);
    for (const auto& r : found->rows) ids.push_back(r.id);
    REQUIRE(ids == expected);
    REQUIRE(found->total == expected.size());
    return true;
  }
  storage::verify_report verify() { return storage::verify(*disk(), system(), quiet); }
  void check_finished() {
    check_at_rest(*this);
    CHECK(verify().notes == std::vector<std::string>{});
  }
};

/// Ten orders of 2,500 by Ann.
disk_ptr data_of(const edition& e) {
  office n(e);
  for (std::uint64_t i = 0; i < old_orders; ++i) REQUIRE_FALSE(n.ask("order", {}, office::order_of(2500)).rejected);
  return n.disk();
}

/// Runs an edition on the data until its builds have ended.
disk_ptr after(const edition& e, disk_ptr disk) {
  office n(e, std::move(disk));
  n.finish();
  return n.disk();
}

disk_ptr after_rounds(int rounds, const edition& e, disk_ptr disk) {
  office n(e, std::move(disk));
  for (int i = 0; i < rounds; ++i) n.round();
  REQUIRE_FALSE(n.builds().empty());
  return n.disk();
}

std::set<std::string> keys_of(const storage::store& s, table t) {
  std::set<std::string> keys;
  for (const auto& entry : testing::table_of(s, t)) keys.insert(entry.first);
  return keys;
}

}  // namespace

TEST_CASE("builds: given ten orders, when a second view is added to a context, then it is rejected until it has all 27,500") {
  office n({.sales = true}, data_of({}));
  const auto eleventh = n.send("order", {}, office::order_of(2500));
  std::set<std::string> details;
  while (!n.revenue()) {
    const auto why = n.list("sales").why();
    details.insert(why.detail);
    CHECK(why.retry_after_ms == 1000);
    CHECK_THROWS_AS(n.node().get(n.collection("sales"), 1), query_rejected);
    REQUIRE(n.round());
  }
  CHECK(eleventh->ok());
  CHECK(n.revenue() == 27'500);
  CHECK(details.size() > 3);
  CHECK_THAT(*details.begin(), Contains("/sales is being built: 0 % (0 of 10 journal offsets)"));

  REQUIRE_FALSE(n.ask("order", {}, office::order_of(1)).rejected);
  CHECK(n.revenue() == 27'501);
  n.check_finished();
}

TEST_CASE("builds: while a view is built, the node is ready, the context's other view is current, and operators see the progress") {
  office n({.sales = true}, data_of({}), 1);
  const auto ordered = n.send("order", {}, office::order_of(7));
  while (!n.view_row<ticket>(0, old_orders + 1)) REQUIRE(n.round());
  CHECK(ordered->ok());
  CHECK(n.node().ready());

  const auto builds = testing::health_of(n).at("builds");
  CHECK(builds.at("status") == "UP");
  const auto sales = builds.at("unfinished").at(0);
  CHECK((sales.at("name") == "sales" && sales.at("state") == "building" && sales.at("total") == old_orders + 1));
  CHECK((sales.at("done") > 0 && sales.at("done") < old_orders));
  const auto contexts = n.node().show(operations::list_contexts{});
  CHECK_FALSE(contexts.at(0).contains("builds"));
  CHECK(contexts.at(1).at("builds").at(0) == sales);
  CHECK_THAT(n.node().metrics(), Contains("crema_builds_unfinished 1\n") && Contains("crema_build_progress_ratio{name=\"sales\"} 0."));

  n.run_until_idle();
  CHECK_FALSE(testing::health_of(n).contains("builds"));
  CHECK_THAT(n.node().metrics(), Contains("crema_builds_unfinished 0\n") && Contains("crema_build_progress_ratio{name=\"sales\"} 1\n"));
}

TEST_CASE("background jobs: a build is overdue after a minute without a step, however long it takes as a whole") {
  office n({.sales = true}, data_of({}), 1);
  for (int step = 0; step < 3; ++step) {
    n.pass_time(std::chrono::seconds(50));
    CHECK_THAT(testing::overdue_jobs(n), !Contains("views/sales"));
    REQUIRE(n.round());
    n.run_actors();
  }
  n.pass_time(std::chrono::seconds(61));
  REQUIRE_FALSE(n.builds().empty());
  CHECK_THAT(testing::overdue_jobs(n), Contains("views/sales"));
  n.run_until_idle();
  CHECK(testing::overdue_jobs(n).empty());  // also before its projector has taken it over
}

TEST_CASE("builds: a view is rebuilt when its fields, its events, its logic or its version change, and not otherwise") {
  auto disk = data_of({.sales = true});
  {
    office n({.sales = true}, disk);
    REQUIRE_FALSE(n.ask("order", 1, cancel{}).rejected);
  }
  const auto revenue_of = [&](const edition& e, bool is_rebuilt) {
    office n(e, copy_of(*disk));
    CHECK(n.revenue().has_value() != is_rebuilt);
    CHECK(n.list("tickets").ok());
    n.finish();
    if (is_rebuilt) n.check_finished();
    return n.revenue();
  };
  CHECK(revenue_of({.sales = true}, false) == 25'000);
  CHECK(revenue_of({.sales = true, .fee = 100}, true) == 26'000);
  CHECK(revenue_of({.sales = true, .version = 2}, true) == 25'000);
  CHECK(revenue_of({.sales = true, .fee = 100, .version = 2}, true) == 26'000);
  CHECK(revenue_of({.sales = true, .wider_rows = true}, true) == 25'000);
  CHECK(revenue_of({.sales = true, .takes_cancellations = true}, true) == 22'500);
}

TEST_CASE("builds: data of removed declarations are deleted without a trace") {
  const auto disk = data_of({.orders_by = search::by_price, .tickets_by_price = true, .sales = true});
  office n({}, disk);
  CHECK(testing::health_of(n).at("builds").at("unfinished").size() == 3);
  n.finish();
  const auto never = data_of({});
  for (const auto t : {table::views, table::index, table::meta}) {
    auto keys = keys_of(*disk, t);
    keys.erase(storage::record_ages_key());
    CHECK(keys == keys_of(*never, t));
  }
  n.check_finished();
}

TEST_CASE("builds: a view and a finder that are added back include later changes, at any stage of their removal") {
  const edition all{.orders_by = search::by_price, .sales = true};
  const auto before = data_of(all);
  bool was_removed = false;
  for (int rounds = 1; !was_removed; ++rounds) {
    CAPTURE(rounds);
    const disk_ptr disk = copy_of(*before);
    {
      office without({}, disk);
      const auto ordered = without.send("order", {}, office::order_of(1)), changed = without.send("order", 1, compose<reprice>(price{1}));
      for (int i = 0; i < rounds; ++i) without.round();
      REQUIRE((ordered->ok() && changed->ok()));
      was_removed = without.builds().empty();
    }
    office n(all, disk);
    CHECK_FALSE(n.revenue());
    n.finish();
    CHECK(n.revenue() == 25'001);
    for (const std::int64_t amount : {1, 2500}) CHECK(n.check_finder("orders", "findBy", "price", amount));
    n.check_finished();
  }
}

TEST_CASE("builds: a finder that is filled while every row changes in each commit has no stale and no missing entry") {
  const auto old = GENERATE(search::none, search::by_buyer);
  const bool builder_last = GENERATE(false, true);
  office n({.orders_by = search::by_price, .tickets_by_price = true}, data_of({.orders_by = old}));
  CHECK_FALSE(n.find("orders", "findBy", std::int64_t{2500}).ok());
  CHECK_FALSE(n.find("tickets", "findByPrice", std::int64_t{2500}).ok());
  CHECK(n.check_finder("tickets", "findByBuyer", "buyer", std::string_view("ann")));
  std::int64_t amount = 0;
  while (!n.builds().empty()) {
    ++amount;
    for (std::uint64_t id = 1; id < old_orders; ++id) n.send("order", id, compose<reprice>(price{amount}));
    if (amount == 3) n.send("order", old_orders, cancel{});
    n.send("order", {}, office::order_of(amount));
    REQUIRE((builder_last ? n.round_with_builder_last() : n.round()));
    REQUIRE(n.verify().faults == std::vector<std::string>{});
    REQUIRE(amount < 200);
  }
  n.finish();
  for (; amount > 0; --amount) {
    CHECK(n.check_finder("orders", "findBy", "price", amount));
    CHECK(n.check_finder("tickets", "findByPrice", "price", amount));
  }
  n.check_finished();
}

TEST_CASE("builds: given a crash after any commit of any kind of build, then reads are rejected or correct, and the build finishes") {
  const auto before = data_of({.orders_by = search::by_buyer, .sales = true});
  const auto kind = GENERATE(0, 1);
  const edition next = kind == 0 ? edition{.orders_by = search::by_price, .tickets_by_price = true, .sales = true, .wider_rows = true}
                                 : edition{.tickets_by_price = true};
  bool had_ended = false;
  for (int rounds = 0; !had_ended; ++rounds) {
    CAPTURE(kind, rounds);
    office n(next, copy_of(*before));
    const auto check_reads = [&] {
      if (next.sales) CHECK(n.revenue().value_or(25'000) >= 25'000);
      if (next.sales) n.check_finder("orders", "findBy", "price", std::int64_t{2500});
      n.check_finder("tickets", "findByPrice", "price", std::int64_t{2500});
    };
    for (int i = 0; i < rounds; ++i) {
      if (i % 4 == 1) n.send("order", {}, office::order_of(2500));
      if (i % 4 == 3) n.send("order", 1 + static_cast<std::uint64_t>(i) % old_orders, compose<reprice>(price{i}));
      n.round();
    }
    had_ended = n.builds().empty();
    n.run_actors();  // the next step is queued, and lost
    n.crash();
    check_reads();
    REQUIRE(n.verify().faults == std::vector<std::string>{});
    n.finish();
    check_reads();
    if (next.sales) CHECK(n.revenue() == 2500 * static_cast<std::int64_t>(n.list("orders")->total));
    n.check_finished();
  }
}

TEST_CASE("builds: given a builder that is killed while its step waits for the disk, then its successor does not repeat that step") {
  office n({.sales = true, .wider_rows = true}, data_of({.sales = true}));
  REQUIRE(n.node().try_read(operations::add_fault{{{"target", "builder"}, {"kind", "crash"}, {"count", 1}}}));
  n.advance_without_disk(milliseconds(100));
  CHECK(n.shared().board.all().at("builder").restarts == 1);
  n.finish();
  CHECK(n.list("sales")->total == old_orders);
  n.check_finished();
}

TEST_CASE("builds: a build resumes after a restart, and a step handles runtime.buildStepSize records or rows") {
  const edition next{.orders_by = search::by_price, .sales = true};
  const auto disk = after_rounds(4, next, data_of({}));  // two steps of each
  office n(next, disk);
  REQUIRE(n.builds().size() == 2);
  for (const auto& b : n.builds()) CHECK((b.done == 2 * step_size && b.total == old_orders));
}

TEST_CASE("builds: a view catches up, though more is recorded in each commit than one step takes") {
  office n({.sales = true}, data_of({}));
  for (int rounds = 0; !n.builds().empty(); ++rounds) {
    for (std::uint32_t i = 0; i < 3 * step_size; ++i) n.send("order", {}, office::order_of(2500));
    n.round();
    REQUIRE(rounds < 20);
  }
  n.finish();
  CHECK(n.revenue() == 2500 * static_cast<std::int64_t>(n.list("orders")->total));
  n.check_finished();
}

TEST_CASE("builds: given a view that is half built, when it or its finders change again, then it starts over") {
  const auto half = after_rounds(3, {.sales = true}, data_of({}));
  office changed({.sales = true, .fee = 100, .version = 2}, copy_of(*half));
  changed.finish();
  CHECK(changed.revenue() == 26'000);
  changed.check_finished();

  office searched({.sales = true, .sales_by_price = true}, copy_of(*half));
  searched.finish();
  CHECK(searched.find("sales", "findByPrice", std::int64_t{2500})->total == old_orders);
  searched.check_finished();
}

TEST_CASE("builds: given a projection that throws on an old event, then the view stays rejected, and is finished by a corrected version") {
  auto disk = data_of({});
  {
    office n({}, disk);
    REQUIRE_FALSE(n.ask("order", {}, office::order_of(13)).rejected);
  }
  {
    office n({.orders_by = search::by_price, .sales = true, .throws_at_price = 13}, disk);
    n.run_until_idle();
    for (int retries = 0; retries < 8; ++retries) {
      n.pass_time(milliseconds(5000));
      n.run_until_idle();
    }
    CHECK_THAT(n.list("sales").why().detail, Contains("10 of 11") && Contains("step failed"));
    CHECK(testing::health_of(n).at("builds").at("unfinished").at(0).at("state") == "failed");
    CHECK_THAT(overdue_jobs(n), Contains("views/sales: "));
    CHECK_THAT(storage::to_text(n.verify()), Contains("FAULT: /sales is incomplete") && Contains("1 fault "));
    CHECK(n.check_finder("orders", "findBy", "price", std::int64_t{13}));
    REQUIRE_FALSE(n.ask("order", {}, office::order_of(1)).rejected);
    CHECK(n.list("tickets")->total == old_orders + 2);
    CHECK(n.node().ready());
  }
  office n({.sales = true}, disk);
  n.finish();
  CHECK(n.revenue() == 25'014);
  n.check_finished();
}

TEST_CASE("builds: given a view that throws on a new event and a crash at any commit, then no view loses the event") {
  const bool builds_finder = GENERATE(false, true);
  const auto before = data_of({.sales = true});
  for (int commits = 0; commits < 12; ++commits) {
    CAPTURE(builds_finder, commits);
    office n({.sales = true, .sales_by_price = builds_finder, .throws_at_price = 13}, copy_of(*before));
    n.send("order", {}, office::order_of(13));
    while (n.list("orders")->total == old_orders) n.round();
    for (int i = 0; i < commits; ++i) n.round();

    office repaired({.sales = true, .sales_by_price = builds_finder}, copy_of(*n.disk()));
    repaired.finish();
    CHECK(repaired.revenue() == 25'013);
    repaired.check_finished();

    n.finish();
    CHECK_FALSE(n.revenue());
    CHECK(n.list("tickets")->total == old_orders + 1);
  }
}

TEST_CASE("builds: a projection that searches a new finder waits until its index is complete") {
  auto disk = data_of({.sales = true});
  {
    office n({.sales = true}, disk);
    REQUIRE_FALSE(n.ask("order", {}, office::order_of(13)).rejected);  // the last row to be indexed
  }
  {  // Without samples, the changed projection does not cause a rebuild.
    const auto keys = storage::sample_keys(*disk->read());
    const auto tx = disk->write();
    for (const auto& key : keys) tx->erase(table::meta, key);
    tx->commit();
  }
  office n({.sales = true, .compares_prices = true}, disk);
  for (const auto amount : {13, 1}) n.send("order", {}, office::order_of(amount));
  n.finish();
  CHECK(n.revenue() == 25'014);
}

TEST_CASE("builds: a participant's step is shown once, at whichever point of the build it commits, and a dropped one never") {
  const auto with_bookings = [] {
    auto s = testing::test_system();
    s.views[0].projections = {{&type_of<testing::booked>(), [](row_store& store, const void* e, const event_meta&) {
                                 rows<testing::statement>(store).upsert(
                                     1, [&](auto& row) { row.sum += static_cast<const testing::booked*>(e)->amt; });
                               }}};
    return s;
  };
  stepped_node old(testing::test_system(), small_steps());
  old.run_until_idle();
  for (int i = 0; i < 5; ++i) REQUIRE_FALSE(old.ask("account", {}, testing::transfer{1, "kept", "cash"}).rejected);
  const testing::fault rejected("replied:dropped");
  old.send("account", {}, testing::transfer{100, "dropped", "cash"});
  old.advance(milliseconds(1000));
  old.stop();

  bool was_built = false;
  for (int head_start = 0; !was_built; ++head_start) {
    CAPTURE(head_start);
    stepped_node n(with_bookings(), small_steps(1), copy_of(*old.disk()));
    n.run_actors();
    n.commit();
    n.run_actors();
    const auto is_built = [&] { return storage::unfinished_builds(*n.disk()->read()).empty(); };
    const auto commit_each_step = [&] { REQUIRE((n.commit() || n.step())); };
    for (int i = 0; i < 2 * head_start && !is_built(); ++i) commit_each_step();
    was_built = is_built();
    REQUIRE((head_start > 0 || !was_built));
    n.send("account", {}, testing::transfer{2, "kept", "cash"});
    while (!is_built()) commit_each_step();
    n.advance(milliseconds(50));
    CHECK(n.view_row<testing::statement>(0, 1)->sum == 7);
    check_at_rest(n);
  }
}

TEST_CASE("builds: verify, a restore and a rebuild of the views are right with a build in progress, and before it has begun") {
  const edition next{.orders_by = search::by_price, .sales = true, .wider_rows = true};
  const auto system = declaration(next);
  const auto rounds = GENERATE(0, 4, 17);
  auto disk = data_of({.orders_by = search::by_buyer, .tickets_by_price = true, .sales = true});
  if (rounds > 0) disk = after_rounds(rounds, next, disk);
  const auto report = storage::verify(*disk, system, quiet);
  CHECK(report.faults == std::vector<std::string>{});
  CHECK(std::ranges::count_if(report.notes, [](const auto& note) { return note.starts_with("/sales "); }) == 1);

  const disk_ptr restored = storage::make_memory_store();
  recovery::restore(*disk, *restored, system, 77, {}, quiet);
  CHECK(storage::unfinished_builds(*restored->read()).empty());
  CHECK(storage::rebuild_and_verify(*disk, system, quiet).faults == std::vector<std::string>{});
  for (const auto& data : {restored, disk}) {
    office n(next, data);
    CHECK(n.revenue() == 25'000);
    n.finish();
    CHECK(n.check_finder("orders", "findBy", "price", std::int64_t{2500}));
    n.check_finished();
  }
}

TEST_CASE("builds: verify finds what is missing in the part of a view or an index that is built already") {
  const edition next{.orders_by = search::by_price, .sales = true};
  const auto before = data_of({});
  const auto half = after_rounds(4, next, copy_of(*before));
  for (const auto t : {table::views, table::index})
    for (const auto& key : keys_of(*half, t)) {
      if (keys_of(*before, t).contains(key)) continue;
      const auto damaged = copy_of(*half);
      const auto tx = damaged->write();
      tx->erase(t, key);
      tx->commit();
      CHECK_FALSE(storage::verify(*damaged, declaration(next), quiet).clean());
    }
  CHECK(keys_of(*half, table::index).size() == keys_of(*before, table::index).size() + 4 * step_size);
}

TEST_CASE("builds: a follower of another version rejects a view or finder that the leader has not built for it") {
  const auto disk = after({.orders_by = search::by_buyer, .sales = true}, data_of({}));
  const auto system = declaration({.orders_by = search::by_price, .tickets_by_price = true, .sales = true, .wider_rows = true});
  const actors::stored_queries follower(system, *disk, {});
  const auto rejects = [](const result<page>& read) { return !read && read.why().kind == rejection_kind::building; };
  CHECK(rejects(follower.list({true, 1}, {})));
  CHECK_THROWS_WITH(follower.get({true, 1}, 1), Contains("declares this view or finder differently"));
  CHECK(rejects(follower.find({false, 0}, system.contexts[0].resource->finders[0], {std::int64_t{2500}}, {})));
  CHECK(rejects(follower.find({true, 0}, system.views[0].resource.finders[1], {std::int64_t{2500}}, {})));
  CHECK(follower.list({true, 0}, {})->total == old_orders);
}

}  // namespace crema::builds_test
