// Performs the effects of one kernel::attempt with the toy rules.
#pragma once

#include <variant>

#include "tests/kernel/rig/toy_entity.hpp"

namespace crema::kernel::rig {

class toy_attempt {
 public:
  enum class progress : std::uint8_t { done, must_wait, outdated, awaits_replies, given_up };

  /// `own` is the command's decision, and is set if the command begins one. `open` is the decision of another command.
  toy_attempt(toy_entity& at, toy_command& c, decision_ptr& own, const decision* open, const wait_queue* queue);

  progress run();
  blocked_attempt blocked() { return attempt_.blocked(kernel_, command_.asker.get()); }

 private:
  using effect = attempt::effect;
  using next = std::variant<effect, progress>;

  const transaction_ptr& own() const { return decision_ ? decision_->transaction : command_.transaction; }
  bool is_ask() const { return command_.transaction != nullptr; }
  attempt::command describe_command() const;
  attempt::situation look_at_aggregate(const decision* open, const wait_queue* queue);
  next perform(effect what);

  result<outcome> decide_on(const aggregate_state& state) const;
  bool past_runs_hold(const std::string& label, const aggregate_state& state) const;
  progress refute() const;
  next run_rule();
  next run_rule_on_pending();
  next compare_with_intents();
  next check_readers(const aggregate_state& before);
  read_lock read_of_result() const;
  next check_predecessors();
  next prepare_own_steps();
  progress ask();
  progress prepare(bool will_commit);
  progress validate();
  progress conclude_ask();
  next conclude_request();

  toy_entity& entity_;
  world& world_;
  protocol& kernel_;
  aggregate_lock& lock_;
  toy_command& command_;
  decision_ptr& decision_;
  aggregate_state state_;
  attempt attempt_;
  result<outcome> decided_ = outcome{};
};

}  // namespace crema::kernel::rig
