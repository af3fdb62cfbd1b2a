#include "tests/sim/ledger.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <sstream>
#include <string>
#include <utility>

#include <crema/system_builder.hpp>

namespace crema::sim::ledger {

struct party {
  std::int64_t party = 0;
  static field_list fields() { return {field<&party::party>("party")}; }
};
struct payee {
  std::int64_t payee = 0;
  static field_list fields() { return {field<&payee::payee>("payee")}; }
};
struct amount {
  std::int64_t amount = 0;
  static field_list fields() { return {field<&amount::amount>("amount")}; }
};
struct balance {
  std::int64_t balance = 0;
  static field_list fields() { return {field<&balance::balance>("balance")}; }
};
struct transfer_count {
  std::int64_t transfers = 0;
  static field_list fields() { return {field<&transfer_count::transfers>("transfers")}; }
};

struct account : state<"account", party, balance> {};
struct book : command<"book", party, amount> {};
struct booked : event<"Booked", party, amount, balance> {};

result<outcome> decide(const account& s, const book& c, const given&) { return record_event<booked>(c, balance{s.balance + c.amount}); }

struct transfer : state<"transfer", party, payee, amount> {};
struct make_transfer : command<"make_transfer", party, payee, amount> {};
struct transferred : event<"Transferred", party, payee, amount> {};

result<outcome> decide(const transfer&, const make_transfer& c, const given& g) {
  if (g.replies.empty()) return ask_all(ask<book>(party{c.party}, amount{-c.amount}), ask<book>(party{c.payee}, amount{c.amount}));
  return record_event<transferred>(c);
}

struct statement : row<"statement", party, balance> {};
struct turnover : row<"turnover", balance, transfer_count> {};
struct position : row<"position", balance, transfer_count> {};

void apply(rows<statement>& all, const booked& e, const event_meta& of) {
  all.upsert(of.id, [&](statement& s) { s = compose<statement>(e); });
}
void apply(rows<turnover>& all, const booked& e, const event_meta&) {
  all.upsert(1, [&](turnover& t) { t.balance += e.amount; });
}
void apply(rows<turnover>& all, const transferred&, const event_meta&) {
  all.upsert(1, [](turnover& t) { ++t.transfers; });
}
void apply(rows<position>& all, const booked& e, const event_meta&) {
  all.upsert(1, [&](position& p) { p.balance += e.amount; });
}
void apply(rows<position>& all, const transferred&, const event_meta&) {
  all.upsert(1, [](position& p) { ++p.transfers; });
}

namespace {

using nlohmann::json;
using balances = std::map<std::int64_t, std::int64_t>;

constexpr std::uint64_t parties = 6;

system_declaration declare() {
  system_builder s("ledger");
  s.context<account>("account", "account", "accounts").handles<book>().records<booked>().overlaps<book>().keyed_by<book>([](const book& c) {
    return std::to_string(c.party);
  });
  s.context<transfer>("transfer", "transfer", "transfers")
      .handles<make_transfer>()
      .records<transferred>()
      .asks<book>()
      .on_create<make_transfer>();
  s.view<statement>("account", "statement", "statements").per_aggregate().projects<booked>();
  s.view<turnover>("transfer", "turnover", "turnovers").adds_up(&turnover::balance, &turnover::transfers).projects<booked, transferred>();
  s.view<position>("transfer", "position", "positions").projects<booked, transferred>();
  return std::move(s).build();
}

client_operation next(testing::rng& random, const client_knowledge&) {
  constexpr std::array reads{"/export.ndjson", "/accounts",    "/statements",
                             "/turnovers/1",   "/positions/1", "/accounts/totals?totals=sum(balance)"};
  if (random.one_in(3)) return {http::method::get, reads[random.below(reads.size())]};
  const auto payer = random.below(parties), other = (payer + 1 + random.below(parties - 1)) % parties;
  return {http::method::post, "/transfers", {{"party", payer}, {"payee", other}, {"amount", 1 + random.below(1000)}}};
}

balances balances_in(const json& rows) {
  balances all;
  for (const auto& row : rows) all[row.at("party")] = row.at("balance");
  return all;
}

void check_export(const std::string& body, std::int64_t acknowledged, violations& found) {
  std::map<std::string, json> tables;
  std::istringstream lines(body);
  for (std::string line; std::getline(lines, line);) {
    const auto page = json::parse(line);
    auto& rows = tables.try_emplace(page.at("collection"), json::array()).first->second;
    rows.insert(rows.end(), page.at("rows").begin(), page.at("rows").end());
  }
  balances expected;
  for (const auto& t : tables.at("transfers")) {
    expected[t.at("party")] -= t.at("amount").get<std::int64_t>();
    expected[t.at("payee")] += t.at("amount").get<std::int64_t>();
  }
  const auto transfers = std::ssize(tables.at("transfers"));
  found.expect(transfers >= acknowledged, "an export has ", transfers, " transfers, but ", acknowledged, " were acknowledged");
  for (const auto* const name : {"accounts", "statements"})
    found.expect(balances_in(tables.at(name)) == expected, "the ", name, " of an export do not match its transfers: ", body);
  for (const auto* const name : {"turnovers", "positions"}) {
    const auto row = tables.at(name).empty() ? json::object() : tables.at(name).front();
    found.expect(row.value("balance", 0) == 0 && row.value("transfers", 0) == transfers, "the ", name,
                 " of an export do not match its transfers: ", body);
  }
}

void check_read(const finished_read& read, violations& found) {
  const auto acknowledged = std::ranges::count(read.acknowledged, "/transfers");
  if (read.path == "/export.ndjson") return check_export(read.body, acknowledged, found);
  if (read.path == "/turnovers/1" || read.path == "/positions/1") {
    const auto row = read.status == 200 ? json::parse(read.body) : json::object();
    return found.expect(row.value("balance", 0) == 0 && row.value("transfers", 0) >= acknowledged, read.path, " returned ", read.body,
                        " after ", acknowledged, " transfers");
  }
  const bool is_totals = read.path == "/accounts/totals?totals=sum(balance)";
  if (!is_totals && read.path != "/accounts" && read.path != "/statements") return;
  const auto page = json::parse(read.body);
  std::int64_t sum = 0;
  for (const auto& row : page.at("_embedded").front()) {
    const auto& part = row.at(is_totals ? "sum(balance)" : "balance");
    sum += part.is_null() ? 0 : part.get<std::int64_t>();
  }
  found.expect(sum == 0, read.path, " shows a part of a transfer: ", read.body);
}

void check(const final_state& end, violations& found) {
  std::int64_t sum = 0;
  for (const auto& [id, a] : end.rows<account>("account")) sum += a.balance;
  found.expect(sum == 0, "the balances add up to ", sum);
}

}  // namespace

workload simulated_workload() {
  workload s{"ledger", declare, [](system_settings&, testing::rng&) {}, {}, next, check};
  s.check_read = check_read;
  return s;
}

}  // namespace crema::sim::ledger
