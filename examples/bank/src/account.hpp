// An account, found by the name of its owner: its fields, events, state and commands.
#pragma once

#include <crema/decider.hpp>

namespace domain {

using namespace crema;

struct owner {
  std::string owner;
  static field_list fields() { return {field<&owner::owner>("owner").mandatory().length(1, 32)}; }
};
struct amount {
  std::int64_t amount = 0;
  static field_list fields() { return {field<&amount::amount>("amount").mandatory().at_least(1).at_most(1'000'000)}; }
};
struct balance {
  std::int64_t balance = 0;
  static field_list fields() { return {field<&balance::balance>("balance").at_least(0)}; }
};
struct transfer_id {
  std::int64_t transfer_id = 0;
  static field_list fields() { return {field<&transfer_id::transfer_id>("transferId")}; }
};
using posting = facts<owner, amount, transfer_id>;

// Each event records the account's new balance.
struct opened : event<"Opened", owner, balance> {};
struct debited : event<"Debited", posting, balance> {};
struct credited : event<"Credited", posting, balance> {};

struct account : state<"account", owner, balance> {};

struct open_account : command<"open_account", owner, balance> {};
struct debit : command<"debit", posting> {};
struct credit : command<"credit", posting> {};

result<outcome> decide(const account&, const open_account&, const given&);
result<outcome> decide(const account&, const debit&, const given&);
result<outcome> decide(const account&, const credit&, const given&);

}  // namespace domain
