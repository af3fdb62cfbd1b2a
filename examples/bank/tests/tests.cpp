#include <crema/testing.hpp>

#include "system.hpp"
#include "transfer.hpp"

using namespace crema::testing;
using namespace domain;

void an_account_is_not_overdrawn() {
  const auto with_100 = aggregate_fixture<account>::of(compose<opened>(owner{"ann"}, balance{100}));
  const auto all = compose<debit>(owner{"ann"}, amount{100}, transfer_id{1});
  with_100.when(all).then(compose<debited>(all, balance{0}));
  with_100.when(compose<debit>(all, amount{101})).then_rejected(rejection_kind::conflict);
}

void money_is_conserved(const system_data& end) {
  std::int64_t missing = 0;
  for (const auto& e : end.events<opened>()) missing += e.event.balance;
  for (const auto& [id, a] : end.rows<account>()) missing -= a.balance;
  expect(missing == 0, "the accounts have what they were opened with");
}

void simulate(simulation& layout) {
  const std::initializer_list<std::string_view> names{R"("ann")", R"("bob")", R"("cat")", R"("bank")"};
  layout.values("owner", names)
      .values("payer", names)
      .values("payee", names)
      .values("balance", {"0", "100"})
      .values("amount", {"1", "30", "100"})
      .final_check("money is conserved", money_is_conserved)
      .run();
}

int main(int argc, char** argv) {
  return run_tests(argc, argv,
                   {
                       {"rule: an account is not overdrawn", an_account_is_not_overdrawn},
                       {"simulation: one node, with one shard or three", [] { simulate(simulation(declare).seeds(20)); }},
                       {"simulation: three nodes", [] { simulate(simulation(declare).nodes(3).seeds(3)); }},
                       {"simulation: microservices", [] { simulate(simulation(declare).microservices().seeds(6)); }},
                   });
}
