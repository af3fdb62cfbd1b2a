// Accounts, and jobs that read or change them. A job's plan says what its own rule records and answers. There is a context of jobs for each
// way in which a request finds its shard: by its idempotency key, by the aggregate's key, and by a placement.
#pragma once

#include <crema/system_builder.hpp>

namespace crema::jobs {

struct holder {
  std::string email;
  static field_list fields() { return {field<&holder::email>("email").is_personal().identifies_person()}; }
};
struct amount {
  std::int64_t amount = 0;
  static field_list fields() { return {field<&amount::amount>("amount")}; }
};
struct margin {
  std::int64_t margin = 7;
  static field_list fields() { return {field<&margin::margin>("margin").hide()}; }
};
struct label {
  std::string label;
  static field_list fields() { return {field<&label::label>("label")}; }
};
struct plan {
  std::int64_t payer = 0, payee = 0;
  std::int64_t moves = 0;  ///< from the payer to the payee; 0: both accounts are only read
  bool records = false, answers = false, sets_timer = false;
  static field_list fields() {
    return {field<&plan::payer>("payer"),     field<&plan::payee>("payee"),     field<&plan::moves>("moves"),
            field<&plan::records>("records"), field<&plan::answers>("answers"), field<&plan::sets_timer>("setsTimer")};
  }
};

struct account : state<"account", holder, amount> {};
struct open_account : command<"open_account", holder, amount> {};
struct add : command<"add", amount> {};
struct balance_set : event<"BalanceSet", holder, amount> {};
/// The payer's address and balance. It is no event, so no declaration lists it.
struct statement : named<"statement", holder, amount, margin> {};

inline result<outcome> decide(const account&, const open_account& c, const given&) { return record_event<balance_set>(c); }
inline result<outcome> decide(const account& s, const add& c, const given&) {
  if (c.amount == 0) return nothing().answering<balance_set>(s);
  return record_event<balance_set>(s, amount{s.amount + c.amount});
}

struct job : state<"job", label> {};
struct run : command<"run", label, plan> {};
struct rerun : command<"rerun", plan> {};
struct wake : command<"wake"> {};
struct ran : event<"Ran", label> {};

struct keyed_job : state<"keyedJob", label> {};
struct run_keyed : command<"run_keyed", label, plan> {};
struct keyed_ran : event<"KeyedRan", label> {};

struct placed_job : state<"placedJob", label> {};
struct run_placed : command<"run_placed", label, plan> {};
struct placed_ran : event<"PlacedRan", label> {};

template <class Event>
result<outcome> execute_plan(const plan& p, const label& name, const given& g) {
  if (p.payer != 0 && g.replies.empty()) return ask_all(ask<add>(amount{-p.moves}).at(p.payer), ask<add>(amount{p.moves}).at(p.payee));
  outcome decided = p.records ? record_event<Event>(name) : nothing();
  if (p.sets_timer && std::same_as<Event, ran>) decided = std::move(decided).then_after(std::chrono::seconds(1), wake{});
  if (!p.answers || g.replies.empty()) return decided;
  return std::move(decided).answering<statement>(*g.reply<balance_set>(), margin{});
}

inline result<outcome> decide(const job&, const run& c, const given& g) { return execute_plan<ran>(c, c, g); }
inline result<outcome> decide(const job& s, const rerun& c, const given& g) { return execute_plan<ran>(c, s, g); }
inline result<outcome> decide(const job&, const wake&, const given&) { return record_event<ran>(label{"woken"}); }
inline result<outcome> decide(const keyed_job&, const run_keyed& c, const given& g) { return execute_plan<keyed_ran>(c, c, g); }
inline result<outcome> decide(const placed_job&, const run_placed& c, const given& g) { return execute_plan<placed_ran>(c, c, g); }

inline system_declaration declare() {
  system_builder s("jobs");
  s.context<account>("account", "account", "accounts").handles<open_account, add>().records<balance_set>().on_create<open_account>();
  s.context<job>("job", "job", "jobs").handles<run, rerun, wake>().records<ran>().asks<add>().on_create<run>().on_action<rerun>("rerun");
  s.context<keyed_job>("keyedJob", "keyedJob", "keyedJobs")
      .handles<run_keyed>()
      .records<keyed_ran>()
      .asks<add>()
      .keyed_by<run_keyed>(&label::label)
      .on_create<run_keyed>();
  s.context<placed_job>("placedJob", "placedJob", "placedJobs")
      .handles<run_placed>()
      .records<placed_ran>()
      .asks<add>()
      .placed_by<run_placed>(&label::label)
      .on_create<run_placed>();
  return std::move(s).build();
}

}  // namespace crema::jobs
