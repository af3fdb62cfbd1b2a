// A bank in which transactions conflict, nest and overlap, with mistakes that a test can plant. It uses only the public headers.
//
// An account pays another one itself, or a transfer asks both. A debit asks the till for its fee. Credits and fees may overlap.
#pragma once

#include <cstdint>
#include <string>

#include <crema/system_builder.hpp>

namespace crema::bank {

enum class mistake : std::uint8_t {
  none,
  false_promise,  ///< a credit is rejected at some balances, although it is declared to overlap
  reads_total,    ///< a transfer records the payee's balance, which is a running total of steps that overlap
};

struct owner {
  std::int64_t owner = 0;
  static field_list fields() { return {field<&owner::owner>("owner").mandatory().at_least(1).at_most(4)}; }
};
struct payer {
  std::int64_t payer = 0;
  static field_list fields() { return {field<&payer::payer>("payer").mandatory().at_least(1).at_most(4)}; }
};
struct payee {
  std::int64_t payee = 0;
  static field_list fields() { return {field<&payee::payee>("payee").mandatory().at_least(1).at_most(4)}; }
};
struct amount {
  std::int64_t amount = 0;
  static field_list fields() { return {field<&amount::amount>("amount").mandatory().at_least(1).at_most(9)}; }
};
struct balance {
  std::int64_t balance = 0;
  static field_list fields() { return {field<&balance::balance>("balance")}; }
};

struct account : state<"account", owner, balance> {};
struct deposit : command<"deposit", owner, amount> {};
struct cash_out : command<"cash_out", amount> {};
struct pay : command<"pay", payee, amount> {};
struct debit : command<"debit", owner, amount> {};
struct credit : command<"credit", owner, amount> {};
struct look_up : command<"look_up", owner> {};
struct deposited : event<"Deposited", owner, amount, balance> {};
struct cashed_out : event<"CashedOut", amount, balance> {};
struct debited : event<"Debited", amount, balance> {};
struct credited : event<"Credited", amount, balance> {};
struct is_open : event<"IsOpen", owner> {};

struct till : state<"till", balance> {};
struct collect_fee : command<"collect_fee"> {};
struct fee_collected : event<"FeeCollected", balance> {};

struct transfer : state<"transfer", payer, payee, amount, balance> {};
struct make_transfer : command<"make_transfer", payer, payee, amount> {};
struct transferred : event<"Transferred", payer, payee, amount, balance> {};

inline constexpr std::int64_t fee = 1;

inline bool has(const given& g, mistake planted) { return g.setting<std::int64_t>("mistake") == static_cast<std::int64_t>(planted); }
inline rejection lacks_funds(const account& s) { return rejection::conflict("Only " + std::to_string(s.balance) + " is available."); }

inline result<outcome> decide(const account& s, const deposit& c, const given&) {
  return record_event<deposited>(c, balance{s.balance + c.amount});
}
inline result<outcome> decide(const account& s, const cash_out& c, const given&) {
  if (s.balance < c.amount) return lacks_funds(s);
  return record_event<cashed_out>(c, balance{s.balance - c.amount});
}
// The credit comes first, so that a rejection drops it.
inline result<outcome> decide(const account& s, const pay& c, const given& g) {
  if (g.replies.empty()) return ask<credit>(owner{c.payee}, amount{c.amount});
  if (s.balance < c.amount) return lacks_funds(s);
  return record_event<debited>(c, balance{s.balance - c.amount});
}
inline result<outcome> decide(const account& s, const debit& c, const given& g) {
  if (g.replies.empty()) return ask(collect_fee{});
  if (s.balance < c.amount + fee) return lacks_funds(s);
  return record_event<debited>(c, balance{s.balance - c.amount - fee});
}
inline result<outcome> decide(const account& s, const credit& c, const given& g) {
  if (!g.exists) return rejection::no_such("account");
  if (has(g, mistake::false_promise) && s.balance % 3 == 0) return rejection::conflict("This account takes no credit now.");
  return record_event<credited>(c, balance{s.balance + c.amount});
}
inline result<outcome> decide(const account& s, const look_up&, const given& g) {
  if (!g.exists) return rejection::no_such("account");
  return nothing().answering<is_open>(s);
}

inline result<outcome> decide(const till& s, const collect_fee&, const given&) {
  return record_event<fee_collected>(balance{s.balance + fee});
}

inline result<outcome> decide(const transfer&, const make_transfer& c, const given& g) {
  if (g.replies.empty()) return ask<look_up>(owner{c.payer});
  const auto* const paid = g.reply<credited>();
  if (paid == nullptr) return ask_all(ask<credit>(owner{c.payee}, amount{c.amount}), ask<debit>(owner{c.payer}, amount{c.amount}));
  return record_event<transferred>(c, balance{has(g, mistake::reads_total) ? paid->balance : 0});
}

inline system_declaration declare(mistake planted = mistake::none) {
  system_builder s("bank");
  s.setting({"mistake", static_cast<std::int64_t>(planted), "The mistake that is planted.", 0, 9});
  s.context<account>("account", "account", "accounts")
      .handles<deposit, cash_out, pay, debit, credit, look_up>()
      .records<deposited, cashed_out, debited, credited>()
      .asks<credit, collect_fee>()
      .overlaps<credit>()
      .keyed_by<deposit, debit, credit, look_up>([](const auto& c) { return std::to_string(c.owner); })
      .on_create<deposit>()
      .on_action<cash_out>("cashOut")
      .on_action<pay>("pay");
  s.context<till>("till", "till", "tills")
      .handles<collect_fee>()
      .records<fee_collected>()
      .overlaps<collect_fee>()
      .keyed_by<collect_fee>([](const collect_fee&) { return std::string("fees"); });
  s.context<transfer>("transfer", "transfer", "transfers")
      .handles<make_transfer>()
      .records<transferred>()
      .asks<look_up, credit, debit>()
      .on_create<make_transfer>();
  return std::move(s).build();
}

}  // namespace crema::bank
