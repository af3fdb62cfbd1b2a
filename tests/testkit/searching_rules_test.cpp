// Searches and constraints in the tests of pure rules, and the mistakes that a declaration of constraints can have.
#include <catch2/catch.hpp>
#include <crema/testing.hpp>

#include "tests/support/wholesale.hpp"

namespace crema::wholesale {

using testing::aggregate_fixture;

TEST_CASE("given/when/then: a rule's search finds the rows of with_reference") {
  const auto tea = [](std::int64_t costs) { return compose<product>(category{"tea"}, price{costs}, status{stage::open}); };
  const auto listed = aggregate_fixture<job>()
                          .with_reference(tea(10))
                          .with_reference(tea(50))
                          .with_reference(compose<product>(tea(25), category{"rice"}))
                          .with_reference(tea(30))
                          .with_reference(tea(5))
                          .when(compose<list_dearest>(category{"tea"}, price{40}, total{2}));
  CHECK(testing::only<job_done>(listed).ids == std::vector<std::int64_t>{4, 1});
}

TEST_CASE("given/when/then: with_constraints_of rejects what a node would reject") {
  const auto ann = compose<customer>(email{"ann@a.org"}, region{1}, status{stage::open});
  const auto newcomer = aggregate_fixture<customer>().with_constraints_of(declare()).with_reference(ann);
  CHECK(newcomer.when(compose<join>(ann, email{"ANN@a.org"})).why().field == "email");
  CHECK(newcomer.when(compose<join>(ann, email{"bo@a.org"})).ok());

  const auto tea = compose<product_priced>(category{"tea"}, price{1});
  const lines of_first{{{{product_id{1}}}}};
  const auto placed = compose<order_placed>(lines{}, voucher_code{}, rank{1});
  const auto ordering = aggregate_fixture<order>::of(placed).with_constraints_of(declare());
  CHECK(ordering.when(compose<set_lines>(of_first)).why().field == "lines[0].productId");
  CHECK(ordering.with_reference(compose<product>(tea, status{stage::open})).when(compose<set_lines>(of_first)).ok());

  const auto ordered = aggregate_fixture<product>::of(tea).with_constraints_of(declare()).with_reference(
      compose<order>(placed, of_first, status{stage::open}));
  CHECK(ordered.with_id(1).when(remove_product{}).why().kind == rejection_kind::conflict);
  CHECK(ordered.with_id(2).when(remove_product{}).ok());
}

// Each ticket records how many of its queue there were before it.
struct queue {
  std::int64_t queue = 0;
  static field_list fields() { return {field<&queue::queue>("queue").at_least(1).at_most(2)}; }
};
struct ticket : state<"ticket", queue, total> {};
struct draw_ticket : command<"draw_ticket", queue> {};
struct ticket_drawn : event<"TicketDrawn", queue, total> {};
result<outcome> decide(const ticket&, const draw_ticket& c, const given& g) {
  return record_event<ticket_drawn>(c, total{g.search<ticket>().where(&ticket::queue, c.queue).count()});
}

// The mutant search-misses-a-phantom shows that the simulation's own checks can fail here.
TEST_CASE("simulation: finds no phantom in a system that searches") {
  const auto report = testing::simulation([] {
                        system_builder s("queues");
                        s.context<ticket>("ticket", "ticket", "tickets")
                            .handles<draw_ticket>()
                            .records<ticket_drawn>()
                            .on_create<draw_ticket>()
                            .index(&ticket::queue);
                        return std::move(s).build();
                      })
                          .seeds(10)
                          .try_run();
  INFO(to_string(report));
  CHECK(report.passed());
  CHECK(report.commands.at("draw_ticket").accepted > 100);
}

struct badge : state<"badge", hidden<code>, hidden<product_id>> {};
struct badge_issued : event<"BadgeIssued", code, product_id> {};
struct issue_badge : command<"issue_badge", code, product_id> {};
result<outcome> decide(const badge&, const issue_badge& c, const given&) { return record_event<badge_issued>(c); }

TEST_CASE("constraints: a violation names no hidden field") {
  system_builder s("hiding");
  s.context<product>("product", "product", "products");
  s.context<badge>("badge", "badge", "badges").records<badge_issued>().unique(&badge::code).references(&badge::product_id, "product");
  const auto issue = compose<issue_badge>(code{"A"}, product_id{77});
  const auto first = aggregate_fixture<badge>().with_constraints_of(std::move(s).build());
  CHECK(first.when(issue).why().detail == "This badge refers to a missing product.");
  const auto duplicate = first.with_reference(compose<badge>(issue)).when(issue).why();
  CHECK(duplicate.detail == "Another badge has the same unique value.");
  CHECK(duplicate.field.empty());
}

TEST_CASE("constraints: build() reports the mistakes of a declaration") {
  using Catch::Matchers::Contains;
  system_builder s("mistaken");
  s.context<product>("product", "product", "products").unique_ignoring_case(&product::price).unique(&product::category, &product::category);
  s.context<order>("order", "order", "orders")
      .unique(inside(&order::lines, &line::product_id))
      .references(&line::product_id, "article")
      .references(&order::voucher_code, "product")
      .references(&region::region, "product");
  CHECK_THROWS_WITH(std::move(s).build(),
                    Contains("ignores case, but has no text") && Contains("'category' twice") &&
                        Contains("'lines.productId', which is in a list") && Contains("'article', which is not a context") &&
                        Contains("'voucherCode', which must be an integer") && Contains("is not a field of its state"));
}

}  // namespace crema::wholesale
