#include "tests/sim/market.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include <crema/system_builder.hpp>

namespace crema::sim::market {

/// The key of an account, a stall, a clerk or a product.
struct party {
  std::int64_t party = 0;
  static field_list fields() { return {field<&party::party>("party")}; }
};
struct other {
  std::int64_t other = 0;
  static field_list fields() { return {field<&other::other>("other")}; }
};
struct amount {
  std::int64_t amount = 0;
  static field_list fields() { return {field<&amount::amount>("amount")}; }
};
struct total {
  std::int64_t total = 0;
  static field_list fields() { return {field<&total::total>("total")}; }
};
struct errand_kind {
  std::int64_t kind = 0;
  static field_list fields() { return {field<&errand_kind::kind>("kind")}; }
};

struct account : state<"account", party, total> {};
struct deposit : command<"deposit", party, amount> {};
struct debit : command<"debit", party, amount> {};
struct credit : command<"credit", party, amount> {};
struct pay : command<"pay", other, amount> {};
struct read_balance : command<"read_balance", party> {};
struct deposited : event<"Deposited", party, amount, total> {};
struct booked : event<"Booked", party, total> {};
struct balance_is : event<"BalanceIs", total> {};

result<outcome> decide(const account& s, const deposit& c, const given&) { return record_event<deposited>(c, total{s.total + c.amount}); }
result<outcome> decide(const account& s, const credit& c, const given&) { return record_event<booked>(c, total{s.total + c.amount}); }
result<outcome> decide(const account& s, const debit& c, const given&) {
  if (s.total < c.amount) return rejection::conflict("Only " + std::to_string(s.total) + " is available.");
  return record_event<booked>(c, total{s.total - c.amount});
}
// Two accounts that pay each other can deadlock.
result<outcome> decide(const account& s, const pay& c, const given& g) {
  if (s.total < c.amount || s.party == c.other) return rejection::conflict("This payment is not possible.");
  if (g.replies.empty()) return ask<credit>(party{c.other}, amount{c.amount});
  return record_event<booked>(s, total{s.total - c.amount});
}
result<outcome> decide(const account& s, const read_balance&, const given&) { return nothing().answering<balance_is>(s); }

struct stall : state<"stall", party, total> {};
struct claim : command<"claim", party> {};
struct release : command<"release", party> {};
struct occupied : event<"Occupied", party, total> {};

result<outcome> decide(const stall& s, const claim& c, const given&) {
  if (s.total != 0) return rejection::conflict("The stall is taken.");
  return record_event<occupied>(c, total{1});
}
result<outcome> decide(const stall& s, const release& c, const given&) {
  if (s.total == 0) return nothing();
  return record_event<occupied>(c, total{0});
}

struct counter : state<"counter", total> {};
struct draw_number : command<"draw_number"> {};
struct number_drawn : event<"NumberDrawn", total> {};

result<outcome> decide(const counter& s, const draw_number&, const given&) { return record_event<number_drawn>(total{s.total + 1}); }

struct clerk : state<"clerk", party, total> {};
struct issue_ticket : command<"issue_ticket", party> {};
struct fetch_number : command<"fetch_number", party> {};
struct count_visit : command<"count_visit", party> {};
struct ticket_issued : event<"TicketIssued", party, total> {};
struct visit_counted : event<"VisitCounted", party> {};

result<outcome> decide(const clerk&, const issue_ticket& c, const given& g) {
  if (g.replies.empty()) return ask(draw_number{});
  return record_event<ticket_issued>(c, total{g.reply<number_drawn>()->total});
}
result<outcome> decide(const clerk&, const fetch_number&, const given& g) {
  if (g.replies.empty()) return ask(draw_number{});
  return nothing().answering<number_drawn>(*g.reply<number_drawn>());
}
result<outcome> decide(const clerk&, const count_visit& c, const given& g) {
  if (g.replies.empty()) return ask(draw_number{});
  return record_event<visit_counted>(c);
}

struct product : state<"product", party, amount> {};
bool archived(const product& s) { return s.amount < 0; }
struct list_product : command<"list_product", party, amount> {};
struct reprice : command<"reprice", amount> {};
struct product_listed : event<"ProductListed", party, amount> {};

result<outcome> decide(const product&, const list_product& c, const given&) { return record_event<product_listed>(c); }
result<outcome> decide(const product& s, const reprice& c, const given& g) {
  if (!g.exists) return rejection::no_such("product");
  return record_event<product_listed>(s, c);
}

enum kind : std::uint8_t {
  transfer,
  claim_stall,
  release_stall,
  own_number,
  number_of_clerk,
  ticket,
  visit,
  audit,
  buy,
  quote_by_id,
  survey,
  sell,
  kinds,
};

struct errand : state<"errand", total> {};
struct run_errand : command<"run_errand", errand_kind, party, other, amount> {};
struct errand_done : event<"ErrandDone", total> {};
struct number_taken : event<"NumberTaken", total> {};

namespace {

constexpr std::int64_t accounts = 3, stalls = 2, clerks = 6, products = 4;

outcome done(std::int64_t with) { return record_event<errand_done>(total{with}); }

result<outcome> decide_with_lookups(const run_errand& c, const given& g) {
  if (c.kind == quote_by_id) {
    const auto* const found = g.find<product>(c.amount);
    return done(found != nullptr ? found->amount : 0);
  }
  if (c.kind == survey) {
    std::int64_t sum = g.any<stall>() ? 1 : 0;
    for (const auto& row : g.all<product>()) sum += row.state.as<product>()->amount;
    return done(sum);
  }
  const auto* const found = g.find<product>(std::to_string(c.other % products));
  const auto price = found != nullptr ? found->amount : 0;
  if (!g.replies.empty()) return done(price);
  const party buyer{c.party % accounts}, seller{(c.party + 1) % accounts};
  if (c.kind == sell) return ask_all(ask<list_product>(party{c.party % products}, amount{price + c.amount}), ask<read_balance>(seller));
  return ask_all(ask<debit>(buyer, amount{price % 7}), ask<credit>(seller, amount{price % 7}));
}

}  // namespace

result<outcome> decide(const errand&, const run_errand& c, const given& g) {
  if (c.kind >= buy) return decide_with_lookups(c, g);
  if (const auto* const drawn = g.reply<number_drawn>()) return record_event<number_taken>(*drawn);
  if (!g.replies.empty()) return done(g.reply<balance_is>() != nullptr ? g.reply<balance_is>()->total : 0);
  const party payer{c.party % accounts}, payee{c.other % accounts}, at_stall{c.party % stalls}, by_clerk{c.party % clerks};
  switch (c.kind) {
    case transfer: return ask_all(ask<debit>(payer, amount{c.amount}), ask<credit>(payee, amount{c.amount}));
    case claim_stall: return ask_all(ask<claim>(at_stall), ask<count_visit>(by_clerk));
    case release_stall: return ask<release>(at_stall);
    case own_number: return ask(draw_number{});
    case number_of_clerk: return ask<fetch_number>(by_clerk);
    case ticket: return ask<issue_ticket>(by_clerk);
    case visit: return ask<count_visit>(by_clerk);
    default: return ask_all(ask<read_balance>(payer), ask<read_balance>(payee));
  }
}

namespace {

system_declaration declare() {
  const auto by_party = [](const auto& c) { return std::to_string(c.party); };
  system_builder s("market");
  s.context<account>("account", "account", "accounts")
      .handles<deposit, debit, credit, pay, read_balance>()
      .records<deposited, booked>()
      .asks<credit>()
      .overlaps<debit, credit>()
      .keyed_by<deposit, debit, credit, read_balance>(by_party)
      .on_create<deposit>()
      .on_action<pay>("pay");
  s.context<stall>("stall", "stall", "stalls")
      .handles<claim, release>()
      .records<occupied>()
      .overlaps<claim, release>()
      .keyed_by<claim, release>(by_party);
  s.context<counter>("counter", "counter", "counters")
      .handles<draw_number>()
      .records<number_drawn>()
      .overlaps<draw_number>()
      .keyed_by<draw_number>([](const draw_number&) { return std::string("tickets"); });
  s.context<clerk>("clerk", "clerk", "clerks")
      .handles<issue_ticket, fetch_number, count_visit>()
      .records<ticket_issued, visit_counted>()
      .asks<draw_number>()
      .keyed_by<issue_ticket, fetch_number, count_visit>(by_party);
  s.context<product>("product", "product", "products")
      .handles<list_product, reprice>()
      .records<product_listed>()
      .keyed_by<list_product>(by_party)
      .on_create<list_product>()
      .on_action<reprice>("reprice")
      .is_reference_data();
  s.context<errand>("errand", "errand", "errands")
      .handles<run_errand>()
      .records<errand_done, number_taken>()
      .asks<debit, credit, read_balance, claim, release, draw_number, issue_ticket, fetch_number, count_visit, list_product>()
      .on_create<run_errand>();
  return std::move(s).build();
}

// Each price is new, so that the checks can tell which change a lookup has seen.
client_operation next(testing::rng& random, const client_knowledge& known) {
  using http::method;
  const auto some = [&](const std::string& collection) { return "/" + collection + "/" + std::to_string(known.some(collection, random)); };
  const auto sum = 1 + random.below(9), price = 100 * known.asked + sum;
  switch (random.below(20)) {
    case 0: return {method::post, "/accounts", {{"party", random.below(accounts)}, {"amount", sum}}};
    case 1:
    case 2: return {method::post, some("accounts") + "/pay", {{"other", random.below(accounts)}, {"amount", sum}}};
    case 3: return {method::post, "/products", {{"party", random.below(products)}, {"amount", price}}};
    case 4: return {method::post, some("products") + "/reprice", {{"amount", random.one_in(5) ? -1 : static_cast<std::int64_t>(price)}}};
    default: break;
  }
  // Runs of one kind make the steps meet.
  const auto chosen = random.one_in(2) ? known.operation_count / 6 % kinds : random.below(kinds);
  const auto quantity = chosen == quote_by_id && random.one_in(2) ? known.some("products", random) : sum;
  return {method::post, "/errands", {{"kind", chosen}, {"party", random.below(12)}, {"other", random.below(12)}, {"amount", quantity}}};
}

void check(const final_state& end, violations& found) {
  std::int64_t money = 0;
  for (const auto& [id, e] : end.recorded<deposited>()) money += e.amount;
  for (const auto& [id, a] : end.rows<account>("account")) money -= a.total;
  found.expect(money == 0, "the accounts differ from the deposits by ", -money);
  for (const auto& [id, e] : end.recorded<booked>()) found.expect(e.total >= 0, "account ", id, " was overdrawn");

  std::map<std::uint64_t, std::int64_t> is_taken;
  for (const auto& [id, e] : end.recorded<occupied>())
    found.expect(std::exchange(is_taken[id], e.total) != e.total, "stall ", id, " was claimed or released twice");

  std::int64_t drawn = 0;
  for (const auto& [id, e] : end.recorded<number_drawn>()) found.expect(e.total == ++drawn, "the counter has skipped or repeated ", drawn);
  std::set<std::int64_t> held;
  const auto hold = [&](std::int64_t n) { found.expect(n <= drawn && held.insert(n).second, "number ", n, " is not its holder's own"); };
  for (const auto& [id, e] : end.recorded<number_taken>()) hold(e.total);
  for (const auto& [id, e] : end.recorded<ticket_issued>()) hold(e.total);
}

}  // namespace

workload simulated_workload() {
  workload s{"market", declare, [](system_settings&, testing::rng&) {}, {}, next, check};
  for (std::int64_t n = 0; n < accounts; ++n) s.opening.push_back({http::method::post, "/accounts", {{"party", n}, {"amount", 10}}});
  s.opening.push_back({http::method::post, "/products", {{"party", 0}, {"amount", 1}}});
  return s;
}

}  // namespace crema::sim::market
