// A view's answers are the same for any number of shards, or the view is rejected: by build(), by its first event, or by the simulation.
#include <catch2/catch.hpp>
#include <deque>

#include <crema/money.hpp>
#include <crema/sender.hpp>
#include <crema/system_builder.hpp>
#include <crema/testing/simulation.hpp>
#include "cluster/router/added_page.hpp"
#include "core/encoding/json.hpp"
#include "core/queries/row_order.hpp"
#include "testkit/rng.hpp"
#include "testkit/rules/map_rows.hpp"

namespace crema::view_placement_test {

using Catch::Contains;

struct owner {
  std::int64_t owner = 0;
  static field_list fields() { return {field<&owner::owner>("owner").mandatory().at_least(1).at_most(9)}; }
};
struct cents {
  std::int64_t cents = 0;
  static field_list fields() { return {field<&cents::cents>("cents").at_least(0).at_most(99)}; }
};
struct extras {
  money fees{};
  std::int64_t rank = 1;
  std::optional<std::string> note{};
  static field_list fields() { return {field<&extras::fees>("fees"), field<&extras::rank>("rank"), field<&extras::note>("note")}; }
};
struct account : state<"account", owner, cents> {};
struct open_account : command<"open_account", owner, cents, sender> {};
struct hand_over : command<"hand_over", owner, cents> {};
struct booked : event<"Booked", owner, cents> {};
struct total : row<"total", owner, cents, extras> {};

result<outcome> decide(const account&, const open_account& c, const given&) {
  if (c.acts_as("customer")) return rejection::conflict("Ask a clerk.");
  return record_event<booked>(c);
}
result<outcome> decide(const account&, const hand_over& c, const given& g) {
  if (!g.exists) return rejection::no_such("account");
  return record_event<booked>(c);
}

namespace {

using view = view_builder<total>;
using placement = std::function<void(view&)>;
using projection = std::function<void(rows<total>&, const booked&)>;

const placement adds_up = [](view& v) { v.adds_up(&total::cents, &total::fees); };
const placement by_owner = [](view& v) { v.placed_by(&total::owner); };

void add_to_owner(rows<total>& all, const booked& e) {
  all.upsert(e.owner, [&](total& t) {
    t.owner = e.owner % 3;
    t.cents += e.cents;
    t.fees += money{1, "EUR"};
  });
}

void append_running_total(rows<total>& all, const booked& e) {
  all.append(compose<total>(e, cents{e.cents + all.last("findByOwner", {e.owner}).value_or(total{}).cents}, extras{}));
}

system_declaration declare(const placement& place, const projection& apply = add_to_owner) {
  system_builder s("bank");
  s.context<account>("account", "account", "accounts")
      .handles<open_account, hand_over>()
      .records<booked>()
      .placed_by<open_account>(&open_account::owner)
      .on_create<open_account>()
      .on_action<hand_over>("handOver")
      .permits_own("customer", &account::owner, {"read", "create"});
  auto totals = s.view<total>("account", "total", "totals");
  totals.finder("findByOwner", &total::owner).sum("sumByOwner", "findByOwner").sum_all("sum");
  place(totals.on<booked>([apply](rows<total>& all, const booked& e, const event_meta&) { apply(all, e); }));
  return std::move(s).build();
}

// Applies one event each of the aggregates 7 and 8, whose owners are 1 and 2.
void project(const placement& place, const projection& apply) {
  const auto system = declare(place, apply);
  testing::map_rows table(system.views[0].resource);
  for (const std::uint32_t n : {1U, 2U}) {
    const auto e = compose<booked>(owner{n}, cents{5});
    system.views[0].projections[0].apply(table, &e, {6 + n, n, {}});
  }
}

bool passes(const value& row, const page_request& request) {
  return std::ranges::all_of(request.filters, [&](const row_filter& f) { return f.accepts(row.type().fields[f.field].get(row.data())); });
}

page page_of(const testing::map_rows& table, const page_request& request) {
  std::vector<stored_row> matches;
  for (const auto& [id, row] : table.all())
    if (passes(row, request)) matches.push_back({id, 0, row});
  return select_page(std::move(matches), request);
}

std::string text_of(const page& p) {
  std::string text;
  for (const auto& r : p.rows) append_json_fields(text.append("\n").append(std::to_string(r.id)).append("{"), r.row.type(), r.row.data());
  return text;
}

}  // namespace

TEST_CASE("view placement: build() rejects a placement that cannot hold, and names the fix") {
  CHECK_THROWS_WITH(declare([](view& v) { v.per_aggregate().append_only(); }), Contains("two placements"));
  CHECK_THROWS_WITH(declare([](view& v) { v.placed_by(&total::cents); }), Contains("the context 'account' is not"));
  CHECK_THROWS_WITH(declare([](view& v) { v.placed_by(&total::rank); }), Contains("'Booked' has no such field"));
  CHECK_THROWS_WITH(declare([](view& v) { v.colocated_with(&total::note); }), Contains("must be an integer"));
  CHECK_THROWS_WITH(declare([](view& v) { v.adds_up(&total::note, &total::rank, &total::owner); }),
                    Contains("an integer or money") && Contains("make it 0") && Contains("remove 'findByOwner'"));
}

TEST_CASE("view placement: a projection that breaks its placement throws, also with one shard") {
  const placement per_aggregate = [](view&v) { v.per_aggregate(); }, append_only = [](view&v) { v.append_only(); };
  const projection append = [](rows<total>& all, const booked& e) { all.append(compose<total>(e, extras{})); };
  CHECK_THROWS_WITH(project(per_aggregate, add_to_owner), Contains("uses row 1, but per_aggregate() allows row 7 only"));
  CHECK_THROWS_WITH(project(per_aggregate, append), Contains("appends a row"));
  CHECK_THROWS_WITH(project(append_only, append_running_total), Contains("searches other rows"));
  CHECK_THROWS_WITH(project([](view& v) { v.colocated_with(&total::owner); }, append), Contains("with another 'owner'"));
  CHECK_THROWS_WITH(project([](view& v) { v.of_one_aggregate(7); }, add_to_owner), Contains("allows aggregate 7 only"));
  CHECK_THROWS_WITH(project(adds_up, [](auto& all, const booked&) { all.upsert(0, [](total&) {}); }), Contains("ids begin at 1"));
  CHECK_NOTHROW(project(by_owner, append_running_total));
  CHECK_THROWS_WITH(project(by_owner, [&](auto& all, const booked& e) { e.owner == 1 ? append(all, e) : all.erase(1); }),
                    Contains("aggregate 8 uses row 1"));
  CHECK_THROWS_WITH(project(by_owner, [](auto& all, const booked&) { (void)all.last("findByOwner", {std::int64_t{1}}); }),
                    Contains("aggregate 8 searches"));
  CHECK_THROWS_WITH(project(adds_up, [](auto& all, const booked&) { (void)all.get(1); }), Contains("upsert() only"));
  CHECK_THROWS_WITH(project(adds_up, [](auto& all, const booked& e) { all.upsert(1, [&](total& t) { t.rank = e.owner; }); }),
                    Contains("cannot add up 'rank'"));
}

TEST_CASE("view placement: random pages of a view that adds up equal those of one shard") {
  const auto system = declare(adds_up);
  const auto& totals = system.views[0];
  testing::rng random(1);
  std::deque<testing::map_rows> shards(3, testing::map_rows(totals.resource));
  testing::map_rows whole(totals.resource);
  for (int i = 0; i < 60; ++i) {
    const auto e = compose<booked>(owner{random.between(1, 25)}, cents{random.between(0, 3)});
    for (auto* table : {&whole, &shards[random.below(3)]}) totals.projections[0].apply(*table, &e, {});
  }
  const auto ask = [&](std::size_t shard, const page_request& wanted) -> pending_page {
    return [=, &shards] { return page_of(shards[shard], wanted); };
  };
  for (int question = 0; question < 300; ++question) {
    CAPTURE(question);
    page_request request{.limit = 1000, .sort = {}, .may_be_short = random.one_in(2)};
    for (const std::size_t field : {0U, 1U}) {
      if (random.one_in(2)) request.sort.push_back({field, random.one_in(2)});
      if (random.one_in(2))
        request.filters.push_back({field, static_cast<comparison>(random.below(5)), owned_scalar(random.between(0, 4))});
    }
    request.offset = random.below(3);
    const auto expected = page_of(whole, request);
    const std::uint64_t rows_max = random.one_in(2) ? 2 : 100;
    request.limit = static_cast<std::uint32_t>(random.between(1, 6));
    std::string read;
    for (bool has_more = true; has_more; request.offset = 0) {
      const auto found = *cluster::added_page(totals, request, shards.size(), rows_max,
                                              {ask, [&](const stored_row& r) { return passes(r.row, request); }});
      REQUIRE((found.is_counted ? found.total == expected.total : rows_max == 2));
      read += text_of(found);
      has_more = found.has_more;
      request.after = found.end;
    }
    REQUIRE(read == text_of(expected));
  }

  // A finder finds one of two parts that disagree.
  const auto part = [](std::size_t shard, std::uint64_t id) {
    return stored_row{id, 0, value::of(compose<total>(owner{static_cast<std::int64_t>(shard)}, cents{1}, extras{}))};
  };
  const auto find = [&](std::size_t shard, const page_request&) -> pending_page {
    return [=] { return shard == 0 ? page{{part(0, 1)}} : page{}; };
  };
  CHECK_THROWS_WITH(cluster::added_page(totals, {}, 2, 100, {find, [](const stored_row&) { return true; }, part}),
                    Contains("cannot add up 'owner'"));
}

TEST_CASE("view placement: the simulation runs with shards and tokens, and finds a view that depends on the shards") {
  const auto simulate = [](const placement& place, const projection& apply) {
    return to_string(testing::simulation([&] { return declare(place, apply); }).seeds(6).try_run());
  };
  CHECK_THAT(simulate(adds_up, add_to_owner), Contains("The simulation passed") && Contains("Ask a clerk."));
  CHECK_THAT(simulate([](view&) {}, append_running_total),
             Contains("The simulation passed") && Contains("3 runs with 1 node and 3 shards"));
  // An account stays in its shard when it is handed over.
  CHECK_THAT(simulate(by_owner, append_running_total), Contains("/totals/search/sum depends on the number of shards"));
  CHECK_THAT(simulate(by_owner, add_to_owner), Contains("the view 'total' cannot apply an event"));
}

}  // namespace crema::view_placement_test
